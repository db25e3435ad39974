//! The directory that `setup` creates. It holds the certificate authority and the original of each
//! credentials folder, which an operator copies to the machines.
//!
//! Each command checks everything before it writes, replaces files only whole, and can be repeated after an interruption.

use std::{
    collections::BTreeSet,
    fs::{self, File, Permissions},
    io::{self, Write},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use maelstrom::{Error, Result};
use tempfile::NamedTempFile;

use super::{
    authority::Authority,
    compose::{self, ComposeFile, Stored},
    ports::{self, Ports},
    templates,
};
use crate::{
    direct::{
        certificate::{Certificate, Holder, Role},
        folder::{
            AFTER_LOST_KEYS, AUTHORITIES, DROPPED_PREFIX, IDENTITY, MEMBERS, read_authorities,
            read_certificate, read_dropped, read_text, wrong,
        },
        members::{Members, check_name},
    },
    transport::names::service_name,
};

const AUTHORITY: &str = "authority";
/// The name prefix of a directory that is still being filled. An interrupted command can leave such a directory behind.
const DRAFT_PREFIX: &str = ".draft";
/// The name prefix of the files that record dropped authorities. Each drop writes a file with a new name beside the authority, so
/// an old copy of the directory can't overwrite it.
const RECORD_PREFIX: &str = "dropped-";

pub(super) struct Setup {
    path: PathBuf,
    authority: Authority,
    /// The certificates of all authorities that are trusted, in PEM, after the names of the dropped ones.
    trusted: String,
    /// The names of the authorities that were dropped.
    dropped: BTreeSet<String>,
    pub(super) members: Members,
    /// `None` if the directory has none, or the file is the operator's own.
    pub(super) compose: Option<Stored>,
    /// The metrics port of each listed member.
    pub(super) metrics_ports: Ports,
    folders: Vec<(PathBuf, Certificate)>,
}

impl Setup {
    /// Creates the setup directory, with a new authority and all credentials. It creates either everything or nothing.
    pub(super) fn create(path: &Path, service: &str, members: Members, lifetime: Duration) -> Result<()> {
        require_unused(path)?;
        let service = service_name(Some(service)).map_err(|error| error.context("`--service`"))?;
        let authority = Authority::create(service)?;

        if let Some(id) = members
            .ids()
            .find(|id| [AUTHORITY, Role::Client.name(), Role::Operator.name()].contains(&id.as_str()))
        {
            return Err(Error::malformed_request(format_args!(
                "`{id}` is the name of another directory: choose another id"
            )));
        }

        create_directory(path, |draft| {
            let trusted = authority.certificate.clone();
            create_directory(&draft.join(AUTHORITY), |folder| {
                write(&folder.join(IDENTITY), &authority.to_pem())
            })?;

            let file = ComposeFile::new(service);
            write(&draft.join(compose::ENVIRONMENT_FILE), &file.environment())?;

            let mut setup = Self {
                path: draft.to_owned(),
                authority,
                trusted,
                dropped: BTreeSet::new(),
                members: members.clone(),
                compose: Some(Stored { file, edit: None }),
                metrics_ports: Ports::new(),
                folders: Vec::new(),
            };
            setup.set_members(members, lifetime)?;

            [Role::Client, Role::Operator]
                .into_iter()
                .try_for_each(|role| setup.issue(role, role.name(), lifetime))
        })
    }

    /// Fails if the directory still trusts a dropped authority, since the hosts would refuse all credentials from it.
    pub(super) fn open(path: &Path) -> Result<Self> {
        let setup = Self::open_during_drop(path)?;
        let file = path.join(AUTHORITY).join(AUTHORITIES);
        let trusted = read_authorities(&file, &setup.trusted)?;

        match trusted.iter().find(|name| setup.dropped.contains(*name)) {
            Some(name) => Err(wrong(&file)(format!(
                "it trusts the dropped `{name}`, and nothing was changed. If `drop-old-authorities` was interrupted, run it again. \
                 Otherwise this is an old copy of the keys: put back the latest copy. {AFTER_LOST_KEYS}"
            ))),
            None => Ok(setup),
        }
    }

    /// Opens the directory even if `drop-old-authorities` has not finished in it.
    pub(super) fn open_during_drop(path: &Path) -> Result<Self> {
        let own = |name| path.join(AUTHORITY).join(name);
        let authority = Authority::read(&own(IDENTITY))?;
        let trusted = read_text(&own(AUTHORITIES))?;

        // Each command would copy a damaged file over the intact ones.
        if !read_authorities(&own(AUTHORITIES), &trusted)?.contains(&authority.name) {
            return Err(wrong(&own(AUTHORITIES))(format!(
                "it lacks `{}`, and nothing was changed: copy this file from another participant's credentials",
                authority.name
            )));
        }

        let mut dropped = read_records(&path.join(AUTHORITY))?;
        dropped.extend(read_dropped(&trusted));

        if dropped.contains(&authority.name) {
            return Err(wrong(&own(IDENTITY))(format!(
                "`{}` was dropped, so this is from an old copy of the keys, and nothing was changed: put back the latest copy. {AFTER_LOST_KEYS}",
                authority.name
            )));
        }

        let members = read_text(&own(MEMBERS))?
            .parse()
            .map_err(|error: Error| error.context(own(MEMBERS).display()))?;

        let mut folders = Vec::new();
        for entry in fs::read_dir(path)? {
            let entry = entry?;
            let is_draft = entry.file_name().to_string_lossy().starts_with(DRAFT_PREFIX);
            let folder = entry.path();
            let identity = folder.join(IDENTITY);

            if !is_draft && !folder.ends_with(AUTHORITY) && identity.exists() {
                let certificate = read_certificate(&identity, &read_text(&identity)?)?;
                if certificate.holder.service != authority.service {
                    return Err(wrong(&folder)("it belongs to another service: move it away"));
                }
                folders.push((folder, certificate));
            }
        }

        folders.sort_by(|one, other| one.0.cmp(&other.0));

        let mut setup = Self {
            path: path.to_owned(),
            authority,
            trusted,
            dropped,
            members,
            compose: Stored::read(path)?,
            metrics_ports: Ports::new(),
            folders,
        };

        setup.metrics_ports = setup.metrics_ports_for(&setup.members);
        Ok(setup)
    }

    pub(super) fn certificates(&self) -> impl Iterator<Item = &Certificate> {
        self.folders.iter().map(|(_, certificate)| certificate)
    }

    pub(super) fn first_expiry(&self) -> Option<SystemTime> {
        self.certificates().map(|certificate| certificate.expiry).min()
    }

    /// Returns the name of the Compose project, as the Compose file has it.
    pub(super) fn project(&self) -> Option<&str> {
        self.compose.as_ref()?.file.project()
    }

    /// Returns the ports for metrics in the members' units.
    pub(super) fn ports_of_units(&self) -> Ports {
        let port = |(folder, Certificate { holder, .. }): &(PathBuf, Certificate)| {
            let unit = read_text(&folder.join(templates::unit_file(&holder.service))).ok()?;
            Some((holder.name.as_str().into(), templates::metrics_port_of(&unit)?))
        };
        self.folders.iter().filter_map(port).collect()
    }

    /// Creates the credentials folder of one participant.
    pub(super) fn issue(&self, role: Role, name: &str, lifetime: Duration) -> Result<()> {
        check_name(name, "the name of a participant")?;
        let holder = Holder { service: self.authority.service.clone(), role, name: name.to_owned() };

        create_directory(&self.path.join(name), |folder| {
            write(&folder.join(IDENTITY), &self.authority.issue(&holder, lifetime)?)?;

            for (name, text) in templates::editable(&holder, &self.metrics_ports) {
                write(&folder.join(name), &text)?;
            }
            self.write_lists(folder, Some(role))
        })
    }

    /// Replaces the list of members, and creates the folders that are missing. It removes none, since one may have data.
    pub(super) fn set_members(&mut self, members: Members, lifetime: Duration) -> Result<()> {
        let has_folder = |id: &str| {
            self.folders.iter().any(|(_, it)| it.holder.role == Role::Member && it.holder.name == id)
        };
        let new: Vec<_> = members.ids().filter(|id| !has_folder(id)).cloned().collect();

        for id in &new {
            require_unused(&self.path.join(id.as_str()))?;
        }

        self.metrics_ports = self.metrics_ports_for(&members);
        self.members = members;

        new.iter().try_for_each(|id| self.issue(Role::Member, id, lifetime))?;
        self.write_all_lists()?;
        self.write_compose_file()
    }

    /// Gives each folder a new key and certificate.
    pub(super) fn renew(&self, lifetime: Duration) -> Result<()> {
        for (folder, certificate) in &self.folders {
            write(&folder.join(IDENTITY), &self.authority.issue(&certificate.holder, lifetime)?)?;
        }
        Ok(())
    }

    /// Creates a new authority, which all participants trust beside the old ones, and which signs from now on. Returns its name.
    pub(super) fn add_authority(&mut self) -> Result<String> {
        let new = Authority::create(&self.authority.service)?;

        self.trusted = format!("{}\n{}", self.trusted.trim_end(), new.certificate);
        self.write_all_lists()?;

        write(&self.path.join(AUTHORITY).join(IDENTITY), &new.to_pem())?;
        Ok(new.name)
    }

    /// Makes all participants trust only the latest authority. Returns the names of the dropped authorities.
    pub(super) fn drop_old_authorities(&mut self) -> Result<Vec<String>> {
        if let Some((folder, _)) =
            self.folders.iter().find(|(_, certificate)| certificate.issuer != self.authority.name)
        {
            return Err(Error::precondition_failed(format_args!(
                "{} still has a certificate of an old authority: first run `renew`, and copy the credentials",
                folder.display()
            )));
        }

        let old = self.old_authorities();
        if old.is_empty() {
            return Err(Error::precondition_failed(
                "nothing was dropped, since the participants trust only one authority. All its keys still work, even after `renew`: \
                 to revoke them, begin with `add-authority`",
            ));
        }

        self.dropped.extend(old.iter().cloned());
        let record: String = self.dropped.iter().flat_map(|name| [DROPPED_PREFIX, name, "\n"]).collect();
        write(&self.path.join(AUTHORITY).join(format!("{RECORD_PREFIX}{}", self.dropped.len())), &record)?;

        self.trusted = record + &self.authority.certificate;
        self.write_all_lists()?;
        Ok(old.into_iter().collect())
    }

    /// Returns the names of the old authorities that any folder trusts. After an interrupted command, only some folders may trust
    /// them. Files that can't be read are skipped.
    fn old_authorities(&self) -> BTreeSet<String> {
        let folders =
            self.folders.iter().map(|(folder, _)| folder.clone()).chain([self.path.join(AUTHORITY)]);
        let files = folders.map(|folder| folder.join(AUTHORITIES));
        let names = files.filter_map(|file| read_authorities(&file, &read_text(&file).ok()?).ok()).flatten();

        names.filter(|name| *name != self.authority.name).collect()
    }

    /// Assigns a metrics port to each member, based on the ports in use. If a member's systemd unit and its container have
    /// different ports, the container's wins, since Prometheus's targets have used that so far.
    fn metrics_ports_for(&self, members: &Members) -> Ports {
        let mut known = self.ports_of_units();
        known.extend(self.compose.iter().flat_map(|stored| stored.file.metrics_ports()));

        ports::for_metrics(members, &self.members, &known, compose::can_have_own_network(members))
    }

    fn write_compose_file(&mut self) -> Result<()> {
        let Some(stored) = &mut self.compose else { return Ok(()) };

        stored.file.follow_environment(&self.path);
        if stored.edit.is_some() {
            return Ok(());
        }

        stored.file.set_members(&self.members, &self.metrics_ports);
        stored.texts()?.iter().try_for_each(|(name, text)| write(&self.path.join(name), text))
    }

    fn write_all_lists(&self) -> Result<()> {
        self.write_lists(&self.path.join(AUTHORITY), None)?;
        self.folders
            .iter()
            .try_for_each(|(folder, certificate)| self.write_lists(folder, Some(certificate.holder.role)))
    }

    fn write_lists(&self, folder: &Path, role: Option<Role>) -> Result<()> {
        write(&folder.join(AUTHORITIES), &self.trusted)?;
        write(&folder.join(MEMBERS), &self.members.to_string())?;

        if role == Some(Role::Operator) {
            write(&folder.join(templates::TARGETS), &templates::targets(&self.members, &self.metrics_ports))?;
        }
        Ok(())
    }
}

/// Returns the names of the dropped authorities.
fn read_records(folder: &Path) -> Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();

    for entry in fs::read_dir(folder)? {
        let entry = entry?;

        if entry.file_name().to_string_lossy().starts_with(RECORD_PREFIX) {
            names.extend(read_dropped(&read_text(&entry.path())?));
        }
    }
    Ok(names)
}

