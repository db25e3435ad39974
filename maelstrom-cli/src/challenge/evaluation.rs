//! The criteria of a challenge, and whether a test meets them.

use maelstrom_workbench::checker::Verdict;

use super::figures::{self, Figures};
use crate::{arguments::Test, test::Outcome};

/// The number of messages per operation below which a log counts as efficient without a comparison. A log with an owner for each
/// key needs about 2.5, and the common solution of 5b about six.
const EFFICIENT_BELOW: f64 = 3.0;

/// What a challenge demands of a correct run.
#[derive(Clone, Copy, Debug)]
pub(super) enum Criterion {
    /// Messages between nodes per operation.
    Messages { below: f64 },
    /// Median time until a value is stable on all nodes.
    MedianLatency { below_ms: f64 },
    /// Maximum time until a value is stable on all nodes.
    MaximumLatency { below_ms: f64 },
    /// [Few messages](EFFICIENT_BELOW) per operation, or fewer than another program had in its latest correct run of a challenge.
    FewerMessagesThan { challenge: &'static str },
    /// A lower median operation latency than in another program's latest correct run of `challenge`. The latency is only reported if
    /// there is no such run, or if this run already sends few messages per operation.
    LowerLatencyThan { challenge: &'static str },
    /// Requests to a service: reported only, since no test can tell whether the solution is built on it.
    Uses { service: &'static str },
    /// Messages per operation: reported only, for comparison with another challenge.
    ReportMessages,
    /// Median latency of operations: reported only.
    ReportLatency,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Assessment {
    /// What was measured: `median latency`.
    pub(super) label: String,
    /// The figure and its bound: `345 ms (below 400)`.
    pub(super) value: String,
    /// Both in short: `median 345 ms (below 400)`.
    pub(super) short: String,
    /// Whether the criterion is met, if anything is demanded.
    pub(super) verdict: Option<Verdict>,
    /// Why it is not met: the difference, or another reason.
    pub(super) remark: String,
}

impl Assessment {
    pub(super) fn of_correctness(label: &str, verdict: Verdict, remark: String) -> Self {
        let (label, short) = (label.to_owned(), label.to_owned());
        Self { label, value: String::new(), short, verdict: Some(verdict), remark }
    }

    /// Changes an invalid verdict to unknown, because the run fell behind, which can explain the miss.
    pub(super) fn discount_lag(&mut self) {
        if self.verdict == Some(Verdict::Invalid) {
            self.verdict = Some(Verdict::Unknown);
            self.remark.push_str("; but the run fell behind, which can explain that");
        }
    }

    pub(super) fn in_short(&self) -> String {
        let status = match self.verdict {
            Some(Verdict::Invalid) => "MISSED: ",
            Some(Verdict::Unknown) => "open: ",
            Some(Verdict::Valid) | None => "",
        };
        format!("{status}{}", self.short)
    }
}

impl Criterion {
    pub(super) fn describe(self) -> Option<String> {
        match self {
            Self::Messages { below } => Some(format!("messages/op below {below}")),
            Self::MedianLatency { below_ms } => Some(format!("median latency below {below_ms} ms")),
            Self::MaximumLatency { below_ms } => Some(format!("maximum latency below {below_ms} ms")),
            Self::FewerMessagesThan { challenge } => Some(format!("fewer messages/op than {challenge}")),
            Self::LowerLatencyThan { challenge } => {
                Some(format!("lower latency than {challenge}, or else messages/op below {EFFICIENT_BELOW}"))
            }
            Self::Uses { service } => Some(format!("built on {service}")),
            Self::ReportMessages | Self::ReportLatency => None,
        }
    }

    pub(super) fn assess(self, test: &Test, figures: &Figures, outcome: &Outcome) -> Assessment {
        let is_efficient = figures.messages_per_op.is_some_and(|messages| messages < EFFICIENT_BELOW);
        let other = |challenge, figure: fn(&Figures) -> Option<f64>| {
            let (figures, directory) = (!is_efficient).then(|| Figures::latest(test, challenge))??;
            Some((figure(&figures)?, directory.display().to_string()))
        };

        let leeway = outcome.run.lateness.of_message.as_secs_f64() * 1_000.0;
        let [median, maximum, operation] =
            [MEDIAN, MAXIMUM, OPERATION].map(|latency| Quantity { leeway, ..latency });

        match self {
            Self::Messages { below } => MESSAGES.below(figures.messages_per_op, below),
            Self::MedianLatency { below_ms } => median.below(figures.median_latency_ms, below_ms),
            Self::MaximumLatency { below_ms } => maximum.below(figures.maximum_latency_ms, below_ms),
            Self::FewerMessagesThan { challenge } => match other(challenge, |it| it.messages_per_op) {
                Some(other) => MESSAGES.compare(figures.messages_per_op, challenge, other),
                None => few_messages(figures.messages_per_op, challenge),
            },
            Self::LowerLatencyThan { challenge } => match other(challenge, |it| it.operation_latency_ms) {
                Some(other) => operation.compare(figures.operation_latency_ms, challenge, other),
                None => operation.report(figures.operation_latency_ms),
            },
            Self::Uses { service } => {
                let value = match figures::requests_to(service, outcome.store.path()) {
                    Ok(count) if outcome.is_journal_cut => format!("at least {count} requests"),
                    Ok(count) => format!("{count} requests"),
                    Err(error) => format!("unknown number of requests ({error})"),
                };
                let short = format!("{value} to {service}");
                Assessment { label: service.to_owned(), value, short, verdict: None, remark: String::new() }
            }
            Self::ReportMessages => MESSAGES.report(figures.messages_per_op),
            Self::ReportLatency => operation.report(figures.operation_latency_ms),
        }
    }
}

const MESSAGES: Quantity = Quantity {
    label: "messages",
    short: "",
    unit: " messages/op",
    digits: 2,
    excess: "too many",
    leeway: 0.0,
};
const MEDIAN: Quantity = Quantity {
    label: "median latency",
    short: "median ",
    unit: " ms",
    digits: 0,
    excess: "too long",
    leeway: 0.0,
};
const MAXIMUM: Quantity = Quantity { label: "maximum latency", short: "maximum ", ..MEDIAN };
const OPERATION: Quantity = Quantity { label: "median operation", short: "operations ", digits: 2, ..MEDIAN };

/// A quantity that should be small.
#[derive(Clone, Copy)]
struct Quantity {
    label: &'static str,
    /// Prefix of the figure in short texts.
    short: &'static str,
    unit: &'static str,
    digits: usize,
    /// What the difference to the bound is called.
    excess: &'static str,
    /// How much of the measured value a busy machine may have caused.
    leeway: f64,
}

impl Quantity {
    fn below(self, value: Option<f64>, bound: f64) -> Assessment {
        self.assess(value, bound, format!("below {bound}"), "")
    }

    /// Compares with the figure of another run, given with its directory.
    fn compare(self, value: Option<f64>, challenge: &str, (bound, directory): (f64, String)) -> Assessment {
        let demand = format!("below {} of {challenge}", self.format(bound));
        self.assess(value, bound, demand, &format!(", in {directory}"))
    }

    fn assess(self, value: Option<f64>, bound: f64, demand: String, source: &str) -> Assessment {
        let Assessment { label, value: measured, short, .. } = self.report(value);
        let (verdict, remark) = match value {
            Some(value) if value < bound => (Verdict::Valid, String::new()),
            Some(value) => {
                let excess = format!("{}{} {}", self.format(value - bound), self.unit, self.excess);

                if value - bound < self.leeway {
                    (
                        Verdict::Unknown,
                        format!("{excess}, but the machine was up to {:.0}{} late", self.leeway, self.unit),
                    )
                } else {
                    (Verdict::Invalid, excess)
                }
            }
            None => (Verdict::Unknown, "it could not be measured".to_owned()),
        };
        let value = format!("{measured} ({demand}{source})");
        Assessment { label, value, short: format!("{short} ({demand})"), verdict: Some(verdict), remark }
    }

    fn report(self, value: Option<f64>) -> Assessment {
        let value = value.map_or_else(|| "not measured".to_owned(), |value| self.format(value) + self.unit);
        let short = self.short.to_owned() + &value;
        Assessment { label: self.label.to_owned(), value, short, verdict: None, remark: String::new() }
    }

    fn format(self, value: f64) -> String {
        format!("{value:.*}", self.digits)
    }
}

/// Assesses a log's messages per operation against the absolute bound. If it misses the bound, the remark says how to pass by
/// comparison with another program.
fn few_messages(messages: Option<f64>, challenge: &str) -> Assessment {
    let mut assessment = MESSAGES.below(messages, EFFICIENT_BELOW);

    if assessment.verdict == Some(Verdict::Invalid) {
        assessment.remark = format!(
            "{}; to compare with another program instead, first run `challenge {challenge}` with that one, in the same way",
            assessment.remark
        );
    }
    assessment
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_figure_equal_to_its_bound_misses() {
        let assessment = MAXIMUM.below(Some(600.0), 600.0);
        assert_eq!((assessment.verdict, &*assessment.remark), (Some(Verdict::Invalid), "0 ms too long"));
        assert_eq!(assessment.in_short(), "MISSED: maximum 600 ms (below 600)");
        assert_eq!(MAXIMUM.below(Some(599.0), 600.0).verdict, Some(Verdict::Valid));
    }

    #[test]
    fn a_miss_by_less_than_the_delay_of_the_workbench_is_open() {
        let maximum = Quantity { leeway: 435.0, ..MAXIMUM };
        let verdicts =
            [599.0, 618.0, 1_035.0].map(|value| maximum.below(Some(value), 600.0).verdict.unwrap());

        assert_eq!(verdicts, [Verdict::Valid, Verdict::Unknown, Verdict::Invalid]);
    }

    #[test]
    fn without_a_figure_the_criterion_is_open() {
        let assessment = MEDIAN.below(None, 400.0);
        assert_eq!(assessment.verdict, Some(Verdict::Unknown));
        assert_eq!(assessment.in_short(), "open: median not measured (below 400)");
    }

    #[test]
    fn only_a_valid_run_reads_correct() {
        let in_short = |verdict| Assessment::of_correctness("correct", verdict, String::new()).in_short();

        assert_eq!(
            [Verdict::Valid, Verdict::Unknown, Verdict::Invalid].map(in_short),
            ["correct", "open: correct", "MISSED: correct"]
        );
    }

    #[test]
    fn a_run_is_compared_with_another() {
        let compare = |value| MESSAGES.compare(Some(value), "5b", (12.25, "store/kafka/1".to_owned()));
        assert_eq!(compare(9.5).verdict, Some(Verdict::Valid));
        assert_eq!(compare(9.5).value, "9.50 messages/op (below 12.25 of 5b, in store/kafka/1)");
        assert_eq!(compare(13.5).verdict, Some(Verdict::Invalid));
        assert_eq!(compare(13.5).remark, "1.25 messages/op too many");
        assert_eq!(compare(13.5).in_short(), "MISSED: 13.50 messages/op (below 12.25 of 5b)");
    }

    #[test]
    fn without_another_program_a_log_needs_as_few_messages_as_an_owner_for_each_key() {
        let [owner, common] = [2.6, 5.7].map(|messages| few_messages(Some(messages), "5b"));

        assert_eq!((owner.verdict, &*owner.remark), (Some(Verdict::Valid), ""));
        assert_eq!(common.in_short(), "MISSED: 5.70 messages/op (below 3)");
        assert!(common.remark.contains("`challenge 5b`"), "{}", common.remark);
    }
}
