//! Calls and observes the members' processes.

use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
    thread,
    time::{Duration, Instant},
};

use serde_json::Value;

/// Returns the body of a successful response.
pub(crate) fn post(port: u16, path: &str, body: &Value) -> Option<String> {
    let body = body.to_string();
    let request =
        format!("POST {path} HTTP/1.0\r\nhost: 127.0.0.1\r\ncontent-length: {}\r\n\r\n{body}", body.len());

    let mut socket = TcpStream::connect(("127.0.0.1", port)).ok()?;
    let mut response = String::new();
    socket.write_all(request.as_bytes()).ok()?;
    socket.read_to_string(&mut response).ok()?;

    let (head, body) = response.split_once("\r\n\r\n")?;
    (head.split(' ').nth(1) == Some("200")).then(|| body.to_owned())
}

#[track_caller]
pub(crate) fn until<T>(mut attempt: impl FnMut() -> Option<T>) -> T {
    let began = Instant::now();

    loop {
        if let Some(value) = attempt() {
            return value;
        }

        assert!(began.elapsed() < Duration::from_secs(600), "it never succeeds");
        thread::sleep(Duration::from_millis(100));
    }
}

pub(crate) fn until_idle(processes: &[String]) {
    let cpu = || processes.iter().map(|process| cpu_seconds(process)).sum::<f64>();

    until(|| {
        let before = cpu();
        thread::sleep(Duration::from_secs(2));
        (cpu() - before < 0.3).then_some(())
    });
}

/// Returns the user and system time of all its threads.
pub(crate) fn cpu_seconds(process: &str) -> f64 {
    const TICKS_PER_SECOND: f64 = 100.0;

    let stat = fs::read_to_string(format!("/proc/{process}/stat")).unwrap();
    let ticks = stat.rsplit_once(") ").unwrap().1.split(' ').skip(11).take(2);
    ticks.map(|ticks| ticks.parse::<f64>().unwrap()).sum::<f64>() / TICKS_PER_SECOND
}

/// Returns its resident memory.
pub(crate) fn megabytes(process: &str) -> f64 {
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    let kibibytes = status.split_once("VmRSS:").unwrap().1.split_whitespace().next().unwrap();

    kibibytes.parse::<f64>().unwrap() * 1024.0 / 1e6
}
