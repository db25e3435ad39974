//! The command line of each of an operator's commands, and what it prints.

use std::{
    fmt,
    io::{self, Write},
    path::PathBuf,
    process::ExitCode,
};

use clap::Subcommand;
use maelstrom::{NodeId, Result};

use super::Operator;
use crate::options::Options;

#[derive(Subcommand)]
pub(crate) enum OperatorCommand {
    /// Show each node's role, lag and size. The exit status is 1 if there is a problem
    Status {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Found the cluster of a new replicated service, whose hosts all run with empty directories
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
    /// Write the data of a replicated service to a new text file, while it serves
    Backup {
        /// The file to create
        file: PathBuf,
    },
    /// Like `init`, with the data of a backup
    Restore {
        /// The file that `backup` has written
        file: PathBuf,
    },
}

pub(crate) async fn operate(command: OperatorCommand, options: &Options) -> Result<ExitCode> {
    let operator = Operator::connect(options).await?;

    match command {
        OperatorCommand::Status { json } => {
            let status = operator.status().await?;

            print(if json { serde_json::to_string(&status)? } else { status.to_string() });
            return Ok(if status.is_healthy { ExitCode::SUCCESS } else { ExitCode::FAILURE });
        }
        OperatorCommand::Init => print_members(&operator.init().await?),
        OperatorCommand::AddMember { id } => print_members(&operator.add_member(&id.into()).await?),
        OperatorCommand::RemoveMember { id } => print_members(&operator.remove_member(&id.into()).await?),
        OperatorCommand::Backup { file } => {
            print(format_args!(
                "Wrote {} records to {}.",
                operator.backup(&file).await?.records,
                file.display()
            ));
        }
        OperatorCommand::Restore { file } => {
            let (summary, members) = operator.restore(&file).await?;

            print(format_args!("Restored {} records.", summary.records));
            print_members(&members);
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn print_members(members: &[NodeId]) {
    print(format_args!(
        "The members are {}.",
        members.iter().map(NodeId::as_str).collect::<Vec<_>>().join(", ")
    ));
}

/// Unlike `println!`, it does not panic if stdout is closed.
fn print(line: impl fmt::Display) {
    writeln!(io::stdout(), "{line}").ok();
}
