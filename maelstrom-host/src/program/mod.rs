//! The program `maelstrom-host`.

mod authority;
mod running;
mod setup;
mod templates;

use std::{
    env,
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};

use clap::{Args, Parser, Subcommand, ValueEnum};
use maelstrom::{Error, Result};

use self::{
    running::{NodeArguments, run_member, run_single},
    setup::Setup,
};
use crate::{
    cli::{
        command_line::{block_on, parse},
        console::{print, warn},
        exit_status,
        listen_address::ListenAddress,
        logging,
    },
    direct::{certificate::Role, folder::Folder, links::Routes, members::Members, operator::Transport},
    operator::{OperatorCommand, operate},
    rules::ID_RULE,
    transport::names::given_name,
};

const COPY: &str = "Copy the folders to their machines again. No program needs a restart.";

/// Runs a Maelstrom node as a service on one machine or several, and looks after that service.
#[derive(Parser)]
#[command(name = "maelstrom-host", version)]
struct CommandLine {
    #[command(subcommand)]
    command: Command,
    /// An operator's folder, for the commands that talk to the hosts
    #[arg(short, long, global = true, env = "MAELSTROM_OPERATOR", value_name = "FOLDER")]
    operator: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// Run a node alone, and serve it over HTTP. This needs no setup
    Single {
        /// The directory of the node's storage
        data: PathBuf,
        #[command(flatten)]
        node: NodeArguments,
    },
    /// Run one member, and restart it after a crash. SIGTERM stops it cleanly
    Run {
        /// The member's folder
        folder: PathBuf,
        // Not MAELSTROM_DATA, which a host has always overridden: where that is set, a member would start in another directory.
        #[arg(long, env = "MAELSTROM_HOST_DATA", value_name = "DIR")]
        #[arg(help = "The directory of the node's storage [default: FOLDER/data]")]
        data: Option<PathBuf>,
        #[arg(
            help = "Where to accept members, clients and operators [default: the member's port, on all interfaces unless its address is on loopback]"
        )]
        #[arg(long, value_name = "ADDRESS")]
        listen: Option<ListenAddress>,
        #[command(flatten)]
        node: NodeArguments,
    },
    #[command(flatten)]
    Folders(FolderCommand),
    #[command(flatten)]
    Operator(OperatorCommand),
}

#[derive(Subcommand)]
enum FolderCommand {
    /// Create an authority, and a folder for each member, a client and an operator
    Setup {
        /// The directory to create
        directory: PathBuf,
        #[command(flatten)]
        members: MemberList,
        #[arg(
            long,
            value_name = "NAME",
            help = "The name of the service [default: the name of the directory]"
        )]
        service: Option<String>,
        #[command(flatten)]
        validity: Validity,
    },
    /// Replace the members' addresses in all folders, and create a folder for each new member
    SetAddresses {
        /// The directory of `setup`
        directory: PathBuf,
        #[command(flatten)]
        members: MemberList,
        #[command(flatten)]
        validity: Validity,
    },
    /// Create the folder of another client or operator
    Issue {
        /// The directory of `setup`
        directory: PathBuf,
        /// What the folder is for
        role: IssuedRole,
        /// The name of the new folder
        name: String,
        #[command(flatten)]
        validity: Validity,
    },
    /// Give each folder a new key and certificate
    Renew {
        /// The directory of `setup`
        directory: PathBuf,
        #[command(flatten)]
        validity: Validity,
    },
    /// Create a new authority, which all folders trust beside the old one
    AddAuthority {
        /// The directory of `setup`
        directory: PathBuf,
    },
    /// Let all folders trust only the latest authority, which locks out every earlier key
    DropOldAuthorities {
        /// The directory of `setup`
        directory: PathBuf,
    },
}

#[derive(Args)]
struct MemberList {
    /// All members, such as n1=m1:7400 n2=m2:7400 n3=m3:7400
    #[arg(required = true, value_name = "ID=MACHINE:PORT")]
    members: Vec<String>,
}

#[derive(Args)]
struct Validity {
    /// The time until the new certificates expire
    #[arg(long, value_name = "TIME", default_value = "2years", value_parser = lifetime)]
    valid_for: Duration,
}

#[derive(Clone, Copy, ValueEnum)]
enum IssuedRole {
    Client,
    Operator,
}

