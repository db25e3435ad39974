//! Parses the code blocks of the service tutorial into the steps to run and the outputs to expect.

pub(super) enum Step {
    /// A Rust block, which `build.rs` has applied to the source.
    Edit,
    Run(Command),
}

pub(super) struct Command {
    pub(super) text: String,
    /// Consecutive lines of its output. `…` stands for what comes before or after them.
    pub(super) shown: String,
}

impl Command {
    pub(super) fn is_status(&self) -> bool {
        self.text == "maelstrom-host status"
    }

    /// Whether the page shows a failure, so that the command must not succeed.
    pub(super) fn fails(&self) -> bool {
        self.shown.contains(" test is invalid ") || self.shown.contains("\nproblem: ")
    }

    pub(super) fn shows(&self, output: &str) -> bool {
        let shown = self.shown.trim_matches(['…', '\n']);

        if self.is_status() {
            without_chance(output).starts_with(&without_chance(shown))
        } else if shown.is_empty() || self.shown.contains('…') {
            output.contains(shown)
        } else {
            output.trim_end() == shown
        }
    }
}

pub(super) fn parse(page: &str) -> Vec<Step> {
    let mut steps = Vec::new();

    for block in page.split("```").skip(1).step_by(2) {
        match block.split_once('\n').unwrap() {
            ("rust", _) => steps.push(Step::Edit),
            ("sh", lines) => steps.extend(script(lines).into_iter().map(Step::Run)),
            ("text", lines) => steps.extend(transcript(lines).into_iter().map(Step::Run)),
            (language, _) => panic!("nothing would test a block of {language}"),
        }
    }
    steps
}

/// Each line is a command, and so is a whole loop.
fn script(lines: &str) -> Vec<Command> {
    let mut commands: Vec<Command> = Vec::new();

    for line in lines.lines() {
        if line.starts_with(' ') || line == "done" {
            commands.last_mut().unwrap().text.extend(["\n", line]);
        } else {
            commands.push(Command { text: line.to_owned(), shown: String::new() });
        }
    }
    commands
}

/// Each command follows a prompt, and has its output below it.
fn transcript(lines: &str) -> Vec<Command> {
    let mut commands = Vec::new();

    for line in lines.lines() {
        match line.strip_prefix("$ ") {
            Some(text) => commands.push(Command { text: text.to_owned(), shown: String::new() }),
            None => commands.last_mut().expect("an output follows its command").shown.extend([line, "\n"]),
        }
    }
    commands
}

/// Returns the lines of a status without its figures, and without saying which member has which role.
fn without_chance(status: &str) -> Vec<Vec<&str>> {
    let mut table = Vec::new();
    let mut remarks = Vec::new();

    for line in status.lines() {
        let cells: Vec<&str> = line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect();
        match cells[..] {
            ["NODE", ..] => table.push(cells),
            [_, role, .., program, version] => table.push(vec![role, program, version]),
            _ => remarks.push(cells),
        }
    }

    table.sort();
    [table, remarks].concat()
}

#[test]
fn other_outputs_are_detected() {
    let shows = |lines: &str, output: &str| transcript(lines)[0].shows(output);

    assert!(shows("$ curl\n2", "2\n"));
    assert!(!shows("$ curl\n2", "23\n"));

    assert!(shows("$ cargo test\n…\nb\nc …", "a\nb\nc d\n"));
    assert!(!shows("$ cargo test\n…\nb\nc …", "b\na\nc d\n"));

    let status = "$ maelstrom-host status\nn1  leader  1  Shop@0  0\nn2  follower  1  Shop@0  0";
    assert!(shows(status, "n1  follower  2  Shop@0  0\nn2  leader  2  Shop@0  0\nnote: slow"));
    assert!(!shows(status, "n1  follower  1  Shop@0  0\nn2  follower  1  Shop@0  0"));
    assert!(!shows(status, ""));
}
