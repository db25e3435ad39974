//! Generated clusters with a fault that lasts. `CASES` and `FIRST_CASE` select the cases of the deep test.
//!
//! - After every message and timer, a node has all that the writers of its pages had.
//! - While the fault lasts, each write of a healthy node reaches all healthy nodes in time, and no node's memory exceeds its bound.
//! - After the fault, all nodes converge and fall silent.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    ops::Range,
    time::Duration,
};

use maelstrom::gossip::Peers;
use test_support::{
    random::Stream,
    time::{ms, secs},
};

use super::{
    cluster::{Cluster, Transmission},
    wiki::{Page, Tuning, Version},
};
use crate::gossip::generated::{case::one_of, deep_seeds};

/// Each is known to expose a lack of progress.
const QUICK_CASES: [u64; 5] = [6, 8, 52, 59, 96];

const TICK_MS: u64 = 100;
const FAULT_MS: u64 = 80_000;
/// The time to notice a fault and to find another way. The time to carry the state along it is added.
const REROUTING: Duration = secs(20);

/// The size of a page that fills one message. Every message without pages is smaller than this.
const PAGE_BYTES: usize = 1_200;
const OVERSIZED_BYTES: usize = 5 * PAGE_BYTES;
/// Each node writes the page with its number. One also writes the large pages, from this one on.
const FIRST_LARGE_PAGE: Page = 10;

type Checked = Result<(), String>;

#[derive(Clone, Copy, Debug)]
struct Case {
    seed: u64,
    nodes: usize,
    latency: Duration,
    tuning: Tuning,
    large_pages: usize,
    /// The time between two writes of all large pages.
    rewrite_ms: u64,
    /// The loss on all links.
    loss_per_mille: u64,
    /// All other nodes are healthy.
    victim: usize,
    fault: Fault,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Restarts {
        period_ms: u64,
        loses_disk: bool,
    },
    Flaps {
        up_ms: u64,
        down_ms: u64,
    },
    LosesHalf,
    ReceivesNoLargePages,
    SendsNoLargePages,
    /// A healthy node writes a value that no link carries, and overwrites it with its next write.
    OversizedValue,
}

struct Runner {
    case: Case,
    cluster: Cluster,
    random: Stream,
    healthy: Vec<usize>,
    /// What the writer of each version had.
    prerequisites: BTreeMap<Version, Vec<(Page, Version)>>,
    /// What each node had when it was last checked.
    checked: Vec<Vec<(Page, Version)>>,
    /// The writes of healthy nodes, by their deadlines.
    expected: VecDeque<(Duration, Page, Version)>,
}