pub fn main() -> ExitCode {
    let _log = logging::init(env!("CARGO_CRATE_NAME"));
    let CommandLine { command, operator } = parse(env::args_os());

    match command {
        Command::Single { data, node } => exit_status::of(Ok(()), || block_on(run_single(data, node))),
        Command::Run { folder, data, listen, node } => {
            exit_status::of(Ok(()), || block_on(run_member(&folder, data, listen, node)))
        }
        Command::Folders(command) => exit_status::of_command(change_folders(command).map(|next_step| {
            print(next_step);
            ExitCode::SUCCESS
        })),
        Command::Operator(command) => {
            exit_status::of_command(block_on(run_operator(command, operator.as_deref())))
        }
    }
}

/// Returns the next step.
fn change_folders(command: FolderCommand) -> Result<String> {
    match command {
        FolderCommand::Setup { directory, members, service, validity } => {
            let service =
                service.unwrap_or_else(|| directory.file_name().unwrap_or_default().display().to_string());
            let members = members.parse()?;

            Setup::create(&directory, &service, members.clone(), validity.valid_for)?;
            warn_of_ids(&members);

            Ok(format!(
                "Created {0}. Copy each member's folder to its machine, and `run` it there.\nKeep {0} itself safe, and off those machines: it has all keys.",
                directory.display()
            ))
        }
        FolderCommand::SetAddresses { directory, members, validity } => {
            let mut setup = Setup::open(&directory)?;
            let former = setup.members.clone();

            setup.set_members(members.parse()?, validity.valid_for)?;
            warn_of_ids(&setup.members);
            warn_of_changes(&former, &setup.members);

            Ok("Copy the folders to their machines again. The members of a running cluster need no restart.\n\
                Any other node gets the new ids at the next start of its host."
                .to_owned())
        }
        FolderCommand::Issue { directory, role, name, validity } => {
            let role = match role {
                IssuedRole::Client => Role::Client,
                IssuedRole::Operator => Role::Operator,
            };

            Setup::open(&directory)?.issue(role, &name, validity.valid_for)?;
            Ok(format!("Created {}.", directory.join(name).display()))
        }
        FolderCommand::Renew { directory, validity } => {
            Setup::open(&directory)?.renew(validity.valid_for)?;
            Ok(COPY.to_owned())
        }
        FolderCommand::AddAuthority { directory } => {
            Setup::open(&directory)?.add_authority()?;
            Ok(format!("{COPY}\nOnly then run `renew`, copy them again, and run `drop-old-authorities`."))
        }
        FolderCommand::DropOldAuthorities { directory } => {
            Setup::open(&directory)?.drop_old_authorities()?;
            Ok(format!("{COPY}\nBegin with any machine that has missed `renew`, or the others lock it out."))
        }
    }
}

/// It is no error, since nodes that are not replicated can have any ids.
fn warn_of_ids(members: &Members) {
    if let Some((one, other)) =
        members.ids().zip(members.ids().skip(1)).find(|(one, other)| one.role() != other.role())
    {
        warn(format_args!("{one} and {other} can't be members of one replicated service, because {ID_RULE}"));
    }
}

fn warn_of_changes(former: &Members, members: &Members) {
    for (id, old) in former.ids().zip(former.addresses()) {
        match members.address_of(id) {
            None => warn(format_args!(
                "{id} is no longer listed, so the new folders lock it out. If it is still a member, run this again with all members"
            )),
            Some(new) if (new.port, new.loopback()) != (old.port, old.loopback()) => {
                warn(format_args!("the host of {id} listens at {new} only from its next start"));
            }
            Some(_) => {}
        }
    }
}

async fn run_operator(command: OperatorCommand, path: Option<&Path>) -> Result<ExitCode> {
    let folder = path.map(|path| Folder::open(path, Role::Operator)).transpose()?;
    let contents = folder.as_ref().map(Folder::contents);
    let service = contents.as_ref().and_then(|contents| given_name(&contents.own.holder.service));

    let connect = async || {
        let missing = || {
            Error::malformed_request(
                "name an operator's folder with `--operator FOLDER`, or in MAELSTROM_OPERATOR",
            )
        };
        Transport::connect(Routes::of(folder.clone().ok_or_else(missing)?)).await
    };
    operate(command, service, connect).await
}

impl MemberList {
    fn parse(&self) -> Result<Members> {
        self.members.join("\n").parse()
    }
}

fn lifetime(text: &str) -> Result<Duration, String> {
    let time = humantime::parse_duration(text.trim()).map_err(|error| error.to_string())?;

    if time < Duration::from_secs(1) || time > authority::LIFETIME / 2 {
        return Err("it must be at least 1s, and under 50years".to_owned());
    }
    Ok(time)
}
