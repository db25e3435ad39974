//! Limits the gateway's open requests. No message type may use more capacity than it leaves free, so long
//! polls can't lock out the write that they wait for.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};

use maelstrom::{Error, Result};

pub(super) struct RequestLimiter {
    usage: Arc<Mutex<Usage>>,
    /// The minimum number of bytes that a request is charged, so that the memory limit also bounds the number of requests.
    bytes_per_request: usize,
}

/// The capacity that one request holds until this is dropped.
pub(super) struct Share {
    usage: Arc<Mutex<Usage>>,
    kind: Arc<str>,
    bytes: usize,
}

struct Usage {
    free: usize,
    by_type: HashMap<Arc<str>, usize>,
}

impl RequestLimiter {
    pub(super) fn new(bytes: usize, requests: usize) -> Self {
        let usage = Usage { free: bytes, by_type: HashMap::new() };
        Self { usage: Arc::new(Mutex::new(usage)), bytes_per_request: bytes / requests }
    }

    pub(super) fn admit(&self, kind: &str) -> Result<Share> {
        let mut share = Share { usage: Arc::clone(&self.usage), kind: kind.into(), bytes: 0 };

        share.grow_to(self.bytes_per_request)?;
        Ok(share)
    }
}

impl Share {
    pub(super) fn grow_to(&mut self, bytes: usize) -> Result<()> {
        let more = bytes.saturating_sub(self.bytes);
        if more == 0 {
            return Ok(());
        }

        let mut usage = self.usage.lock().unwrap_or_else(PoisonError::into_inner);
        let of_type = usage.by_type.get(&self.kind).unwrap_or(&0) + more;

        if of_type > usage.free.saturating_sub(more) {
            return Err(Error::temporarily_unavailable(format_args!(
                "the gateway has no room for another `{}`, because too many requests are open",
                self.kind
            )));
        }

        usage.free -= more;
        usage.by_type.insert(Arc::clone(&self.kind), of_type);
        self.bytes = bytes;
        Ok(())
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut usage = self.usage.lock().unwrap_or_else(PoisonError::into_inner);
        usage.free += self.bytes;

        match usage.by_type.get_mut(&self.kind) {
            Some(of_type) if *of_type > self.bytes => *of_type -= self.bytes,
            _ => _ = usage.by_type.remove(&self.kind),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_types_of_polls_always_leave_room_for_a_write() {
        const BYTES: usize = 320;

        let mut rng = fastrand::Rng::with_seed(1);
        let limiter = RequestLimiter::new(BYTES, 32);
        let mut shares = Vec::new();

        for _ in 0..10_000 {
            if let Ok(mut share) = limiter.admit(["a", "b", "c"][rng.usize(..3)]) {
                share.grow_to(rng.usize(..60)).ok();
                shares.push(share);
            }
            shares.retain(|_| rng.u8(..50) > 0);

            let used: usize = shares.iter().map(|share| share.bytes).sum();
            assert_eq!(limiter.usage.lock().expect("nothing panics").free + used, BYTES);
            assert!(limiter.admit("write").is_ok());
        }

        shares.clear();
        assert!(limiter.usage.lock().expect("nothing panics").by_type.is_empty());
    }
}
