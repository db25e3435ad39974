//! Requests over HTTP, as users make them.

use std::{
    net::{Ipv4Addr, SocketAddr},
    process::Stdio,
};

use tokio::{io::AsyncWriteExt, process::Command};

use crate::support::until;

/// Returns the status, which is 0 without a response, and the body.
pub(crate) async fn curl(port: u16, path: &str, arguments: &[&str]) -> (u16, String) {
    curl_at((Ipv4Addr::LOCALHOST, port).into(), path, arguments, "").await
}

pub(crate) async fn curl_at(
    address: SocketAddr,
    path: &str,
    arguments: &[&str],
    input: &str,
) -> (u16, String) {
    let mut curl = Command::new("curl");
    curl.args(["--disable", "--silent", "--noproxy", "*", "--path-as-is", "--max-time", "180"]);
    curl.args(["--write-out", "%{http_code}"]).args(arguments).arg(format!("http://{address}{path}"));

    let mut curl = curl
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .expect("curl is installed");
    curl.stdin.take().unwrap().write_all(input.as_bytes()).await.unwrap();

    let output = curl.wait_with_output().await.unwrap();
    let mut body = String::from_utf8(output.stdout).unwrap();
    let status = body.split_off(body.len() - 3);

    (status.parse().unwrap(), body)
}

pub(crate) async fn status_of(port: u16, path: &str, arguments: &[&str]) -> u16 {
    curl(port, path, arguments).await.0
}

/// Returns the body of the first response with the status 200.
pub(crate) async fn until_served(port: u16, path: &str, arguments: &[&str]) -> String {
    until(&format!("{path} is served"), async || {
        let (status, body) = curl(port, path, arguments).await;
        (status == 200).then_some(body)
    })
    .await
}
