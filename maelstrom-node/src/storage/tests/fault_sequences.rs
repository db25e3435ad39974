//! Tests sequences of restarts, faults and power losses on a modelled disk. After each sequence, the log must
//! open, and contain everything that a node has acknowledged or served.

use std::collections::HashSet;

use proptest::{prelude::*, sample::Index};

use super::{
    Batch, Growth, Limits, Snapshot, WriteAheadLog, file_of,
    modelled_disk::{Disk, Fault, Process, Survivors},
    wal_format,
};

/// The number of batches that a process tries to store. With a kill it stores fewer.
const BATCHES_PER_PROCESS: usize = 2;

/// Preallocation settings under which short batches are written into unused space, while long ones are appended or extend beyond
/// it.
const GROWTH: Growth = Growth { step_bytes: 40, max_batch_bytes: 30 };
const LIMITS: Limits = Limits { min_file_bytes: 0, growth: GROWTH, ..Limits::USUAL };

const SEAL: &str = "[]";
const OLD_BATCH: &str = r#"[["put","key","old"]]"#;

#[derive(Clone, Copy, Debug)]
enum Event {
    /// A process opens the log and stores batches. The pair, if any, is the number of an operation and the fault to inject into
    /// it.
    Process(Option<(usize, Fault)>),
    PowerLoss(Survivors),
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct World {
    disk: Disk,
    /// The data that was last acknowledged or served, and that of each write which has failed since.
    allowed: Vec<String>,
    processes: usize,
}

impl World {
    fn new(disk: Disk, data: &str) -> Self {
        Self { disk, allowed: vec![data.to_owned()], processes: 0 }
    }

    fn with_log(header: &str, batches: &[&str]) -> Self {
        Self::new(Disk::with_log(file_of(header, batches)), OLD_BATCH)
    }

    fn empty() -> Self {
        Self::new(Disk::default(), SEAL)
    }

    fn just_rewritten() -> Self {
        Self::with_log(&wal_format::header("n1"), &[OLD_BATCH, SEAL])
    }

    fn due_for_a_rewrite() -> Self {
        let batches = [&[SEAL][..], &[OLD_BATCH; 10]].concat();
        Self::with_log(&wal_format::header("n1"), &batches)
    }

    fn of_version_1() -> Self {
        Self::with_log("maelstrom storage 1\n", &[OLD_BATCH, SEAL, OLD_BATCH])
    }

    /// Returns the events for all possible runs of the next process: one without a fault, and one for each fault in each of its
    /// operations.
    fn next_processes(&self) -> Vec<Event> {
        let process = Process::new(self.disk.clone(), None);
        // An error shows when the event happens.
        let _ = self.clone().run(&process, false);

        let mut events = vec![Event::Process(None)];
        for (number, operation) in process.operations().into_iter().enumerate() {
            events.extend(operation.faults().into_iter().map(|fault| Event::Process(Some((number, fault)))));
        }
        events
    }

    fn after(&self, event: Event) -> Result<Self, String> {
        let mut next = self.clone();
        match event {
            Event::Process(fault) => {
                let process = Process::new(self.disk.clone(), fault);
                next.run(&process, fault.is_some())?;
                next.disk = process.disk();
            }
            Event::PowerLoss(survivors) => next.disk = self.disk.after_power_loss(survivors),
        }
        Ok(next)
    }

    fn run(&mut self, process: &Process, may_fail: bool) -> Result<(), String> {
        self.processes += 1;

        let (mut log, recovered) = match WriteAheadLog::open_with(process.clone(), LIMITS) {
            Ok(opened) => opened,
            Err(_) if may_fail => return Ok(()),
            Err(error) => return Err(format!("the node does not start: {error}")),
        };
        let mut snapshot = recovered.snapshot;
        self.serve(&snapshot)?;

        for number in 0..BATCHES_PER_PROCESS {
            let batch = self.batch(number);
            snapshot.apply(&batch);

            match log.store("n1", &batch, &snapshot).map(drop) {
                Ok(()) => self.allowed = vec![text_of(&snapshot)],
                Err(_) if may_fail => self.allowed.push(text_of(&snapshot)),
                Err(error) => return Err(format!("a write fails without a fault: {error}")),
            }
        }
        Ok(())
    }

