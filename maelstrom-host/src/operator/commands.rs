//! The command line of each of an operator's commands, and what it prints.

use std::{path::PathBuf, process::ExitCode};

use clap::{Args, Subcommand};
use maelstrom::{NodeId, Result};

use super::{
    Operator,
    backups::{CheckedBackup, Destination, back_up_directory},
};
use crate::{
    cli::console::{note, print},
    transport::{OperatorTransport, names::service_name},
};

#[derive(Subcommand)]
pub enum OperatorCommand {
    /// Show each node's role, lag and size. The exit status is 1 if there is a problem
    Status {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Create the cluster of a new replicated service, whose hosts all run with empty directories
    Init,
    /// Make a running node a member, and wait until it has the data and a vote
    AddMember {
        /// The node's id
        id: String,
    },
    /// Remove a member, which need not be running
    RemoveMember {
        /// The member's id
        id: String,
    },
    /// Write the data of a service to a new text file, while it serves or from one disk
    Backup(BackupArguments),
    /// Like `init`, with the data of a backup
    Restore(RestoreArguments),
}

#[derive(Args)]
pub struct BackupArguments {
    /// The file to create, or `-` for stdout
    file: PathBuf,
    /// Read this running member, which needs no majority
    #[arg(long, value_name = "ID", conflicts_with = "directory")]
    member: Option<String>,
    /// Read the directory of a stopped node, replicated or not, which needs no running host
    #[arg(long, value_name = "DIR")]
    directory: Option<PathBuf>,
}

#[derive(Args)]
pub struct RestoreArguments {
    /// The file that `backup` has written, a member's copy from before a conversion, or `-` for stdin
    file: PathBuf,
    /// Only check and describe the file, which needs no running host
    #[arg(long)]
    dry_run: bool,
}

/// Connects only if the command needs the hosts.
pub async fn operate<T: OperatorTransport>(
    command: OperatorCommand,
    service: Option<&str>,
    open: impl AsyncFn() -> Result<T>,
) -> Result<ExitCode> {
    let connect = || Operator::connect(service, &open);

    match command {
        OperatorCommand::Status { json } => {
            let status = connect().await?.status().await?;

            print(if json { serde_json::to_string(&status)? } else { status.to_string() });
            return Ok(if status.is_healthy { ExitCode::SUCCESS } else { ExitCode::FAILURE });
        }
        OperatorCommand::Init => print_members(&connect().await?.init().await?),
        OperatorCommand::AddMember { id } => print_members(&connect().await?.add_member(&id.into()).await?),
        OperatorCommand::RemoveMember { id } => {
            print_members(&connect().await?.remove_member(&id.into()).await?);
        }
        OperatorCommand::Backup(arguments) => back_up(arguments, service, connect).await?,
        OperatorCommand::Restore(arguments) => restore(arguments, service, connect).await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn back_up<T: OperatorTransport>(
    BackupArguments { file, member, directory }: BackupArguments,
    service: Option<&str>,
    connect: impl AsyncFn() -> Result<Operator<T>>,
) -> Result<()> {
    let destination = Destination::new(file)?;
    let summary = match (directory, member) {
        (Some(directory), _) => back_up_directory(&directory, service, &destination)?,
        (None, Some(id)) => connect().await?.back_up_member(&id.into(), &destination).await?,
        (None, None) => connect().await?.back_up_service(&destination).await?,
    };

    destination.announce(&summary);
    Ok(())
}

async fn restore<T: OperatorTransport>(
    RestoreArguments { file, dry_run }: RestoreArguments,
    service: Option<&str>,
    connect: impl AsyncFn() -> Result<Operator<T>>,
) -> Result<()> {
    // A dry run needs no operator's folder, and then does not know its target.
    let is_target_known = service.is_some() || !dry_run;
    let target = service_name(service)?;
    let backup = CheckedBackup::read(&file, service)?;
    let records = backup.summary.records;

    // Scripts read the stdout of a real restoration, so its lines stay as they are.
    let describe = if dry_run { print } else { note };
    describe(backup.header.to_string());

    if backup.header.service != target {
        let warning = if is_target_known {
            format!("warning: the target is another service, `{target}`. It")
        } else {
            "If the target is another service, it".to_owned()
        };
        describe(format!(
            "{warning} becomes a separate copy, and does not replace `{}`.",
            backup.header.service.escape_debug()
        ));
    }
    if dry_run {
        print(format_args!("Its {records} records are sound. No host was asked, and nothing was changed."));
        return Ok(());
    }

    let members = connect().await?.restore(backup).await?;
    print(format_args!("Restored {records} records."));
    print_members(&members);
    Ok(())
}

fn print_members(members: &[NodeId]) {
    print(format_args!(
        "The members are {}.",
        members.iter().map(NodeId::as_str).collect::<Vec<_>>().join(", ")
    ));
}
