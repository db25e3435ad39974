//! `foca` 2.0.0.

#[path = "member.rs"]
mod member;
#[path = "searches.rs"]
pub mod searches;

use foca_2_0 as foca;
use maelstrom::rand::{SeedableRng, rngs::ChaCha8Rng as Rng};

pub use self::member::Member;
use crate::Id;

type Notification<'a> = foca::Notification<'a, Id>;

impl foca::Identity for Id {
    type Addr = u16;

    fn renew(&self) -> Option<Self> {
        self.renewed()
    }

    fn addr(&self) -> u16 {
        self.address
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self > other
    }
}
