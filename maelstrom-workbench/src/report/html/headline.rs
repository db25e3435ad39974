//! The cause of a verdict in one line.

use crate::harness::{checker::format, record::Run};

/// What fits into the two lines beside the verdict, in characters.
const MAX_CHARS: usize = 200;

/// Returns the headline of a run: that of its first problem, or the checker's own words for its finding, if it has some.
pub(super) fn headline(run: &Run, of_checker: Option<String>) -> String {
    let problem = run.problems.first().map(|problem| first_clause(&problem.text).to_owned());
    let explanation = || run.explanations().first().map(|text| first_clause(text).to_owned());
    let text = problem.or(of_checker).or_else(explanation).unwrap_or_default();

    capitalized(&format::truncated(&text, MAX_CHARS))
}

/// Returns a text up to its first semicolon or line break. What is quoted is not cut.
fn first_clause(text: &str) -> &str {
    let line = text.lines().next().unwrap_or_default();
    let is_outside_quotes =
        |at: &usize| ['"', '`'].iter().all(|quote| line[..*at].matches(*quote).count() % 2 == 0);

    let end = line.match_indices("; ").map(|(at, _)| at).take(MAX_CHARS).find(is_outside_quotes);
    line[..end.unwrap_or(line.len())].trim_end_matches(':')
}

/// Begins a text with a capital letter, unless it begins with a name such as `n1`.
fn capitalized(text: &str) -> String {
    let first_word = text.split([' ', ':']).next().unwrap_or_default();
    let mut text = text.to_owned();

    if !first_word.is_empty() && first_word.bytes().all(|letter| letter.is_ascii_lowercase()) {
        text[..1].make_ascii_uppercase();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clause_ends_outside_of_quotes() {
        assert_eq!(first_clause("n1 crashed; it wrote:\nTraceback"), "n1 crashed");
        assert_eq!(first_clause("n1 wrote:\nTraceback"), "n1 wrote");
        assert_eq!(first_clause(r#"violated: "a; b" and `c; d`; more"#), r#"violated: "a; b" and `c; d`"#);
    }

    #[test]
    fn names_keep_their_case() {
        let texts = ["lost update", "n1 crashed", "lin-kv refused", "`read` failed", "über", ""];
        assert_eq!(texts.map(capitalized), ["Lost update", texts[1], texts[2], texts[3], "über", ""]);
    }
}