#[test]
fn what_was_written_arrives_while_a_fault_lasts() {
    check(&QUICK_CASES);
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_what_was_written_arrives_while_a_fault_lasts() {
    check(&deep_seeds());
}

fn check(seeds: &[u64]) {
    let mut failed = Vec::new();

    for &seed in seeds {
        let mut runner = Runner::new(Case::draw(seed));

        if let Err(text) = runner.run() {
            println!("{:?}\n  FAILED at {:?}: {text}", runner.case, runner.cluster.now);
            failed.push(seed);
        }
    }
    assert!(
        failed.is_empty(),
        "the cases {failed:?} fail; repeat one in the deep test with `FIRST_CASE=… CASES=1`"
    );
}

impl Case {
    fn draw(seed: u64) -> Self {
        let random = &mut Stream::new(seed, "case");
        let nodes = one_of(random, &[3, 3, 4, 5, 7]);
        let graphs = [Peers::Hub, Peers::Hub, Peers::tree(1), Peers::tree(2), Peers::random(2), Peers::All];

        Self {
            seed,
            nodes,
            latency: ms(one_of(random, &[5, 50, 150])),
            tuning: Tuning {
                peers: one_of(random, &graphs),
                durable: random.coin(),
                message_bytes: one_of(random, &[1, PAGE_BYTES]),
                buffer_bytes: one_of(random, &[100, 10_000, 100_000]),
            },
            large_pages: one_of(random, &[2, 20, 60]),
            rewrite_ms: one_of(random, &[4_000, 15_000, 40_000]),
            loss_per_mille: one_of(random, &[0, 0, 5]),
            // The first node is the root of a tree.
            victim: if random.coin() { 0 } else { random.index(nodes) },
            fault: Fault::draw(random),
        }
    }

    fn loses(&self, sent: &Transmission, random: &mut Stream) -> bool {
        let has_victim = sent.from == self.victim || sent.to == self.victim;

        let is_hit = match self.fault {
            Fault::Restarts { .. } => false,
            Fault::Flaps { up_ms, down_ms } => {
                has_victim && sent.time.as_millis() % u128::from(up_ms + down_ms) >= up_ms.into()
            }
            Fault::LosesHalf => has_victim && random.coin(),
            Fault::ReceivesNoLargePages => sent.to == self.victim && sent.bytes > PAGE_BYTES,
            Fault::SendsNoLargePages => sent.from == self.victim && sent.bytes > PAGE_BYTES,
            Fault::OversizedValue => sent.bytes > OVERSIZED_BYTES,
        };
        is_hit || random.below(1_000) < self.loss_per_mille
    }

    /// Returns the time within which a write reaches all healthy nodes. At each hop, it may wait for one transfer and need another.
    fn max_delay(&self) -> Duration {
        let round_trips = self.large_pages.div_ceil(4) + 2;
        REROUTING + 2 * self.latency * u32::try_from(2 * round_trips * (self.nodes - 1)).expect("it is small")
    }

    /// A node has its state, a snapshot and its log. For each peer, it may hold a state and later changes in both directions.
    fn max_memory_bytes(&self) -> usize {
        let state = self.large_pages * (PAGE_BYTES + 100) + OVERSIZED_BYTES;
        self.nodes * (2 * state + self.tuning.buffer_bytes)
    }
}

impl Fault {
    fn draw(random: &mut Stream) -> Self {
        let mut time_ms = || one_of(random, &[100, 400, 1_000, 2_000, 3_000, 4_500, 7_000]);

        let flaps = Self::Flaps { up_ms: time_ms(), down_ms: time_ms() };
        let restarts = Self::Restarts { period_ms: time_ms(), loses_disk: random.coin() };
        let other = one_of(
            random,
            &[Self::LosesHalf, Self::ReceivesNoLargePages, Self::SendsNoLargePages, Self::OversizedValue],
        );

        one_of(random, &[flaps, restarts, other])
    }
}

impl Runner {
    fn new(case: Case) -> Self {
        Self {
            case,
            cluster: Cluster::new(case.nodes, case.latency, case.tuning),
            random: Stream::new(case.seed, "writes"),
            healthy: (0..case.nodes).filter(|node| *node != case.victim).collect(),
            prerequisites: BTreeMap::new(),
            checked: vec![Vec::new(); case.nodes],
            expected: VecDeque::new(),
        }
    }

    fn run(&mut self) -> Checked {
        let case = self.case;
        let mut random = Stream::new(case.seed, "network");
        self.cluster.loses = Box::new(move |sent| case.loses(sent, &mut random));

        let main_writer = one_of(&mut self.random, &self.healthy);
        for time_ms in (0..FAULT_MS / TICK_MS).map(|tick| tick * TICK_MS) {
            self.act(time_ms, main_writer);
            self.sleep(ms(TICK_MS))?;
            self.check_progress()?;

            if time_ms % 1_000 == 0 {
                self.check_memory()?;
            }
        }

        self.cluster.loses = Box::new(|_| false);
        self.check_recovery()
    }

    fn act(&mut self, time_ms: u64, main_writer: usize) {
        let Case { victim, fault, .. } = self.case;

        match fault {
            Fault::Restarts { period_ms, .. } if !time_ms.is_multiple_of(period_ms) => {}
            Fault::Restarts { loses_disk: true, .. } => self.cluster.restart_empty(victim),
            Fault::Restarts { loses_disk: false, .. } => self.cluster.restart(victim),
            Fault::OversizedValue if time_ms == 5_000 => self.write_own_page(main_writer, OVERSIZED_BYTES),
            Fault::OversizedValue if time_ms == 10_000 => self.write_own_page(main_writer, 1),
            _ => {}
        }

        if time_ms.is_multiple_of(self.case.rewrite_ms) {
            self.write(main_writer, FIRST_LARGE_PAGE..FIRST_LARGE_PAGE + self.case.large_pages, PAGE_BYTES);
        }
        if self.random.below(15) == 0 {
            let writer = self.random.index(self.case.nodes);
            self.write_own_page(writer, 1);
        }
    }

    fn write_own_page(&mut self, node: usize, bytes: usize) {
        self.write(node, node..node + 1, bytes);
    }

    fn write(&mut self, node: usize, pages: Range<Page>, bytes: usize) {
        let version = self.cluster.put(node, pages.clone(), bytes);
        self.prerequisites.insert(version, self.cluster.wiki(node).versions().collect());

        if node != self.case.victim {
            self.expected.push_back((self.cluster.now + self.case.max_delay(), pages.start, version));
        }
    }

    fn sleep(&mut self, time: Duration) -> Checked {
        let end = self.cluster.now + time;

        while let Some(node) = self.cluster.step(end) {
            self.check_order(node)?;
        }
        Ok(())
    }

    fn check_order(&mut self, node: usize) -> Checked {
        let wiki = self.cluster.wiki(node);
        let pages: Vec<_> = wiki.versions().collect();
        if pages == self.checked[node] {
            return Ok(());
        }

        for version in pages.iter().map(|(_, version)| version).collect::<BTreeSet<_>>() {
            for &(page, needed) in &self.prerequisites[version] {
                if wiki.version(page) < Some(needed) {
                    return Err(format!("n{node} has write {version} without write {needed} of page {page}"));
                }
            }
        }

        self.checked[node] = pages;
        Ok(())
    }

    fn check_progress(&mut self) -> Checked {
        let due = self.expected.partition_point(|(deadline, ..)| *deadline <= self.cluster.now);

        for (_, page, version) in self.expected.drain(..due) {
            if let Some(node) =
                self.healthy.iter().find(|node| self.cluster.wiki(**node).version(page) < Some(version))
            {
                return Err(format!(
                    "n{node} lacks write {version} of page {page} after {:?}",
                    self.case.max_delay()
                ));
            }
        }
        Ok(())
    }

    fn check_memory(&self) -> Checked {
        for node in 0..self.case.nodes {
            let bytes = self.cluster.wiki(node).memory_bytes();
            if bytes > self.case.max_memory_bytes() {
                return Err(format!(
                    "n{node} takes {bytes} bytes, more than {}",
                    self.case.max_memory_bytes()
                ));
            }
        }
        Ok(())
    }

    fn check_recovery(&mut self) -> Checked {
        self.sleep(self.case.max_delay())?;

        for node in 0..self.case.nodes {
            let wiki = self.cluster.wiki(node);
            if !wiki.versions().eq(self.cluster.wiki(0).versions()) {
                return Err(format!("n{node} differs from n0 after the fault"));
            }
            if !wiki.pages.is_caught_up() || !wiki.pages.away_peers().is_empty() {
                return Err(format!("n{node} has not caught up with all nodes after the fault"));
            }
        }

        let before = self.cluster.sent_bytes;
        self.sleep(secs(30))?;

        if self.cluster.sent_bytes > before {
            return Err("traffic goes on after the fault".to_owned());
        }
        Ok(())
    }
}
