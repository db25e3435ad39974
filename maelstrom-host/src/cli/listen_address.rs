//! Parses the listen address of an option such as `--http`.

use std::{
    fmt, io,
    net::{Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs},
    str::FromStr,
};

use maelstrom::{Error, Result};
use rustix::net::sockopt::set_ipv6_v6only;
use tokio::net::{TcpListener, TcpSocket};

const BACKLOG: u32 = 4_096;

/// Where to listen. Both `:PORT` and `[::]:PORT` mean all interfaces, with IPv4 and with IPv6 if the system has it.
#[derive(Clone)]
pub enum ListenAddress {
    Ip(SocketAddr),
    /// A host name and a port. The name is resolved only when listening starts, because a name server that is
    /// down at boot is not a usage error, and has to lead to a restart.
    Name(String, u16),
}

impl ListenAddress {
    pub(crate) fn all_interfaces(port: u16) -> Self {
        Self::Ip((Ipv6Addr::UNSPECIFIED, port).into())
    }

    pub(crate) fn listen(&self) -> Result<TcpListener> {
        self.resolve()
            .and_then(listen)
            .map_err(|error| Error::from(error).context(format_args!("listening on {self}")))
    }

    fn resolve(&self) -> io::Result<SocketAddr> {
        match self {
            Self::Ip(address) => Ok(*address),
            Self::Name(name, port) => (name.as_str(), *port)
                .to_socket_addrs()?
                .next()
                .ok_or_else(|| io::Error::other("the name has no address")),
        }
    }
}

impl FromStr for ListenAddress {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text = text.trim();
        if let Ok(address) = text.parse() {
            return Ok(Self::Ip(address));
        }

        // The system also looks up an IPv6 address with the name of an interface.
        let is_of_name =
            |letter: char| letter.is_alphanumeric() || matches!(letter, '.' | '-' | '_' | ':' | '%');

        match text.rsplit_once(':').map(|(name, port)| (name, port.parse())) {
            Some(("", Ok(port))) => Ok(Self::all_interfaces(port)),
            Some((name, Ok(port))) if name.chars().all(is_of_name) => Ok(Self::Name(name.to_owned(), port)),
            _ => Err("write it like 127.0.0.1:8080"),
        }
    }
}

impl fmt::Display for ListenAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ip(address) => address.fmt(f),
            Self::Name(name, port) => write!(f, "{name}:{port}"),
        }
    }
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let lacks_ipv6 = |error: &io::Error| error.kind() != io::ErrorKind::AddrInUse;

    match listen_exactly(address) {
        Err(error) if address.ip() == Ipv6Addr::UNSPECIFIED && lacks_ipv6(&error) => {
            listen_exactly((Ipv4Addr::UNSPECIFIED, address.port()).into())
        }
        outcome => outcome,
    }
}

fn listen_exactly(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;

    // The default differs between systems.
    if address.is_ipv6() {
        set_ipv6_v6only(&socket, false)?;
    }

    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_form_of_an_address_is_checked_at_first() {
        for (text, meaning) in [
            (" 127.0.0.1:80\r", Some("127.0.0.1:80")),
            (":80", Some("[::]:80")),
            ("unknown.invalid:80", Some("unknown.invalid:80")),
            ("80", None),
            ("m1:70000", None),
            ("http://m1:80", None),
            ("m1:80,m2:80", None),
            ("user@m1:80", None),
        ] {
            assert_eq!(text.parse().ok().as_ref().map(ListenAddress::to_string).as_deref(), meaning);
        }
    }
}
