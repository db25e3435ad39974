//! The requests that an operator sends to a member of a replicated service, their replies, and what a member [stores](stored).
//!
//! `maelstrom-replicated` answers them, and an operator's commands send them. This crate lets both share one
//! definition, although only the first links openraft. **Its Rust types are not a public interface.** Their
//! JSON is public, so a field needs a default until the last release sends it. [`TooOld`] has the rule for
//! older peers.

mod requests;
mod status;
pub mod stored;
mod too_old;

use maelstrom::{Error, RawPayload, Result, driver_api::wrapper::REPLICATION_PREFIX};
use serde::{Serialize, de::DeserializeOwned};

pub use self::{requests::*, status::*, too_old::TooOld};

/// The beginning of each message type that is for a member, and not for its service.
pub const PREFIX: &str = REPLICATION_PREFIX;

/// The fields of a request.
pub trait Request: Serialize + DeserializeOwned {
    /// The type of the message, without [`PREFIX`].
    const NAME: &'static str;

    /// The fields of the reply.
    type Reply: Serialize + DeserializeOwned;

    /// Returns the fields together with the type.
    fn payload(&self) -> impl Serialize {
        Tagged { kind: format!("{PREFIX}{}", Self::NAME), fields: self }
    }

    /// Returns the fields of a reply together with its type.
    fn reply_payload(reply: Self::Reply) -> impl Serialize {
        Tagged { kind: format!("{PREFIX}{}_ok", Self::NAME), fields: reply }
    }
}

#[derive(Serialize)]
struct Tagged<F> {
    #[serde(rename = "type")]
    kind: String,
    #[serde(flatten)]
    fields: F,
}

macro_rules! operations {
    ($($name:literal: $request:ident -> $reply:ty,)*) => {
        /// Any request of an operator.
        #[derive(Debug)]
        pub enum Operation {
            $(
                /// The request that the type of its field describes.
                #[doc = concat!("Its name is `", $name, "`.")]
                $request($request),
            )*
        }

        impl Operation {
            /// The [names](Request::NAME) of all requests.
            pub const NAMES: &[&str] = &[$($name),*];

            /// Parses an operator's request. Returns `None` for a message of another type.
            pub fn read(payload: &RawPayload<'_>) -> Result<Option<Self>> {
                Ok(match payload.kind().strip_prefix(PREFIX) {
                    $(Some($name) => Some(Self::$request(fields_of(payload)?)),)*
                    _ => None,
                })
            }
        }

        $(impl Request for $request {
            const NAME: &'static str = $name;
            type Reply = $reply;
        })*
    };
}

operations! {
    "status": GetStatus -> Status,
    "check_data": CheckData -> DataCheck,
    "found": Bootstrap -> Done,
    "members": ListMembers -> Membership,
    "add_member": AddMember -> Membership,
    "remove_member": RemoveMember -> Membership,
    "begin_backup": BeginBackup -> BegunBackup,
    "read_backup": ReadBackup -> Records,
    "load_backup": LoadBackup -> Done,
    "begin_local_backup": BeginLocalBackup -> BegunBackup,
    "last_entry": GetLastEntry -> LastEntry,
}

fn fields_of<R: Request>(payload: &RawPayload<'_>) -> Result<R> {
    serde_json::to_string(payload)
        .and_then(|text| serde_json::from_str(&text))
        .map_err(|error| Error::malformed_request(format_args!("`{}`: {error}", payload.kind())))
}