fn require_unused(path: &Path) -> Result<()> {
    if path.symlink_metadata().is_ok() {
        return Err(Error::precondition_failed(format_args!(
            "{} exists, and nothing was changed: choose another name",
            path.display()
        )));
    }
    Ok(())
}

/// Fills a private directory, which gets its name only when it is complete.
fn create_directory(path: &Path, fill: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
    require_unused(path)?;
    let failed = |error: io::Error| Error::from(error).context(format_args!("creating {}", path.display()));

    let draft = tempfile::Builder::new()
        .prefix(DRAFT_PREFIX)
        .permissions(Permissions::from_mode(0o700))
        .tempdir_in(parent_of(path))
        .map_err(failed)?;
    fill(draft.path())?;

    fs::rename(draft.path(), path).and_then(|()| File::open(parent_of(path))?.sync_all()).map_err(failed)
}

/// Replaces a file with a private one.
fn write(path: &Path, text: &str) -> Result<()> {
    let replace = || {
        let mut draft = NamedTempFile::new_in(parent_of(path))?;
        draft.write_all(text.as_bytes())?;
        draft.as_file().sync_all()?;

        draft.persist(path)?;
        File::open(parent_of(path))?.sync_all()
    };
    replace()
        .map_err(|error: io::Error| Error::from(error).context(format_args!("writing {}", path.display())))
}

fn parent_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
