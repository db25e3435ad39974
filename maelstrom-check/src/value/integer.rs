//! Integers of any size.

use std::{cmp::Ordering, fmt, str::FromStr};

use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

/// An integer of any size. For arithmetic convert it to [`i128`], if it fits.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Integer(Repr);

#[derive(Clone, PartialEq, Eq, Hash)]
enum Repr {
    Small(i64),
    /// The decimal digits without leading zeros, after a `-` if negative. Only for integers that do not fit `Small`, so that
    /// equal integers have equal representations.
    Big(Box<str>),
}

impl Integer {
    /// Returns the value, if it fits.
    #[inline]
    pub fn as_i64(&self) -> Option<i64> {
        if let Repr::Small(value) = self.0 { Some(value) } else { None }
    }

    /// Returns the value, if it fits.
    pub fn as_i128(&self) -> Option<i128> {
        match &self.0 {
            Repr::Small(value) => Some((*value).into()),
            Repr::Big(digits) => digits.parse().ok(),
        }
    }

    /// Returns the text of an integer that does not fit 64 bits.
    #[inline]
    pub(crate) fn big_digits(&self) -> Option<&str> {
        if let Repr::Big(digits) = &self.0 { Some(digits) } else { None }
    }

    /// Compares exactly with a float. NaN is greater than all integers.
    pub(super) fn cmp_float(&self, float: f64) -> Ordering {
        if !float.is_finite() {
            return if float == f64::NEG_INFINITY { Ordering::Greater } else { Ordering::Less };
        }
        // Rust prints all digits of a float, so this is exact at any size.
        let whole: Self =
            format!("{:.0}", float.trunc()).parse().expect("a finite whole float is an integer");
        self.cmp(&whole).then_with(|| 0.0.partial_cmp(&float.fract()).expect("the fraction is a number"))
    }
}

impl FromStr for Integer {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (sign, digits) = text.strip_prefix('-').map_or(("", text), |digits| ("-", digits));
        if digits.is_empty() || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
            return Err("not an integer: expected digits, after a `-` if negative");
        }
        let big = |_| Repr::Big(format!("{sign}{}", digits.trim_start_matches('0')).into());
        Ok(Self(text.parse().map_or_else(big, Repr::Small)))
    }
}

impl Ord for Integer {
    fn cmp(&self, other: &Self) -> Ordering {
        let is_negative = |digits: &str| digits.starts_with('-');
        match (&self.0, &other.0) {
            (Repr::Small(a), Repr::Small(b)) => a.cmp(b),
            (Repr::Small(_), Repr::Big(b)) if is_negative(b) => Ordering::Greater,
            (Repr::Small(_), Repr::Big(_)) => Ordering::Less,
            (Repr::Big(_), Repr::Small(_)) => other.cmp(self).reverse(),
            (Repr::Big(a), Repr::Big(b)) => match (is_negative(a), is_negative(b)) {
                (false, false) => (a.len(), a).cmp(&(b.len(), b)),
                (true, true) => (b.len(), b).cmp(&(a.len(), a)),
                (true, false) => Ordering::Less,
                (false, true) => Ordering::Greater,
            },
        }
    }
}

impl PartialOrd for Integer {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Integer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Repr::Small(value) => fmt::Display::fmt(value, f),
            Repr::Big(digits) => f.write_str(digits),
        }
    }
}

impl fmt::Debug for Integer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Integer {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Repr::Small(value) => serializer.serialize_i64(*value),
            // Serde has no integers beyond 128 bits; serde_json takes raw text.
            Repr::Big(digits) => RawValue::from_string(digits.to_string())
                .map_err(serde::ser::Error::custom)?
                .serialize(serializer),
        }
    }
}

macro_rules! from_integers {
    ($($type:ty)+) => {$(
        impl From<$type> for Integer {
            #[inline]
            fn from(value: $type) -> Self {
                Self(i64::try_from(value).map_or_else(|_| Repr::Big(value.to_string().into()), Repr::Small))
            }
        }
    )+};
}

from_integers! { i32 i64 u32 u64 usize i128 u128 }
