//! Describes the faults of a run as steps of its story, for the terminal and for the report.

use std::collections::{BTreeMap, VecDeque};

use maelstrom_check::__private::{CompactSort, format};

use super::{Effect, Fault, FaultKind, FaultLog, MessageEvent, TimeJump};
use crate::base::history::{History, Process};

/// The beginning or the end of a fault, a change of a node, a jump of time, or the fate of a message.
pub(crate) struct ToldFault<'l> {
    /// In ns by the history's clock.
    pub(crate) time: u64,
    /// The fault's position in the history, which orders events that have the same time.
    pub(crate) position: usize,
    pub(crate) text: String,
    pub(crate) subject: FaultSubject<'l>,
    /// The nodes that it stops, changes or singles out. The end of a fault has none.
    pub(crate) hit: Vec<String>,
}

/// What a fault hits.
pub(crate) enum FaultSubject<'l> {
    Cluster,
    Node(String),
    Message(&'l MessageEvent),
}

/// The positions of the nemesis's entries in a history, by their time and name.
struct Positions<'h>(BTreeMap<(u64, &'h str), VecDeque<usize>>);

impl FaultLog {
    /// Returns a description of each fault event, in order. `history` and `nodes` are the run's, and `failed_at` is in ns by the
    /// history's clock.
    pub(crate) fn told(&self, history: &History, nodes: &[String], failed_at: u64) -> Vec<ToldFault<'_>> {
        let mut positions = Positions::of(history);
        let mut told = self.lasting_told(&mut positions, nodes);

        told.extend(self.changes.iter().map(|event| ToldFault {
            time: event.time,
            position: positions.take(event.time, event.change.name()),
            text: event.what(),
            subject: FaultSubject::Node(event.node.clone()),
            hit: vec![event.node.clone()],
        }));
        told.extend(self.messages.iter().map(|event| ToldFault {
            time: event.time,
            position: positions.take(event.time, event.fault.fate.name()),
            text: event.what(),
            subject: FaultSubject::Message(event),
            hit: Vec::new(),
        }));
        told.extend(self.jumps_told(&mut positions, failed_at));

        told.compact_sort_by_key(|fault| (fault.time, fault.position));
        told
    }

    /// Returns the descriptions of the jumps of time. Consecutive jumps are merged into one, unless the failure comes between
    /// them.
    fn jumps_told(&self, positions: &mut Positions<'_>, failed_at: u64) -> Vec<ToldFault<'_>> {
        let name = FaultKind::TimeJump.name();
        let jumps: Vec<_> = self.jumps.iter().map(|jump| (positions.take(jump.time, name), *jump)).collect();
        let rows = jumps.chunk_by(|(position, jump), (next_position, next)| {
            position + 2 == *next_position && !(jump.time..next.time).contains(&failed_at)
        });

        let tell = |row: &[(usize, TimeJump)]| {
            let (position, TimeJump { time, .. }) = row[0];
            let what = TimeJump { time, length: row.iter().map(|(_, jump)| jump.length).sum() }.what();
            let text = if row.len() == 1 { what } else { format!("{what} in {} jumps", row.len()) };

            ToldFault { time, position, text, subject: FaultSubject::Cluster, hit: Vec::new() }
        };
        rows.map(tell).collect()
    }

    fn lasting_told(&self, positions: &mut Positions<'_>, nodes: &[String]) -> Vec<ToldFault<'_>> {
        let mut active: BTreeMap<FaultKind, Vec<Effect>> = BTreeMap::new();
        let mut told = Vec::new();

        for &(time, ref step) in &self.lasting {
            let position = positions.take(time, step.name());
            let (effects, describe): (_, fn(&Effect) -> String) = match step {
                fault if fault.is_beginning() => {
                    let effects = Effect::of(fault, nodes);
                    active.entry(fault.kind()).or_default().extend(effects.iter().cloned());
                    (effects, Effect::beginning)
                }
                Fault::End(kind) => (active.remove(kind).unwrap_or_default(), recovery),
                _ => continue,
            };

            let subject = match &effects[..] {
                [] => continue,
                [only] => {
                    only.node().map_or(FaultSubject::Cluster, |node| FaultSubject::Node(node.to_owned()))
                }
                _ => FaultSubject::Cluster,
            };
            let mut texts: Vec<String> = effects.iter().map(describe).collect();
            texts.dedup();

            let begun = effects.iter().filter(|_| step.is_beginning());
            let hit = begun.filter_map(singled_out).map(str::to_owned).collect();
            told.push(ToldFault { time, position, text: format::list(&texts, "and"), subject, hit });
        }
        told
    }
}

impl<'h> Positions<'h> {
    fn of(history: &'h History) -> Self {
        let entries = history.outline().operations().iter().enumerate();
        let mut positions = Self(BTreeMap::new());

        // Each step has two entries.
        for (position, entry) in entries.filter(|(_, entry)| entry.process == Process::Nemesis).step_by(2) {
            positions.0.entry((entry.time, &entry.f)).or_default().push_back(position);
        }
        positions
    }

    fn take(&mut self, time: u64, name: &'h str) -> usize {
        self.0.get_mut(&(time, name)).and_then(VecDeque::pop_front).unwrap_or_default()
    }
}

/// Returns the node that an effect stops, or sets apart from all others.
fn singled_out(effect: &Effect) -> Option<&str> {
    match effect {
        Effect::Partition([smaller, _]) | Effect::HeldBetween([smaller, _]) if smaller.len() == 1 => {
            Some(&smaller[0])
        }
        Effect::Blocked { .. } | Effect::Held { .. } => None,
        _ => effect.node(),
    }
}

/// Describes the end of an effect to a reader who knows its beginning.
fn recovery(effect: &Effect) -> String {
    match effect {
        Effect::Partition(_) | Effect::Blocked { .. } => "the partition healed".to_owned(),
        Effect::Held { .. } | Effect::HeldBetween(_) => "the held messages were released".to_owned(),
        Effect::Killed(node) => format!("{node} restarted"),
        Effect::Paused(node) => format!("{node} resumed"),
        Effect::WrongClock { node, .. } => format!("the clock of {node} was right again"),
        Effect::Messages(_) => format!("no more {effect}"),
    }
}
