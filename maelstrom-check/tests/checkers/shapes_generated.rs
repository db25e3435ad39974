//! Tests on generated histories that are rewritten in other shapes: a correct one is never invalid, and an
//! incorrect one never valid.

use maelstrom_check::checker::Verdict;
use proptest::{collection::vec, prelude::*, sample::select};

use super::{
    file_verdicts::texts,
    shapes::{check, file, workloads},
};

/// A successful operation.
#[derive(Clone, Debug)]
struct Call {
    f: String,
    arguments: String,
    result: String,
}

#[derive(Clone, Copy, Debug)]
enum Object {
    Register,
    Set,
    Counter,
    Queue,
    List,
}

/// A way in which another test might record the same events.
#[derive(Clone, Copy, Debug)]
enum Rewrite {
    Keys,
    KeysInArguments,
    KeysInResults,
    KeysInMaps,
    ResultsInMaps,
    ResultsWithVersions,
    ValuesInSteps,
    OtherWrite,
    OtherRead,
    AnswersToWrites,
}

const OBJECTS: &[Object] = &[Object::Register, Object::Set, Object::Counter, Object::Queue, Object::List];

const REWRITES: &[Rewrite] = &[
    Rewrite::Keys,
    Rewrite::KeysInArguments,
    Rewrite::KeysInResults,
    Rewrite::KeysInMaps,
    Rewrite::ResultsInMaps,
    Rewrite::ResultsWithVersions,
    Rewrite::ValuesInSteps,
    Rewrite::OtherWrite,
    Rewrite::OtherRead,
    Rewrite::AnswersToWrites,
];

impl Object {
    fn workload(self) -> &'static str {
        match self {
            Self::Register => "lin-kv",
            Self::Set => "g-set",
            Self::Counter => "g-counter",
            Self::Queue => "queue",
            Self::List => "txn-list-append",
        }
    }

    /// Returns a write, the writes and reads that `are_writes` asks for, and a final read, which misses a last write if `is_wrong`.
    fn calls(self, are_writes: &[bool], is_wrong: bool) -> Vec<Call> {
        let mut written = vec![1];
        let mut calls = vec![self.write(1)];

        for is_write in are_writes {
            if *is_write {
                written.push(written.len() + 1);
                calls.push(self.write(written.len()));
            } else if !matches!(self, Self::Queue) {
                calls.push(self.read(&written, ""));
            }
        }

        calls.extend(is_wrong.then(|| self.write(written.len() + 1)));
        calls.push(self.read(&written, "!"));
        calls
    }

    fn write(self, value: usize) -> Call {
        let (f, value) = match self {
            Self::Register => ("write", value.to_string()),
            Self::Set | Self::Counter => ("add", value.to_string()),
            Self::Queue => ("enqueue", value.to_string()),
            Self::List => ("txn", format!("[[:append 0 {value}]]")),
        };
        Call { f: f.to_owned(), arguments: value.clone(), result: value }
    }

    fn read(self, written: &[usize], mark: &str) -> Call {
        let (f, arguments, result) = match self {
            Self::Register => ("read", "nil", written.len().to_string()),
            Self::Set => ("read", "nil", format!("{written:?}")),
            Self::Counter => ("read", "nil", written.iter().sum::<usize>().to_string()),
            Self::Queue => ("drain", "nil", format!("{written:?}")),
            Self::List => ("txn", "[[:r 0 nil]]", format!("[[:r 0 {written:?}]]")),
        };
        Call { f: format!("{f}{mark}"), arguments: arguments.to_owned(), result }
    }
}

impl Rewrite {
    fn apply(self, call: &Call, key: usize) -> Call {
        let Call { f, arguments, result } = call.clone();
        let is_write = arguments == result;

        let keyed = |value: &str| format!("[{key} {value}]");
        let in_map = |value: &str| format!("{{:key {key}, :value {value}}}");
        let in_step = |value: &str| format!("[[:{} {key} {value}]]", if is_write { "write" } else { "read" });

        let (f, arguments, result) = match (self, is_write) {
            (Self::Keys, _) | (Self::KeysInArguments | Self::KeysInResults, true) => {
                (f, keyed(&arguments), keyed(&result))
            }
            (Self::KeysInArguments, false) => (f, keyed(&arguments), result),
            (Self::KeysInResults | Self::ResultsWithVersions, false) => (f, arguments, keyed(&result)),
            (Self::KeysInMaps, _) => (f, in_map(&arguments), in_map(&result)),
            (Self::ResultsInMaps, false) => (f, arguments, in_map(&result)),
            (Self::ValuesInSteps, _) => (f, in_step(&arguments), in_step(&result)),
            (Self::OtherWrite, true) | (Self::OtherRead, false) => (format!("my-{f}"), arguments, result),
            (Self::AnswersToWrites, true) => (f, arguments, ":done".to_owned()),
            _ => (f, arguments, result),
        };
        Call { f, arguments, result }
    }
}

fn operations(calls: impl IntoIterator<Item = Call>) -> String {
    let texts = calls.into_iter().map(|Call { f, arguments, result }| format!("{f} {arguments} -> {result}"));
    texts.collect::<Vec<_>>().join("; ")
}

proptest! {
    #[test]
    fn a_rewritten_history_keeps_its_verdict_or_is_refused(
        object in select(OBJECTS),
        rewrite in select(REWRITES),
        are_writes in vec(any::<bool>(), 0..6),
        is_wrong: bool,
    ) {
        // Nothing distinguishes `[version sum]` from a set with a wrong element.
        prop_assume!(!matches!((object, rewrite), (Object::Counter, Rewrite::ResultsWithVersions)));

        let calls = object.calls(&are_writes, is_wrong);
        let (right, opposite) =
            if is_wrong { (Verdict::Invalid, Verdict::Valid) } else { (Verdict::Valid, Verdict::Invalid) };

        let plain = operations(calls.clone());
        prop_assert_eq!(file(&plain).candidate_workloads(), [object.workload()]);
        prop_assert_eq!(check(object.workload(), &plain).verdict(), right);

        let rewritten = operations(calls.iter().map(|call| rewrite.apply(call, 70)));
        for workload in workloads() {
            let result = check(workload, &rewritten);
            let said = texts(&result);

            prop_assert_ne!(result.verdict(), opposite, "{} as {}: {}", rewritten, workload, said);
            prop_assert!(result.verdict() == right || said.starts_with("unknown: line "), "{rewritten}: {said}");
        }
    }

    #[test]
    fn objects_with_keys_are_invalid_if_and_only_if_one_is(
        object in select(&OBJECTS[..4]),
        keys in vec((vec(any::<bool>(), 0..5), any::<bool>()), 1..4),
    ) {
        let mut calls = Vec::new();
        for (key, (are_writes, is_wrong)) in keys.iter().enumerate() {
            let of_key = object.calls(are_writes, *is_wrong);
            calls.extend(of_key.iter().map(|call| Rewrite::Keys.apply(call, key)).enumerate());
        }

        // The keys take turns.
        calls.sort_by_key(|(turn, _)| *turn);
        let result = check(object.workload(), &operations(calls.into_iter().map(|(_, call)| call)));

        let wrong: Vec<_> = (0..keys.len()).filter(|key| keys[*key].1).collect();
        let verdict = if wrong.is_empty() { Verdict::Valid } else { Verdict::Invalid };
        prop_assert_eq!(result.verdict(), verdict, "{}", texts(&result));
        prop_assert_eq!(&result.result()["failures"], &wrong.into());
    }
}
