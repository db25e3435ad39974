//! Checks that replies echo their requests.

use super::{CheckResult, Evidence, Options, Verdict, evidence::explain_all, format};
use crate::{
    Value,
    history::{History, Kind, Operation},
};

/// The checker of `echo`. Invalid if the `echo` of a reply is not what was sent, or if a request failed.
///
/// As in Maelstrom, requests without an answer are not errors. [`check_stats`](super::check_stats) finds it
/// invalid if no request was answered.
pub fn check_echo(history: &History, _: &Options) -> CheckResult {
    let is_wrong = |(invocation, completion): &(&Operation, &Operation)| match completion.kind {
        Kind::Ok => completion.value.get("echo").unwrap_or(&Value::Null) != &invocation.value,
        Kind::Fail => !invocation.value.is_null(),
        Kind::Info | Kind::Invoke => false,
    };
    let completed = history.invocations().filter_map(|(it, completion)| Some((it, completion?)));
    let wrong: Vec<_> = completed.filter(is_wrong).collect();
    let error = |(invocation, completion): &(&Operation, &Operation)| {
        Value::List(vec![
            "Expected a message with :echo".into(),
            invocation.value.clone(),
            "But received".into(),
            completion.value.clone(),
        ])
    };
    let verdict = if wrong.is_empty() { Verdict::Valid } else { Verdict::Invalid };
    let result = CheckResult::new(verdict, [("errors", wrong.iter().map(error).collect())]);

    let (first_kind, other_kind): (Vec<_>, Vec<_>) =
        wrong.iter().copied().partition(|(_, it)| it.kind == wrong[0].1.kind);
    let kinds = [first_kind, other_kind].map(|wrong| explain(history, &wrong));

    let (explanation, evidence) = explain_all(kinds.into_iter().flatten()).unzip();
    result.explain(explanation).prove(evidence.unwrap_or_default())
}

fn explain(history: &History, wrong: &[(&Operation, &Operation)]) -> Option<(String, Evidence)> {
    let (invocation, completion) = wrong.first()?;
    let process = history.describe_process(invocation.process);
    let (sent, at) = (format::value(&invocation.value), history.moment(invocation));
    let outcome = match (completion.kind, completion.value.get("echo"), &completion.error) {
        (Kind::Fail, _, Some(error)) => format!("was refused: {}", format::value(error)),
        (Kind::Fail, _, None) => "was refused".to_owned(),
        (_, Some(echo), _) => format!("got {} back", format::value(echo)),
        (_, None, _) => format!("got a reply without `echo`: {}", format::value(&completion.value)),
    };
    let others = format::others(wrong.len() - 1, "request", "went wrong as well");

    let evidence = Evidence::of([invocation.index]).about(&invocation.value).titled("wrong echo");
    Some((
        format!("{process} sent {sent} at {at} and {outcome}{others}"),
        evidence.of_anomaly(completion.kind.name()),
    ))
}
