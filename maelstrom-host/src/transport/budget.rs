//! Bounds a queue in bytes. A message count is not a useful bound, since one message can have megabytes.

use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The memory overhead of a queued message, in addition to its payload.
const BYTES_PER_MESSAGE: usize = 256;

/// The part of a budget that one message holds until this is dropped.
pub type Reservation = OwnedSemaphorePermit;

/// A limit on the memory of queued messages. A message that exceeds the whole budget is admitted if it is alone, since it could
/// otherwise never pass.
pub struct Budget {
    limit: usize,
    free: Arc<Semaphore>,
}

struct Reserved {
    payload: Bytes,
    _reservation: Reservation,
}

impl Budget {
    pub fn new(limit: usize) -> Self {
        Self { limit, free: Arc::new(Semaphore::new(limit)) }
    }

    pub fn used(&self) -> usize {
        self.limit - self.free.available_permits()
    }

    pub async fn reserve(&self, bytes: usize) -> Reservation {
        // Even a wait that ends at once uses up the task's turn, which would split a batch.
        if let Some(reservation) = self.try_reserve(bytes) {
            return reservation;
        }
        Arc::clone(&self.free).acquire_many_owned(self.cost(bytes)).await.expect("nothing closes it")
    }

    pub fn try_reserve(&self, bytes: usize) -> Option<Reservation> {
        Arc::clone(&self.free).try_acquire_many_owned(self.cost(bytes)).ok()
    }

    /// Reserves capacity for a payload, or returns `None` if there is not enough. The returned bytes hold the reservation until
    /// their last slice is dropped, which also bounds a library's queue.
    pub fn admit(&self, payload: Bytes) -> Option<Bytes> {
        let reservation = self.try_reserve(payload.len())?;
        Some(Bytes::from_owner(Reserved { payload, _reservation: reservation }))
    }

    fn cost(&self, bytes: usize) -> u32 {
        (bytes + BYTES_PER_MESSAGE).min(self.limit).try_into().expect("a budget is under 4 GiB")
    }
}

impl AsRef<[u8]> for Reserved {
    fn as_ref(&self) -> &[u8] {
        &self.payload
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_payload_is_admitted_if_and_only_if_it_fits_or_is_alone() {
        const LIMIT: usize = 2_000;

        let mut rng = fastrand::Rng::with_seed(1);
        let budget = Budget::new(LIMIT);
        let mut held: Vec<(Bytes, usize)> = Vec::new();

        for _ in 0..10_000 {
            let bytes = rng.usize(1..LIMIT + 100);
            let cost = bytes + BYTES_PER_MESSAGE;
            let used: usize = held.iter().map(|(_, cost)| cost).sum();

            let admitted = budget.admit(vec![0; bytes].into());
            assert_eq!(admitted.is_some(), held.is_empty() || used + cost <= LIMIT);

            held.extend(admitted.map(|payload| (payload.slice(..1), cost)));
            held.retain(|_| rng.bool());
        }
    }
}
