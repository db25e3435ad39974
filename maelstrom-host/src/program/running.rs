//! The commands `run` and `single`: a host, and any gateway in the same process.

use std::{
    collections::BTreeSet,
    ffi::OsString,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    path::{Path, PathBuf},
    pin::pin,
    sync::Arc,
    thread,
    time::Duration,
};

use clap::Args;
use futures_util::{FutureExt, future::FusedFuture};
use maelstrom::{Error, NodeId, Result};
use tokio::{
    net::TcpListener,
    select,
    sync::{Mutex, mpsc, oneshot},
    time::timeout,
};
use tracing::info;

use crate::{
    cli::{command_line::block_on, listen_address::ListenAddress},
    direct::{
        self,
        connection_table::MAX_FILES,
        folder::{Folder, IDENTITY, MEMBERS},
        links::Routes,
        listener::Port,
        members::Address,
    },
    event_loop::as_task,
    gateway,
    host::{self, HostConfig, Timing, Verdicts},
    http_server::ListedName,
    operator::operate_single,
    rules::identity::Identity,
    transport::names::{given_name, service_name},
};

/// The timeout for the gateway to stop. It is longer than a normal stop takes, and is needed because a gateway that was still
/// starting has missed the signal.
const GATEWAY_STOP_TIME: Duration = Duration::from_secs(7);

#[derive(Args)]
pub(super) struct NodeArguments {
    /// The node's program
    program: PathBuf,
    /// Its arguments, after `--`
    #[arg(last = true)]
    arguments: Vec<OsString>,
    /// Serve /metrics and the health checks on an address such as :9400
    #[arg(long, value_name = "ADDRESS", env = "MAELSTROM_METRICS")]
    metrics: Option<ListenAddress>,
    #[command(flatten)]
    timing: Timing,
}

pub(super) async fn run_member(
    path: &Path,
    data: Option<PathBuf>,
    address: Option<ListenAddress>,
    http: Option<ListenAddress>,
    node: NodeArguments,
) -> Result<()> {
    let data = data.unwrap_or_else(|| path.join("data"));
    let folder = Folder::open_for_host(path, &data)?;
    let contents = folder.contents();
    let own = &contents.own.holder;

    let listed = contents.members.address_of(&own.name).expect("the folder lists its member");
    let listener = address.unwrap_or_else(|| default_address(listed)).listen()?;
    info!("listening for members, clients and operators on {}", listener.local_addr()?);

    // Over NATS, a service can have been given the name that stands for none.
    let stored = Identity::read(&data).ok().flatten().and_then(|identity| identity.service);
    let service =
        stored.filter(|name| *name == own.service).or_else(|| given_name(&own.service).map(str::to_owned));
    let mut config =
        node.into_config(service, own.name.as_str().into(), contents.members.ids().cloned().collect(), data);
    config.listed_name = Some(listed_name(folder.clone()));

    // With another `--listen`, the listed address is a port that a container or a tunnel forwards.
    if let Some(own) = listed.loopback()
        && listener.local_addr()?.ip().is_loopback()
    {
        config.metrics = config.metrics.into_iter().flat_map(|address| on_loopback(address, own)).collect();
    }

    run(config, http, Some((listener, folder))).await
}

pub(super) async fn run_single(data: PathBuf, http: ListenAddress, node: NodeArguments) -> Result<()> {
    // In the empty directory of a member, it would found a cluster of its own.
    let absolute = data.canonicalize().or_else(|_| std::path::absolute(&data))?;
    let is_folder = |path: &&Path| path.join(IDENTITY).exists() && path.join(MEMBERS).exists();

    if let Some(folder) = absolute.ancestors().take(2).find(is_folder) {
        return Err(Error::precondition_failed(format_args!(
            "{} has credentials from `setup`: start a member with `run`",
            folder.display()
        )));
    }

    // A directory that another host has used keeps its names.
    let (service, id) =
        Identity::read(&data)?.map_or((None, "n1".into()), |identity| (identity.service, identity.node));

    run(node.into_config(service, id.clone(), vec![id], data), Some(http), None).await
}

impl NodeArguments {
    fn into_config(
        self,
        service: Option<String>,
        id: NodeId,
        node_ids: Vec<NodeId>,
        data: PathBuf,
    ) -> HostConfig {
        let Self { program, arguments, metrics, timing, .. } = self;

        // All secrets are in files.
        HostConfig {
            service,
            id,
            node_ids,
            data,
            program,
            arguments,
            timing,
            metrics: metrics.into_iter().collect(),
            listed_name: None,
            verdicts: Verdicts::default(),
            hide_secrets: |_| {},
        }
    }
}

