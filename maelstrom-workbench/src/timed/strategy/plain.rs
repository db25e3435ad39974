//! The strategy that uses the test's own options unchanged.

use super::{Conditions, Named, Strategy, Test};
use crate::base::random::Stream;

pub(crate) const PLAIN: &Named = &Named { name: "plain", lack: |_| None, draw: |_| Box::new(Plain) };

/// The strategy that keeps the test's own options. Users write a test for the bugs that they fear, and other strategies miss some
/// of these.
struct Plain;

impl Strategy for Plain {
    fn conditions(&self, test: &Test, _: &mut Stream) -> Conditions {
        test.given.clone()
    }
}
