//! The credentials folder of a member, a client or an operator. A running program reloads it every second, so
//! no change needs a restart.

use std::{
    collections::BTreeSet,
    fmt,
    fs::File,
    io::{ErrorKind, Read},
    path::{Path, PathBuf},
    sync::{Arc, Weak},
    thread,
    time::Duration,
};

use maelstrom::{Error, NodeId, Result};
use tokio::sync::watch;
use tokio_rustls::rustls::{
    ClientConfig, RootCertStore, ServerConfig,
    client::Resumption,
    crypto::ring,
    pki_types::{CertificateDer, PrivateKeyDer, UnixTime, pem::PemObject},
    server::{WebPkiClientVerifier, danger::ClientCertVerifier},
    version::TLS13,
};
use tracing::{info, warn};

use super::{
    certificate::{Certificate, Role, name_of_authority},
    dropped::DroppedAuthorities,
    handshake::explain_tls,
    members::Members,
};
#[cfg(feature = "cli")]
use crate::rules::Trust;

/// A certificate and its key. They share a file, so that a renewal replaces both at once.
pub(crate) const IDENTITY: &str = "identity.pem";
pub(crate) const AUTHORITIES: &str = "authorities.pem";
pub(crate) const MEMBERS: &str = "members";
/// Begins a line of [`AUTHORITIES`] that names a dropped authority. Readers of PEM skip it.
///
/// It has no file of its own, since a copy by root would create one that the host can't read.
pub(crate) const DROPPED_PREFIX: &str = "# dropped: ";
/// The advice for lost keys. All messages that advise repeating `setup` use this text, so that none leaves out the danger.
pub(crate) const AFTER_LOST_KEYS: &str = "If the latest keys are lost, run `setup` again, but not `init`. \
     Under Compose, the members keep their volumes only if the new `.env` gets the former project's name";

pub(super) const READ_INTERVAL: Duration = Duration::from_secs(1);
const MAX_FILE_BYTES: u64 = 1 << 20;

/// A handle to a credentials folder. All clones share the most recent contents that were valid.
#[derive(Clone)]
pub(crate) struct Folder(Arc<watch::Sender<State>>);

struct State {
    contents: Arc<Contents>,
    /// Why the files that are on disk are not in use.
    failure: Option<String>,
    /// The members that a new list must not omit. Only a host knows them.
    voters: Vec<NodeId>,
}

pub(crate) struct Contents {
    pub(crate) own: Certificate,
    pub(crate) members: Members,
    /// The names of the trusted certificate authorities, oldest first.
    authorities: Vec<String>,
    pub(super) connecting: Arc<ClientConfig>,
    pub(super) accepting: Arc<ServerConfig>,
    verifier: Arc<dyn ClientCertVerifier>,
    files: Files,
}

#[derive(Clone, PartialEq)]
struct Files {
    identity: String,
    authorities: String,
    members: String,
}

impl Folder {
    /// Fails with code 14 if the files are wrong, or belong to another role.
    pub(crate) fn open(path: &Path, role: Role) -> Result<Self> {
        Self::open_with(path, role, DroppedAuthorities::default())
    }

    /// Opens a member's folder for its host, which remembers the dropped authorities in `data`.
    #[cfg(feature = "cli")]
    pub(crate) fn open_for_host(path: &Path, data: &Path) -> Result<Self> {
        Self::open_with(path, Role::Member, DroppedAuthorities::of_host(data)?)
    }

    fn open_with(path: &Path, role: Role, mut dropped: DroppedAuthorities) -> Result<Self> {
        let contents = Files::read(path).and_then(|files| Contents::new(path, files))?;

        let holder = &contents.own.holder;
        if holder.role != role {
            return Err(Error::abort(format_args!(
                "{} has the credentials of {holder}, but this needs credentials for the role `{}`",
                path.display(),
                role.name()
            )));
        }

        contents.check_authorities(path, &mut dropped)?;

        let state = Arc::new(watch::Sender::new(State {
            contents: Arc::new(contents),
            failure: None,
            voters: Vec::new(),
        }));
        let (path, watched) = (std::path::absolute(path)?, Arc::downgrade(&state));

        // A slow disk must not hold up a connection.
        thread::Builder::new()
            .name("maelstrom-folder".to_owned())
            .spawn(|| keep_reading(path, watched, dropped))?;
        Ok(Self(state))
    }

