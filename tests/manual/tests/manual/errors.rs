//! Prose names an error as the runtime prints it, such as `temporarily-unavailable (11)`.

use maelstrom::ErrorCode;

use crate::page::{Page, files};

/// Returns the errors that a text gives by their number alone, or under a wrong name.
fn misnamed_errors(text: &str) -> Vec<ErrorCode> {
    // Code blocks quote programs and their output.
    let prose = text.split("```").step_by(2);
    let words: Vec<&str> = prose.flat_map(str::split_whitespace).collect();

    words.windows(2).filter_map(|pair| misnamed_error(pair[0], pair[1])).collect()
}

fn misnamed_error(word: &str, next: &str) -> Option<ErrorCode> {
    let number: i64 = next.trim_matches(|letter: char| letter.is_ascii_punctuation()).parse().ok()?;
    let code = ErrorCode::from(number);
    let name = word.trim_start_matches(['(', '*', '`']).to_lowercase();

    let has_name = !matches!(code, ErrorCode::Other(_));
    let is_bare = ["error", "errors", "code", "codes"].contains(&name.as_str());
    let is_wrong = next.starts_with(&format!("({number})`")) && name != code.name();

    (is_wrong || (is_bare && has_name)).then_some(code)
}

#[test]
fn the_manual_and_the_rustdoc_pages_name_their_errors() {
    let mut paths = files("", "md");
    paths.retain(|path| path.iter().take(2).any(|folder| folder == "docs"));
    assert!(!paths.is_empty());

    let mut faults = Vec::new();
    for page in paths.iter().map(Page::read) {
        for code in misnamed_errors(&page.text) {
            faults.push(format!("{}: write `{code}`", page.path.display()));
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn misnamed_errors_are_detected() {
    for text in ["gets error 13.", "Errors 13 and 0", "(code\n13)", "`timeout (13)`"] {
        assert_eq!(misnamed_errors(text), [ErrorCode::Crash], "{text}");
    }

    for text in ["gets `crash (13)`.", "exit code 255", "```text\nerror 13\n```"] {
        assert!(misnamed_errors(text).is_empty(), "{text}");
    }
}
