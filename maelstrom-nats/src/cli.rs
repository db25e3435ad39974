//! The command lines of `maelstrom-nats`, and of its earlier form `nats-host`.

use std::{
    env,
    ffi::OsString,
    io::{self, Write},
    path::PathBuf,
    process::ExitCode,
};

use clap::{Args, Parser, Subcommand};
use maelstrom::{Error, NodeId, Result};

use crate::{
    host::{self, Hosting, Timing},
    operator::{OperatorCommand, operate},
    options::Options,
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
    },
    #[command(flatten)]
    Operator(OperatorCommand),
}

/// Each flag overrides its variable, which `Options::from_env` reads.
#[derive(Args)]
#[command(next_help_heading = "Connection")]
struct ConnectionFlags {
    #[arg(
        short,
        long,
        global = true,
        value_name = "URLS",
        help = "NATS servers, with commas between them [env: NATS_URL] [default: nats://127.0.0.1:4222]"
    )]
    server: Option<String>,
    #[arg(
        long,
        global = true,
        value_name = "NAME",
        help = "The service, if several share these servers [env: MAELSTROM_SERVICE]"
    )]
    service: Option<String>,
    #[arg(
        long,
        global = true,
        help = "The user [env: NATS_USER] [default: node for a host, and otherwise operator]"
    )]
    user: Option<String>,
    #[arg(long, global = true, help = "The user's password [env: NATS_PASSWORD]")]
    password: Option<String>,
    #[arg(long, global = true, value_name = "FILE", help = "The user's JWT and key [env: NATS_CREDS]")]
    creds: Option<PathBuf>,
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        help = "The authorities to trust; it requires TLS [env: NATS_CA]"
    )]
    tlsca: Option<PathBuf>,
    #[arg(long, global = true, value_name = "FILE", help = "A client certificate [env: NATS_CERT]")]
    tlscert: Option<PathBuf>,
    #[arg(long, global = true, value_name = "FILE", help = "Its private key [env: NATS_KEY]")]
    tlskey: Option<PathBuf>,
}

/// The program `maelstrom-nats`.
pub fn main() -> ExitCode {
    let CommandLine { command, connection } = CommandLine::parse();
    let options = connection.over(Options::from_env());

    match command {
        Command::Host { id, node_ids, data, program, arguments, timing } => run_host(
            Hosting { id: id.into(), node_ids: split(&node_ids), data, program, arguments, timing },
            options,
        ),
        Command::Operator(command) => block_on(operate(command, &options)).unwrap_or_else(|error| {
            writeln!(io::stderr(), "error: {}", error.text()).ok();
            ExitCode::FAILURE
        }),
    }
}

/// The program `nats-host`. It has no flags, so its arguments may begin with a dash.
pub fn main_of_nats_host() -> ExitCode {
    let Ok([id, node_ids, data, program]) =
        <[OsString; 4]>::try_from(env::args_os().skip(1).collect::<Vec<_>>())
    else {
        host::log("usage: nats-host NODE-ID NODE-ID,… DATA-DIRECTORY PROGRAM");
        return ExitCode::FAILURE;
    };

    let hosting = Hosting {
        id: (*id.to_string_lossy()).into(),
        node_ids: split(&node_ids.to_string_lossy()),
        data: data.into(),
        program: program.into(),
        arguments: Vec::new(),
        timing: Timing::default(),
    };
    run_host(hosting, Options { user: Some("node".to_owned()), ..Options::from_env() })
}

impl ConnectionFlags {
    fn over(self, variables: Options) -> Options {
        Options {
            servers: self.server.or(variables.servers),
            service: self.service.or(variables.service),
            user: self.user.or(variables.user),
            password: self.password.or(variables.password),
            credentials: self.creds.or(variables.credentials),
            ca: self.tlsca.or(variables.ca),
            certificate: self.tlscert.or(variables.certificate),
            key: self.tlskey.or(variables.key),
        }
    }
}

fn run_host(hosting: Hosting, options: Options) -> ExitCode {
    match block_on(host::run(hosting, options)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            host::log(format_args!("error: {}", error.text()));
            ExitCode::FAILURE
        }
    }
}

fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Error::from)?;
    let result = runtime.block_on(work);

    // A look-up of a server's name may hang.
    runtime.shutdown_background();
    result
}

fn split(node_ids: &str) -> Vec<NodeId> {
    node_ids.split(',').map(NodeId::from).collect()
}
