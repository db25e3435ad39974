//! [`Options`]: the addresses of the NATS servers, and the credentials with which to connect.

use std::{fmt, path::PathBuf};

use async_nats::{ConnectOptions, ServerAddr};
use maelstrom::{Error, Result};
use maelstrom_host::__private::variable;
use percent_encoding::percent_decode_str;
use tracing::warn;

use crate::subjects::Subjects;

const DEFAULT_SERVER: &str = "nats://127.0.0.1:4222";

/// The variables for features of NATS that this crate lacks, and what to do without each.
const IGNORED_VARIABLES: [(&[&str], &str); 5] = [
    (&["NATS_CONTEXT"], "set `NATS_URL` and the login's variables"),
    (&["NATS_NKEY", "NATS_JWT", "NATS_SEED"], "log in with `NATS_CREDS` or `NATS_PASSWORD`"),
    (&["NATS_TOKEN"], "give the token as `NATS_USER`, without a password"),
    (&["NATS_TLSFIRST", "NATS_TLS_FIRST"], "let the server send its `INFO` before TLS begins"),
    (&["NATS_SOCKS_PROXY"], "name servers that this machine reaches directly"),
];

/// The NATS servers, the credentials, and the name of the service.
#[derive(Clone, Default)]
#[must_use]
pub struct Options {
    pub(crate) servers: Option<String>,
    pub(crate) service: Option<String>,
    pub(crate) user: Option<String>,
    pub(crate) password: Option<String>,
    pub(crate) credentials: Option<PathBuf>,
    pub(crate) ca: Option<PathBuf>,
    pub(crate) certificate: Option<PathBuf>,
    pub(crate) key: Option<PathBuf>,
}

/// What a connection logs in with.
#[derive(Clone)]
pub(crate) struct Login {
    pub(crate) user_and_password: Option<(String, String)>,
    pub(crate) token: Option<String>,
    /// The text of a `.creds` file.
    pub(crate) credentials: Option<String>,
}

impl Options {
    /// Returns options for these servers, whose URLs are separated by commas. A user and a password in a URL are percent-encoded.
    pub fn new(servers: impl Into<String>) -> Self {
        Self { servers: Some(servers.into()), ..Self::default() }
    }

    /// Reads the variables that the program `maelstrom-nats` reads. All but the last are those of NATS's own tools.
    ///
    /// | Variable | Method | Default |
    /// | --- | --- | --- |
    /// | `NATS_URL` | [`new`](Self::new) | `nats://127.0.0.1:4222` |
    /// | `NATS_USER`, `NATS_PASSWORD` | [`user`](Self::user) | the user `client`, if there is a password |
    /// | `NATS_CREDS` | [`credentials`](Self::credentials) | |
    /// | `NATS_CA` | [`ca`](Self::ca) | the system's authorities |
    /// | `NATS_CERT`, `NATS_KEY` | [`certificate`](Self::certificate) | |
    /// | `MAELSTROM_SERVICE` | [`service`](Self::service) | the service without a name |
    ///
    /// An empty variable counts as unset. Blanks around a value are ignored, except in a password, and so is a carriage return at
    /// its end. A variable that this crate can't follow, such as `NATS_CONTEXT` or `NATS_NKEY`, gets a warning through `tracing`.
    pub fn from_env() -> Self {
        warn_of_ignored_variables();

        let text = |name| variable(name).map(|value| value.to_string_lossy().into_owned());
        let path = |name| variable(name).map(PathBuf::from);

        Self {
            servers: text("NATS_URL"),
            service: text("MAELSTROM_SERVICE"),
            user: text("NATS_USER"),
            password: text("NATS_PASSWORD"),
            credentials: path("NATS_CREDS"),
            ca: path("NATS_CA"),
            certificate: path("NATS_CERT"),
            key: path("NATS_KEY"),
        }
        .trimmed()
    }

    /// Names the service, if several share these servers.
    pub fn service(self, name: impl Into<String>) -> Self {
        Self { service: Some(name.into()), ..self }
    }

    /// Logs in with a password.
    pub fn user(self, name: impl Into<String>, password: impl Into<String>) -> Self {
        Self { user: Some(name.into()), password: Some(password.into()), ..self }
    }

    /// Logs in with a `.creds` file, which has a user's JWT and key.
    pub fn credentials(self, file: impl Into<PathBuf>) -> Self {
        Self { credentials: Some(file.into()), ..self }
    }

    /// Requires TLS, and trusts only the certificate authorities in this PEM file.
    pub fn ca(self, file: impl Into<PathBuf>) -> Self {
        Self { ca: Some(file.into()), ..self }
    }

    /// Requires TLS, and shows the servers this certificate. Both files are PEM.
    pub fn certificate(self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        Self { certificate: Some(certificate.into()), key: Some(key.into()), ..self }
    }

    /// Removes what a file of variables leaves around its values. A password may have blanks anywhere.
    pub(crate) fn trimmed(self) -> Self {
        let text = |text: String| text.trim().to_owned();
        let path = |path: PathBuf| path.to_str().map(|text| text.trim().into()).unwrap_or(path);

        let password = self.password.map(|password| password.trim_end_matches('\r').to_owned());
        if password.as_ref().is_some_and(|password| password.trim() != password) {
            warn!("the password begins or ends with white space, which counts as a part of it");
        }

        Self {
            servers: self.servers.map(text),
            service: self.service.map(text),
            user: self.user.map(text),
            password,
            credentials: self.credentials.map(path),
            ca: self.ca.map(path),
            certificate: self.certificate.map(path),
            key: self.key.map(path),
        }
    }

