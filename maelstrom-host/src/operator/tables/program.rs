//! Runs the node's program for an import. The runtime's `drivers/program/import_check.rs` specifies the exchange.

use std::{collections::BTreeMap, ffi::OsString, path::PathBuf, process::Stdio, time::Duration};

use maelstrom::{
    Error, Result,
    driver_api::{
        tables::{CHECK, DESCRIBE, REPORT_PREFIX, VARIABLE},
        wrapper::Versions,
    },
    storage::Snapshot,
};
use serde::Deserialize;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    join,
    process::{Child, ChildStdin, ChildStdout, Command},
    select,
    time::{sleep, timeout},
};

use super::names::{Field, Shape};
use crate::operator::backup_file::failure;

/// How long `main` may take to reach `maelstrom::run`. The check itself has no limit, since its time grows with the data.
const START_TIME: Duration = Duration::from_secs(60);

pub(super) struct Program {
    pub(super) path: PathBuf,
    pub(super) arguments: Vec<OsString>,
}

/// What the annotations of the node and its parts declare.
#[derive(Deserialize)]
pub(super) struct Description {
    fields: Vec<DeclaredField>,
    pub(super) versions: Versions,
    pub(super) is_replicated: bool,
}

#[derive(Deserialize)]
struct DeclaredField {
    #[serde(flatten)]
    field: Field,
    has_timers: bool,
}

/// The JSON fields that the program does not read, by durable field.
pub(super) type Unread = BTreeMap<Field, Vec<UnreadMember>>;

#[derive(Deserialize)]
pub(super) struct UnreadMember {
    /// The path of the JSON field, such as `value.address.City`.
    pub(super) path: String,
    /// The number of rows that have the field.
    pub(super) rows: usize,
    /// The storage key of one of the rows that have the field.
    pub(super) place: String,
    /// A field of the program that this row lacks, and whose name differs only in case or punctuation.
    pub(super) meant: Option<String>,
}

/// What a start on the data has shown.
pub(super) struct Check {
    /// The shape of each durable field that the start has reached.
    pub(super) shapes: BTreeMap<Field, Shape>,
    /// For each part, the storage keys that the program spells differently, mapped to the program's spelling.
    pub(super) own_places: BTreeMap<String, BTreeMap<String, String>>,
    pub(super) unread: Unread,
    pub(super) outcome: std::result::Result<Started, Failure>,
}

#[derive(Deserialize)]
pub(super) struct Started {
    pub(super) written_bytes: usize,
}

#[derive(Deserialize)]
pub(super) struct Failure {
    pub(super) text: String,
    /// The part and the storage key of the record that has caused the failure.
    pub(super) record: Option<(String, String)>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Report {
    Program(Description),
    Field { part: String, name: String, is_map: bool },
    Spellings { part: String, places: Vec<(String, String)> },
    Unread { part: String, name: String, member: UnreadMember },
    Started(Started),
    Failed(Failure),
}

impl Description {
    pub(super) fn fields(&self) -> impl Iterator<Item = &Field> {
        self.fields.iter().map(|declared| &declared.field)
    }

    pub(super) fn has(&self, field: &Field) -> bool {
        self.fields().any(|own| own == field)
    }

    pub(super) fn has_timers(&self, field: &Field) -> bool {
        self.fields.iter().any(|own| own.field == *field && own.has_timers)
    }
}

impl Program {
    pub(super) async fn describe(&self) -> Result<Description> {
        // A program that does not know the request sees the end of its input, and exits.
        let mut child = self.start(DESCRIBE, Stdio::null())?;
        let mut output = BufReader::new(child.stdout.take().expect("it is piped"));

        // Wait for the process to exit before the check begins, since its `main` may hold a port or a lock.
        let answer = async { (next_report(&mut output).await, child.wait().await) };
        let Ok((report, status)) = timeout(START_TIME, answer).await else {
            return Err(self.refusal(&format!("has not called `maelstrom::run` within {START_TIME:?}")));
        };

        match (report, status?) {
            (Some(Report::Program(description)), _) => Ok(description),
            (_, status) if status.success() => Err(self.refusal(
                "can't check an import: it is not a node, or was built with a release that is too old. Build it with this release",
            )),
            (_, status) => Err(self.refusal(&format!(
                "has ended before `maelstrom::run` ({status}): give it the arguments and the environment that it has under its host"
            ))),
        }
    }

    pub(super) async fn check(&self, data: &Snapshot) -> Result<Check> {
        let mut child = self.start(CHECK, Stdio::piped())?;
        let input = child.stdin.take().expect("it is piped");
        let output = child.stdout.take().expect("it is piped");

        let exchange = async { join!(send(data, input), read_check(BufReader::new(output))) };

        // A child of the program may keep the pipes open after the program has died.
        let long_dead = async {
            child.wait().await.ok();
            sleep(START_TIME).await;
        };

        let (sent, check) = select! {
            outcome = exchange => outcome,
            () = long_dead => (Ok(()), None),
        };
        let status = child.wait().await?;

        sent.ok()
            .and(check)
            .ok_or_else(|| self.refusal(&format!("has ended during its start on the data ({status})")))
    }

    fn start(&self, request: &str, input: Stdio) -> Result<Child> {
        let mut command = Command::new(&self.path);

        // A program that does not know the request would open that storage.
        command.args(&self.arguments).env(VARIABLE, request).env_remove("MAELSTROM_DATA");
        command.stdin(input).stdout(Stdio::piped()).kill_on_drop(true);
        command.spawn().map_err(|error| failure("starting", self.path.display(), error))
    }

    pub(super) fn refusal(&self, reason: &str) -> Error {
        Error::precondition_failed(format_args!("{} {reason}", self.path.display()))
    }
}

async fn send(data: &Snapshot, mut input: ChildStdin) -> std::io::Result<()> {
    for batch in data.to_batches() {
        input.write_all(format!("{batch}\n").as_bytes()).await?;
    }
    Ok(())
}

async fn read_check(mut output: BufReader<ChildStdout>) -> Option<Check> {
    let mut shapes = BTreeMap::new();
    let mut own_places = BTreeMap::<_, BTreeMap<_, _>>::new();
    let mut unread = Unread::new();

    let outcome = loop {
        match next_report(&mut output).await? {
            Report::Field { part, name, is_map } => {
                shapes.insert(Field { part, name }, if is_map { Shape::Map } else { Shape::Value });
            }
            Report::Spellings { part, places } => own_places.entry(part).or_default().extend(places),
            Report::Unread { part, name, member } => {
                unread.entry(Field { part, name }).or_default().push(member);
            }
            Report::Started(started) => break Ok(started),
            Report::Failed(failure) => break Err(failure),
            Report::Program(_) => {}
        }
    };
    Some(Check { shapes, own_places, unread, outcome })
}

/// Skips what `main` prints, and the reports of later releases.
async fn next_report(output: &mut BufReader<ChildStdout>) -> Option<Report> {
    let mut line = Vec::new();

    while output.read_until(b'\n', &mut line).await.ok()? > 0 {
        if let Some(Ok(report)) = line.strip_prefix(REPORT_PREFIX.as_bytes()).map(serde_json::from_slice) {
            return Some(report);
        }
        line.clear();
    }
    None
}
