//! `iroh-gossip` 0.101.0.

#[path = "peer.rs"]
mod peer;
#[path = "searches.rs"]
pub mod searches;

use iroh_gossip_0_101::proto;
use maelstrom::rand::{SeedableRng, rngs::ChaCha8Rng as Rng};

pub use self::peer::Peer;
