//! Requests over HTTP to a port on loopback, as users make them.

use tokio::process::Command;

/// Returns the status, which is 0 without a response, and the body.
pub(crate) async fn curl(port: u16, path: &str, arguments: &[&str]) -> (u16, String) {
    let mut curl = Command::new("curl");
    curl.args(["--disable", "--silent", "--noproxy", "*", "--path-as-is", "--max-time", "180"]);
    curl.args(["--write-out", "%{http_code}"]).args(arguments).arg(format!("http://127.0.0.1:{port}{path}"));

    let output = curl.kill_on_drop(true).output().await.expect("curl is installed");
    let mut body = String::from_utf8(output.stdout).unwrap();
    let status = body.split_off(body.len() - 3);

    (status.parse().unwrap(), body)
}

pub(crate) async fn status_of(port: u16, path: &str, arguments: &[&str]) -> u16 {
    curl(port, path, arguments).await.0
}
