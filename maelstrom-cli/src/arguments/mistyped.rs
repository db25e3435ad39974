//! Detects arguments that were meant as options, but are not parsed as options.
//!
//! As in Maelstrom, each word that is not an option goes to the node. So `–-nemesis partition`, with the en
//! dash that a web page has made of a hyphen, runs without partitions.

use std::slice;

use clap::{Arg, Command};
use maelstrom_workbench::{
    __private::input::{excerpt, is_dash, is_invisible, is_quote, pasted_character, without_colours},
    checker::ConsistencyModels,
    nemesis::FaultKind,
};

/// Names of options that are as likely to be arguments of a node, and that don't change what is tested.
const COMMON_WORDS: [&str; 5] = ["help", "node", "output", "role", "store"];
const UNITS: [&str; 12] =
    ["ms", "s", "sec", "secs", "second", "seconds", "m", "min", "minute", "minutes", "n", "%"];

/// An option as it was given.
struct Given<'w> {
    name: &'w str,
    value: Option<&'w str>,
}

/// Returns a warning for each mistyped word among the arguments of the program.
pub(crate) fn warnings(program: &Command, words: &[String]) -> Vec<String> {
    let Some((name, words)) = before_separator(words).split_first() else { return Vec::new() };
    let passes_words = |command: &&Command| command.get_positionals().any(|it| it.get_id() == "node_args");
    let Some(command) = program.find_subcommand(name).filter(passes_words) else { return Vec::new() };

    let mut warnings = Vec::new();
    let mut words = words.iter();
    let mut before = None;

    while let Some(word) = words.next() {
        if is_option(word) {
            warnings.extend(with_one_dash(command, word));
            before = Given::read(command, word, &mut words);
            continue;
        }

        let has_value = words.as_slice().first().is_some_and(|next| !is_option(next));
        let stray = before.take().and_then(|before| before.stray_value(word));
        let fix = pasted(command, word).or(stray).or_else(|| without_dashes(command, word, has_value));

        warnings.extend(fix.map(|fix| {
            format!("`{}` is passed to the node, and is no option: {fix} (an argument of the node goes after `--`)", excerpt(word))
        }));
    }
    warnings
}

/// Names a pasted character that may have caused an error: one in a word that the error quotes.
pub(crate) fn note_on(error: &str, words: &[String]) -> Option<String> {
    before_separator(words).iter().find_map(|word| {
        let name = word.chars().find_map(pasted_character)?;
        let is_quoted = error.contains(word.trim()) || error.contains(&excerpt(word));

        is_quoted.then(|| format!("note: `{}` has {name}; type it again", excerpt(word)))
    })
}

impl<'w> Given<'w> {
    /// Reads an option, and takes its value from the next word if it is there.
    fn read(command: &'w Command, word: &'w str, words: &mut slice::Iter<'w, String>) -> Option<Self> {
        let (option, attached) = if let Some(long) = word.strip_prefix("--") {
            let (name, value) =
                long.split_once('=').map_or((long, None), |(name, value)| (name, Some(value)));
            (find_option(command, name)?, value)
        } else {
            let (short, value) = word.split_at_checked(2)?;
            let option =
                command.get_arguments().find(|it| it.get_short().is_some_and(|it| short.ends_with(it)))?;
            (option, Some(value).filter(|value| !value.is_empty()))
        };

        let is_next = attached.is_none()
            && option.get_action().takes_values()
            && words.as_slice().first().is_some_and(|next| !is_option(next));
        let value = if is_next { words.next().map(String::as_str) } else { attached };
        Some(Self { name: option.get_long()?, value })
    }