    fn serve(&mut self, snapshot: &Snapshot) -> Result<(), String> {
        let data = text_of(snapshot);
        if !self.allowed.contains(&data) {
            return Err(format!("the node has {data}, and none of {:?}", self.allowed));
        }

        self.allowed = vec![data];
        Ok(())
    }

    /// Returns a unique batch. Long and short batches alternate, so that either kind can overwrite the remains of the other.
    fn batch(&self, number: usize) -> Batch {
        let padding =
            if (self.processes + number).is_multiple_of(2) { "-".repeat(20) } else { String::new() };
        format!(r#"[["put","key","{}.{number}{padding}"]]"#, self.processes).parse().unwrap()
    }
}

fn text_of(snapshot: &Snapshot) -> String {
    snapshot.to_batch().to_string()
}

/// The distinct states that the search has reached, each with the first sequence of events that has led to it.
#[derive(Default)]
struct Frontier {
    seen: HashSet<World>,
    worlds: Vec<(World, Vec<Event>)>,
}

impl Frontier {
    fn insert(&mut self, world: World, path: Vec<Event>) {
        if self.seen.insert(world.clone()) {
            self.worlds.push((world, path));
        }
    }

    /// Returns the worlds after one more event.
    fn successors(&self, events: impl Fn(&World) -> Vec<Event>) -> Self {
        let mut successors = Self::default();
        for (world, path) in &self.worlds {
            for event in events(world) {
                let path = [path, &[event][..]].concat();
                let next = world.after(event).unwrap_or_else(|error| panic!("{error}, after {path:?}"));
                successors.insert(next, path);
            }
        }
        successors
    }
}

/// Checks all sequences of two processes with any fault and a third without, and any power loss or none between them.
fn check_all_sequences(start: World) {
    let mut frontier = Frontier::default();
    frontier.insert(start, Vec::new());

    for _ in 0..2 {
        frontier = frontier.successors(World::next_processes);

        let after_power_loss = frontier.successors(|_| Survivors::each().map(Event::PowerLoss).collect());
        for (world, path) in after_power_loss.worlds {
            frontier.insert(world, path);
        }
    }

    frontier.successors(|_| vec![Event::Process(None)]);
    assert!(frontier.worlds.len() > 1_000, "only {} states were checked", frontier.worlds.len());
}

#[test]
fn no_faults_lose_data_of_a_new_log() {
    check_all_sequences(World::empty());
}

#[test]
fn no_faults_lose_data_after_a_rewrite() {
    check_all_sequences(World::just_rewritten());
}

#[test]
fn no_faults_lose_data_in_a_rewrite() {
    check_all_sequences(World::due_for_a_rewrite());
}

#[test]
fn no_faults_lose_data_in_the_conversion_of_version_1() {
    check_all_sequences(World::of_version_1());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    #[test]
    fn no_long_sequence_of_faults_loses_data(
        start in any::<Index>(),
        choices in prop::collection::vec((any::<Index>(), prop::option::weighted(0.2, any::<Index>())), 3..12),
    ) {
        let starts = [World::empty, World::just_rewritten, World::due_for_a_rewrite, World::of_version_1];
        let power_losses: Vec<Event> = Survivors::each().map(Event::PowerLoss).collect();
        let mut world = start.get(&starts)();

        for (process, power_loss) in choices {
            world = world.after(*process.get(&world.next_processes())).map_err(TestCaseError::fail)?;

            // Check a power loss after every process, even if the sequence continues without one.
            let events = [*process.get(&power_losses), Event::Process(None)];
            events.iter().try_fold(world.clone(), |world, event| world.after(*event)).map_err(TestCaseError::fail)?;

            if let Some(power_loss) = power_loss {
                world = world.after(*power_loss.get(&power_losses)).map_err(TestCaseError::fail)?;
            }
        }
    }
}
