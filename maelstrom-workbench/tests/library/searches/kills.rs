//! Tests of the timing of kills in a search: in turn, after a recovery without faults, and during a long
//! stall.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::Context;
use maelstrom_workbench::{
    Run, Scheduled, Simulation,
    checker::Verdict,
    nemesis::{Fate, Fault, FaultKind, MessageFault, Nemesis},
};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
struct Member;

#[maelstrom::node]
impl Member {
    #[rpc]
    fn ping(&self) {}

    #[every(100ms)]
    fn beat(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).heard();
    }

    #[message]
    fn heard(&self) {}
}

fn members() -> Simulation<Member> {
    Simulation::<Member>::without_model()
        .nodes(2)
        .load(|member, _| member.ping().into())
        .time_limit(10 * SECOND)
        .always("nothing is wrong", |_| true)
}

fn faults_of(run: &Run) -> impl Iterator<Item = (Duration, &Fault)> {
    run.schedule.steps.iter().filter_map(|step| match &step.action {
        Scheduled::Fault(fault) => Some((step.time, fault)),
        Scheduled::Op { .. } => None,
    })
}

fn runs_of(test: &Simulation<Member>, strategy: &str, seeds: u64) -> Vec<Run> {
    let run = |seed| test.clone().seeds(seed..seed + 1).strategy(strategy).find(1).runs()[0].clone();
    (0..seeds).map(run).collect()
}

fn with_groups() -> Simulation<Member> {
    ["north", "east", "south", "west"].into_iter().fold(members(), |test, role| {
        test.role::<Member>(role, 1).nemesis(Nemesis::kills().role(role).interval(SECOND / 2))
    })
}

#[test]
fn the_kills_of_several_roles_take_turns() {
    let mut kills = BTreeMap::<usize, usize>::new();

    for run in with_groups().time_limit(30 * SECOND).seeds(0..5).run().runs() {
        for (_, fault) in faults_of(run) {
            if let Fault::Kill { nodes } = fault {
                *kills.entry(nodes[0]).or_default() += 1;
            }
        }
    }

    let (fewest, most) = (kills.values().min().unwrap(), kills.values().max().unwrap());
    assert!(kills.len() == 4 && most - fewest <= 5, "{kills:?}");
}

#[test]
fn steps_that_do_not_say_so_continue_a_run_in_which_the_first_role_wins() {
    let test = with_groups().always_in_cluster("the last role stays up", |cluster| {
        cluster.nodes().all(|node| node.role() != "west" || !node.is_down())
    });
    let west_was_killed = |suffix: &str| {
        let trace = format!(
            "0. the run of seed 0 is left after 9000000000 ns, with a client for each caller{suffix}"
        );
        let test = test.clone().always("it ends here", |_| false);
        let run = test.in_order(&trace).failure.unwrap().run;

        run.history
            .operations()
            .iter()
            .any(|entry| &*entry.f == "kill" && entry.value.to_string().contains("west"))
    };

    assert!(west_was_killed(", with kills in turn"));
    assert!(!west_was_killed(""));
}

#[test]
fn no_message_is_late_in_the_recovery_before_a_kill() {
    let mut recoveries = 0;

    for run in runs_of(&members().survives([Nemesis::kills()]), "stragglers", 150) {
        // The times in which a node is down, or a message is late.
        let mut disturbances: Vec<(Duration, Duration)> = Vec::new();
        let mut last_restart = None;

        for (time, fault) in faults_of(&run) {
            match fault {
                Fault::Message(MessageFault { fate: Fate::Hold { latency, .. }, .. }) => {
                    disturbances.push((time, time + *latency));
                }
                Fault::End(FaultKind::Kill) => last_restart = Some(time),
                Fault::Kill { .. } => {
                    let Some(restart) = last_restart else { continue };
                    let (earlier, later): (Vec<_>, Vec<_>) =
                        disturbances.iter().partition(|(sent, _)| *sent < restart);

                    let calm_from = earlier
                        .iter()
                        .map(|(_, arrived): &&(Duration, Duration)| *arrived)
                        .fold(restart, Duration::max);
                    let calm_until = later.first().map_or(time, |(sent, _)| *sent);
                    assert!(calm_until + SECOND / 100 >= calm_from + SECOND, "seed {}", run.seed);
                    recoveries += 1;
                }
                _ => {}
            }
        }
    }
    assert!(recoveries > 30, "{recoveries}");
}

#[test]
fn a_node_restarts_during_a_long_stall() {
    let has_restart_in_stall = |run: &Run| {
        let mut held_since = None;

        faults_of(run).any(|(time, fault)| {
            match fault {
                Fault::StartHold { .. } => held_since = Some(time),
                Fault::End(FaultKind::Hold) => held_since = None,
                _ => {}
            }
            *fault == Fault::End(FaultKind::Kill) && held_since.is_some_and(|since| time > since + 2 * SECOND)
        })
    };
    let test = members().survives([Nemesis::kills(), Nemesis::holds()]);

    let runs = runs_of(&test, "time-scales", 20);
    assert!(runs.iter().filter(|run| has_restart_in_stall(run)).count() >= 8);
    assert!(runs.iter().all(|run| run.verdict() != Verdict::Invalid));
    assert!(test.find(6).coverage().unwrap().to_string().contains(" time-scales)"));
}
