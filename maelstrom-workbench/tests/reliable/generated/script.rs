//! The steps of a generated test case.

use maelstrom::rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};

/// The limits of the runtime are constants, so messages are padded until these limits are tiny. With these lengths a probe
/// holds several messages, one or none, and then a batch holds only two, or one.
const PADDINGS: [usize; 5] = [0, 150, 300, 22_000, 33_000];

const KINDS: usize = 16;

#[derive(Clone, Copy, Debug)]
pub(super) enum Side {
    Sender,
    Receiver,
}

/// A `pick` chooses among the packets in flight, among all that were ever sent, or among the backups.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    Post {
        padding: usize,
    },
    Deliver {
        pick: usize,
    },
    /// Delivers packets until none is in flight.
    Settle,
    TimeOut,
    Lose {
        pick: usize,
    },
    LoseAll,
    /// Delivers a copy of a packet of any age, even one that seemed lost.
    Duplicate {
        pick: usize,
    },
    Cancel,
    Restart(Side),
    /// Copies the disk of a running node.
    BackUp(Side),
    Restore {
        side: Side,
        pick: usize,
    },
    LoseDisk(Side),
}

/// Each case leaves out some kinds of steps, so that the others meet more often, and so that stricter rules apply.
pub(super) fn draw(case: u64) -> Vec<Step> {
    let mut random = ChaCha8Rng::seed_from_u64(case);
    let padding = PADDINGS[random.random_range(0..PADDINGS.len())];

    // Every case posts and delivers.
    let mut kinds = vec![0, 0, 0, 1, 1, 2];
    for kind in 0..KINDS {
        kinds.extend(vec![kind; random.random_range(0..3)]);
    }

    let length = random.random_range(10..150);
    let draw_step = |_| {
        let kind = kinds[random.random_range(0..kinds.len())];
        all_kinds(padding, random.random_range(0..1_000))[kind]
    };
    (0..length).map(draw_step).collect()
}

fn all_kinds(padding: usize, pick: usize) -> [Step; KINDS] {
    [
        Step::Post { padding },
        Step::Deliver { pick },
        Step::Settle,
        Step::TimeOut,
        Step::Lose { pick },
        Step::LoseAll,
        Step::Duplicate { pick },
        Step::Cancel,
        Step::Restart(Side::Sender),
        Step::Restart(Side::Receiver),
        Step::BackUp(Side::Sender),
        Step::BackUp(Side::Receiver),
        Step::Restore { side: Side::Sender, pick },
        Step::Restore { side: Side::Receiver, pick },
        Step::LoseDisk(Side::Sender),
        Step::LoseDisk(Side::Receiver),
    ]
}
