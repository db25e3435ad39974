//! Finds the numbers, strings and booleans that a type accepts, by trying samples.

use super::{
    formats::{Format, SUFFIXES, short_texts},
    literals::Literals,
    shape::{Integers, Shape},
};
use crate::Value;

const INTEGERS: [i128; 9] = [1, 2, 0, -1, 10, 100, 1_000, 2_024, 1_704_067_200];
const FLOATS: [f64; 8] = [0.0, 0.1, 0.2, 0.5, 1.0, 2.5, 100.0, -1.0];

/// Returns a shape for each kind of scalar of which a type accepts any.
pub(super) fn scalars(accepts: &dyn Fn(&Value) -> bool) -> Vec<Shape> {
    let formats: Vec<Format> = Format::all().filter(|format| accepts(&format.sample().into())).collect();
    let texts = (!formats.is_empty()).then_some(Shape::Text(formats));

    let integers = integers(&|number| accepts(&number.into())).map(Shape::Integer);
    let floats = Shape::listing(FLOATS.map(Value::Float).into_iter().filter(accepts));
    let booleans = Shape::listing([false, true].map(Value::Bool).into_iter().filter(accepts));

    [texts, integers, floats, booleans].into_iter().flatten().collect()
}

/// Returns the texts of a type that reads no common format, if it reads a literal of the source or a short pattern.
pub(super) fn rare_texts(literals: &Literals, accepts: &dyn Fn(&Value) -> bool) -> Option<Shape> {
    const MAX_TEXTS: usize = 12;

    let extended = literals.texts.iter().flat_map(|text| SUFFIXES.map(|suffix| format!("{text}{suffix}")));
    let candidates = literals.texts.iter().cloned().chain(extended).chain(short_texts());

    let texts: Vec<String> =
        candidates.filter(|text| accepts(&text.as_str().into())).take(MAX_TEXTS).collect();
    (!texts.is_empty()).then_some(Shape::RareText(texts))
}

/// Finds the range of integers that a type accepts, including the limits of a type that validates its range,
/// such as a percentage.
fn integers(accepts: &dyn Fn(i128) -> bool) -> Option<Integers> {
    let sample = INTEGERS.into_iter().find(|sample| accepts(*sample))?;

    let limit_before = |mut refused: i128| {
        let mut accepted = sample;
        while accepted.abs_diff(refused) > 1 {
            let middle = accepted.midpoint(refused);
            if accepts(middle) {
                accepted = middle;
            } else {
                refused = middle;
            }
        }
        accepted
    };
    Some(Integers {
        min: limit_before(i128::from(i64::MIN) - 1),
        max: limit_before(i128::from(u64::MAX) + 1),
    })
}
