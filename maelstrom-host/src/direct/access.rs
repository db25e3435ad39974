//! Access control: decides what the holder of a certificate may do at a host. This module does no I/O.

use std::borrow::Cow;

use maelstrom::{Error, Result};
use maelstrom_admin::{Operation, PREFIX};
use serde::Deserialize;

use super::{
    certificate::{Holder, Role},
    frame::Kind,
    handshake::Purpose,
    members::Members,
};
use crate::transport::names::is_inbox;

/// Fails unless the member `own` accepts a connection of `peer` for this purpose.
pub(super) fn check_connection(
    own: &Holder,
    members: &Members,
    peer: &Holder,
    purpose: Purpose,
) -> Result<()> {
    if peer.service != own.service {
        return Err(Error::abort(format_args!(
            "{peer} belongs to the service `{}`, not to `{}`",
            peer.service, own.service
        )));
    }

    // The members that a restored cluster has left out learn only from their status polls that they must stop.
    if purpose != Purpose::Lines {
        check_listed(own, members, peer)?;
    }

    match (peer.role, purpose) {
        // A member makes the requests that it gets by HTTP.
        (Role::Member, Purpose::Lines)
        | (Role::Member | Role::Client, Purpose::Requests)
        | (Role::Operator, Purpose::Operations) => Ok(()),
        (_, Purpose::Lines) => Err(Error::abort(format_args!("{peer} is no member"))),
        (_, Purpose::Requests) => Err(Error::abort(format_args!("{peer} is no client"))),
        (_, Purpose::Operations) => Err(Error::abort(format_args!("{peer} is no operator"))),
    }
}

/// Fails if `peer` is a member that the list of members lacks. Such a member may only poll for the status.
pub(super) fn check_listed(own: &Holder, members: &Members, peer: &Holder) -> Result<()> {
    if peer.role == Role::Member && members.address_of(&peer.name).is_none() {
        return Err(Error::abort(format_args!(
            "the credentials of {} do not list {peer}: copy the latest ones, or stop that member's host",
            own.name
        )));
    }
    Ok(())
}

/// Fails unless a connection for this purpose may carry such a frame.
pub(super) fn check_kind(purpose: Purpose, kind: Kind) -> Result<()> {
    match (purpose, kind) {
        (Purpose::Lines, Kind::Line | Kind::StatusPoll | Kind::Relay)
        | (Purpose::Requests, Kind::Request | Kind::Discovery)
        | (Purpose::Operations, Kind::StatusPoll | Kind::Operation) => Ok(()),
        _ => Err(Error::abort(format_args!("it may not send a frame of the kind {kind:?}"))),
    }
}

/// Fails unless the member `sender` may send this line. A node may pass on a client's request under that client's name, but it
/// must not impersonate another node or an operator.
pub(super) fn check_line(sender: &str, line: &[u8]) -> Result<()> {
    #[derive(Deserialize)]
    struct Line<'l> {
        #[serde(borrow)]
        src: Cow<'l, str>,
        #[serde(borrow)]
        body: Option<Body<'l>>,
    }

    #[derive(Deserialize)]
    struct Body<'l> {
        #[serde(borrow, default, rename = "type")]
        kind: Cow<'l, str>,
    }

    // The node would read what follows as a line of its own.
    if line.contains(&b'\n') || line.trim_ascii_end().contains(&b'\r') {
        return Err(Error::abort("it has a line break"));
    }

    let Line { src, body } = serde_json::from_slice(line)?;
    if src != sender && !is_inbox(&src) {
        return Err(Error::abort(format_args!("it claims to be from `{src:.100}`")));
    }

    // A member accepts operators' requests from any sender that is not a client, so the host has to refuse
    // them.
    match body.as_ref().and_then(|body| body.kind.strip_prefix(PREFIX)) {
        Some(name) if Operation::NAMES.contains(&name) => {
            Err(Error::abort(format_args!("only an operator may send `{name}`")))
        }
        _ => Ok(()),
    }
}