    pub(crate) fn contents(&self) -> Arc<Contents> {
        Arc::clone(&self.0.borrow().contents)
    }

    #[cfg(feature = "cli")]
    pub(super) fn trust(&self) -> Trust {
        let contents = self.contents();
        Trust { authorities: contents.authorities.clone(), issuer: contents.own.issuer.clone() }
    }

    #[cfg(feature = "cli")]
    pub(super) fn set_voters(&self, voters: Vec<NodeId>) {
        self.0.send_modify(|state| state.voters = voters);
    }

    pub(super) fn failure(&self) -> Option<String> {
        self.0.borrow().failure.clone()
    }

    /// Waits until the peer's certificate has expired, its authority is no longer trusted, or `check` fails, and returns the
    /// error. Without this, a completed handshake would stay valid for ever.
    pub(super) async fn until_refused(
        &self,
        peer: &Certificate,
        check: impl Fn(&Contents) -> Result<()>,
    ) -> Error {
        let mut verified = Weak::new();

        loop {
            tokio::time::sleep(READ_INTERVAL).await;
            let contents = self.contents();

            let is_verified = verified.as_ptr() == Arc::as_ptr(&contents) && !peer.remaining().is_zero();
            let trust = if is_verified { Ok(()) } else { contents.verify(peer) };

            match trust.and_then(|()| check(&contents)) {
                Ok(()) => verified = Arc::downgrade(&contents),
                Err(error) => return error,
            }
        }
    }
}

impl Contents {
    fn new(path: &Path, files: Files) -> Result<Self> {
        let [identity, authorities, members] = [IDENTITY, AUTHORITIES, MEMBERS].map(|name| path.join(name));

        #[allow(
            deprecated,
            reason = "it lacks post-quantum algorithms, but the other provider takes minutes to build"
        )]
        let provider = Arc::new(ring::default_provider());

        let mut roots = RootCertStore::empty();
        for authority in CertificateDer::pem_slice_iter(files.authorities.as_bytes()) {
            roots.add(authority.map_err(wrong(&authorities))?).map_err(wrong(&authorities))?;
        }
        if roots.is_empty() {
            return Err(wrong(&authorities)("it has no certificate: copy it again"));
        }

        let verifier =
            WebPkiClientVerifier::builder_with_provider(roots.clone().into(), Arc::clone(&provider))
                .build()
                .map_err(wrong(&authorities))?;

        let own = read_certificate(&identity, &files.identity)?;
        let key = PrivateKeyDer::from_pem_slice(files.identity.as_bytes())
            .map_err(|error| wrong(&identity)(format!("reading its key: {error}")))?;

        let mut connecting = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&TLS13])
            .and_then(|it| {
                it.with_root_certificates(roots).with_client_auth_cert(vec![own.der.clone()], key.clone_key())
            })
            .map_err(wrong(&identity))?;
        let mut accepting = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])
            .and_then(|it| {
                it.with_client_cert_verifier(Arc::clone(&verifier))
                    .with_single_cert(vec![own.der.clone()], key)
            })
            .map_err(wrong(&identity))?;

        // A resumed session would skip the check of the certificates.
        connecting.resumption = Resumption::disabled();
        accepting.send_tls13_tickets = 0;

        let listed: Members = files.members.parse().map_err(|error: Error| wrong(&members)(error.text()))?;
        if own.holder.role == Role::Member && listed.address_of(&own.holder.name).is_none() {
            return Err(wrong(&members)(format!("it does not list {}", own.holder)));
        }

        let contents = Self {
            own,
            authorities: read_authorities(&authorities, &files.authorities)?,
            members: listed,
            connecting: connecting.into(),
            accepting: accepting.into(),
            verifier,
            files,
        };
        contents.verify(&contents.own).map_err(|error| error.context(identity.display()))?;
        Ok(contents)
    }

    /// Fails if these credentials trust a certificate authority that has been dropped. This has to be the
    /// last check, since it records the contents as being in use.
    fn check_authorities(&self, path: &Path, dropped: &mut DroppedAuthorities) -> Result<()> {
        dropped.admit(&self.authorities, &read_dropped(&self.files.authorities)).map_err(|name| {
            wrong(&path.join(AUTHORITIES))(format!(
                "it trusts the dropped `{name}`, so it is from an old copy of the keys: copy the latest credentials. {AFTER_LOST_KEYS}"
            ))
        })?;

        dropped.save();
        Ok(())
    }

    /// Verifies a certificate as a TLS client certificate. That suits all roles, since a member's certificate is also used for
    /// connecting.
    fn verify(&self, certificate: &Certificate) -> Result<()> {
        let outcome = self.verifier.verify_client_cert(&certificate.der, &[], UnixTime::now());
        outcome.map(drop).map_err(|error| explain_tls(&error))
    }
}

