//! The commands that change the directory of `setup`. Each says what it has changed, when the certificates expire, and what comes next.

use std::{
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use clap::{Args, Subcommand, ValueEnum};
use humantime::{format_duration, format_rfc3339_seconds};
use maelstrom::Result;

use super::{
    authority,
    compose::{self, Edit},
    setup::Setup,
};
use crate::{
    cli::console::{print, warn},
    direct::{
        certificate::{Certificate, Role},
        members::Members,
    },
    rules::{EXPIRY_WARNING_S, ID_RULE},
};

const COPY: &str = "Copy the credentials to their machines again, and go on only when `status` succeeds.";

#[derive(Subcommand)]
pub(super) enum FolderCommand {
    /// Create an authority, a Compose file, and credentials for each member, a client and an operator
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
    /// Replace the members' addresses in all credentials, and create credentials for each new member
    SetAddresses {
        /// The directory of `setup`
        directory: PathBuf,
        #[command(flatten)]
        members: MemberList,
        #[command(flatten)]
        validity: Validity,
    },
    /// Create the credentials of another client or operator
    Issue {
        /// The directory of `setup`
        directory: PathBuf,
        /// What the credentials are for
        role: IssuedRole,
        /// The name of their holder, and of their directory
        name: String,
        #[command(flatten)]
        validity: Validity,
    },
    /// Give each participant a new key and certificate
    Renew {
        /// The directory of `setup`
        directory: PathBuf,
        #[command(flatten)]
        validity: Validity,
    },
    /// Create a new authority, which all participants trust beside the old one
    AddAuthority {
        /// The directory of `setup`
        directory: PathBuf,
    },
    /// Let all participants trust only the latest authority, which locks out every earlier key
    DropOldAuthorities {
        /// The directory of `setup`
        directory: PathBuf,
    },
}

#[derive(Args)]
pub(super) struct MemberList {
    /// All members, such as n1=m1:7400 n2=m2:7400 n3=m3:7400
    #[arg(required = true, value_name = "ID=MACHINE:PORT")]
    members: Vec<String>,
}

#[derive(Args)]
pub(super) struct Validity {
    /// The time until the new certificates expire, such as 90days or 6months
    #[arg(long, value_name = "TIME", default_value = "2years", value_parser = lifetime)]
    valid_for: Duration,
}

#[derive(Clone, Copy, ValueEnum)]
pub(super) enum IssuedRole {
    Client,
    Operator,
}

impl FolderCommand {
    pub(super) fn run(self) -> Result<()> {
        let directory = self.directory().to_owned();
        let former: Vec<Certificate> = match self {
            Self::Setup { .. } => Vec::new(),
            _ => Setup::open_during_drop(&directory)?.certificates().cloned().collect(),
        };

        print(self.change_folders()?);
        describe_certificates(&Setup::open(&directory)?, &former);
        Ok(())
    }

    fn directory(&self) -> &Path {
        match self {
            Self::Setup { directory, .. }
            | Self::SetAddresses { directory, .. }
            | Self::Issue { directory, .. }
            | Self::Renew { directory, .. }
            | Self::AddAuthority { directory }
            | Self::DropOldAuthorities { directory } => directory,
        }
    }

    /// Runs the command. Returns a text that says what has changed, and what to do next.
    fn change_folders(self) -> Result<String> {
        match self {
            Self::Setup { directory, members, service, validity } => {
                let service = service
                    .unwrap_or_else(|| directory.file_name().unwrap_or_default().display().to_string());
                let members = members.parse()?;

                Setup::create(&directory, &service, members.clone(), validity.valid_for)?;
                warn_of_ids(&members);

                Ok(format!(
                    "Created {0}. Copy each member's credentials to its machine, and `run` the member there.\nKeep {0} itself safe, and off those machines: it has all keys.\n\
                     \n\
                     Only if this service has run under Docker Compose before: its members now get new, empty volumes, so don't run `init`.\n\
                     To keep the data, find the former volumes with `docker volume ls`. Set COMPOSE_PROJECT_NAME in {1} to the part\n\
                     of their names before `_MEMBER-data`, and run `set-addresses`.",
                    directory.display(),
                    directory.join(compose::ENVIRONMENT_FILE).display()
                ))
            }
            Self::SetAddresses { directory, members, validity } => {
                let mut setup = Setup::open(&directory)?;
                let former = setup.members.clone();
                let former_project = setup.project().map(str::to_owned);

                setup.set_members(members.parse()?, validity.valid_for)?;
                warn_of_ids(&setup.members);
                warn_of_changes(&former, &setup.members);
                warn_of_units(&setup);
                warn_of_compose_files(&setup, &directory);
                describe_project(&setup, former_project.as_deref(), &directory);

                let list = setup.members.to_string().trim_end().replace('\n', " ");
                Ok(format!(
                    "The credentials now list {list}.\n{COPY}\n\
                     A node that is not replicated gets new ids at the next start of its host."
                ))
            }
            Self::Issue { directory, role, name, validity } => {
                let role = match role {
                    IssuedRole::Client => Role::Client,
                    IssuedRole::Operator => Role::Operator,
                };

                Setup::open(&directory)?.issue(role, &name, validity.valid_for)?;
                Ok(format!("Created {}.", directory.join(name).display()))
            }
            Self::Renew { directory, validity } => {
                Setup::open(&directory)?.renew(validity.valid_for)?;
                Ok(format!(
                    "Gave each participant a new key. The earlier keys work until they expire or their authority is dropped.\n{COPY}"
                ))
            }
            Self::AddAuthority { directory } => {
                let name = Setup::open(&directory)?.add_authority()?;
                Ok(format!("Added `{name}`. All earlier keys still work.\n{COPY} Then run `renew`."))
            }
            Self::DropOldAuthorities { directory } => {
                let mut setup = Setup::open_during_drop(&directory)?;
                let names = setup.drop_old_authorities()?.join("`, `");

                warn_of_unlisted(&setup);
                Ok(format!(
                    "Dropped `{names}`. A host accepts the earlier keys until it has its new credentials.\n{COPY}\n\
                     Then replace your private copy of {}, since the hosts refuse credentials from an older one.",
                    directory.display()
                ))
            }
        }
    }
}

fn describe_certificates(setup: &Setup, former: &[Certificate]) {
    let new: Vec<&Certificate> =
        setup.certificates().filter(|certificate| !former.contains(certificate)).collect();
    let names: Vec<&str> = new.iter().map(|certificate| certificate.holder.name.as_str()).collect();

    let (subject, expiry) = match new.iter().map(|certificate| certificate.expiry).min() {
        None => ("No certificate has changed, and the first expires".to_owned(), setup.first_expiry()),
        expiry => (format!("The new certificates ({}) expire", names.join(", ")), expiry),
    };
    let Some(expiry) = expiry else { return };
    print(format_args!("{subject} at {}.", format_rfc3339_seconds(expiry)));

    let remaining_s = expiry.duration_since(SystemTime::now()).unwrap_or_default().as_secs();
    if remaining_s < EXPIRY_WARNING_S {
        warn(format_args!(
            "that is in {}, and an expired certificate is refused. For a longer time, run `renew --valid-for 6months`: `m` means minutes",
            format_duration(Duration::from_secs(remaining_s))
        ));
    }
}

fn describe_project(setup: &Setup, former: Option<&str>, directory: &Path) {
    if let Some((project, former)) = setup.project().zip(former).filter(|(project, former)| project != former)
    {
        print(format_args!(
            "Compose uses the volumes of `{project}`, and not those of `{former}`, because {} names that project.",
            directory.join(compose::ENVIRONMENT_FILE).display()
        ));
    }
}

/// Warns about members that have a certificate but are not listed. A removed member's host keeps the data,
/// and does not load a folder that omits it.
fn warn_of_unlisted(setup: &Setup) {
    for Certificate { holder, .. } in setup.certificates() {
        if holder.role == Role::Member && setup.members.address_of(&holder.name).is_none() {
            warn(format_args!(
                "{} is no longer listed, so `status` can't check it. If its host still runs, the earlier keys can read its data: stop it",
                holder.name
            ));
        }
    }
}

/// Warns if the ids can't belong to one replicated service. This is not an error, since nodes that are not
/// replicated can have any ids.
fn warn_of_ids(members: &Members) {
    if let Some((one, other)) =
        members.ids().zip(members.ids().skip(1)).find(|(one, other)| one.role() != other.role())
    {
        warn(format_args!("{one} and {other} can't be members of one replicated service, because {ID_RULE}"));
    }
}

fn warn_of_changes(former: &Members, members: &Members) {
    for (id, old) in former.entries() {
        match members.address_of(id) {
            None => warn(format_args!(
                "{id} is no longer listed, so the new credentials lock it out. If it is still a member, run this again with all members: running hosts refuse a list that omits a voter"
            )),
            Some(new) if (new.port, new.loopback()) != (old.port, old.loopback()) => {
                warn(format_args!("the host of {id} listens at {new} only from its next start"));
            }
            Some(_) => {}
        }
    }
}

/// Warns about each systemd unit whose metrics port differs from the one that Prometheus expects. A unit is written only once, so
/// it does not follow changes.
fn warn_of_units(setup: &Setup) {
    for (id, of_unit) in setup.ports_of_units() {
        if let Some(port) = setup.metrics_ports.get(&id).filter(|port| **port != of_unit) {
            warn(format_args!(
                "Prometheus expects the metrics of {id} on port {port}, but its unit has {of_unit}: if you use that unit, change its `--metrics`"
            ));
        }
    }
}

fn warn_of_compose_files(setup: &Setup, directory: &Path) {
    let Some(stored) = &setup.compose else { return };
    let path = directory.join(compose::FILE);

    match stored.edit {
        None => {}
        Some(Edit::OfText) => warn(format_args!(
            "{} was not rewritten, because it has been edited: if you use it, change its containers to match the new list",
            path.display()
        )),
        Some(Edit::OfBothFiles) => warn(format_args!(
            "{} was not rewritten, because both it and {1} have been changed: move {1} away, run this again, and repeat your edits in the new {1}",
            path.display(),
            compose::DATA_FILE
        )),
    }

    for other in compose::other_files(directory) {
        warn(format_args!(
            "Compose may read {} instead of {}, with other volumes: remove the file that you don't use",
            path.display(),
            other.display()
        ));
    }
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
