//! Turns the `--help` of a program into its reference in the manual. The tests of `maelstrom-nats` include this file too.

use std::{collections::BTreeMap, fmt::Write};

/// The indentation of an option's description in `--help`.
const DESCRIPTION_INDENT: &str = "          ";

/// A command's `--help`, without its line breaks.
#[derive(Default)]
pub(crate) struct Help {
    summary: String,
    /// The text after the options.
    note: String,
    usage: String,
    pub(crate) example: Option<String>,
    pub(crate) options: Vec<Entry>,
}

/// An option, or a positional argument.
pub(crate) struct Entry {
    heading: String,
    /// `-w, --workload <NAME>`
    pub(crate) syntax: String,
    pub(crate) description: String,
}

/// Returns a section of Markdown for each command. An option that several commands share is described at the first.
pub(crate) fn command_reference(commands: Vec<(&str, Help)>) -> String {
    let links: Vec<String> =
        commands.iter().map(|(command, _)| format!("[`{command}`](#{command})")).collect();
    let mut page = format!("The commands are {}.\n", links.join(", "));
    let mut described_at = BTreeMap::new();

    for (command, Help { summary, note, usage, options, .. }) in commands {
        let summary = summary.trim_end_matches('.');
        write!(page, "\n## {command}\n\n{summary}.\n\n```text\n{usage}\n```\n").unwrap();

        let mut own = Vec::new();
        let mut shared: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for option in options {
            let owner = *described_at.entry(option.markdown()).or_insert(command);
            if owner == command {
                own.push(option);
            } else {
                shared.entry(owner).or_default().push(format!("`{}`", option.name()));
            }
        }

        write_options(&mut page, &own);
        for (owner, names) in shared {
            writeln!(page, "\nAs for [`{owner}`](#{owner}): {}.", names.join(", ")).unwrap();
        }
        if !note.is_empty() {
            writeln!(page, "\n### Notes\n\n{note}").unwrap();
        }
    }

    page
}

impl Help {
    pub(crate) fn parse(text: &str) -> Self {
        let mut help = Self::default();
        let mut heading = "";

        for line in text.lines().filter(|line| !line.is_empty()) {
            if let Some(usage) = line.strip_prefix("Usage: ") {
                usage.clone_into(&mut help.usage);
            } else if let Some(example) = line.strip_prefix("  maelstrom-workbench ") {
                help.example = Some(example.to_owned());
            } else if line.starts_with(DESCRIPTION_INDENT) {
                append(&mut help.options.last_mut().unwrap().description, line);
            } else if line.starts_with(' ') {
                help.options.push(Entry::parse(heading, line.trim()));
            } else if let Some(name) = line.strip_suffix(':') {
                heading = name;
            } else if heading.is_empty() {
                append(&mut help.summary, line);
            } else {
                append(&mut help.note, line);
            }
        }

        help.options.retain(|option| option.name() != "--help");
        help
    }

    /// Returns the commands that a program's overview lists.
    pub(crate) fn commands(&self) -> Vec<String> {
        let listed = self.options.iter().filter(|entry| entry.heading == "Commands");
        listed.map(|entry| entry.syntax.clone()).filter(|name| name != "help").collect()
    }
}

impl Entry {
    fn parse(heading: &str, line: &str) -> Self {
        let (syntax, description) = line.split_once("  ").unwrap_or((line, ""));
        let heading = if matches!(heading, "Arguments" | "Options") { "" } else { heading };

        Self {
            heading: heading.to_owned(),
            syntax: syntax.to_owned(),
            description: description.trim().to_owned(),
        }
    }

    pub(crate) fn name(&self) -> &str {
        self.syntax.split(' ').find(|word| word.starts_with("--")).unwrap_or(&self.syntax)
    }

    pub(crate) fn markdown(&self) -> String {
        // Brackets could be taken for links.
        let description = self.description.replace('[', "(").replace(']', ")");
        format!("- `{}`: {description}\n", self.syntax)
    }
}

fn write_options(page: &mut String, options: &[Entry]) {
    if options.is_empty() {
        return;
    }

    let groups: Vec<&[Entry]> = options.chunk_by(|a, b| a.heading == b.heading).collect();

    // A short list needs no headings.
    if groups.len() <= 2 {
        page.push('\n');
        return page.extend(options.iter().map(Entry::markdown));
    }

    for group in groups {
        if !group[0].heading.is_empty() {
            writeln!(page, "\n### {}", group[0].heading).unwrap();
        }
        page.push('\n');
        page.extend(group.iter().map(Entry::markdown));
    }
}

fn append(text: &mut String, line: &str) {
    if !text.is_empty() {
        text.push(' ');
    }
    text.push_str(line.trim());
}
