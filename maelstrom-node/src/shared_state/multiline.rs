//! Recognises a JSON object that is spread over several lines, so that it gets one hint in place of a parser error for each line.
//!
//! Only lines that are not messages come here, so no message is ever skipped as a part of such an object. Only the log depends on this state.

use std::cell::{Cell, RefCell};

use super::{Runtime, dropped::Dropped};

/// A JSON object that has begun in an earlier line.
#[derive(Default)]
pub(crate) struct OpenObject {
    /// The number of open braces and brackets. It is zero if there is no such object.
    depth: Cell<usize>,
    /// The report about the object's first line, which is logged only if the object never ends.
    withheld: RefCell<Option<Dropped>>,
}

impl Runtime {
    /// Reports a line that is not a message, unless it is a part of an object with several lines.
    #[cold]
    pub(crate) fn report_unreadable(&self, line: &str, report: Dropped) {
        if self.continue_object(line) {
            return;
        }
        self.abandon_object();

        let (object, text) = (&self.input.open_object, line.trim_ascii());
        let depth = depth_after(0, text).filter(|_| text.starts_with('{')).unwrap_or(0);
        object.depth.set(depth);

        // A formatter breaks lines only at these places. A line that ends elsewhere was probably cut off.
        if depth > 0 && text.ends_with(['{', '[', ',']) {
            object.withheld.replace(Some(report));
            self.report_dropped(Dropped::SeveralLines);
        } else {
            self.report_dropped(report);
        }
    }

    /// Returns whether the line belongs to the open object.
    pub(crate) fn continue_object(&self, line: &str) -> bool {
        let object = &self.input.open_object;
        let is_inner_line =
            line.chars().next().is_none_or(|first| first.is_ascii_whitespace() || "\"}]".contains(first));
        if object.depth.get() == 0 || !is_inner_line {
            return false;
        }
        let Some(depth) = depth_after(object.depth.get(), line) else { return false };

        object.depth.set(depth);
        if depth == 0 {
            object.withheld.take();
            self.report_dropped(Dropped::SeveralLines);
        }
        true
    }

    /// Reports the first line of an object that has not ended before a message, another object or the end of the input.
    #[inline]
    pub(crate) fn abandon_object(&self) {
        let object = &self.input.open_object;

        if object.depth.replace(0) > 0
            && let Some(report) = object.withheld.take()
        {
            self.report_dropped(report);
        }
    }
}

/// Returns the number of open braces and brackets after a line, or `None` if the line ends within a string or closes too many.
fn depth_after(mut depth: usize, line: &str) -> Option<usize> {
    let mut is_in_string = false;
    let mut bytes = line.bytes();

    while let Some(byte) = bytes.next() {
        match byte {
            b'"' => is_in_string = !is_in_string,
            b'\\' if is_in_string => _ = bytes.next(),
            b'{' | b'[' if !is_in_string => depth += 1,
            b'}' | b']' if !is_in_string => depth = depth.checked_sub(1)?,
            _ => {}
        }
    }
    (!is_in_string).then_some(depth)
}
