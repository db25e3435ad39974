//! One pass of delta debugging, which shrinks a list by trying to remove one chunk at a time.

use std::ops::ControlFlow;

/// Tries the `parts` without each piece of this `size` in turn, and removes the piece if the rest `is_enough`. A break ends the pass.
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
