//! Tests that the start-up of nodes is no stricter than in Maelstrom.

use std::env;

use maelstrom_workbench::{
    __private::DiagnosticKind,
    checker::Verdict,
    cluster::ClusterOptions,
    nemesis::Nemesis,
    process::{Outcome, Processes},
    workload::Echo,
};

use super::side_by_side;
use crate::{ms, options, problems, warnings};

fn run(behaviour: &str, options: ClusterOptions) -> Outcome {
    let processes = Processes::new(env::current_exe().unwrap(), options, &Echo);
    processes.arguments(["--starting", behaviour]).run().unwrap()
}

pub(crate) fn services_exist_before_the_first_node() {
    side_by_side(&[false, true], |compat| {
        let outcome = run("uses a service", ClusterOptions { compat: *compat, ..options(5) });

        assert_eq!(outcome.run.verdict(), Verdict::Valid, "{:?}", problems(&outcome));
        assert_eq!(warnings(&outcome), [""; 0]);
    });
}

pub(crate) fn a_message_waits_until_its_receiver_has_answered_init() {
    let outcomes = side_by_side(&[false, true], |compat| {
        run("greets", ClusterOptions { compat: *compat, ..options(2) })
    });

    assert_eq!(outcomes[0].run.verdict(), Verdict::Valid, "{:?}", problems(&outcomes[0]));
    assert_eq!(
        warnings(&outcomes[0]),
        [
            "n1 sent `ping` to n0 before n0 had answered its `init`. It waited here, but would not in Maelstrom: send to \
          other nodes only after the first request (`init` does not count), or half a second after `init`"
        ]
    );
    assert!(
        problems(&outcomes[1])[0].contains("a message came before I had a name"),
        "with compat nothing waits"
    );
}

pub(crate) fn a_node_can_need_other_nodes_to_answer_init() {
    side_by_side(&["calls the other", "waits for a greeting"], |behaviour| {
        let outcome = run(behaviour, options(2));

        assert_eq!(outcome.run.verdict(), Verdict::Valid, "{behaviour}: {:?}", problems(&outcome));
    });
}

pub(crate) fn a_node_can_wait_for_another_that_gets_no_processor() {
    let outcome = run("calls a starved node", options(2));

    assert_eq!(problems(&outcome), [""; 0]);
    assert!(outcome.run.history_start > ms(13_000));
    assert!(outcome.run.warning(DiagnosticKind::LateInit).is_some());
}

pub(crate) fn requests_wait_for_a_restarted_node() {
    let nemeses = vec![Nemesis::kills().interval(ms(200))];
    let outcome = run("greets", ClusterOptions { nemeses, rate: 100.0, time_limit: ms(1_500), ..options(2) });

    let inits = outcome.run.journal.iter().filter(|event| event.line.contains(r#""type":"init""#));
    assert!(inits.count() > 4, "no node was restarted");
    assert_eq!(problems(&outcome), [""; 0]);
}
