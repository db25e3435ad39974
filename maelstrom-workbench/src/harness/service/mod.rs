//! Maelstrom's services, which nodes can use: key-value stores, and a source of timestamps.
//!
//! A service has a name like a node, and replies to requests, one at a time. It is a pure state machine: the time and
//! the random stream are arguments.
//!
//! | | |
//! | --- | --- |
//! | `lin-kv` | a linearizable key-value store |
//! | `seq-kv` | a sequentially consistent store: a client may read old values, but never goes back in time |
//! | `lww-kv` | an eventually consistent store: several replicas, and the last write wins |
//! | `lin-tso` | a linearizable source of timestamps: 0, 1, 2, … |
//!
//! # Requests of the stores
//!
//! Keys and values are any JSON. `1`, `1.0` and `"1"` are different, and the order of an object's keys does not matter.
//! A missing field is the same as `null`, which is a valid key and value.
//!
//! | Request | Reply |
//! | --- | --- |
//! | `{"type": "read", "key": K}` | `{"type": "read_ok", "value": V}`, or error 20 |
//! | `{"type": "write", "key": K, "value": V}` | `{"type": "write_ok"}` |
//! | `{"type": "cas", "key": K, "from": A, "to": B}` | `{"type": "cas_ok"}`; error 22 if the value is not A, error 20 if there is none |
//! | … with `"create_if_not_exists": true` | B is also written if there is no value |
//!
//! `lin-tso` replies to `{"type": "ts"}` with `{"type": "ts_ok", "ts": N}`. Services reply to any other request with
//! error 10, whose text lists the supported requests.
//!
//! # Differences from Maelstrom
//!
//! Four quirks of Maelstrom are reproduced only with `compat`: [`SilentServices`](crate::Quirk::SilentServices),
//! [`SeqKvGoesBack`](crate::Quirk::SeqKvGoesBack), [`LwwKvNeverConverges`](crate::Quirk::LwwKvNeverConverges) and
//! [`LwwKvNeverCreates`](crate::Quirk::LwwKvNeverCreates). Two differences always exist, since [`Value`] does not preserve them: the
//! keys of a returned object are sorted, and floats may be written differently (`1e20` instead of `1.0E20`).
//!
//! ```
//! use std::time::Duration;
//! use maelstrom_workbench::{random::Streams, service};
//!
//! let mut random = Streams::new(1).stream("lin-kv");
//! let mut lin_kv = service::all(false).remove(0);
//! let write = r#"{"type": "write", "key": "x", "value": [1, 2], "msg_id": 1}"#.parse()?;
//! let read = r#"{"type": "read", "key": "x", "msg_id": 2}"#.parse()?;
//!
//! lin_kv.handle(Duration::ZERO, "n1", &write, &mut random);
//! let answer = lin_kv.handle(Duration::ZERO, "n2", &read, &mut random);
//! assert_eq!(answer.reply.as_deref(), Some(r#""type":"read_ok","value":[1,2]"#));
//! # Ok::<(), serde_json::Error>(())
//! ```

mod edn;
mod kv;
#[cfg(all(unix, feature = "programs"))]
pub(crate) mod lasting;
mod lin_kv;
mod lin_tso;
mod lww_kv;
mod seq_kv;
mod unsupported;

use std::{fmt, time::Duration};

use crate::{Quirk, Value, base::random::Stream};

/// A service that replies to the requests of nodes and clients.
pub trait Service: fmt::Debug + Send {
    /// The name, such as `lin-kv`.
    fn name(&self) -> &'static str;

    /// Handles a request with this body from `src`. `now` is only used to compute when values were overwritten, and all
    /// random draws are taken from `random`.
    fn handle(&mut self, now: Duration, src: &str, body: &Value, random: &mut Stream) -> Answer;

    /// Changes its state into one with the same possible answers, so that the model checker recognises equal ones.
    #[doc(hidden)]
    fn normalize(&mut self) {}
}

/// The answer of a service to one request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// The fields of the reply's body as JSON text, without braces and `in_reply_to`, in Maelstrom's order:
    /// `"type":"read_ok","value":1`. `None` if there is no reply.
    pub reply: Option<String>,
    /// What Maelstrom would have done differently, if a node could notice it. The text continues "Maelstrom would". A
    /// service has only one text for each quirk, so that a set of them remains small.
    pub would: Option<(Quirk, String)>,
    /// If the answer is stale, the time at which its value was overwritten.
    pub stale_since: Option<Duration>,
}

impl Answer {
    /// Returns the reply as a message without an id, from this service to the sender of `request`.
    pub(crate) fn line(&self, service: &str, to: &str, request: &Value) -> Option<String> {
        let reply = self.reply.as_ref()?;
        let in_reply_to = request.get("msg_id").unwrap_or(&Value::Null);
        let dest = Value::from(to);
        Some(format!(r#"{{"src":"{service}","dest":{dest},"body":{{{reply},"in_reply_to":{in_reply_to}}}}}"#))
    }
}

/// Returns all services, in the order `lin-kv`, `seq-kv`, `lww-kv`, `lin-tso`. With `compat`, they have Maelstrom's
/// quirks.
pub fn all(compat: bool) -> Vec<Box<dyn Service>> {
    vec![
        Box::new(lin_kv::LinKv::new(compat)),
        Box::new(seq_kv::SeqKv::new(compat)),
        Box::new(lww_kv::LwwKv::new(compat)),
        Box::new(lin_tso::LinTso::new(compat)),
    ]
}
