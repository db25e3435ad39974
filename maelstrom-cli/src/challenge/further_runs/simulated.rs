//! Further runs in virtual time: many, until one fails or they have cost too much.

use std::{
    io::{self, IsTerminal},
    ops::ControlFlow,
    process::Stdio,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use maelstrom_workbench::{
    __private::{Interrupt, Transcriber, parallel, with_ticker},
    Run, Value,
    history::Kind,
};

use super::{Evidence, FailingRun, FurtherRuns, plan_of};
use crate::{
    arguments::Plan,
    challenge::{
        definitions::Challenge,
        first_reason,
        judgement::{Judgement, SecondChance, with_extended_timeouts, with_latency},
    },
    output::show_progress,
    test::Transcribed,
};

/// No run begins once all runs together have sent this many messages, or this many gigabytes between nodes and services.
const MAX_MESSAGES: u64 = 2_000_000;
const MAX_GIGABYTES: u64 = 2;

struct Attempt {
    plan: Plan,
    run: Transcribed,
    judgement: Judgement,
    /// The judgement of the run that this one gives a second chance.
    earlier: Option<Judgement>,
    /// Whether it has failed, and its second chance had no verdict.
    is_undecided: bool,
    /// The messages of both runs, and their bytes.
    messages: u64,
    bytes: u64,
}

pub(super) fn make(challenge: &Challenge, passed: &Plan, runs: u64) -> io::Result<FurtherRuns> {
    let interrupt = Interrupt::new()?;
    let results = Mutex::new(FurtherRuns::default());
    let (messages, bytes) = (AtomicU64::new(0), AtomicU64::new(0));

    let make_run = |number| {
        if let Some(limit) = exceeded_limit(messages.load(Ordering::Relaxed), bytes.load(Ordering::Relaxed)) {
            lock(&results).limit.get_or_insert(limit);
            return ControlFlow::Break(Ok(()));
        }
        let attempt = confirmed_attempt(challenge, passed, number);

        match (interrupt.signal(), attempt) {
            // A run that a signal cuts off is an error.
            (Some(_), _) => ControlFlow::Break(Ok(())),
            (None, Ok(attempt)) => {
                messages.fetch_add(attempt.messages, Ordering::Relaxed);
                bytes.fetch_add(attempt.bytes, Ordering::Relaxed);
                add(&mut lock(&results), number, attempt).map_break(Ok)
            }
            (None, Err(error)) => ControlFlow::Break(Err(error)),
        }
    };
    let flow = with_progress(&results, runs, || parallel::for_each(1..=runs, make_run));
    flow.break_value().transpose()?;

    let results = results.into_inner().unwrap_or_else(PoisonError::into_inner);
    Ok(FurtherRuns { signal: interrupt.signal(), ..results })
}

fn exceeded_limit(messages: u64, bytes: u64) -> Option<String> {
    if messages >= MAX_MESSAGES {
        Some(format!("the runs had sent {MAX_MESSAGES} messages"))
    } else {
        (bytes >= MAX_GIGABYTES * 1_000_000_000).then(|| format!("the runs had sent {MAX_GIGABYTES} GB"))
    }
}

/// Whether a simulated run is valid with much more time. A run in real time would be another run.
pub(in crate::challenge) fn is_correct_with_extended_timeouts(plan: &Plan) -> bool {
    let extended = || Attempt::make(plan_of(with_extended_timeouts(plan.test.clone()), plan, 0));
    plan.test.simulate && extended().is_ok_and(|attempt| attempt.judgement == Judgement::Valid)
}

fn add(results: &mut FurtherRuns, number: u64, attempt: Attempt) -> ControlFlow<()> {
    let Attempt { plan, run, judgement, earlier, is_undecided, .. } = attempt;

    match judgement {
        Judgement::Valid => {
            results.valid += 1;
            results.note_second_chance(earlier.unwrap_or(judgement));
        }
        Judgement::Unknown => {
            results.add_unknown(&run.run);
            results
                .keep(judgement, FailingRun { number, plan, evidence: Evidence::Simulated(Box::new(run)) });
        }
        Judgement::TooLarge => {
            results.unknown += 1;
            results.limit.get_or_insert_with(|| first_reason(&run.run));
        }
        Judgement::Wrong | Judgement::MaybeLate | Judgement::Silent | Judgement::Unavailable => {
            let run = FailingRun { number, plan, evidence: Evidence::Simulated(Box::new(run)) };
            if is_undecided { results.undecided.push(run) } else { results.fail(run) }
        }
    }

    // The other runs would take as long to reach the same limit.
    let is_over = results.failure.is_some() || judgement == Judgement::TooLarge;
    if is_over { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}

/// Makes one further run, and a second one if a slow and correct solution could have failed the first.
fn confirmed_attempt(challenge: &Challenge, passed: &Plan, number: u64) -> io::Result<Attempt> {
    let first = Attempt::make(plan_of(with_latency(challenge, &passed.test), passed, number))?;
    let Some(test) = first.judgement.second_chance(challenge, &passed.test) else { return Ok(first) };
    let second = Attempt::make(plan_of(test, passed, number))?;

    // The shorter run is much quicker to shrink.
    let is_same = [first.judgement, second.judgement] == [Judgement::MaybeLate; 2]
        && final_results(&second.run.run) == final_results(&first.run.run);
    if is_same {
        return Ok(first);
    }

    let (messages, bytes) = (first.messages + second.messages, first.bytes + second.bytes);
    Ok(match SecondChance::of(first.judgement, &[(second.judgement, &second.run.run)]) {
        SecondChance::Undecided => Attempt { is_undecided: true, messages, bytes, ..first },
        _ => Attempt { earlier: Some(first.judgement), messages, bytes, ..second },
    })
}

impl Attempt {
    fn make(plan: Plan) -> io::Result<Self> {
        let run = Transcribed::simulate(&plan, Stdio::null, plan.cluster.clone(), Transcriber::default())?;
        let messages = run.run.clients.sent + run.run.servers.sent;
        let bytes = run.run.bytes().map_or(0, |bytes| bytes.total());

        let judgement = Judgement::of(&run.run);
        Ok(Self { plan, run, judgement, earlier: None, is_undecided: false, messages, bytes })
    }
}

/// Returns the outcomes of the operations after the recovery, by their nodes.
fn final_results(run: &Run) -> Vec<(Option<String>, Kind, Value)> {
    let history = &run.history;
    let completions = history.entries().filter(|entry| entry.is_final && entry.kind != Kind::Invoke);

    let mut results: Vec<_> = completions
        .map(|entry| (history.node_of(entry.process).map(str::to_owned), entry.kind, entry.value.clone()))
        .collect();
    results.sort_by(|one, other| one.0.cmp(&other.0));
    results
}

fn with_progress<T>(results: &Mutex<FurtherRuns>, runs: u64, work: impl FnOnce() -> T) -> T {
    let on_terminal = io::stderr().is_terminal();
    let interval = if on_terminal { Duration::from_millis(200) } else { Duration::from_secs(5) };

    let tick = || {
        let FurtherRuns { valid, unknown, .. } = *lock(results);
        let line = format!("{} of {runs} further runs", valid + unknown);

        if on_terminal {
            show_progress(&line);
        } else {
            eprintln!("{line}");
        }
        interval
    };
    let result = with_ticker(interval, tick, work);

    if on_terminal {
        show_progress("");
    }
    result
}

fn lock(results: &Mutex<FurtherRuns>) -> MutexGuard<'_, FurtherRuns> {
    results.lock().unwrap_or_else(PoisonError::into_inner)
}
