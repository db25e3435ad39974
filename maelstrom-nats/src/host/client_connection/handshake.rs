//! Connects to the same server as the members' connection, with the same login and the same TLS requirements.

use std::{io, net::SocketAddr, path::Path, sync::Arc};

use async_nats::ServerInfo;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, split},
    net::TcpStream,
    task::spawn_blocking,
    time::timeout,
};
use tokio_rustls::{
    TlsConnector,
    rustls::{
        ClientConfig, RootCertStore,
        pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject},
    },
};

use super::protocol::{Operation, Reader, invalid};
use crate::{
    connection::{CONNECTION_TIMEOUT, Connection, Endpoint},
    options::{Login, Options},
};

pub(super) type Input = Reader<Box<dyn AsyncRead + Send + Unpin>>;
pub(super) type Output = Box<dyn AsyncWrite + Send + Unpin>;

#[derive(Clone)]
pub(in crate::host) struct Handshake {
    pub(in crate::host) members: Connection,
    pub(in crate::host) options: Options,
    pub(in crate::host) login: Login,
    /// The connection's name in the server's monitoring.
    pub(in crate::host) name: String,
}

impl Handshake {
    pub(super) async fn perform(&self) -> io::Result<(Input, Output, ServerInfo)> {
        let server = self.members.endpoint().await.ok_or(io::ErrorKind::NotConnected)?;
        self.perform_at(&server).await
    }

    pub(super) async fn perform_at(&self, server: &Endpoint) -> io::Result<(Input, Output, ServerInfo)> {
        let mut failure = io::Error::other("the server's name has no address");

        for address in server.address.socket_addrs().await? {
            match timeout(CONNECTION_TIMEOUT, self.connect(address, server)).await {
                Ok(Ok(halves)) => return Ok(halves),
                Ok(Err(error)) => failure = error,
                Err(elapsed) => failure = elapsed.into(),
            }
        }
        Err(failure)
    }

    async fn connect(
        &self,
        address: SocketAddr,
        server: &Endpoint,
    ) -> io::Result<(Input, Output, ServerInfo)> {
        let mut stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;

        let Operation::Info(info) = Reader::new(&mut stream).next().await? else {
            return Err(invalid("no `INFO`"));
        };
        let info: ServerInfo = serde_json::from_slice(&info)?;

        let has_tls = info.tls_required || server.address.tls_required() || self.options.requires_tls();
        let (mut input, mut output) = if has_tls {
            let options = self.options.clone();
            let settings = spawn_blocking(move || tls_settings(&options)).await??;
            let name = ServerName::try_from(server.tls_name.clone()).map_err(io::Error::other)?;

            halves(TlsConnector::from(Arc::new(settings)).connect(name, stream).await?)
        } else {
            halves(stream)
        };

        let fields = self.connect_fields(&info, has_tls)?;
        output.write_all(format!("CONNECT {fields}\r\nPING\r\n").as_bytes()).await?;
        output.flush().await?;

        loop {
            match input.next().await? {
                Operation::Pong => return Ok((input, output, info)),
                Operation::Error(text) => return Err(io::Error::other(text)),
                _ => {}
            }
        }
    }

    fn connect_fields(&self, info: &ServerInfo, has_tls: bool) -> io::Result<Value> {
        let Login { user_and_password, token, credentials } = &self.login;
        let (user, password) = user_and_password.clone().unzip();
        let (jwt, signature) = credentials.as_ref().map(|text| sign(text, &info.nonce)).transpose()?.unzip();

        Ok(json!({
            "name": self.name,
            "lang": "rust",
            "version": env!("CARGO_PKG_VERSION"),
            // With this, the server announces its lame duck mode.
            "protocol": 1,
            "verbose": false,
            "pedantic": false,
            "headers": true,
            "tls_required": has_tls,
            "user": user,
            "pass": password,
            "auth_token": token,
            "jwt": jwt,
            "sig": signature,
        }))
    }
}

fn halves(stream: impl AsyncRead + AsyncWrite + Send + 'static) -> (Input, Output) {
    let (input, output) = split(stream);
    (Reader::new(Box::new(input)), Box::new(output))
}

/// Returns the JWT of a `.creds` file, and its key's signature of the nonce. Each of the two stands between lines of dashes.
fn sign<'c>(credentials: &'c str, nonce: &str) -> io::Result<(&'c str, String)> {
    let lines: Vec<&str> = credentials.lines().collect();
    let is_value = |lines: &&[&str]| {
        let is_word = lines[1].starts_with(char::is_alphanumeric) && !lines[1].contains(' ');
        lines[0].ends_with("---") && is_word && lines[2].starts_with("---")
    };

    let mut values = lines.windows(3).filter(is_value).map(|lines| lines[1]);
    let (Some(jwt), Some(seed)) = (values.next(), values.next()) else {
        return Err(io::Error::other("the credentials lack a JWT or a key"));
    };

    let signature = nkeys::KeyPair::from_seed(seed).and_then(|key| key.sign(nonce.as_bytes()));
    Ok((jwt, URL_SAFE_NO_PAD.encode(signature.map_err(io::Error::other)?)))
}

/// Reads the files anew, since certificates are renewed while a host runs.
fn tls_settings(options: &Options) -> io::Result<ClientConfig> {
    let mut authorities = RootCertStore::empty();
    authorities.add_parsable_certificates(match &options.ca {
        Some(file) => certificates(file)?,
        None => rustls_native_certs::load_native_certs().certs,
    });

    #[allow(deprecated, reason = "this chooses the same cryptography as the library does")]
    let settings = ClientConfig::builder().with_root_certificates(authorities);
    let (Some(certificate), Some(key)) = (&options.certificate, &options.key) else {
        return Ok(settings.with_no_client_auth());
    };

    let key = PrivateKeyDer::from_pem_file(key).map_err(|error| unreadable(key, error))?;
    settings.with_client_auth_cert(certificates(certificate)?, key).map_err(io::Error::other)
}

fn certificates(file: &Path) -> io::Result<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_file_iter(file).and_then(Iterator::collect).map_err(|error| unreadable(file, error))
}

fn unreadable(file: &Path, error: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("reading {}: {error}", file.display()))
}
