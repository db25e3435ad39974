//! The command `probe`, which is a health check for images without curl.

use std::{io, process::ExitCode, time::Duration};

use hyper::Uri;
use maelstrom::{Error, Result};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::timeout,
};

use crate::cli::console::{escape, print};

const PROBE_TIME: Duration = Duration::from_secs(5);
const MAX_RESPONSE_BYTES: u64 = 16 << 10;

pub(super) async fn probe(url: &Uri) -> Result<ExitCode> {
    let (Some("http"), Some(host)) = (url.scheme_str(), url.host()) else {
        return Err(Error::malformed_request("write the URL like http://127.0.0.1:9400/healthz"));
    };
    let address = format!("{host}:{}", url.port_u16().unwrap_or(80));

    let outcome = timeout(PROBE_TIME, get(&address, url.path()))
        .await
        .unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
    let response = outcome.map_err(|error| Error::from(error).context(url))?;

    let Some((head, body)) = response.split_once("\r\n\r\n") else {
        return Err(Error::abort(format_args!("{url} does not answer in HTTP: check the port")));
    };
    print(escape(body.trim_end()));

    Ok(if head.split(' ').nth(1) == Some("200") { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Sends a GET request, and returns the whole response. It uses HTTP/1.0, in which a response ends with its connection.
async fn get(address: &str, path: &str) -> io::Result<String> {
    let mut socket = TcpStream::connect(address).await?;
    socket.write_all(format!("GET {path} HTTP/1.0\r\nhost: {address}\r\n\r\n").as_bytes()).await?;

    let mut response = Vec::new();
    socket.take(MAX_RESPONSE_BYTES).read_to_end(&mut response).await?;
    Ok(String::from_utf8_lossy(&response).into_owned())
}
