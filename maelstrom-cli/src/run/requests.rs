//! The requests that nodes on our runtime declare, and an example request to try.

use std::{
    collections::BTreeMap,
    fmt::Write,
    fs,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::SystemTime,
};

use maelstrom::driver_api::http::OPENAPI_MARK;
use maelstrom_workbench::{__private::input::read_regular, Value};
use serde::Deserialize;

use super::LiveRun;

const MAX_OPENAPI_MIB: u64 = 16;

/// The requests that the nodes have declared. Each node writes them to a file when it starts, and may have been rebuilt before a
/// restart.
pub(super) struct Requests {
    folder: PathBuf,
    known: Mutex<BTreeMap<String, KnownFile>>,
}

#[derive(Default)]
struct KnownFile {
    /// The file's modification time and length.
    version: Option<(SystemTime, u64)>,
    requests: Arc<[Declared]>,
}

/// A line of such a file.
#[derive(Deserialize, PartialEq)]
pub(super) struct Declared {
    #[serde(rename = "type")]
    pub(super) kind: String,
    fields: Vec<Field>,
    pub(super) is_one_way: bool,
    /// The names of all its fields, or `None` if it may have any.
    pub(super) known: Option<Vec<String>>,
    /// Whether the node checks the fields itself if a request is marked, although none are `known`.
    #[serde(default)]
    pub(super) takes_mark: bool,
}

/// A request field's name (`None` if the field is flattened), and its Rust type.
type Field = (Option<String>, String);

/// A request to try.
pub(super) struct Example {
    pub(super) kind: String,
    pub(super) fields: String,
    /// Whether the node is known to read it as it is.
    pub(super) is_complete: bool,
}

impl Requests {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self { folder, known: Mutex::default() }
    }

    /// Returns the requests that a node has declared. Programs in other languages declare none.
    pub(super) fn of(&self, node: &str) -> Arc<[Declared]> {
        let path = self.folder.join(node);
        let version = fs::metadata(&path).and_then(|file| Ok((file.modified()?, file.len()))).ok();

        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let file = known.entry(node.to_owned()).or_default();
        if file.version != version {
            let text = read_regular(&path, 1).unwrap_or_default();
            let requests = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
            *file = KnownFile { version, requests };
        }
        Arc::clone(&file.requests)
    }

    pub(super) fn declares(&self, node: &str, kind: &str) -> bool {
        self.of(node).iter().any(|request| request.kind == kind)
    }

    pub(super) fn gives_openapi_on_request(&self, node: &str) -> bool {
        LiveRun::openapi_in(&self.folder, node).with_extension(OPENAPI_MARK).exists()
    }

    /// Returns the document that a node has written at its start.
    pub(super) fn openapi(&self, node: &str) -> Option<String> {
        read_regular(&LiveRun::openapi_in(&self.folder, node), MAX_OPENAPI_MIB).ok()
    }

    /// Returns the declared request that is most likely to succeed at an empty node. A guess might crash the node.
    pub(super) fn example(&self, node: &str) -> Option<Example> {
        self.of(node).iter().min_by_key(|request| request.rank()).map(Declared::example)
    }

    /// Returns a paragraph about `topology`, unless all nodes are known not to read it.
    pub(super) fn note_on_topology(&self, nodes: &[String]) -> Option<String> {
        let may_need_it = |node: &&String| {
            let requests = self.of(node);
            requests.is_empty() || requests.iter().any(Declared::reads_topology)
        };
        let nodes: Vec<&String> = nodes.iter().filter(may_need_it).collect();
        let (hub, others) = nodes.split_first()?;

        // A star connects all nodes, and is short.
        let mut neighbours = BTreeMap::from([(*hub, others.to_vec())]);
        neighbours.extend(others.iter().map(|other| (*other, vec![*hub])));

        let fields = serde_json::json!({"topology": neighbours});
        Some(format!(
            "\nNodes get only `init`. If yours learn their neighbours from `topology`, first send each one that request:\n\n  {fields}\n"
        ))
    }

    /// Returns a paragraph with the requests of each program.
    pub(super) fn list(&self, nodes: &[String]) -> String {
        let mut text = String::new();

        for alike in nodes.chunk_by(|one, other| self.of(one) == self.of(other)) {
            let requests = self.of(&alike[0]);
            if !requests.is_empty() {
                writeln!(text, "\nThe requests of {}:", alike.join(", ")).expect("strings take all");
            }
            for request in requests.iter() {
                text.extend(["  ", &request.kind, " ", &request.object(|rust| rust), "\n"]);
            }
        }
        text
    }
}

impl Declared {
    /// Returns a sort key by which the best example request comes first. A write is preferred, since it needs no earlier request.
    /// Maelstrom's `topology` is avoided, since it needs a real topology.
    fn rank(&self) -> impl Ord + use<> {
        const WRITES: [&str; 9] =
            ["write", "put", "set", "add", "send", "push", "create", "enqueue", "submit"];

        let is_write = self.kind.split(['_', '-', '/', '.']).any(|word| WRITES.contains(&word));
        (self.is_one_way, !self.is_guessable(), self.kind == "topology", !is_write)
    }

    fn reads_topology(&self) -> bool {
        self.kind == "topology" && self.known.as_ref().is_none_or(|known| known.contains(&self.kind))
    }

    fn is_guessable(&self) -> bool {
        self.fields.iter().all(|(name, rust)| name.is_some() && sample(rust).is_some())
    }

    fn example(&self) -> Example {
        let fields = self.object(|rust| sample(rust).unwrap_or("1"));
        Example { kind: self.kind.clone(), fields, is_complete: self.is_guessable() }
    }

    fn object(&self, value_of: fn(&str) -> &str) -> String {
        let member = |(name, rust): &Field| match name {
            Some(name) => format!("{}: {}", Value::from(name.as_str()), value_of(rust)),
            None => format!("...{rust}"),
        };
        format!("{{{}}}", self.fields.iter().map(member).collect::<Vec<_>>().join(", "))
    }
}

/// Returns a value of a type as JSON, if the name of the type tells one.
fn sample(rust: &str) -> Option<&'static str> {
    // An encoding of its own can change any other type beyond recognition.
    let rust = if rust.starts_with("Value ") { "Value" } else { rust };
    let generic = rust.strip_suffix('>').and_then(|rust| rust.split_once('<'));
    let (outer, inner) = generic.unwrap_or((rust, ""));

    match outer {
        "u8" | "u16" | "u32" | "u64" | "u128" | "usize" | "i8" | "i16" | "i32" | "i64" | "i128" | "isize"
        | "f32" | "f64" | "NonZero" | "Number" | "Value" | "RawValue" | "Json" => Some("1"),
        "String" | "str" => Some(r#""hello""#),
        "NodeId" => Some(r#""n0""#),
        "bool" => Some("true"),
        "Vec" | "VecDeque" | "BTreeSet" | "HashSet" => Some("[]"),
        "BTreeMap" | "HashMap" | "Map" => Some("{}"),
        "Box" | "Rc" | "Arc" | "Cow" => sample(inner.trim_start_matches("'_, ")),
        slice if slice.starts_with('[') && slice.ends_with(']') && !slice.contains(';') => Some("[]"),
        _ => None,
    }
}
