//! Ports for servers that restart. `tests/hosts` uses this file too.

use std::{
    iter,
    sync::{
        LazyLock,
        atomic::{AtomicU16, Ordering},
    },
};

use tokio::net::TcpSocket;

/// Returns a port below those that the system gives out, so that no connection takes it while its server restarts.
pub(crate) fn free_port() -> u16 {
    static NEXT: LazyLock<AtomicU16> = LazyLock::new(|| fastrand::u16(10_000..28_000).into());

    let mut ports = iter::repeat_with(|| NEXT.fetch_add(1, Ordering::Relaxed));
    ports.find(|port| is_free(*port)).unwrap()
}

/// The socket does not listen. A process that another test is starting holds it for a moment, and would keep the port taken.
fn is_free(port: u16) -> bool {
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_reuseaddr(true).unwrap();

    socket.bind(([127, 0, 0, 1], port).into()).is_ok()
}
