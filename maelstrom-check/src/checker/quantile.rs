//! Quantiles.
//!
//! Source: Jepsen's latency graphs and its `set-full` checker, as Maelstrom has them.

/// Returns a quantile of a sorted list, given in percent. `None` if the list is empty.
///
/// This is Jepsen's rule, so that figures can be compared with Maelstrom's. The median of an even number of elements is the
/// upper one of the middle.
///
/// ```
/// # use maelstrom_check::__private::quantile::quantile;
/// let sorted: Vec<u64> = (1..=100).collect();
/// assert_eq!([0, 50, 95, 99, 100].map(|percent| quantile(&sorted, percent)), [1, 51, 96, 100, 100].map(Some));
/// assert_eq!(quantile(&[7], 50), Some(7));
/// assert_eq!(quantile::<u64>(&[], 50), None);
/// ```
pub fn quantile<T: Copy>(sorted: &[T], percent: usize) -> Option<T> {
    let last = sorted.len().checked_sub(1)?;
    Some(sorted[(sorted.len() * percent / 100).min(last)])
}

/// Returns the name of a quantile in results: `0.95`.
pub fn name(percent: usize) -> String {
    part(percent).to_string()
}

/// Converts percent to a fraction.
#[expect(clippy::cast_precision_loss, reason = "percents are small")]
pub fn part(percent: usize) -> f64 {
    percent as f64 / 100.0
}
