//! Other processes: a second test, a program in lock step, and a program in real time.

use std::{
    env,
    fmt::Write as _,
    io::{BufRead, BufReader, Write as _},
    process::{Child, Command, Stdio},
    sync::Arc,
    time::Duration,
};

use maelstrom_workbench::{
    Bounds, Program, Run,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    network::SIMULATED_HOP,
    workload::Echo,
};

use crate::{
    failures::{Script, Scripted},
    generated,
    job::{Job, Worker, workers},
    mistakes::{self, Action, ActionNode},
    refusals::Waiting,
};

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        a_seed_gives_the_same_journal_in_another_process,
        a_panic_is_printed_once_and_not_by_reruns,
        a_panic_is_seen_after_the_program_has_set_a_hook,
        a_program_in_lock_step_reports_a_panic_once,
        a_program_in_lock_step_reports_its_gaps,
        the_lock_step_variable_asks_for_gaps,
        a_passing_test_prints_the_gap_of_any_seed_once,
        run_refuses_a_task_of_another_runtime_but_not_its_closure,
        a_program_in_lock_step_needs_interception,
        the_model_checker_gives_no_verdict_on_a_program,
        a_program_in_real_time_runs_timers_and_closures,
        a_closure_may_wait_for_a_task_in_real_time,
        a_program_in_real_time_logs_a_panic_and_goes_on,
    ]
}

const INIT: &str = r#""type":"init","node_id":"n0","node_ids":["n0"]"#;

pub(crate) fn play(role: &str) {
    let result = match role {
        "journals" => return print!("{}", journals()),
        "panics" => return panic_in_runs_and_in_searches(),
        "own-hook" => return panic_with_a_hook_of_ones_own(),
        "worker" => maelstrom_deterministic::run::<Worker>(),
        "waiting" => maelstrom_deterministic::run::<Waiting>(),
        "panicking" => maelstrom_deterministic::run_with::<Scripted>(Script::Panic),
        "polling" => maelstrom_deterministic::run_with::<ActionNode>((Action::PollForSleep, false)),
        "threading" => maelstrom_deterministic::run_with::<ActionNode>((Action::JoinThread, false)),
        "seldom-reading" => return mistakes::seldom_reading().seeds(0..20).run().assert_valid(),
        "in-main" => within_tokio(async { maelstrom_deterministic::run::<Worker>() }),
        "in-closure" => {
            within_tokio(async { tokio::task::spawn_blocking(maelstrom::run::<Worker>).await.unwrap() })
        }
        "not-intercepted" => maelstrom::run::<Worker>(),
        _ => panic!("there is no role {role}"),
    };

    if let Err(error) = result {
        eprintln!("ended: {error}");
        std::process::exit(1);
    }
}

#[tokio::main(worker_threads = 1)]
async fn within_tokio(main: impl Future<Output = maelstrom::Result<()>>) -> maelstrom::Result<()> {
    main.await
}