    /// Returns the fix if the word after this option looks like a part of it.
    fn stray_value(&self, word: &str) -> Option<String> {
        let name = self.name;
        let Some(value) = self.value else {
            return matches!(word, "true" | "false").then(|| format!("`--{name}` takes no value, and is on"));
        };

        if value.parse::<f64>().is_ok() && UNITS.contains(&word) {
            return Some(match name {
                "concurrency" if word == "n" => format!("write `--concurrency {value}n`"),
                _ => format!("`--{name}` takes a number without a unit; see `--help` for its unit"),
            });
        }

        let mut elements = word.split(',').filter(|element| !element.is_empty());
        let stem = |name: &str| name.trim_end_matches(|c: char| c.is_ascii_digit()).to_owned();
        let last = value.trim_end_matches(',').rsplit(',').next().unwrap_or_default();
        let is_further = match name {
            _ if word.is_empty() => false,
            "nemesis" | "survives" => elements
                .all(|fault| fault.split(['=', ':']).next().unwrap_or_default().parse::<FaultKind>().is_ok()),
            "consistency-models" => elements.all(|model| model.parse::<ConsistencyModels>().is_ok()),
            "nodes" | "node" => elements.all(|node| stem(node) == stem(last) && stem(node) != node),
            _ => false,
        };

        let name = if name == "node" { "nodes" } else { name };
        let joined = [value.trim_end_matches(','), word.trim_matches(',')].join(",");
        is_further.then(|| {
            format!("write `--{name} {}`, with commas and no spaces", excerpt(joined.trim_end_matches(',')))
        })
    }
}

/// Returns the fix for a long option that was typed with one dash. `-nemesis` is parsed as `-n emesis`, which names a node.
fn with_one_dash(command: &Command, word: &str) -> Option<String> {
    let name = word.strip_prefix('-')?.split('=').next()?;
    find_option(command, name)?;

    let (short, value) = word.split_at_checked(2)?;
    Some(format!(
        "`{}` is read as `{short} {}`: write `-{0}`, with two dashes",
        excerpt(word),
        excerpt(value)
    ))
}

/// Returns the fix for a word that copying has changed.
fn pasted(command: &Command, word: &str) -> Option<String> {
    let is_blank = |c: char| c.is_whitespace() || is_invisible(c) || c == '\\';
    let uncoloured = without_colours(word);
    let bare = uncoloured.trim_matches(|c| is_blank(c) || is_quote(c));

    let is_dashed = bare.starts_with(|c| c == '-' || is_dash(c));
    let is_quoted = word.starts_with(is_quote) || word.ends_with(is_quote);
    let has_invisible = word.contains(is_invisible) && find_option(command, first_word(bare)).is_some();
    if word.is_empty() || !(bare.is_empty() || is_dashed || is_quoted || has_invisible) {
        return None;
    }

    let Some(character) = word.chars().find_map(pasted_character) else {
        // A shell reads `\ ` as a space that belongs to the word.
        return (bare.is_empty() || word.starts_with(is_blank))
            .then(|| "a backslash continues a command only as the last character of its line".to_owned());
    };

    let name = first_word(bare.trim_start_matches(|c| c == '-' || is_dash(c))).replace(is_dash, "-");
    let is_short = |option: &Arg| option.get_short().is_some_and(|short| name.chars().eq([short]));
    Some(if find_option(command, &name).is_some() {
        format!("it has {character}; type `--{name}`")
    } else if command.get_arguments().any(is_short) {
        format!("it has {character}; type `-{name}`")
    } else {
        format!("it has {character}; type it again")
    })
}

/// Returns the fix for `nemesis partition` or `rate=100`.
fn without_dashes(command: &Command, word: &str, has_value: bool) -> Option<String> {
    let name = first_word(word);
    let option = command.get_arguments().find(|option| option.get_long() == Some(name))?;

    let is_whole = !option.get_action().takes_values() || has_value || word.contains('=');
    let is_likely = is_whole && !option.is_hide_set() && !COMMON_WORDS.contains(&name);
    is_likely.then(|| format!("write `--{}`", excerpt(word)))
}

fn find_option<'c>(command: &'c Command, name: &str) -> Option<&'c Arg> {
    let has_alias = |option: &Arg| option.get_all_aliases().is_some_and(|aliases| aliases.contains(&name));
    command.get_arguments().find(|option| option.get_long() == Some(name) || has_alias(option))
}

/// Whether a word is an option. A negative number is a value.
fn is_option(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|rest| !rest.is_empty() && rest.parse::<f64>().is_err())
}

fn first_word(text: &str) -> &str {
    text.split(|c: char| c == '=' || c.is_whitespace() || is_invisible(c)).next().unwrap_or_default()
}

