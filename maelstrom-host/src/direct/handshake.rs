//! The handshake: the first frames of a connection, and the reasons for which it can fail. An error has code
//! 14 (`abort`) if somebody has to change a file.

use std::{io, time::Duration};

use maelstrom::{Error, Result};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use tokio_rustls::rustls::{self, AlertDescription, CertificateError};

use super::frame::{Frame, Kind};
use crate::transport::MAX_LINE_BYTES;

const VERSION: u64 = 1;
/// The time for TLS and both hellos.
const HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// The maximum size of a client's request, and of its reply.
const MAX_REQUEST_BYTES: usize = 8 << 20;

/// What a connection is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Purpose {
    Lines,
    Requests,
    Operations,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Hello {
    pub(super) purpose: Purpose,
    /// The id of the host's current run. Clients and operators leave it empty.
    pub(super) run: String,
}

impl Purpose {
    pub(super) fn max_payload(self) -> usize {
        if self == Self::Requests { MAX_REQUEST_BYTES } else { MAX_LINE_BYTES }
    }
}

impl Hello {
    pub(super) fn to_frame(&self) -> Result<Frame> {
        Ok(Frame::new(Kind::Hello, VERSION, serde_json::to_vec(self)?))
    }

    pub(super) fn read(frame: &Frame) -> Result<Self> {
        match frame.kind {
            Kind::Hello if frame.id == VERSION => Ok(serde_json::from_slice(&frame.payload)?),
            Kind::Hello => Err(Error::abort(format_args!(
                "the two sides speak versions {VERSION} and {} of the protocol: upgrade the older one",
                frame.id
            ))),
            Kind::Refusal => {
                Err(serde_json::from_slice::<Error>(&frame.payload)?.context("it refuses the connection"))
            }
            _ => Err(Error::malformed_request("it has not begun with a hello")),
        }
    }
}

pub(super) async fn within_handshake_time<T>(step: impl Future<Output = Result<T>>) -> Result<T> {
    let late = |_| {
        Error::temporarily_unavailable(format_args!("the handshake has not ended within {HANDSHAKE_TIME:?}"))
    };
    timeout(HANDSHAKE_TIME, step).await.map_err(late)?
}

/// Describes the error of a socket. "It" is the other side.
pub(super) fn explain(error: io::Error) -> Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(error) => explain_tls(error),
        None if error.kind() == io::ErrorKind::UnexpectedEof => {
            Error::temporarily_unavailable("it has closed the connection")
        }
        None => Error::temporarily_unavailable(error),
    }
}

pub(super) fn explain_tls(error: &rustls::Error) -> Error {
    use AlertDescription::{CertificateExpired, UnknownCA};
    use CertificateError::{ExpiredContext, NotValidYetContext, UnknownIssuer};
    use rustls::Error::{AlertReceived, InvalidCertificate, InvalidMessage};

    Error::abort(match error {
        InvalidCertificate(UnknownIssuer) => {
            "its certificate is from an unknown authority: copy the latest credentials of one `setup` to both sides, and none from an old copy of the keys. Read a host's log before you restart it"
        }
        AlertReceived(UnknownCA) => {
            "it does not know the authority of this side's certificate: copy the latest credentials of one `setup` to both sides, and none from an old copy of the keys. Read a host's log before you restart it"
        }
        InvalidCertificate(ExpiredContext { .. }) => {
            "its certificate has expired: run `renew`, and copy the credentials again"
        }
        AlertReceived(CertificateExpired) => {
            "it considers this side's certificate expired: run `renew`, or correct the clocks"
        }
        // A machine may set its clock only after its start.
        InvalidCertificate(NotValidYetContext { .. }) => {
            return Error::temporarily_unavailable("its certificate is not valid yet: correct the clocks");
        }
        InvalidMessage(_) => {
            return Error::abort(format_args!("it does not speak TLS ({error}): check the port"));
        }
        _ => return Error::abort(format_args!("TLS: {error}")),
    })
}
