//! A running `maelstrom-workbench serve` process.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    process::{Child, Stdio},
};

use crate::sandbox::Sandbox;

/// A running server, killed when dropped.
pub struct Server {
    child: Child,
    /// `127.0.0.1:…`.
    pub address: String,
}

impl Server {
    /// Serves the runs stored in the sandbox.
    pub fn start(sandbox: &Sandbox) -> Self {
        Self::start_with(sandbox, "")
    }

    /// Serves with further arguments.
    pub fn start_with(sandbox: &Sandbox, args: &str) -> Self {
        let args = ["serve", "--port", "0"].into_iter().chain(args.split_whitespace());
        let mut child = sandbox.command(args).stdout(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
        let address = line.strip_prefix("http://").unwrap().split('/').next().unwrap().to_owned();
        Self { child, address }
    }

    /// Requests a path, and returns the status and the whole response. The path is sent as it is, not normalised. With
    /// HTTP 1.0 responses are not chunked.
    pub fn get(&self, path: &str) -> (u16, String) {
        self.request(&format!("GET {path} HTTP/1.0\r\nHost: {}\r\nConnection: close\r\n\r\n", self.address))
    }

    /// Sends a request, and returns the status and the whole response.
    pub fn request(&self, request: &str) -> (u16, String) {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        let mut response = Vec::new();
        stream.read_to_end(&mut response).unwrap();
        let response = String::from_utf8_lossy(&response).into_owned();
        (response.split(' ').nth(1).unwrap().parse().unwrap(), response)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
