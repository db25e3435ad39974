//! Tests of the optimizations that make switches between a simulation and its programs fewer and cheaper
//! without changing any run.

use std::{env, fs, process::Stdio, time::Duration};

use maelstrom::Context;
use maelstrom_workbench::{
    __private::parallel::cores,
    Run,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    nemesis::Nemesis,
    process::{NodeProgram, Programs},
    workload::Echo,
};

use crate::{lines, options, program, run_programs};

/// Logs how many cores its handlers may use.
pub(crate) struct CountsCores;

#[maelstrom::node]
impl CountsCores {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        maelstrom::log!(ctx, "init {}", cores());
        Self
    }

    #[rpc(reply(echo))]
    fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        maelstrom::log!(ctx, "echo {}", cores());
        echo
    }
}

pub(crate) fn idle_steps_wait_for_the_next_command_if_the_program_agrees() {
    let (run, commands) = with_commands("");
    // Like a program without the answer `idles`, it then knows nothing of the offer.
    let (plain_run, plain_commands) = with_commands("unset MAELSTROM_LOCKSTEP_IDLE;");

    assert_eq!(lines(&run), lines(&plain_run));
    assert_eq!((&run.logs, run.steps), (&plain_run.logs, plain_run.steps));

    assert!(commands.matches("\nidle ").count() > 10, "{commands}");
    assert!(!plain_commands.contains("\nidle "));
}

/// Returns a run of nodes that store, and the commands that they have read.
fn with_commands(prelude: &str) -> (Run, String) {
    let file = tempfile::NamedTempFile::new().unwrap();
    let script = format!("{prelude} tee -a \"$1\" | NODE_UNDER_TEST=gossip \"$0\"");
    let node = NodeProgram::new("/bin/sh")
        .arguments(["-c", &script])
        .arguments([&env::current_exe().unwrap(), file.path()]);

    let options = ClusterOptions { time_limit: Duration::from_secs(5), ..options(1) };
    let run = run_programs(&Programs::new("n", node), options).unwrap();
    assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.explanations());

    (run, fs::read_to_string(file.path()).unwrap())
}

pub(crate) fn a_program_has_all_cores_until_init_and_the_caller_after_the_run() {
    let all = cores();
    let shared = if cfg!(target_os = "linux") { 1 } else { all };

    let programs = Programs::new("n", program("counts_cores"));
    let options =
        ClusterOptions { nemeses: vec![Nemesis::kills().interval(Duration::from_secs(1))], ..options(0) };
    let nodes = options.nodes.len();
    let run =
        lockstep::simulate_programs(&programs, Stdio::inherit, options, &Echo, &Options::default()).unwrap();

    let count = |text: String| run.logs.iter().filter(|log| log.text == text).count();
    let (starts, echoes) = (count(format!("init {all}")), count(format!("echo {shared}")));
    assert!(starts > nodes && echoes > 0, "{:?}", run.logs);
    assert_eq!(starts + echoes, run.logs.len(), "{:?}", run.logs);

    assert_eq!(cores(), all);
}
