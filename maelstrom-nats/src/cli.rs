//! The command lines of `maelstrom-nats`, and of its earlier form `nats-host`.

use std::{
    env,
    ffi::{OsStr, OsString},
    io::{self, Write},
    net::{SocketAddr, ToSocketAddrs},
    path::PathBuf,
    process::ExitCode,
};

use clap::{Arg, Args, Parser, Subcommand};
use maelstrom::{Error, NodeId, Result};
use tracing::error;

use crate::{
    exit_status, gateway,
    host::{self, Hosting, Timing},
    logging,
    operator::{OperatorCommand, operate},
    options::{Options, variable, warn_of_ignored_variables},
};

/// Runs Maelstrom nodes as a service on several machines, over NATS, and looks after that service.
#[derive(Parser)]
#[command(name = "maelstrom-nats", version)]
struct CommandLine {
    #[command(subcommand)]
    command: Command,
    #[command(flatten)]
    connection: ConnectionFlags,
}

#[derive(Subcommand)]
enum Command {
    /// Run one node, and restart it after a crash. SIGTERM stops it cleanly
    Host {
        /// The node's id, such as n1
        id: String,
        /// The ids of all nodes, with commas between them. A member that joins needs its own and one other
        node_ids: String,
        /// The directory of the node's storage
        data: PathBuf,
        /// The node's program
        program: PathBuf,
        /// Its arguments, after `--`
        #[arg(last = true)]
        arguments: Vec<OsString>,
        #[command(flatten)]
        timing: Timing,
        /// Serve /metrics for Prometheus, and /healthz, on an address such as 0.0.0.0:9400
        #[arg(long, value_name = "ADDRESS", value_parser = resolve)]
        metrics: Option<SocketAddr>,
    },
    /// Let programs call the service over HTTP, with POST /TYPE
    Gateway {
        /// The address to listen on. Whoever reaches it can call the service
        #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:8080", value_parser = resolve)]
        listen: SocketAddr,
        /// Serve /metrics for Prometheus, and /healthz, on an address such as 0.0.0.0:9401
        #[arg(long, value_name = "ADDRESS", value_parser = resolve)]
        metrics: Option<SocketAddr>,
    },
    #[command(flatten)]
    Operator(OperatorCommand),
}

// `nats-host` has only the variables of these flags.
#[derive(Parser)]
struct NatsHostVariables {
    #[command(flatten)]
    timing: Timing,
}

// The variables are those of `Options::from_env`.
#[derive(Args)]
#[command(next_help_heading = "Connection")]
struct ConnectionFlags {
    #[arg(help = "NATS servers, with commas between them [default: nats://127.0.0.1:4222]")]
    #[arg(short, long, global = true, env = "NATS_URL", value_name = "URLS")]
    server: Option<String>,
    #[arg(help = "The service, if several share these servers [default: maelstrom]")]
    #[arg(long, global = true, env = "MAELSTROM_SERVICE", value_name = "NAME")]
    service: Option<String>,
    #[arg(help = "The user [default: node for a host, client for a gateway, and otherwise operator]")]
    #[arg(long, global = true, env = "NATS_USER")]
    user: Option<String>,
    /// The user's password
    #[arg(long, global = true, env = "NATS_PASSWORD")]
    password: Option<String>,
    /// The user's JWT and key
    #[arg(long, global = true, env = "NATS_CREDS", value_name = "FILE")]
    creds: Option<PathBuf>,
    /// The authorities to trust; it requires TLS
    #[arg(long, global = true, env = "NATS_CA", value_name = "FILE")]
    tlsca: Option<PathBuf>,
    /// A client certificate
    #[arg(long, global = true, env = "NATS_CERT", value_name = "FILE")]
    tlscert: Option<PathBuf>,
    /// Its private key
    #[arg(long, global = true, env = "NATS_KEY", value_name = "FILE")]
    tlskey: Option<PathBuf>,
}

