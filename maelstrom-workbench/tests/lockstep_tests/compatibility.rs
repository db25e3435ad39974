//! Tests of programs that can't read each other's data, in lock step and in real time.

use std::{process::Stdio, sync::Arc, time::Duration};

use maelstrom::Context;
use maelstrom_workbench::{
    Bounds, Program, Run,
    checker::Options,
    cluster::ClusterOptions,
    lockstep,
    nemesis::Nemesis,
    process::{NodeProgram, Processes, Programs},
    workload::Echo,
};

use crate::program;

const MISSING: &str =
    "(needs_load) can't read the message `beat` from n0 (beats): the field `load` is missing";

#[derive(Debug, Default)]
pub(crate) struct Beats;

#[maelstrom::node]
impl Beats {
    #[rpc(reply(echo))]
    fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        if ctx.id() == "n0" {
            ctx.peers(ctx.others()).beat();
        }
        echo
    }

    #[message]
    fn beat(&self) {}
}

#[derive(Debug, Default)]
pub(crate) struct NeedsLoad;

#[maelstrom::node]
impl NeedsLoad {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[message]
    fn beat(&self, _load: u64) {}
}

#[derive(Debug, Default)]
pub(crate) struct Asks;

#[maelstrom::node]
impl Asks {
    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        let _ = ctx.peer("store0").ask().await;
        echo
    }

    #[rpc]
    fn ask(&self) {}
}

fn two_roles() -> (Programs, ClusterOptions) {
    let programs = Programs::new("n", program("beats")).role("store", program("needs_load"));
    let options = ClusterOptions::new(["n0", "store0"]);
    (programs, ClusterOptions { rate: 50.0, time_limit: Duration::from_secs(1), ..options })
}

fn headlines(run: &Run) -> Vec<&str> {
    run.problems.iter().filter_map(|problem| problem.text.lines().next()).collect()
}

pub(crate) fn a_message_that_a_program_cannot_read_is_named_in_lock_step() {
    let programs = Programs::new("n", program("beats")).upgrade("n", program("needs_load"));
    let options = ClusterOptions {
        nemeses: vec![Nemesis::upgrades().interval(Duration::from_secs(1))],
        time_limit: Duration::from_secs(10),
        seed: 1,
        ..ClusterOptions::new(["n0", "n1", "n2", "n3"])
    };

    let run = lockstep::simulate_programs(&programs, Stdio::inherit, options, &Echo, &Options::default());
    let run = run.unwrap();
    assert!(matches!(headlines(&run)[..], [only] if only.ends_with(MISSING)), "{:?}", run.problems);
}

pub(crate) fn a_message_that_a_program_cannot_read_is_named_in_a_model_check() {
    let (programs, options) = two_roles();
    let test = Program::of(programs, options, Arc::new(Echo), Options::default()).unwrap();

    let reason = test.every_order(Bounds::default().operations(1)).unwrap().failure.unwrap().reason;
    assert!(reason.contains(MISSING), "{reason}");
}

pub(crate) fn a_message_that_a_program_cannot_read_is_named_in_real_time() {
    let (programs, options) = two_roles();

    let run = Processes::of(programs, options, &Echo).run().unwrap().run;
    assert_eq!(headlines(&run), [format!("store0 {MISSING}")]);
}

pub(crate) fn errors_between_programs_in_another_language_count_by_their_codes() {
    // This program sends no operations of its own. After `init`, it answers each request with an error.
    let refusing = |code: u8| {
        let script = r#"while read -r line; do
            src=${line#*\"src\":\"}; src=${src%%\"*}
            id=${line##*\"msg_id\":}; id=${id%%[,\}]*}
            case $line in
                *'"init"'*) body='"type":"init_ok"' ;;
                *) body="\"type\":\"error\",\"code\":$0,\"text\":\"KeyError: 'load'\"" ;;
            esac
            echo "{\"src\":\"store0\",\"dest\":\"$src\",\"body\":{$body,\"in_reply_to\":$id}}"
        done"#;
        NodeProgram::new("/bin/sh").arguments(["-c", script, &code.to_string()]).named("store.sh")
    };
    let run = |code| {
        let programs = Programs::new("n", program("asks")).role("store", refusing(code));
        Processes::of(programs, two_roles().1, &Echo).run().unwrap().run
    };

    let expected = "store0 (store.sh) can't read the request `ask` from n0 (asks): malformed-request (12): KeyError: 'load'";
    assert_eq!(headlines(&run(12)), [expected]);

    let probed = run(10);
    assert!(probed.servers.received > 1 && probed.problems.is_empty(), "{:?}", probed.problems);
}
