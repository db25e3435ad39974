//! The memory of a run grows with its operations, not with the sum of its reads.

use std::{
    collections::HashSet,
    fs,
    hash::{BuildHasherDefault, DefaultHasher},
    time::{Duration, SystemTime},
};

use maelstrom::Context;
use maelstrom_workbench::{
    Run, Simulation,
    checker::Verdict,
    history::History,
    nemesis::Nemesis,
    results::Store,
    run_report::{ReportData, RunInfo},
    workload::Broadcast,
};

/// Returns its values in the order of a hash table, which is the same in each run.
type Values = HashSet<u64, BuildHasherDefault<DefaultHasher>>;

/// Sends each value once, so a partition loses some.
#[derive(Default)]
struct Hashes {
    seen: Values,
}

#[maelstrom::node]
impl Hashes {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peers(ctx.others()).gossip(message);
    }

    #[message]
    fn gossip(&mut self, value: u64) {
        self.seen.insert(value);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &Values {
        &self.seen
    }
}

fn simulation(seconds: u64) -> Simulation<Hashes> {
    Simulation::new(Broadcast).nodes(3).rate(100.0).time_limit(Duration::from_secs(seconds)).journal()
}

/// Stores a run with its report. Returns the memory that its reads take after that.
fn bytes_after_storing(run: &Run) -> usize {
    let root = tempfile::tempdir().unwrap();
    let store = Store::create(root.path(), "broadcast", SystemTime::now()).unwrap();
    store.write(run, None, RunInfo::new("broadcast")).unwrap();

    let stored = fs::read(store.path().join("history.jsonl")).unwrap();
    assert_eq!(History::read(stored.as_slice()).unwrap(), run.history);

    run.history.bytes_of_reads()
}

fn assert_linear(verdict: Verdict, run: impl Fn(u64) -> Run) {
    let [short, long] = [5, 20].map(|seconds| {
        let run = run(seconds);
        assert_eq!(run.verdict(), verdict);
        bytes_after_storing(&run)
    });

    // The sum of all reads grows sixteenfold. It does if anything calls `History::operations` instead of `outline`.
    assert!(long < 5 * short, "{short} bytes, and then {long}");
}

#[test]
fn a_valid_run_takes_linear_memory() {
    assert_linear(Verdict::Valid, |seconds| simulation(seconds).run_seed(0));
}

#[test]
fn an_invalid_run_takes_linear_memory() {
    assert_linear(Verdict::Invalid, |seconds| simulation(seconds).nemesis(Nemesis::partitions()).run_seed(0));
}

#[test]
fn a_report_shows_the_beginning_of_a_long_reply() {
    let run = simulation(25).run_seed(0);
    let data = ReportData::new(&run, RunInfo::new("broadcast"));

    let last = run.history.last().unwrap().value.to_string();
    assert!(last.len() > 4_000, "{} bytes", last.len());

    let reply = data.messages.rows().last().unwrap();
    assert_eq!((reply.kind(), reply.text()), ("read_ok", &*format!("messages: {}…", &last[..160])));
    assert_eq!(data.operations.last().unwrap().result, Some(format!("{}…", &last[..400])));
}