/// The program `maelstrom-nats`.
pub fn main() -> ExitCode {
    logging::init();

    let CommandLine { command, connection } = parse(env::args_os());
    let options = connection.into_options();
    warn_of_ignored_variables();

    match command {
        Command::Host { id, node_ids, data, program, arguments, timing, metrics } => run_host(
            Hosting {
                id: trim(&id).into(),
                node_ids: split(&node_ids),
                data,
                program,
                arguments,
                timing,
                metrics,
            },
            options,
        ),
        Command::Gateway { listen, metrics } => {
            exit_status::of(options.check(), || block_on(gateway::run(listen, metrics, options)))
        }
        Command::Operator(command) => block_on(operate(command, &options)).unwrap_or_else(|error| {
            writeln!(io::stderr(), "error: {}", error.text()).ok();
            ExitCode::FAILURE
        }),
    }
}

/// The program `nats-host`. It has no flags, so its arguments may begin with a dash.
pub fn main_of_nats_host() -> ExitCode {
    logging::init();

    let Ok([id, node_ids, data, program]) =
        <[OsString; 4]>::try_from(env::args_os().skip(1).collect::<Vec<_>>())
    else {
        error!("usage: nats-host NODE-ID NODE-ID,… DATA-DIRECTORY PROGRAM");
        return ExitCode::FAILURE;
    };

    let NatsHostVariables { timing } = parse(env::args_os().take(1));
    let hosting = Hosting {
        id: trim(&id.to_string_lossy()).into(),
        node_ids: split(&node_ids.to_string_lossy()),
        data: data.into(),
        program: program.into(),
        arguments: Vec::new(),
        timing,
        metrics: None,
    };
    run_host(hosting, Options { user: Some("node".to_owned()), ..Options::from_env() })
}

impl ConnectionFlags {
    fn into_options(self) -> Options {
        let options = Options {
            servers: self.server,
            service: self.service,
            user: self.user,
            password: self.password,
            credentials: self.creds,
            ca: self.tlsca,
            certificate: self.tlscert,
            key: self.tlskey,
        };
        options.trimmed()
    }
}

/// Unlike [`Parser::parse_from`], it takes a blank variable for unset, and its help shows no variable's value, which may be secret.
fn parse<P: Parser>(arguments: impl Iterator<Item = OsString>) -> P {
    let is_blank = |name: &OsStr| env::var_os(name).is_some() && variable(name).is_none();
    let adjust = |flag: Arg| match flag.get_env() {
        Some(name) if is_blank(name) => flag.env(None),
        Some(_) => flag.hide_env_values(true),
        None => flag,
    };

    let command = P::command().mut_args(adjust).mut_subcommands(|command| command.mut_args(adjust));
    P::from_arg_matches(&command.get_matches_from(arguments)).unwrap_or_else(|error| error.exit())
}

fn run_host(hosting: Hosting, options: Options) -> ExitCode {
    let settings = hosting.check().and_then(|()| options.check());
    exit_status::of(settings, || block_on(host::run(hosting, options)))
}

fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Error::from)?;
    let result = runtime.block_on(work);

    // A look-up of a server's name may hang.
    runtime.shutdown_background();
    result
}

fn resolve(address: &str) -> Result<SocketAddr, String> {
    let mut found =
        address.to_socket_addrs().map_err(|error| format!("{error}; write it like 127.0.0.1:8080"))?;
    found.next().ok_or_else(|| "the name has no address".to_owned())
}

/// Commas separate the ids, or else blanks and line breaks do. A gap between commas stays and is refused, since an id may be missing.
fn split(node_ids: &str) -> Vec<NodeId> {
    let list = trim(node_ids);

    if list.contains(',') {
        list.split_terminator(',').map(|id| trim(id).into()).collect()
    } else {
        list.split_whitespace().map(NodeId::from).collect()
    }
}

/// Also removes the byte order mark of a file.
fn trim(text: &str) -> &str {
    text.trim_start_matches('\u{feff}').trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_ids_is_read_as_people_type_and_save_it() {
        let ids = ["n1", "db.example.org", "n3"];

        for start in ["", " ", "\u{feff}", "\r\n"] {
            for separator in [",", ", ", " , ", ",\r\n", " ", "\t", "\r\n", ",\u{a0}"] {
                for end in ["", " ", "\r", "\r\n\r\n", separator] {
                    let list = format!("{start}{}{end}", ids.join(separator));
                    assert_eq!(split(&list), ids.map(NodeId::from), "{list:?}");
                }
            }
        }
    }
}