    /// Fails if the options are wrong, whatever their files contain.
    pub(crate) fn check(&self) -> Result<()> {
        self.subjects()?;
        self.addresses()?;
        self.certificate_and_key().map(drop)
    }

    pub(crate) fn subjects(&self) -> Result<Subjects> {
        Subjects::of(self.service.as_deref())
    }

    pub(crate) fn addresses(&self) -> Result<Vec<ServerAddr>> {
        // The URL may have a password, so an error has only its position.
        let parse = |(number, url): (usize, &str)| {
            url.trim()
                .parse()
                .map_err(|error| invalid(format_args!("the URL of NATS server {number}: {error}")))
        };
        let urls = self.servers.as_deref().unwrap_or(DEFAULT_SERVER).trim_end().trim_end_matches(',');

        (1..).zip(urls.split(',')).map(parse).collect()
    }

    /// `default_user` is the user in `nats.conf`.
    pub(crate) fn login(&self, default_user: &str) -> Result<Login> {
        let addresses = self.addresses()?;
        let in_url = addresses.iter().find(|address| address.username().or(address.password()).is_some());

        let user = self.user.clone().or_else(|| in_url?.username().map(percent_decoded));
        let password = self.password.clone().or_else(|| in_url?.password().map(percent_decoded));

        Ok(Login {
            // As in NATS's own tools.
            token: user.clone().filter(|_| password.is_none()),
            user_and_password: password
                .map(|password| (user.unwrap_or_else(|| default_user.to_owned()), password)),
            credentials: self.credentials.as_ref().map(read).transpose()?,
        })
    }

    /// Whether a file or any of the URLs asks for TLS. That holds for all servers, as it does in the library.
    pub(crate) fn requires_tls(&self) -> bool {
        self.ca.is_some()
            || self.certificate.is_some()
            || self.addresses().iter().flatten().any(ServerAddr::tls_required)
    }

    /// Returns the [login](Self::login) and the settings of TLS, for the library.
    pub(crate) fn identity(&self, default_user: &str) -> Result<ConnectOptions> {
        let mut options = ConnectOptions::new();
        let Login { user_and_password, token, credentials } = self.login(default_user)?;

        if let Some((user, password)) = user_and_password {
            options = options.user_and_password(user, password);
        }
        if let Some(token) = token {
            options = options.token(token);
        }
        if let Some((file, text)) = self.credentials.as_ref().zip(credentials) {
            options = options
                .credentials(&text)
                .map_err(|error| invalid(format_args!("the credentials in {}: {error}", file.display())))?;
        }
        self.add_tls(options)
    }

    fn add_tls(&self, mut options: ConnectOptions) -> Result<ConnectOptions> {
        // Read the files up front, or a missing one would look like a server that is down.
        for file in [&self.ca, &self.certificate, &self.key].into_iter().flatten() {
            read(file)?;
        }

        if let Some(file) = &self.ca {
            options = options.add_root_certificates(file.clone()).require_tls(true);
        }
        if let Some((certificate, key)) = self.certificate_and_key()? {
            options = options.add_client_certificate(certificate, key).require_tls(true);
        }
        Ok(options)
    }

    fn certificate_and_key(&self) -> Result<Option<(PathBuf, PathBuf)>> {
        if self.certificate.is_some() != self.key.is_some() {
            return Err(invalid("a client certificate needs both its file and the file of its key"));
        }
        Ok(self.certificate.clone().zip(self.key.clone()))
    }
}

/// Shows only the service's name, since the other options may be secret.
impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options").field("service", &self.service).finish_non_exhaustive()
    }
}

pub(crate) fn warn_of_ignored_variables() {
    for (names, advice) in IGNORED_VARIABLES {
        for name in names.iter().filter(|name| variable(name).is_some()) {
            warn!("`{name}` is ignored: {advice}");
        }
    }
}

/// Decodes percent-encoding. If the result would not be UTF-8, the text was never encoded, and is returned unchanged.
fn percent_decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8().unwrap_or(text.into()).into_owned()
}

fn read(file: &PathBuf) -> Result<String> {
    std::fs::read_to_string(file)
        .map_err(|error| invalid(format_args!("reading {}: {error}", file.display())))
}

fn invalid(text: impl fmt::Display) -> Error {
    Error::malformed_request(text)
}

#[cfg(test)]
mod tests {
    use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

    use super::*;

    #[test]
    fn any_user_password_or_token_can_be_in_a_url() {
        let login =
            |text: &str| Options::new(format!("m1, nats://{text}@m2,\r")).login("node").expect("it is valid");

        for letter in '\0'..'\u{200}' {
            let secret = format!("a{letter}41");
            let encoded = utf8_percent_encode(&secret, NON_ALPHANUMERIC).to_string();

            assert_eq!(
                login(&format!("{encoded}:{encoded}")).user_and_password,
                Some((secret.clone(), secret.clone()))
            );
            assert_eq!(
                login(&format!(":{encoded}")).user_and_password,
                Some(("node".into(), secret.clone()))
            );
            assert_eq!(login(&encoded).token, Some(secret));
        }

        for unencoded in ["a=b", "a@b", "100%", "%ff"] {
            assert_eq!(login(unencoded).token.as_deref(), Some(unencoded));
        }
    }
}
