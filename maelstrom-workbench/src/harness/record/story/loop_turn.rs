//! Extracts one iteration of an endless message loop for a story.
//!
//! A request is shown with all its receivers, and a reply with all its senders, so that the reader can see who does not answer.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom_check::__private::CompactSort;

use super::{
    ending::Ending,
    entry::{Entry, StoryTarget},
    hops::Hop,
};
use crate::{
    base::history::Kind,
    harness::{checker::format, record::Run},
};

/// The number of times that a message has to occur to count as part of a loop.
const MIN_TURNS: usize = 3;
/// The number of lines of a turn, unless the messages of one type and sender need more.
const MAX_LINES: usize = 8;
/// A type with at most this many lines is shown for all its senders before the next type is shown at all.
const MAX_LINES_OF_RARE_TYPE: usize = 3;

/// Messages with the same content, from each of the senders to each of the receivers.
struct Line<'h> {
    senders: BTreeSet<&'h str>,
    receivers: BTreeSet<&'h str>,
    last: &'h Hop<'h>,
}

impl Run {
    /// Returns the messages that keep coming after the load has ended, if there are any.
    pub(super) fn turn_of_loop<'h>(&self, hops: &'h [Hop<'h>]) -> Option<Ending> {
        let turn = self.repeating_messages(hops);
        let shown = select(&turn);

        let heading = match turn.len() - shown.len() {
            0 => "one turn of a loop that never ends".to_owned(),
            more => {
                format!("one turn of a loop that never ends, without {}", format::count(more, "more message"))
            }
        };
        Ending::new(heading, lines(&shown).iter().map(Line::entry).collect())
    }

    /// Returns the last one of each message that repeats.
    ///
    /// Timers drift and latencies vary, so turns have no fixed order. Each type on each link is therefore judged by its own rhythm.
    fn repeating_messages<'h>(&self, hops: &'h [Hop<'h>]) -> Vec<&'h Hop<'h>> {
        let entries = self.history.outline().client_operations().map(|(_, entry)| entry);
        let (last, load): (Vec<_>, Vec<_>) =
            entries.filter(|entry| entry.kind == Kind::Invoke).partition(|entry| entry.is_final);
        let end_of_load = load.last().map_or(0, |entry| entry.time);
        let final_phase = last.first().map_or(u64::MAX, |entry| entry.time);

        let mut series: BTreeMap<[&str; 3], Vec<&Hop<'_>>> = BTreeMap::new();
        for hop in hops.iter().filter(|hop| hop.time >= end_of_load) {
            series.entry([&hop.name, &hop.src, &hop.dest]).or_default().push(hop);
        }

        let end = self.time_of_failure();
        let lasts = |hops: &[&Hop<'_>]| hops[0].time < final_phase && goes_on(hops, end);

        // One type may be an acceptance and a refusal in turn. If no content recurs, the last message stands for all.
        let mut turn: Vec<&Hop<'_>> = Vec::new();
        for hops in series.values().filter(|hops| lasts(hops)) {
            let mut alike: BTreeMap<String, Vec<&Hop<'_>>> = BTreeMap::new();
            for hop in hops {
                alike.entry(hop.content_without_numbers()).or_default().push(hop);
            }
            alike.retain(|_, hops| lasts(hops));

            turn.extend(alike.values().filter_map(|hops| hops.last()));
            turn.extend(hops.last().filter(|_| alike.is_empty()));
        }
        turn
    }
}

impl Line<'_> {
    /// `n0 → n1, n2: vote {"term":3} (repeats)`.
    fn entry(&self) -> Entry {
        let [senders, receivers] = [&self.senders, &self.receivers]
            .map(|names| names.iter().copied().collect::<Vec<_>>().join(", "));

        let text = format!("{senders} → {receivers}: {} (repeats)", self.last.content());
        Entry::new(self.last.time, text, StoryTarget::Message(self.last.event.id))
    }
}

/// Returns the messages that fit. Those of one type and sender are all shown or all left out.
///
/// The heartbeats of many links must not crowd out a rarer message, or one that its receiver ignores.
fn select<'h>(turn: &[&'h Hop<'h>]) -> Vec<&'h Hop<'h>> {
    let links: BTreeSet<[&str; 2]> = turn.iter().map(|hop| [&*hop.src, &*hop.dest]).collect();
    let is_answered = |hops: &[&Hop<'_>]| hops.iter().all(|hop| links.contains(&[&*hop.dest, &*hop.src]));

    let mut types: BTreeMap<&str, BTreeMap<&str, Vec<&Hop<'_>>>> = BTreeMap::new();
    for hop in turn {
        types.entry(&hop.name).or_default().entry(&hop.src).or_default().push(hop);
    }

    let mut groups = Vec::new();
    for by_sender in types.into_values() {
        let mut of_senders: Vec<_> = by_sender.into_values().collect();
        of_senders.compact_sort_by_key(|hops| is_answered(hops));

        let all = of_senders.concat();
        let rank = (is_answered(&all), all.len());
        if lines(&all).len() <= MAX_LINES_OF_RARE_TYPE {
            of_senders = vec![all];
        }
        groups.extend(of_senders.into_iter().enumerate().map(|(position, hops)| ((position, rank), hops)));
    }
    groups.compact_sort_by_key(|(rank, _)| *rank);

    let mut shown = Vec::new();
    for (_, hops) in groups {
        let with_group = [&shown[..], &hops[..]].concat();
        if shown.is_empty() || lines(&with_group).len() <= MAX_LINES {
            shown = with_group;
        }
    }
    shown
}

/// Joins the messages that have the same content: first those of one sender, then the senders that have the same receivers.
fn lines<'h>(hops: &[&'h Hop<'h>]) -> Vec<Line<'h>> {
    let mut by_sender: BTreeMap<(String, &str), Vec<&Hop<'_>>> = BTreeMap::new();
    for hop in hops {
        by_sender.entry((hop.content(), &hop.src)).or_default().push(hop);
    }

    let mut by_receivers: BTreeMap<(String, BTreeSet<&str>), Vec<&Hop<'_>>> = BTreeMap::new();
    for ((content, _), hops) in by_sender {
        let receivers = hops.iter().map(|hop| &*hop.dest).collect();
        by_receivers.entry((content, receivers)).or_default().extend(hops);
    }

    let lines = by_receivers.into_iter().filter_map(|((_, receivers), hops)| {
        let last = *hops.iter().max_by_key(|hop| (hop.time, hop.event.id))?;
        Some(Line { senders: hops.iter().map(|hop| &*hop.src).collect(), receivers, last })
    });
    let mut lines: Vec<Line<'_>> = lines.collect();
    lines.compact_sort_by_key(|line| (line.last.time, line.last.event.id));
    lines
}

/// Whether a sequence of messages has kept recurring at its usual interval until the `end`. A retry may wait
/// twice as long as the one before.
fn goes_on(hops: &[&Hop<'_>], end: u64) -> bool {
    let pauses = hops.windows(2).map(|pair| pair[1].time.saturating_sub(pair[0].time));
    let silence = end.saturating_sub(hops[hops.len() - 1].time);

    hops.len() >= MIN_TURNS && pauses.max().is_some_and(|longest| silence / 2 <= longest)
}
