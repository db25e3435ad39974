//! `foca` 0.11.0.

#[path = "member.rs"]
mod member;
#[path = "searches.rs"]
pub mod searches;

use foca_0_11 as foca;
use rand_0_8::{SeedableRng, rngs::StdRng as Rng};

pub use self::member::Member;
use crate::Id;

type Notification<'a> = foca::Notification<Id>;

impl foca::Identity for Id {
    fn renew(&self) -> Option<Self> {
        self.renewed()
    }

    fn has_same_prefix(&self, other: &Self) -> bool {
        self.address == other.address
    }
}
