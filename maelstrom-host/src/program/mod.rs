//! The program `maelstrom-host`.

mod authority;
mod compose;
mod folder_commands;
mod ports;
mod probe;
mod running;
mod setup;
mod templates;

use std::{
    env,
    path::{Path, PathBuf},
    process::ExitCode,
};

use clap::{Parser, Subcommand};
use hyper::Uri;
use maelstrom::{Error, Result};

use self::{
    folder_commands::FolderCommand,
    running::{NodeArguments, run_member, run_single},
};
use crate::{
    cli::{
        command_line::{block_on, parse},
        exit_status,
        listen_address::ListenAddress,
        logging,
    },
    direct::{
        certificate::Role,
        folder::{Folder, IDENTITY, read_certificate, read_text},
        links::Routes,
        operator::Transport,
    },
    operator::{OperatorCommand, TableCommand, operate},
    transport::names::given_name,
};

/// Runs a Maelstrom node as a service on one machine or several, and looks after that service.
#[derive(Parser)]
#[command(name = "maelstrom-host", version)]
struct CommandLine {
    #[command(subcommand)]
    command: Command,
    /// The directory of an operator's credentials, for the commands that talk to the hosts
    #[arg(short, long, global = true, env = "MAELSTROM_OPERATOR", value_name = "CREDENTIALS")]
    operator: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// Run a node alone, and serve it over HTTP. This needs no setup
    Single {
        /// The directory of the node's storage
        data: PathBuf,
        /// Where to serve POST /TYPE and the health checks. Whoever reaches this address can call the service
        #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:8080", env = "MAELSTROM_HTTP")]
        http: ListenAddress,
        #[command(flatten)]
        node: NodeArguments,
    },
    /// Run one member, and restart it after a crash. SIGTERM stops it cleanly
    Run {
        /// The directory of the member's credentials
        #[arg(value_name = "CREDENTIALS")]
        folder: PathBuf,
        // Not MAELSTROM_DATA, which a host has always overridden: where that is set, a member would start in another directory.
        #[arg(long, env = "MAELSTROM_HOST_DATA", value_name = "DIR")]
        #[arg(help = "The directory of the node's storage [default: CREDENTIALS/data]")]
        data: Option<PathBuf>,
        #[arg(
            help = "Where to accept members, clients and operators [default: the member's port, on all interfaces unless its address is on loopback]"
        )]
        #[arg(long, value_name = "ADDRESS")]
        listen: Option<ListenAddress>,
        /// Serve POST /TYPE and the health checks on an address such as 127.0.0.1:8080. Whoever reaches it can call the service without credentials
        #[arg(long, value_name = "ADDRESS", env = "MAELSTROM_HTTP")]
        http: Option<ListenAddress>,
        #[command(flatten)]
        node: NodeArguments,
    },
    /// Ask a health check over HTTP. The exit status is 1 unless it answers 200
    Probe {
        #[arg(help = "Such as http://127.0.0.1:9400/healthz")]
        url: Uri,
    },
    #[command(flatten)]
    Folders(FolderCommand),
    #[command(flatten)]
    Operator(OperatorCommand),
    #[command(flatten)]
    Tables(TableCommand),
}

pub fn main() -> ExitCode {
    let _log = logging::init(env!("CARGO_CRATE_NAME"));
    let CommandLine { command, operator } = parse(env::args_os());

    match command {
        Command::Single { data, http, node } => {
            exit_status::of(Ok(()), || block_on(run_single(data, http, node)))
        }
        Command::Run { folder, data, listen, http, node } => {
            exit_status::of(Ok(()), || block_on(run_member(&folder, data, listen, http, node)))
        }
        Command::Probe { url } => exit_status::of_command(block_on(probe::probe(&url))),
        Command::Folders(command) => exit_status::of_command(command.run().map(|()| ExitCode::SUCCESS)),
        Command::Operator(command) => {
            exit_status::of_command(block_on(run_operator(command, operator.as_deref())))
        }
        Command::Tables(command) => {
            let service = service_of(operator.as_deref());
            exit_status::of_command(block_on(command.run(service.as_deref())).map(|()| ExitCode::SUCCESS))
        }
    }
}

async fn run_operator(command: OperatorCommand, path: Option<&Path>) -> Result<ExitCode> {
    let connect = async || {
        let missing = || {
            Error::malformed_request(
                "name an operator's credentials with `--operator CREDENTIALS`, or in MAELSTROM_OPERATOR",
            )
        };
        let folder = Folder::open(path.ok_or_else(missing)?, Role::Operator)?;
        Transport::connect(Routes::of(folder)).await
    };
    operate(command, service_of(path).as_deref(), connect).await
}

/// Returns the service's name from an operator's certificate, without validating it. A command that talks to no host needs only
/// that name, and has to work with expired or missing credentials too.
fn service_of(operator: Option<&Path>) -> Option<String> {
    let file = operator?.join(IDENTITY);
    let own = read_certificate(&file, &read_text(&file).ok()?).ok()?;

    given_name(&own.holder.service).map(str::to_owned)
}
