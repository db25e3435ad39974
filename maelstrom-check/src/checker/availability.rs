//! Checks availability: the fraction of operations that succeeded.

use std::str::FromStr;

use super::{Cause, CheckResult, Divergence, Evidence, Options, Verdict, format};
use crate::{
    Quirk, Value,
    history::{History, Kind},
};

/// The part of operations that has to succeed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum RequiredAvailability {
    /// All operations.
    Total,
    /// This fraction, from 0 to 1.
    AtLeast(f64),
}

/// Checks availability. The history is invalid if fewer operations succeeded than [`Options::availability`] requires.
///
/// Maelstrom rounds the fraction to 32 bits, and compares it with a 64-bit float, so for Maelstrom 9 of 10 is less than 0.9.
pub fn check_availability(history: &History, options: &Options) -> CheckResult {
    let entries = || history.outline().client_operations().map(|(_, it)| it).filter(|it| !it.is_one_way());
    let count = |kind| entries().filter(|entry| entry.kind == kind).count();
    let ok = count(Kind::Ok);
    // When a run is interrupted, operations are in flight.
    let invoked =
        if options.interrupted { ok + count(Kind::Fail) + count(Kind::Info) } else { count(Kind::Invoke) };
    #[expect(clippy::cast_precision_loss, reason = "counts stay far below 2^53")]
    let fraction = if invoked == 0 { 1.0 } else { ok as f64 / invoked as f64 };
    #[expect(clippy::cast_possible_truncation, reason = "Maelstrom rounds")]
    let rounded = fraction as f32;
    let maelstrom_verdict = verdict(options.availability, f64::from(rounded));
    let verdict = if options.compat { maelstrom_verdict } else { verdict(options.availability, fraction) };

    // The float has the digits that 32 bits need: 0.9, not 0.8999999761581421.
    let shortest = || Value::Float(rounded.to_string().parse().unwrap_or(rounded.into()));
    let field = if invoked == 0 { Value::from(1) } else { shortest() };
    let mut result = CheckResult::new(verdict, [("ok-fraction", field)]);
    if verdict != maelstrom_verdict {
        let text = format!("as a 32-bit number, {ok} of {invoked} is {}", f64::from(rounded));
        let quirk = Quirk::SinglePrecisionAvailability;
        result = result.diverge([Divergence::new(quirk, maelstrom_verdict, text)]);
    }
    if verdict != Verdict::Invalid {
        return result;
    }
    let required = match options.availability {
        Some(RequiredAvailability::AtLeast(required)) => {
            // Without the noise that the multiplication adds.
            let percent = format!("{:.10}", required * 100.0);
            format!("{} %", percent.trim_end_matches('0').trim_end_matches('.'))
        }
        Some(RequiredAvailability::Total) | None => "all".to_owned(),
    };
    let percent = format::percent(ok, invoked);
    let text = format!("{ok} of {invoked} operations succeeded, which is {percent}; {required} had to");
    let example = entries().find(|operation| matches!(operation.kind, Kind::Fail | Kind::Info));
    let evidence = example.map(|example| Evidence::example(example.index));

    let is_of_share =
        matches!(options.availability, Some(RequiredAvailability::AtLeast(share)) if share < 1.0);
    let result = result.caused_by(is_of_share.then_some(Cause::SmallShare));
    result.explain(Some(text)).prove(evidence.unwrap_or_default().titled("too few operations succeeded"))
}

/// Whether a result only says that too small a fraction of all operations succeeded. A subset of the operations can get the same
/// result without any bug.
pub fn needs_all_operations(result: &CheckResult) -> bool {
    result.cause() == Some(Cause::SmallShare)
}

fn verdict(required: Option<RequiredAvailability>, fraction: f64) -> Verdict {
    let is_met = match required {
        None => true,
        Some(RequiredAvailability::Total) => fraction >= 1.0,
        Some(RequiredAvailability::AtLeast(required)) => fraction >= required,
    };
    if is_met { Verdict::Valid } else { Verdict::Invalid }
}

/// Parses `total`, or a fraction from 0 to 1.
impl FromStr for RequiredAvailability {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "total" {
            return Ok(Self::Total);
        }
        match text.parse() {
            Ok(fraction) if (0.0..=1.0).contains(&fraction) => Ok(Self::AtLeast(fraction)),
            _ => Err(format!("`{text}` is not an availability; expected `total`, or a fraction from 0 to 1")),
        }
    }
}

impl From<RequiredAvailability> for Value {
    fn from(required: RequiredAvailability) -> Self {
        match required {
            RequiredAvailability::Total => Self::from("total"),
            RequiredAvailability::AtLeast(fraction) => Self::Float(fraction),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requirements_are_parsed() {
        assert_eq!("total".parse(), Ok(RequiredAvailability::Total));
        assert_eq!("1".parse(), Ok(RequiredAvailability::AtLeast(1.0)));
        assert_eq!("0.75".parse(), Ok(RequiredAvailability::AtLeast(0.75)));
        let error = "1.5".parse::<RequiredAvailability>().unwrap_err();
        assert_eq!(error, "`1.5` is not an availability; expected `total`, or a fraction from 0 to 1");
        assert!("NaN".parse::<RequiredAvailability>().is_err());
    }
}
