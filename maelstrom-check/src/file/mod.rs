//! Reads histories in their existing formats: the files and folders of Jepsen, Maelstrom, Knossos, Elle and
//! Porcupine.
//!
//! `input` makes a stream of text, `layout` finds the entries in it, `edn`, `json` and `text_log` parse them, and `entries`
//! makes a history of them. `shape` compares that with a workload, and `verdict` judges what fits.

mod colours;
mod edn;
mod entries;
mod folder;
mod independent;
mod initial_value;
mod input;
mod json;
mod layout;
mod memory;
mod recognition;
mod shape;
mod single_object;
mod text_log;
pub(crate) mod times;
mod verdict;

use std::{
    fmt,
    fs::File,
    io::{BufRead, Read},
    path::{Path, PathBuf},
};

use self::{
    entries::Entries,
    folder::{HISTORY_FILES, Run},
    input::Input,
    layout::Syntax,
};
use crate::{
    checker::{Keywords, Setup, format, has_unrecorded_polls},
    history::{History, ReadError},
};

/// A history from a file, which knows the line of each entry. Needs the feature `edn`.
///
/// The form is recognised by the content: EDN or JSON, as a sequence of maps or as one vector; Jepsen's `history.txt` or its
/// log; any of these with gzip. `index` and `time` may be left out.
///
/// ```
/// use maelstrom_check::{HistoryFile, checker::{Options, Verdict}};
///
/// // One register, without keys, as Knossos has it.
/// let edn = "[{:process 0, :type :invoke, :f :write, :value 1}
///             {:process 0, :type :ok,     :f :write, :value 1}
///             {:process 1, :type :invoke, :f :read,  :value nil}
///             {:process 1, :type :ok,     :f :read,  :value 2}]";
/// let result = HistoryFile::read(edn.as_bytes())?.check("lin-kv", &Options::default())?;
///
/// assert_eq!(result.verdict(), Verdict::Invalid);
/// assert!(result.explanation().unwrap().starts_with("process 1 read 2 from the register between line 3 and line 4"));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Syntax
///
/// EDN may have comments, metadata, `#_` and records, and its entries may also stand in a list. A line of `history.txt`
/// looks like `0 :ok :write [:x 7]`. In a log, lines without an operation are skipped. The text is UTF-8, or UTF-16
/// with a byte-order mark, and may have CRLF. Colour codes within an entry are an error.
///
/// | Missing field | What is assumed |
/// | --- | --- |
/// | `process` | All entries belong to one client, if none of them has the field. |
/// | `f` | `txn`, if the value is a transaction. |
/// | `value` | Null. A completion without a result has the value of its invocation. |
/// | `index` | The next number, starting from 0. |
/// | `time` | Latencies are 0, and a report shows positions in the file instead of times. |
///
/// # Other spellings
///
/// - Names of fields, types, functions and steps of transactions may be keywords or strings.
/// - A register also takes `put`, `get` and `compare-and-set`. A transaction may have any function.
/// - A counter also takes `inc`, `incr`, `increment`, `dec`, `decr` and `decrement`, by an amount or by 1.
/// - `kafka` also has `crash` and `debug-topic-partitions`.
/// - A bank's balances may be a vector, in the order of the accounts. An account that a read lacks is empty.
/// - A result of `nil` is an empty set, bank or queue, or a counter at 0. So `nil` can't be enqueued.
/// - `index`, `time` and `process` may be written as `1000.0` or `1e3`, below 2<sup>53</sup>. A larger float may have lost digits.
/// - Amounts are whole numbers, but may be written as `5.0` or `5M`.
/// - The keys of `assign`, and the results of `drain` and of reading a set, may be sets or vectors.
///
/// # Values in EDN
///
/// Two values are equal if they are equal in Clojure. In addition, `##NaN` and regular expressions equal themselves.
///
/// | Equal | Different |
/// | --- | --- |
/// | `1`, `1N`, `0x1` and `2/2` | `1`, `1.0` and `1M` |
/// | `1.5M` and `1.50M` | `:a`, `"a"`, `a` and `\a` |
/// | `[1 2]`, `(1 2)` and `^:metadata [1 2]` | `[1 2]` and `#{1 2}` |
/// | `#:order{:id 1}` and `{:order/id 1}` | `{0 :x}` and `{"0" :x}` |
/// | two spellings of an `#inst` or a `#uuid` | one value with two different tags |
///
/// Results are JSON, so they show a keyword as its name, and other values that JSON lacks as strings of EDN. If two
/// values would look the same, the later one is marked: after `:a`, the string `"a"` is shown as `"a (string)"`.
///
/// A client's value is refused if it can't be compared. Examples are `#<Foo>`, a `...` for omitted elements, a map with
/// a repeated key, and two `#object[…]` that differ only in their addresses. Such values are allowed in metadata,
/// errors, additional fields and the entries of the nemesis.
///
/// # Limits
///
/// Ratios and integers that are not decimal may have 128 bits, and a time 63 bits. A number beyond the range of `f64`
/// is refused in JSON. In EDN it becomes `##Inf`, unless it ends with `M`.
///
/// A history may take 8 GiB of memory, counting about 300 bytes per entry and 32 per value. On Linux it is also limited
/// to half the memory of the machine or container, and to a third of `ulimit -v`. If the dependencies between
/// transactions exceed the same limit, at 36 bytes each, the verdict is unknown.
///
/// Two joined files are refused because their indices or times go back. Without these fields they look like one
/// history. A file that was truncated between two entries looks like a shorter history.
#[derive(Clone, Debug)]
pub struct HistoryFile {
    history: History,
    /// The line on which each entry begins.
    lines: Vec<usize>,
    /// The memory of the values, once they are unpacked.
    bytes_of_values: usize,
    /// Whether all entries of clients have a time.
    has_times: bool,
    /// Whether all entries of clients have an index.
    has_indices: bool,
    /// The position of the first entry of a client whose time is before that of the one above it.
    out_of_order: Option<usize>,
    /// Whether the file ends within a number of its last entry.
    may_be_cut_off: bool,
    keywords: Keywords,
    syntax: Syntax,
    path: Option<PathBuf>,
    run: Run,
    setup: Setup,
}

