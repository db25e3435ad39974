//! The unanswered requests that a `#[fallback]` has received. Only these may get a handwritten reply.
//!
//! Only a node with a [payload check](super::payload_check) keeps them. They are not stored, since a caller can't rely on a reply from
//! after a restart.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    hash::{Hash, Hasher},
};

use siphasher::sip128::{Hasher128, SipHasher13};

/// The maximum number of requests that are remembered. Beyond it, the oldest one is forgotten.
const MAX_REQUESTS: usize = 1 << 16;

/// The digest of a request's sender and id, which has the same size for any name.
type Digest = u128;

#[derive(Default)]
pub(crate) struct OpenRequests {
    arrivals: RefCell<BTreeMap<Digest, u64>>,
    by_arrival: RefCell<BTreeMap<u64, Digest>>,
    next_arrival: Cell<u64>,
}

impl OpenRequests {
    pub(crate) fn add(&self, sender: &str, msg_id: u64) {
        self.remove(sender, msg_id);

        let (mut arrivals, mut by_arrival) = (self.arrivals.borrow_mut(), self.by_arrival.borrow_mut());
        if arrivals.len() == MAX_REQUESTS
            && let Some((_, oldest)) = by_arrival.pop_first()
        {
            arrivals.remove(&oldest);
        }

        let (request, arrival) = (digest(sender, msg_id), self.next_arrival.get());
        arrivals.insert(request, arrival);
        by_arrival.insert(arrival, request);
        self.next_arrival.set(arrival + 1);
    }

    /// Notes that a request is answered. Returns whether it was open.
    pub(crate) fn remove(&self, sender: &str, msg_id: u64) -> bool {
        let arrival = self.arrivals.borrow_mut().remove(&digest(sender, msg_id));
        arrival.is_some_and(|arrival| self.by_arrival.borrow_mut().remove(&arrival).is_some())
    }

    /// Hashes the requests for the model checker. Usually there are none, and it adds nothing.
    pub(crate) fn hash_pending(&self, hasher: &mut impl Hasher) {
        self.arrivals.borrow().keys().for_each(|request| request.hash(hasher));
    }
}

fn digest(sender: &str, msg_id: u64) -> Digest {
    let mut hasher = SipHasher13::new();

    (sender, msg_id).hash(&mut hasher);
    hasher.finish128().as_u128()
}
