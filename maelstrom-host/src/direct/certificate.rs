//! Reads the identity of a certificate's holder. The subject is `O=SERVICE, OU=ROLE, CN=NAME`.

use std::{
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use maelstrom::{Error, Result};
use tokio_rustls::rustls::pki_types::CertificateDer;
use x509_parser::{
    parse_x509_certificate,
    x509::{AttributeTypeAndValue, X509Name},
};

/// The DNS name in each member's certificate. Certificates contain no real address, so that a member can move.
pub(crate) const MEMBER_NAME: &str = "member.maelstrom.invalid";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Member,
    Client,
    Operator,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Holder {
    pub(crate) service: String,
    pub(crate) role: Role,
    pub(crate) name: String,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Certificate {
    pub(crate) der: CertificateDer<'static>,
    pub(crate) holder: Holder,
    pub(crate) expiry: SystemTime,
    /// The name of the certificate authority that has issued it.
    pub(crate) issuer: String,
}

impl Role {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Member => "member",
            Self::Client => "client",
            Self::Operator => "operator",
        }
    }

    fn named(name: &str) -> Option<Self> {
        [Self::Member, Self::Client, Self::Operator].into_iter().find(|role| role.name() == name)
    }
}

impl Certificate {
    /// Parses a DER certificate, without verifying its signature.
    pub(crate) fn read(der: &CertificateDer<'_>) -> Result<Self> {
        let (_, parsed) = parse_x509_certificate(der)
            .map_err(|error| Error::abort(format_args!("the certificate is damaged: {error}")))?;
        let subject = parsed.subject();

        let service = first_text(subject.iter_organization());
        let role = first_text(subject.iter_organizational_unit()).and_then(|name| Role::named(&name));
        let (Some(service), Some(role), Some(name)) = (service, role, first_text(subject.iter_common_name()))
        else {
            return Err(Error::abort("the certificate is not for a member, a client or an operator"));
        };

        let seconds = parsed.validity().not_after.timestamp().try_into().unwrap_or_default();
        let expiry = UNIX_EPOCH + Duration::from_secs(seconds);

        let issuer = name_of(parsed.issuer());
        Ok(Self { issuer, der: der.clone().into_owned(), holder: Holder { service, role, name }, expiry })
    }

    /// Returns the certificate with which the other side has completed a handshake.
    pub(super) fn of_peer(chain: Option<&[CertificateDer<'_>]>) -> Result<Self> {
        Self::read(chain.and_then(<[_]>::first).ok_or_else(|| Error::abort("it has no certificate"))?)
    }

    pub(crate) fn remaining(&self) -> Duration {
        self.expiry.duration_since(SystemTime::now()).unwrap_or_default()
    }
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} `{}`", self.role.name(), self.name)
    }
}

pub(crate) fn name_of_authority(der: &CertificateDer<'_>) -> Result<String, impl fmt::Display + use<>> {
    parse_x509_certificate(der).map(|(_, parsed)| name_of(parsed.subject()))
}

fn name_of(subject: &X509Name<'_>) -> String {
    first_text(subject.iter_common_name()).unwrap_or_else(|| subject.to_string())
}

pub(crate) fn first_text<'a>(
    mut attributes: impl Iterator<Item = &'a AttributeTypeAndValue<'a>>,
) -> Option<String> {
    attributes.next()?.as_str().ok().map(str::to_owned)
}
