//! The list of members, with a line such as `n1=m1:7400` for each.

use std::{
    fmt,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    str::FromStr,
};

use maelstrom::{Error, NodeId, Result};

use crate::transport::names::check_id;

/// The maximum length of a name in a certificate.
const MAX_NAME_BYTES: usize = 64;

/// The members of a service and their addresses. The given order is preserved, since a node's data may depend
/// on its position in the list.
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

    pub(crate) fn entries(&self) -> &[(NodeId, Address)] {
        &self.0
    }

    /// Fails if this list omits a voter that the `former` list has, which would cut that voter off.
    pub(super) fn require_voters(&self, former: &Self, voters: &[NodeId]) -> Result<()> {
        let omitted = former.ids().filter(|id| voters.contains(id) && self.address_of(id).is_none());
        let omitted: Vec<&str> = omitted.map(NodeId::as_str).collect();

        if omitted.is_empty() {
            return Ok(());
        }
        Err(Error::precondition_failed(format_args!(
            "it omits members that still vote ({}): run `set-addresses` with all members, and copy the credentials again; or first run \
             `remove-member`",
            omitted.join(", ")
        )))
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
        check_name(id, "the id of a member")?;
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
        let lines = text.split(['\n', '\r']);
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
    /// Returns the IP address if it is a loopback address. No name is looked up, since many machines resolve their own name to
    /// loopback.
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
            Ok(SocketAddr::V6(socket)) if socket.scope_id() != 0 => {
                Some(Self { host: format!("{}%{}", socket.ip(), socket.scope_id()), port })
            }
            Ok(socket) => {
                (!socket.ip().is_unspecified()).then(|| Self { host: socket.ip().to_string(), port })
            }
            // The system would read `10.0.1` as `10.0.0.1`.
            Err(_) => (host.contains(char::is_alphabetic) && host.chars().all(is_of_name))
                .then(|| Self { host: host.to_ascii_lowercase(), port }),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}

/// Fails unless a name suits a certificate and a folder.
pub(crate) fn check_name(name: &str, purpose: &str) -> Result<()> {
    let is_allowed = |letter: char| letter.is_alphanumeric() || matches!(letter, '.' | '-' | '_');

    if !name.starts_with(char::is_alphanumeric)
        || !name.chars().all(is_allowed)
        || name.len() > MAX_NAME_BYTES
    {
        return Err(Error::malformed_request(format_args!(
            "{name:?} can't be {purpose}: begin with a letter, and use up to {MAX_NAME_BYTES} letters, digits, `.`, `-` and `_`"
        )));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_read_as_people_type_and_save_it() {
        let entries = ["n2=db.example.org:7400", "n1=[::1]:7401", "n3=127.0.0.1:7402", "n4=[fe80::1%2]:7400"];

        for start in ["", " ", "# The members, in order\r\n"] {
            for separator in ["\n", "\r\n", "\r", ", ", "\u{a0}\n\n\t", " # a=b, c\n"] {
                for (sign, end) in [("=", ""), (" = ", separator)] {
                    let text = format!("{start}{}{end}", entries.join(separator).replace('=', sign));
                    assert_eq!(
                        text.parse::<Members>().unwrap().to_string(),
                        entries.join("\n") + "\n",
                        "{text:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn a_list_is_refused_exactly_if_it_drops_a_voter() {
        let ids = |set: u8| (0..4).filter(move |bit| set & 1 << bit != 0).map(|bit| format!("n{bit}"));
        let list = |set| {
            ids(set)
                .map(|id| format!("{id}={id}:7400"))
                .collect::<Vec<_>>()
                .join(",")
                .parse::<Members>()
                .unwrap()
        };

        for (former, new) in (1..16).flat_map(|former| (1..16).map(move |new| (former, new))) {
            for voters in 0..16 {
                let names: Vec<NodeId> = ids(voters).map(|id| id.as_str().into()).collect();
                let outcome = list(new).require_voters(&list(former), &names);

                assert_eq!(
                    outcome.is_err(),
                    former & voters & !new != 0,
                    "{former:04b} {new:04b} {voters:04b}"
                );
            }
        }
    }

    #[test]
    fn an_id_that_no_certificate_can_have_is_refused() {
        for id in ["\"n2\"", "\u{feff}n2", "n2\u{200b}", ";n2", "//n2"] {
            let error = format!("n1=m1:7400\n{id}=m2:7400").parse::<Members>().unwrap_err();
            assert!(error.text().contains("can't be the id"), "{error}");
        }
    }
}