impl Files {
    fn read(path: &Path) -> Result<Self> {
        let read = |name| read_text(&path.join(name));
        Ok(Self { identity: read(IDENTITY)?, authorities: read(AUTHORITIES)?, members: read(MEMBERS)? })
    }
}

/// Reads a file of a folder.
pub(crate) fn read_text(path: &Path) -> Result<String> {
    let mut bytes = Vec::new();

    if let Err(error) =
        File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes))
    {
        let hint = match error.kind() {
            ErrorKind::PermissionDenied => "which must belong to this program's user, as must its directory",
            _ => "a file of `maelstrom-host setup`",
        };
        return Err(Error::from(error).context(format_args!("reading {}, {hint}", path.display())));
    }
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(wrong(path)("it is longer than 1 MiB"));
    }

    Ok(crate::text::decode(&bytes).map_err(wrong(path))?.into_owned())
}

pub(crate) fn read_certificate(path: &Path, pem: &str) -> Result<Certificate> {
    let der = CertificateDer::from_pem_slice(pem.as_bytes())
        .map_err(|error| wrong(path)(format!("reading its certificate: {error}")))?;
    Certificate::read(&der).map_err(|error| error.context(path.display()))
}

/// Returns the names of the certificate authorities in a PEM text.
pub(crate) fn read_authorities(path: &Path, pem: &str) -> Result<Vec<String>> {
    let certificates = CertificateDer::pem_slice_iter(pem.as_bytes());
    certificates.map(|der| name_of_authority(&der.map_err(wrong(path))?).map_err(wrong(path))).collect()
}

/// Returns the names of the authorities that a text lists as dropped.
pub(crate) fn read_dropped(text: &str) -> BTreeSet<String> {
    text.lines()
        .filter_map(|line| line.strip_prefix(DROPPED_PREFIX))
        .map(|name| name.trim().to_owned())
        .collect()
}

pub(crate) fn wrong<E: fmt::Display>(file: &Path) -> impl Fn(E) -> Error {
    move |error| Error::abort(format_args!("{}: {error}", file.display()))
}

/// Rereads the folder's files periodically and publishes changes, until the `Folder` is dropped.
fn keep_reading(path: PathBuf, watched: Weak<watch::Sender<State>>, mut dropped: DroppedAuthorities) {
    let mut previous = None;

    loop {
        thread::sleep(READ_INTERVAL);
        let Some(state) = watched.upgrade() else { return };

        // The data directory may be new, or may have had no free space.
        dropped.save();

        // A copy may be under way, so a change counts only when it is read twice.
        let files = Files::read(&path);
        if std::mem::replace(&mut previous, files.clone().ok()).as_ref() != files.as_ref().ok() {
            continue;
        }

        let former = Arc::clone(&state.borrow().contents);
        let voters = state.borrow().voters.clone();

        match files.and_then(|files| update(&path, former, files, &voters, &mut dropped)) {
            Ok(contents) => state.send_modify(|it| (it.contents, it.failure) = (contents, None)),
            Err(error) if state.borrow().failure.as_deref() == Some(error.text()) => {}
            Err(error) => {
                warn!("the former files stay in use: {}", error.text());
                state.send_modify(|it| it.failure = Some(error.text().to_owned()));
            }
        }
    }
}

fn update(
    path: &Path,
    former: Arc<Contents>,
    files: Files,
    voters: &[NodeId],
    dropped: &mut DroppedAuthorities,
) -> Result<Arc<Contents>> {
    if files == former.files {
        return Ok(former);
    }

    let contents = Contents::new(path, files)?;
    let holder = &contents.own.holder;
    if *holder != former.own.holder {
        return Err(wrong(&path.join(IDENTITY))(format!("it is now for {holder} of `{}`", holder.service)));
    }
    contents
        .members
        .require_voters(&former.members, voters)
        .map_err(|error| wrong(&path.join(MEMBERS))(error.text()))?;
    contents.check_authorities(path, dropped)?;

    info!("the new files in {} are in use", path.display());
    Ok(Arc::new(contents))
}