async fn run(
    config: HostConfig,
    http: Option<ListenAddress>,
    network: Option<(TcpListener, Folder)>,
) -> Result<()> {
    let (streams, own) = mpsc::unbounded_channel();
    let routes = Routes {
        folder: network.as_ref().map(|(_, folder)| folder.clone()),
        own: Some((config.id.clone(), streams)),
    };
    let port = Arc::new(Port { network, own: Mutex::new(own) });

    let service = config.service.clone();
    let mut gateway = pin!(
        run_gateway(
            http,
            service_name(service.as_deref())?.to_owned(),
            routes.clone(),
            config.verdicts.clone()
        )
        .fuse()
    );
    let host = as_task(Box::pin(host::run(config, async |node, run| {
        Ok(direct::host::Transport::open(port, node, run))
    })));
    let connect = || direct::operator::Transport::connect(routes.clone());

    // The host comes first, so no signal can stop only the gateway.
    select! {
        biased;
        outcome = host => outcome?,
        Err(error) = &mut gateway => return Err(error),
        Err(error) = Box::pin(operate_single(service.as_deref(), connect)), if routes.folder.is_none() => return Err(error),
    }

    if gateway.is_terminated() {
        return Ok(());
    }
    timeout(GATEWAY_STOP_TIME, gateway).await.unwrap_or(Ok(()))
}

/// Runs the HTTP gateway on a thread of its own, so that reading HTTP does not delay the loop that carries
/// heartbeats.
async fn run_gateway(
    address: Option<ListenAddress>,
    service: String,
    routes: Routes,
    host: Verdicts,
) -> Result<()> {
    let Some(address) = address else {
        info!(
            "no port is open for calls over HTTP; to let anyone on this machine call, add `--http 127.0.0.1:8080`"
        );

        // The host needs its files all the same.
        gateway::raise_limit_of_files(MAX_FILES);
        return Ok(());
    };

    let (ending, ended) = oneshot::channel();
    let listed = routes.folder.clone().map(listed_name);

    let serve = async move || {
        let socket =
            gateway::Socket::bind(&address, listed, MAX_FILES).map_err(|error| error.context("`--http`"))?;
        socket.serve(None, Some(host), &service, || direct::client::Transport::connect(routes)).await
    };
    thread::Builder::new().name("maelstrom-gateway".to_owned()).spawn(|| ending.send(block_on(serve())))?;

    ended.await.unwrap_or_else(|_| Err(Error::crash("the gateway has panicked")))
}

fn listed_name(folder: Folder) -> ListedName {
    Arc::new(move || {
        let contents = folder.contents();
        contents.members.address_of(&contents.own.holder.name).map(|address| address.host.clone())
    })
}

/// Narrows `:PORT` to a member's own loopback address, which Prometheus scrapes, and to 127.0.0.1, which Compose probes.
fn on_loopback(address: ListenAddress, own: IpAddr) -> Vec<ListenAddress> {
    match address {
        ListenAddress::Ip(socket) if socket.ip() == Ipv6Addr::UNSPECIFIED => {
            let ips = BTreeSet::from([own, Ipv4Addr::LOCALHOST.into()]);
            ips.into_iter().map(|ip| ListenAddress::Ip((ip, socket.port()).into())).collect()
        }
        _ => vec![address],
    }
}

/// Returns the default listen address of a member: all interfaces, since the listed address may be that of a router. A loopback
/// address stays on loopback.
fn default_address(listed: &Address) -> ListenAddress {
    let at = |ip: IpAddr| ListenAddress::Ip((ip, listed.port).into());

    match listed.loopback() {
        Some(ip) => at(ip),
        None if listed.host.parse::<Ipv4Addr>().is_ok() => at(Ipv4Addr::UNSPECIFIED.into()),
        None => ListenAddress::all_interfaces(listed.port),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_for_all_interfaces_is_narrowed_to_loopback() {
        for (given, own, bound) in [
            (":9400", "127.0.0.1", "127.0.0.1:9400"),
            ("[::]:9400", "127.0.0.2", "127.0.0.1:9400 127.0.0.2:9400"),
            (":9400", "::1", "127.0.0.1:9400 [::1]:9400"),
            ("0.0.0.0:9400", "127.0.0.1", "0.0.0.0:9400"),
            ("m1:9400", "127.0.0.1", "m1:9400"),
        ] {
            let addresses = on_loopback(given.parse().unwrap(), own.parse().unwrap());
            assert_eq!(addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "), bound);
        }
    }
}
