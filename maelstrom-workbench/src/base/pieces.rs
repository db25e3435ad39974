//! One pass of delta debugging, which shrinks a list by trying to remove one chunk at a time.

use std::ops::ControlFlow;

/// Makes one pass of delta debugging: tries `parts` without each run of `size` items in turn, and removes that run if `is_enough`
/// accepts the rest. A `Break` ends the pass.
pub(crate) fn remove_needless<T: Clone>(
    parts: &mut Vec<T>,
    size: usize,
    mut is_enough: impl FnMut(&[T]) -> ControlFlow<(), bool>,
) {
    let mut start = 0;

    while start < parts.len() {
        let end = parts.len().min(start + size);
        let rest = [&parts[..start], &parts[end..]].concat();

        match is_enough(&rest) {
            ControlFlow::Continue(true) => *parts = rest,
            ControlFlow::Continue(false) => start = end,
            ControlFlow::Break(()) => return,
        }
    }
}
