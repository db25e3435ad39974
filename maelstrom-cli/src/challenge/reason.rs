//! The reason for a verdict, in the one line that a criterion has for it.

use maelstrom_check::__private::{Cause, rule};
use maelstrom_workbench::{OperationErrors, Run, history::History};

use crate::{style::Style, summary::printable};

/// The name of the error that a history records for a malformed reply.
const MALFORMED_REPLY: &str = "malformed-reply";

/// The most frequent way in which replies were malformed.
struct Malformed {
    text: String,
    /// Whether no request of that type had another outcome.
    is_every_reply: bool,
}

/// Returns the main reason why a run is not valid, and names any malformed replies. The text is empty for a valid run.
pub(super) fn first_reason(run: &Run) -> String {
    // A checker that only lacks evidence may come first in the list, but the lack is a consequence of the failure.
    let failure = run.check_results.iter().find(|(name, result)| rule::has_witness(name, result));
    let failure = failure.map(|(_, result)| result).filter(|_| run.problems.is_empty());

    let explanation = failure.and_then(|result| Some(result.explanation()?.to_owned()));
    let Some(explanation) = explanation.or_else(|| run.explanations().into_iter().next()) else {
        return String::new();
    };
    let headline = explanation.lines().next().unwrap_or_default();

    let is_wrong_reply = failure.is_some_and(|result| Cause::WrongReply.explains(result));
    let reason = match malformed_replies(&run.history) {
        Some(Malformed { text, is_every_reply: true }) if is_wrong_reply => text,
        Some(Malformed { text, .. }) => format!("{headline}; {text}"),
        None => headline.to_owned(),
    };
    Style::of_stdout().prose(&printable(&reason))
}

fn malformed_replies(history: &History) -> Option<Malformed> {
    let by_type = OperationErrors::of(history);
    let errors = by_type.iter().flat_map(|requests| requests.errors.iter().map(move |it| (requests, it)));
    let (requests, malformed) =
        errors.filter(|(_, it)| it.error.name == MALFORMED_REPLY).max_by_key(|(_, it)| it.count)?;

    let text = format!(
        "{} of {} `{}` got a malformed reply: {}",
        malformed.count, requests.operations, requests.f, malformed.error.text
    );
    Some(Malformed { text, is_every_reply: malformed.count == requests.operations })
}

#[cfg(test)]
mod tests {
    use maelstrom_workbench::checker::Options;

    use super::*;

    const ADD: &str =
        "{:process 0, :type :invoke, :f :add, :value 2} {:process 0, :type :ok, :f :add, :value 2}";
    const MALFORMED_READ: &str = r#"{:process 1, :type :invoke, :f :read, :value nil}
        {:process 1, :type :info, :f :read, :value nil, :error ["malformed-reply" "no value" {}]}"#;

    fn final_read(value: u64) -> String {
        format!(
            "{{:process 2, :type :invoke, :f :read, :value nil, :final? true}}
            {{:process 2, :type :ok, :f :read, :value {value}, :final? true}}"
        )
    }

    fn reason(entries: &[&str]) -> String {
        let history = History::read_json_or_edn(entries.join("\n").as_bytes()).unwrap();
        let own = maelstrom_check::check("g-counter", &history, &Options::default()).unwrap();

        let mut run = Run::default();
        run.check_results = rule::judge_run("g-counter", own, &history, &Options::default());
        run.history = history;
        first_reason(&run)
    }

    fn prose(text: &str) -> String {
        Style::of_stdout().prose(text)
    }

    #[test]
    fn replies_that_are_all_malformed_are_the_reason() {
        assert_eq!(reason(&[ADD, MALFORMED_READ]), prose("1 of 1 `read` got a malformed reply: no value"));
    }

    #[test]
    fn a_malformed_reply_follows_another_failure_and_is_no_reason_in_a_valid_run() {
        let wrong_count = reason(&[ADD, &final_read(7)]);
        assert!(wrong_count.contains('7'), "{wrong_count}");

        let both = reason(&[ADD, MALFORMED_READ, &final_read(7)]);
        assert_eq!(both, wrong_count + &prose("; 1 of 2 `read` got a malformed reply: no value"));
        assert_eq!(reason(&[ADD, MALFORMED_READ, &final_read(2)]), "");
    }
}
