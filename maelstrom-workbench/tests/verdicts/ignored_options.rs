//! Tests that an option that a mode ignores does not change that mode's verdict.

use std::{sync::Mutex, time::Duration};

use maelstrom::Node;
use maelstrom_workbench::{
    __private::options::{Mode, OPTIONS, Use},
    Quirk, Schedule, Simulation,
    checker::{RequiredAvailability, Verdict},
    nemesis::{Nemesis, Targets},
    network::Distribution,
    workload::Broadcast,
};
use test_support::{
    fixtures::SendsOnce,
    soak::{check_on_all_cores, variable},
    time::{ms, secs},
};

use crate::verdicts::{
    draw::Draw,
    limits::Limits,
    protocol::{Clients, Protocol},
    protocols,
    subject::Subject,
    test::Test,
};

/// A model check adds these to `max_delay`, so it ignores them only in a test without that.
const PARTS_OF_DELAY: [&str; 5] = ["latency", "distribution", "nemesis", "nemeses", "survives"];

/// Calls a method with a value that would change much, if it applied.
pub(crate) fn set<N: Node>(test: Simulation<N>, method: &str) -> Simulation<N> {
    let kills = Nemesis::kills().targets(Targets::All).interval(ms(50));

    match method {
        "concurrency" => test.concurrency(1),
        "clients_per_node" => test.clients_per_node(7),
        "time_limit" => test.time_limit(ms(1)),
        "rate" => test.rate(0.0),
        "latency" => test.latency(secs(30)),
        "distribution" => test.distribution(Distribution::Exponential),
        "availability" => test.availability(RequiredAvailability::Total),
        "allow" => test.allow(Quirk::LateReply),
        "journal" => test.journal(),
        "nemesis" => test.nemesis(kills),
        "nemeses" => test.nemeses([kills, Nemesis::loss()]),
        "survives" => test.survives([kills]),
        "max_delay" => test.max_delay(Duration::ZERO),
        "strategy" => test.strategy("swarm"),
        "client_timeout" => test.client_timeout(Duration::from_nanos(1)),
        "search_time" => test.search_time(Duration::ZERO),
        "diagnosis_time" => test.diagnosis_time(Duration::ZERO),
        "check_determinism" => test.check_determinism(),
        "message_limit" => test.message_limit(1),
        "memory_limit" => test.memory_limit(1),
        "fingerprint" => test.fingerprint(|_| ()),
        "fingerprint_of" => test.fingerprint_of(|_: &N| ()),
        "schedule" => {
            let schedule = Schedule { steps: Vec::new(), ..test.run_seed(77).schedule };
            test.schedule(schedule)
        }
        _ => panic!("a mode ignores `{method}`, so it needs a value here"),
    }
}

fn methods(mode: Mode, uses: &[Use]) -> Vec<&'static str> {
    let options = OPTIONS.iter().filter(|option| uses.contains(&option.use_in(mode)));
    options.flat_map(|option| option.methods).copied().collect()
}

fn verdict(subject: &dyn Subject, mode: Mode, test: &Test, limits: &Limits) -> Verdict {
    match mode {
        Mode::Run => subject.simulate(test.seed).verdict(),
        Mode::Find => subject.search(4).verdict(),
        Mode::EveryOrder => subject.model_check(limits).verdict(),
    }
}

fn check(seed: u64, violations: &Mutex<Vec<String>>) {
    let mut draw = Draw::new(seed);
    let planted = draw.one_of(&protocols::all().collect::<Vec<_>>());
    let Protocol { right, wrong, facts } = (planted.draw)(&mut draw);

    let test = Test::draw(&facts, &mut draw);
    let limits = Limits::draw(&facts, &mut draw);
    let subject = draw.one_of(&[&right, &wrong]).tested_by(&test);

    for mode in [Mode::Run, Mode::Find, Mode::EveryOrder] {
        let mut ignored = methods(mode, &[Use::Ignored, Use::Refused, Use::Needless]);
        if mode == Mode::EveryOrder && facts.clients == Clients::Workload {
            ignored.push("client_timeout");
        }

        if mode == Mode::EveryOrder && test.max_delay.is_some() {
            ignored.retain(|method| !PARTS_OF_DELAY.contains(method));
        }

        let count = draw.one_of(&[2, 6, ignored.len()]);
        let ignored = draw.some_of(ignored, count);
        let mut changed = subject.with_option(ignored[0]);
        for method in &ignored[1..] {
            changed = changed.with_option(method);
        }

        let [before, after] = [&subject, &changed].map(|it| verdict(&**it, mode, &test, &limits));
        if before != after {
            let violation = format!(
                "case {seed} ({}), {mode:?}: {before}, but {after} with {ignored:?}",
                planted.mistake
            );
            violations.lock().expect("no worker panics with the lock").push(violation);
        }
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_an_ignored_option_changes_no_verdict() {
    let first = variable("FIRST_CASE", 0);
    let violations = check_on_all_cores(first..first + variable("CASES", 100), check);

    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn each_ignored_option_is_named() {
    let test = |method| set(Simulation::<SendsOnce>::new(Broadcast).nodes(1), method);

    for method in methods(Mode::Run, &[Use::Ignored]) {
        let warnings = test(method).run().runs()[0].all_warnings().join("\n");
        assert!(warnings.contains(&format!("`{method}`")), "{method}: {warnings}");
    }

    for method in methods(Mode::EveryOrder, &[Use::Ignored, Use::Refused]) {
        let result = test(method).model_check(&Limits::new(1, &[])).to_string();
        let name = method.replace("nemeses", "nemesis");
        assert!(result.contains(&format!("ignored      `{name}`")), "{method}: {result}");
    }
}
