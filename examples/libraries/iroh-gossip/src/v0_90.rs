//! `iroh-gossip` 0.90.0.

#[path = "peer.rs"]
mod peer;
#[path = "searches.rs"]
pub mod searches;

use iroh_gossip_0_90::proto;
use rand_0_8::{SeedableRng, rngs::StdRng as Rng};

pub use self::peer::Peer;
