//! The latest log lines and states of a run, within bounded memory.

use std::collections::VecDeque;

use maelstrom_check::__private::shortened_with_size;

/// The maximum size of all texts, in bytes.
pub(super) const MAX_BYTES: usize = 32 << 20;
/// The maximum length of one text, in characters.
const MAX_CHARS: usize = 1 << 20;

/// A bounded queue of the most recent items. The oldest are dropped when the number of items or the total size of their texts
/// exceeds its limit.
pub(super) struct Recent<T> {
    items: VecDeque<T>,
    max_items: usize,
    text_of: fn(&mut T) -> &mut String,
    bytes: usize,
}

impl<T> Recent<T> {
    pub(super) fn new(max_items: usize, text_of: fn(&mut T) -> &mut String) -> Self {
        Self { items: VecDeque::new(), max_items, text_of, bytes: 0 }
    }

    /// Adds an item, with only the beginning of a very long text.
    pub(super) fn push(&mut self, mut item: T) {
        let text = (self.text_of)(&mut item);
        if text.len() > MAX_CHARS {
            *text = shortened_with_size(text, MAX_CHARS).into_owned();
            text.shrink_to_fit();
        }
        self.bytes += text.len();
        self.items.push_back(item);

        while (self.items.len() > self.max_items || self.bytes > MAX_BYTES)
            && let Some(mut oldest) = self.items.pop_front()
        {
            self.bytes -= (self.text_of)(&mut oldest).len();
        }
    }

    pub(super) fn clear(&mut self) {
        self.items.clear();
        self.bytes = 0;
    }

    pub(super) fn into_vec(self) -> Vec<T> {
        self.items.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(max_items: usize, texts: impl IntoIterator<Item = String>) -> Vec<String> {
        let mut recent = Recent::new(max_items, |text| text);
        texts.into_iter().for_each(|text| recent.push(text));
        recent.into_vec()
    }

    #[test]
    fn the_oldest_are_dropped_beyond_the_number_or_the_size() {
        assert_eq!(kept(2, ["a", "b", "c"].map(String::from)), ["b", "c"]);

        let large = kept(100, ('0'..='z').map(|letter| letter.to_string().repeat(MAX_CHARS)));
        assert_eq!(large.len(), 32);
        assert!(large[31].starts_with('z'));
    }

    #[test]
    fn a_very_long_text_is_cut() {
        assert!(kept(1, ["x".repeat(3 * MAX_CHARS)])[0].ends_with("x… (3145728 bytes)"));
    }
}