fn start(role: &str) -> Child {
    let mut command = Command::new(env::current_exe().unwrap());
    command.arg(format!("--role={role}")).env("RUST_BACKTRACE", "0");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

/// Sends requests to a program, one by one, and returns the replies.
fn request(program: &mut Child, bodies: &[&str]) -> Vec<String> {
    let mut replies = BufReader::new(program.stdout.as_mut().unwrap()).lines();
    let input = program.stdin.as_mut().unwrap();

    let ask = |body| {
        writeln!(input, r#"{{"src":"c1","dest":"n0","body":{{"msg_id":1,{body}}}}}"#).unwrap();
        replies.next().expect("the program replies").unwrap()
    };
    bodies.iter().map(ask).collect()
}

fn journals() -> String {
    let mut text = String::new();
    for event in (0..20).flat_map(|seed| generated::case(seed).run_seed(seed).journal) {
        writeln!(text, "{event:?}").unwrap();
    }
    text
}

fn a_seed_gives_the_same_journal_in_another_process() {
    let here = journals();

    assert!(here.contains("SystemTime"), "no job has a closure");
    assert!(here.as_bytes() == start("journals").wait_with_output().unwrap().stdout);
}

fn panic_in_runs_and_in_searches() {
    for job in [Job::Panic, Job::PanicBlocking] {
        let simulation =
            workers().scenario(async move |cluster| Ok(cluster.client("n0").detach(job.clone()).await?));

        for run in [&simulation.run_seed(0), simulation.find(1).first_failure().unwrap()] {
            assert!(run.problems[0].text.contains("out of luck (tests"), "{:?}", run.problems);
        }
    }
}

fn a_panic_is_printed_once_and_not_by_reruns() {
    let output = start("panics").wait_with_output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();

    assert!(output.status.success(), "{stderr}");
    assert_eq!(
        (stderr.matches("panicked").count(), stderr.matches("out of luck").count()),
        (2, 2),
        "{stderr}"
    );
}

fn panic_with_a_hook_of_ones_own() {
    for _ in 0..2 {
        panic_in_runs_and_in_searches();
        std::panic::set_hook(Box::new(|_| {}));
    }
}

fn a_panic_is_seen_after_the_program_has_set_a_hook() {
    assert!(start("own-hook").wait_with_output().unwrap().status.success());
}

fn in_lock_step(role: &str) -> std::io::Result<Run> {
    let mut options =
        ClusterOptions { time_limit: Duration::from_secs(2), ..ClusterOptions::new(["n0".to_owned()]) };
    options.latency.hop = SIMULATED_HOP;

    let args = [format!("--role={role}")];
    lockstep::simulate(&env::current_exe()?, &args, Stdio::null, options, &Echo, &Options::default())
}

fn a_program_in_lock_step_reports_a_panic_once() {
    let problems = in_lock_step("panicking").unwrap().problems;

    assert_eq!(problems.len(), 1, "{problems:?}");
    assert!(problems[0].text.contains("panicked while running a task of tokio"), "{problems:?}");
}

fn a_program_in_lock_step_reports_its_gaps() {
    let run = in_lock_step("polling").unwrap();

    assert_eq!(run.verdict(), Verdict::Valid);
    assert!(mistakes::gaps_in(&run.warnings)[0].contains("`yield_now`"), "{:?}", run.warnings);
}

fn the_lock_step_variable_asks_for_gaps() {
    let receive = |body| format!(r#"receive 0 {{"src":"c1","dest":"n0","body":{{"msg_id":1,{body}}}}}"#);
    let commands = format!("start 1 0\n{}\n{}\n", receive(INIT), receive(r#""type":"echo","echo":"x""#));
    let mut command = Command::new(env::current_exe().unwrap());
    command.arg("--role=threading").env("MAELSTROM_LOCKSTEP", "1").env("MAELSTROM_LOCKSTEP_GAPS", "1");

    let mut node = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    node.stdin.take().unwrap().write_all(commands.as_bytes()).unwrap();
    let answers = String::from_utf8(node.wait_with_output().unwrap().stdout).unwrap();

    assert!(answers.lines().any(|line| line == "gap thread"), "{answers}");
}

fn a_passing_test_prints_the_gap_of_any_seed_once() {
    let output = start("seldom-reading").wait_with_output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();

    assert!(output.status.success(), "{stderr}");
    assert_eq!(stderr.matches("a node uses `tokio::fs`").count(), 1, "{stderr}");
}

fn run_refuses_a_task_of_another_runtime_but_not_its_closure() {
    let output = start("in-main").wait_with_output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();

    assert_eq!((output.status.code(), stderr.lines().count()), (Some(1), 1), "{stderr}");
    assert!(stderr.contains("remove `#[tokio::main]`") && stderr.contains("tokio.md"), "{stderr}");

    let mut program = start("in-closure");
    assert!(request(&mut program, &[INIT])[0].contains("init_ok"));
    assert!(program.wait().unwrap().success());
}

fn a_program_in_lock_step_needs_interception() {
    let mut command = Command::new(env::current_exe().unwrap());
    let output = command.arg("--role=not-intercepted").env("MAELSTROM_LOCKSTEP", "1").output().unwrap();

    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(stderr.contains("call its `run` in place of `maelstrom::run`"), "{stderr}");
    assert!(in_lock_step("not-intercepted").is_err());
}

fn the_model_checker_gives_no_verdict_on_a_program() {
    let (path, args) = (env::current_exe().unwrap(), vec!["--role=worker".to_owned()]);
    let options = ClusterOptions::new(["n0".to_owned()]);
    let program = Program::new(path, args, options, Arc::new(Echo), Options::default()).unwrap();

    assert!(program.every_order(Bounds::default()).is_err());
    assert_eq!(program.in_order("").verdict(), Verdict::Unknown);
}

fn a_program_in_real_time_runs_timers_and_closures() {
    for role in ["worker", "not-intercepted"] {
        let job =
            r#""type":"in_task","job":{"Spawned":[{"Sleep":1},"Blocking","Wake","Store",{"NodeSleep":1}]}"#;
        let mut program = start(role);
        let replies = request(&mut program, &[INIT, job, r#""type":"stored""#]);

        assert!(replies[1].contains("in_task_ok") && replies[1].contains("SystemTime"), "{replies:?}");
        assert!(replies[2].contains(r#""count":1"#), "{replies:?}");
        assert!(program.wait().unwrap().success());
    }
}

fn a_closure_may_wait_for_a_task_in_real_time() {
    let mut program = start("waiting");
    let replies = request(&mut program, &[INIT, r#""type":"echo","echo":"hi""#]);

    assert!(replies[1].contains(r#""echo":"hi""#), "{replies:?}");
    assert!(program.wait().unwrap().success());
}

fn a_program_in_real_time_logs_a_panic_and_goes_on() {
    for job in ["Panic", "PanicBlocking"] {
        let mut program = start("worker");
        let detach = format!(r#""type":"detach","job":"{job}""#);
        request(&mut program, &[INIT, &detach]);

        let mut log = BufReader::new(program.stderr.take().unwrap()).lines().map(Result::unwrap);
        let line = log.find(|line| line.contains("n0 panicked while running")).unwrap();
        assert!(line.contains("out of luck (tests/tokio/job.rs:"), "{line}");

        let replies = request(&mut program, &[r#""type":"in_task","job":"Blocking""#]);
        assert!(replies[0].contains("in_task_ok"), "{replies:?}");
        assert!(program.wait().unwrap().success());
    }
}
