//! Interns values as numbers, by which arrays can be indexed.

use std::collections::HashMap;

use crate::Value;

/// Numbers values 0, 1, 2, … in the order in which they are added.
#[derive(Debug, Default)]
pub(super) struct Numbering<'h> {
    /// Numbers of small integers, by the integer. Workloads write 0, 1, 2, …, and this is many times faster than a hash,
    /// which matters where long lists are read again and again.
    small: Vec<Option<usize>>,
    others: HashMap<&'h Value, usize>,
    count: usize,
}

impl<'h> Numbering<'h> {
    /// Returns the number of a value, if it has one.
    #[inline]
    pub(super) fn get(&self, value: &Value) -> Option<usize> {
        small(value).and_then(|small| self.get_small(small)).or_else(|| self.get_other(value))
    }

    /// Like [`get`](Self::get), for an element of a packed list.
    #[inline]
    pub(super) fn get_integer(&self, integer: u32) -> Option<usize> {
        self.get_small(integer as usize).or_else(|| self.get_other(&integer.into()))
    }

    #[inline]
    fn get_small(&self, small: usize) -> Option<usize> {
        self.small.get(small).copied().flatten()
    }

    fn get_other(&self, value: &Value) -> Option<usize> {
        self.others.get(value).copied()
    }

    /// Returns the number of a value, which is added if it has none.
    pub(super) fn number(&mut self, value: &'h Value) -> usize {
        if let Some(known) = self.get(value) {
            return known;
        }
        let number = self.count;
        self.count += 1;
        match small(value) {
            // Keeps the table within a few times the number of values, also where each of many keys has its own.
            Some(small) if small < 4 * self.count + 16 => {
                if self.small.len() <= small {
                    self.small.resize(small + 1, None);
                }
                self.small[small] = Some(number);
            }
            _ => {
                self.others.insert(value, number);
            }
        }
        number
    }
}

fn small(value: &Value) -> Option<usize> {
    value.as_integer()?.as_i64().and_then(|integer| usize::try_from(integer).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_have_equal_numbers() {
        let texts = ["0", "1", "1.0", "\"1\"", "90000", "-1", "[1]", "1e3", "90000", "1.0", "0"];
        let mut values: Vec<Value> = texts.iter().map(|text| text.parse().unwrap()).collect();
        // By now 90000 would go to the table; it is found where it went before.
        values.extend((2..60_000_u32).map(Value::from).chain([Value::from(90_000)]));

        let mut numbering = Numbering::default();
        let numbers: Vec<_> = values.iter().map(|value| numbering.number(value)).collect();
        assert_eq!(numbers[..11], [0, 1, 2, 3, 4, 5, 6, 7, 4, 2, 0]);
        assert_eq!(numbers.last(), Some(&4));
        assert_eq!(numbering.get(&"2".into()), None);
    }
}
