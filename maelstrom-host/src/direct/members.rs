//! The list of members, with a line such as `n1=m1:7400` for each.

use std::{
    fmt,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    str::FromStr,
};

use maelstrom::{Error, NodeId, Result};

use crate::names::check_id;

/// It keeps the given order, since a node's data may depend on its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Members(Vec<(NodeId, Address)>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Address {
    /// A name or an IP address, without brackets.
    pub(crate) host: String,
    pub(crate) port: u16,
}

impl Members {
    pub(crate) fn ids(&self) -> impl Iterator<Item = &NodeId> {
        self.0.iter().map(|(id, _)| id)
    }

    pub(crate) fn addresses(&self) -> impl Iterator<Item = &Address> {
        self.0.iter().map(|(_, address)| address)
    }

    pub(crate) fn address_of(&self, name: &str) -> Option<&Address> {
        self.0.iter().find(|(id, _)| id.as_str() == name).map(|(_, address)| address)
    }

    fn add(&mut self, entry: &str) -> Result<()> {
        let parsed = entry
            .split_once('=')
            .and_then(|(id, address)| Some((id.trim(), Address::parse(address.trim())?)));
        let Some((id, address)) = parsed else {
            return Err(Error::malformed_request(format_args!(
                "`{:.100}` is no member: write its id, its machine and its port, like n1=m1:7400",
                entry.escape_debug().to_string()
            )));
        };
        check_id(id)?;

        if self.address_of(id).is_some() {
            return Err(Error::malformed_request(format_args!("{id} is listed twice")));
        }
        if self.addresses().any(|other| *other == address) {
            return Err(Error::malformed_request(format_args!("two members have the address {address}")));
        }

        self.0.push((id.into(), address));
        Ok(())
    }
}

impl FromStr for Members {
    type Err = Error;

    /// Commas can stand for line breaks, and `#` begins a comment.
    fn from_str(text: &str) -> Result<Self> {
        let lines = text.trim_start_matches('\u{feff}').split(['\n', '\r']);
        let entries = lines.filter_map(|line| line.split('#').next()).flat_map(|line| line.split(','));

        let mut members = Self(Vec::new());
        for entry in entries.map(str::trim).filter(|entry| !entry.is_empty()) {
            members.add(entry)?;
        }

        if members.0.is_empty() {
            return Err(Error::malformed_request("no member is listed"));
        }
        Ok(members)
    }
}

impl fmt::Display for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(id, address)| writeln!(f, "{id}={address}"))
    }
}

impl Address {
    /// Returns its IP address, if that is one of loopback. No name is looked up, since many machines resolve their own to loopback.
    pub(crate) fn loopback(&self) -> Option<IpAddr> {
        let ip =
            if self.host == "localhost" { Ipv4Addr::LOCALHOST.into() } else { self.host.parse().ok()? };
        Some(ip).filter(IpAddr::is_loopback)
    }

    fn parse(text: &str) -> Option<Self> {
        let is_of_name = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '.' | '-' | '_');
        let (host, port) = text.rsplit_once(':')?;
        let port = port.parse().ok().filter(|port| *port != 0)?;

        match text.parse::<SocketAddr>() {
            Ok(socket) => {
                (!socket.ip().is_unspecified()).then(|| Self { host: socket.ip().to_string(), port })
            }
            Err(_) => (!host.is_empty() && host.chars().all(is_of_name))
                .then(|| Self { host: host.to_owned(), port }),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}