impl HistoryFile {
    /// Reads a file, or the history in the folder of a run of Maelstrom or Jepsen.
    ///
    /// In a folder, it reads the first of `history.edn`, `history.jsonl`, `history.json`, `history.txt` and
    /// `jepsen.log`, and writes nothing. The workload and the options come from the command line in `jepsen.log`.
    /// Without that file, the workload comes from the path `store/WORKLOAD/TIME`. If `history.edn` lacks the results of
    /// `kafka`'s final polls, they are taken from `history.txt`.
    ///
    /// # Errors
    /// If the folder has no history, and as for [`read`](Self::read).
    pub fn open(path: impl AsRef<Path>) -> Result<Self, FileError> {
        let path = path.as_ref();
        if !path.is_dir() {
            return Self::open_file(path);
        }

        let missing =
            || FileError::new(path, format!("the folder has no {}", format::list(&HISTORY_FILES, "or")));
        let mut file = Self::open_file(&folder::history_file(path).ok_or_else(missing)?)?;

        // Maelstrom 0.2.3 has the results of final polls only there. Without them the checker says what is missing.
        if has_unrecorded_polls(&file.history)
            && let Some(text) = folder::find(path, "history.txt")
        {
            let text_history = Self::open_file(&text)?.history;
            if !folder::take_values(&mut file.history, text_history) {
                return Err(FileError::new(&text, "its entries are not those of the history.edn beside it"));
            }
        }
        Ok(file)
    }

    /// Reads a history from a stream, one entry at a time.
    ///
    /// # Errors
    /// If the input can't be read or is cut off, if an entry is malformed or misspelt, or contradicts an earlier one. Also if
    /// an entry has more than 64 MB, or the history does not fit into memory.
    pub fn read(source: impl Read) -> Result<Self, ReadError> {
        let mut entries = Entries::default();
        let syntax = layout::read(&mut Input::open(source)?, &mut entries)?;

        let has_times = !entries.lacks_times && entries.latest > 0;
        let file = Self {
            bytes_of_values: entries.budget().spent_on_values(entries.history.len()),
            history: entries.history,
            lines: entries.lines,
            has_times,
            has_indices: !entries.lacks_indices,
            out_of_order: entries.out_of_order.filter(|_| has_times),
            may_be_cut_off: entries.may_be_cut_off,
            keywords: entries.edn.keywords,
            syntax,
            path: None,
            run: Run::default(),
            setup: Setup::default(),
        };

        file.check_times_of_processes()?;
        Ok(file)
    }

    /// Whether [`open`](Self::open) finds a history in a folder.
    pub fn is_in(folder: impl AsRef<Path>) -> bool {
        folder::history_file(folder.as_ref()).is_some()
    }

    /// Sets the name of the file in explanations.
    #[must_use]
    pub fn named(mut self, name: impl Into<PathBuf>) -> Self {
        self.path = Some(name.into());
        self
    }

    /// Sets what the test had set up before the history began.
    #[must_use]
    pub fn with_setup(mut self, setup: Setup) -> Self {
        self.setup = setup;
        self
    }

    /// The history. An entry without an index has the next one, and an entry without a time that of the entry before it.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// The workload, if the file is in the folder of a run that names it.
    pub fn workload(&self) -> Option<&'static str> {
        self.run.workload
    }

    /// Returns the value of an option of the run, such as `--consistency-models`, if the `jepsen.log` of its folder has it.
    pub fn option_of_run(&self, name: &str) -> Option<&str> {
        self.run.option(name)
    }

    fn open_file(path: &Path) -> Result<Self, FileError> {
        let source = File::open(path).map_err(|error| FileError::new(path, error))?;
        let file = Self::read(source)
            .map_err(|error| FileError { line: Some(error.line()), ..FileError::new(path, error) })?;

        Ok(Self { run: Run::of(path).unwrap_or_default(), ..file.named(path) })
    }
}

impl History {
    /// Reads a history in any form that [`HistoryFile`] reads. Needs the feature `edn`.
    ///
    /// # Errors
    /// See [`HistoryFile::read`].
    pub fn read_json_or_edn(input: impl BufRead) -> Result<Self, ReadError> {
        HistoryFile::read(input).map(|file| file.history)
    }
}

/// The error for a file or a folder whose history can't be read.
///
/// It needs the feature `edn`.
#[derive(Debug)]
pub struct FileError {
    path: PathBuf,
    line: Option<usize>,
    /// The error message, including the line number if there is one.
    text: String,
}

impl FileError {
    /// The file or the folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The number of the line with the error, from 1, if the file could be opened.
    pub fn line(&self) -> Option<usize> {
        self.line
    }

    fn new(path: &Path, text: impl fmt::Display) -> Self {
        Self { path: path.to_owned(), line: None, text: text.to_string() }
    }
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.path.display(), self.text)
    }
}

impl std::error::Error for FileError {}