fn before_separator(words: &[String]) -> &[String] {
    words.split(|word| word == "--").next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory, Parser};
    use expect_test::expect;

    use super::*;
    use crate::Cli;

    /// Returns the warnings for a command line whose words are separated by `|`.
    fn warnings_of(line: &str) -> Vec<String> {
        let words: Vec<String> = line.split('|').map(str::to_owned).collect();
        Cli::try_parse_from(["workbench"].into_iter().chain(line.split('|'))).unwrap();

        warnings(&Cli::command(), &words)
    }

    #[test]
    fn each_mistyped_option_has_one_warning_with_its_fix() {
        let lines = [
            "test|–-nemesis|partition",
            "test|—nemesis=partition",
            "test|−−time−limit|5",
            "test|–w|echo",
            "test|–nemsis",
            "test|\u{a0}--rate\u{a0}10",
            "test|\u{200b}--simulate",
            "test|\u{1b}[1m--simulate\u{1b}[0m",
            "test|“--nemesis|partition",
            "test|--rate|5| --nemesis|partition",
            "test|--rate|5| ",
            "test|\\|--rate|5",
            "test|--rate|5|\r",
            "test|nemesis|partition",
            "test|rate=10",
            "test|simulate",
            "test|-nemesis|partition",
            "test|--nemesis|partition|kill",
            "test|--faults=partition,|kill=5,pause",
            "test|--consistency-models|serializable|read-committed",
            "test|--nodes|n1|n2",
            "test|--latency|100|ms",
            "test|--concurrency|2|n",
            "test|--log-stderr|false",
        ];

        let described = lines.map(|line| {
            let [warning] = &warnings_of(line)[..] else { panic!("{line}: {:?}", warnings_of(line)) };
            warning
                .replace(" is passed to the node, and is no option", "")
                .replace(" (an argument of the node goes after `--`)", "")
                + "\n"
        });
        expect![[r#"
            `–-nemesis`: it has an en dash (U+2013); type `--nemesis`
            `—nemesis=partition`: it has an em dash (U+2014); type `--nemesis`
            `−−time−limit`: it has a typographic dash (U+2212); type `--time-limit`
            `–w`: it has an en dash (U+2013); type `-w`
            `–nemsis`: it has an en dash (U+2013); type it again
            `\u{a0}--rate\u{a0}10`: it has a non-breaking space (U+00A0); type `--rate`
            `\u{200b}--simulate`: it has an invisible character (U+200B); type `--simulate`
            `\u{1b}[1m--simulate\u{1b}[0m`: it has a colour code of a terminal; type `--simulate`
            `“--nemesis`: it has a typographic quote (U+201C); type `--nemesis`
            ` --nemesis`: a backslash continues a command only as the last character of its line
            ` `: a backslash continues a command only as the last character of its line
            `\`: a backslash continues a command only as the last character of its line
            `\r`: it has the carriage return of a Windows line break; type it again
            `nemesis`: write `--nemesis`
            `rate=10`: write `--rate=10`
            `simulate`: write `--simulate`
            `-nemesis` is read as `-n emesis`: write `--nemesis`, with two dashes
            `kill`: write `--nemesis partition,kill`, with commas and no spaces
            `kill=5,pause`: write `--nemesis partition,kill=5,pause`, with commas and no spaces
            `read-committed`: write `--consistency-models serializable,read-committed`, with commas and no spaces
            `n2`: write `--nodes n1,n2`, with commas and no spaces
            `ms`: `--latency` takes a number without a unit; see `--help` for its unit
            `n`: write `--concurrency 2n`
            `false`: `--log-stderr` takes no value, and is on
        "#]].assert_eq(&described.concat());
    }

    #[test]
    fn arguments_of_the_node_have_none() {
        for line in [
            "test|--bin|/usr/bin/node|node|server.js|verbose|-5|3|fanout=3|store|/tmp/x",
            "test|--nemesis|partition|fast|kill",
            "test|--nodes|n1,n2|config.json||pages 1–3|Köln|seed",
            "test|--bin|“node”|--store|rate|--seed|1",
            "test|-n|n1|-wecho|--node-count|3|7",
            "test|--nemesis|partition|--|kill|–-nemesis| |rate=10|-nemesis",
            "explain|–x",
        ] {
            assert_eq!(warnings_of(line), [""; 0], "{line}");
        }
    }
}
