//! `serve`: a page that lists the stored runs, their files, and live reports of runs that are still running.

mod file;
mod live;
mod maelstrom;
mod runs;
mod site;

use std::{
    io::ErrorKind,
    net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, ToSocketAddrs},
    path::PathBuf,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use clap::Args;
use maelstrom_workbench::{
    __private::http::{Request, Response, Server},
    checker::Verdict,
};

use self::site::Site;
use super::{
    Failure, Status,
    check::{HistoryOptions, Source},
    output,
};

/// The maximum number of concurrent connections. Each has a thread and up to two open files.
const MAX_CONNECTIONS: usize = 256;
/// How long a client may send or read nothing.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The arguments of `serve`.
#[derive(Debug, Args)]
#[command(allow_negative_numbers = true, args_override_self = true)]
pub(super) struct Serve {
    /// Serve only the report of this run or history
    #[arg(value_name = "FILE or RUN")]
    what: Option<PathBuf>,

    /// Directory of stored runs
    #[arg(long, value_name = "DIR", default_value = "store")]
    store: PathBuf,

    /// Port; 0 takes a free one
    #[arg(short, long, value_name = "N", default_value = "8080")]
    port: u16,

    /// Address or name to listen on.
    ///
    /// Any but a loopback address shows the store to other machines.
    #[arg(short = 'b', long, alias = "bind", value_name = "HOST", default_value = "127.0.0.1")]
    host: String,

    #[command(flatten)]
    options: HistoryOptions,
}

/// Prints the address of the page, and serves it until the program is stopped.
pub(super) fn run(serve: &Serve) -> Result<Status, Failure> {
    let Serve { what, store, options, .. } = serve;
    let (site, content) = match what {
        Some(name) => {
            let site = Site::of_source(Source::find(name, store, options)?, options)?;
            (site, format!("the report of {}", name.display()))
        }
        None => (Site::of_store(store, options)?, format!("the runs of {}", store.canonicalize()?.display())),
    };

    let listener = listen(&serve.host, serve.port)?;
    let bind = listener.local_addr()?;

    // A browser can't open 0.0.0.0.
    let shown = if bind.ip() == Ipv4Addr::UNSPECIFIED {
        SocketAddr::new(Ipv4Addr::LOCALHOST.into(), bind.port())
    } else {
        bind
    };
    println!("http://{shown}/ has {content}");
    if !bind.ip().is_loopback() {
        eprintln!(
            "warning: everyone who can reach {bind} can read all files of the {}",
            if what.is_some() { "run" } else { "store" }
        );
    }
    output::ensure_open()?;

    let server = Server { listener, max_connections: MAX_CONNECTIONS, timeout: TIMEOUT };
    server.run(|request| respond(request, &site, bind.ip()));
    Ok(Status::Judged(Verdict::Valid))
}

pub(super) fn listen(host: &str, port: u16) -> Result<TcpListener, Failure> {
    let found = (host.trim_matches(['[', ']']), port).to_socket_addrs();
    let mut addresses: Vec<SocketAddr> =
        found.map_err(|error| Failure::bad_argument(format!("--host {host}: {error}")))?.collect();

    // Not all clients try the other address of `localhost`.
    addresses.sort_by_key(SocketAddr::is_ipv6);
    let address = addresses.first().ok_or_else(|| format!("--host {host}: it has no address"))?;

    TcpListener::bind(address).map_err(|error| {
        let hint =
            if error.kind() == ErrorKind::AddrInUse { "; choose another port with `--port`" } else { "" };
        format!("{address}: {error}{hint}").into()
    })
}

fn respond(request: &Request, site: &Site<'_>, bind: IpAddr) -> Response {
    if request.method != "GET" {
        return Response::error("405 Method Not Allowed", "only GET");
    }
    if !request.is_own(bind) {
        return Response::error(
            "403 Forbidden",
            "open the address that `serve` printed, without a link from another page",
        );
    }

    let path = request.target.split(['?', '#']).next().unwrap_or_default();
    // A file that must not be read looks like one that does not exist.
    site.get(path).unwrap_or_else(|_| Response::error("404 Not Found", "no such file"))
}

/// Lets one connection at a time have the files of a run in memory.
fn wait_for_turn() -> MutexGuard<'static, ()> {
    static TURN: Mutex<()> = Mutex::new(());
    TURN.lock().unwrap_or_else(PoisonError::into_inner)
}
