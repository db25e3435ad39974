//! Tests that the timed simulation and the model checker judge the same behaviour of a node alike.

use std::time::Duration;

use maelstrom::{Context, Error, ErrorCode, Result, testing::json};
use maelstrom_workbench::{
    Bounds, Run, Simulation, Value,
    checker::{CheckResult, Options, Verdict},
    history::{History, Kind},
    random::Stream,
    topology::Topology,
    workload::{FinalGenerator, Generator, GeneratorContext, Op, RequestBody, Workload, fields},
};

/// Sends `probe`. Its checker rejects the completions that `rejects` selects, so that a counterexample shows
/// them.
#[derive(Clone, Copy)]
struct Probes {
    reply_type: &'static str,
    set_up_reply_type: &'static str,
    is_idempotent: bool,
    rejects: Rejects,
}

#[derive(Clone, Copy, PartialEq)]
enum Rejects {
    All,
    Final,
    Nothing,
    /// Like `Nothing`, but the checker can't decide a history of more than one operation.
    NothingButIsUnknown,
}

const PROBES: Probes = Probes {
    reply_type: "probe_ok",
    set_up_reply_type: "prepare_ok",
    is_idempotent: false,
    rejects: Rejects::All,
};

impl Workload for Probes {
    fn name(&self) -> &'static str {
        "probes"
    }

    fn generator(&self) -> Box<dyn Generator> {
        Box::new(|_: &mut Stream, _: &GeneratorContext| Op::new("probe", Value::Null))
    }

    fn request(&self, _: &Op) -> RequestBody {
        RequestBody::new().with("type", "probe")
    }

    fn response(&self, _: &Op, reply: &Value) -> Result<Value, String> {
        fields(reply, self.reply_type, []).map(|[]| Value::Null)
    }

    fn set_up(&self, _: &[String], _: Topology) -> Option<(RequestBody, &'static str)> {
        Some((RequestBody::new().with("type", "prepare"), self.set_up_reply_type))
    }

    fn is_idempotent(&self, _: &str) -> bool {
        self.is_idempotent
    }

    fn final_generator(&self, _: &History) -> Option<Box<dyn FinalGenerator>> {
        let every_four_seconds = |_: &mut Stream, _: usize| {
            Some((Duration::from_secs(4), Op::new("probe", Value::Null).as_final()))
        };
        (self.rejects == Rejects::Final).then(|| Box::new(every_four_seconds) as _)
    }

    fn check(&self, history: &History, _: &Options) -> CheckResult {
        let is_rejected = history.operations().iter().any(|entry| match self.rejects {
            Rejects::All => entry.kind != Kind::Invoke,
            Rejects::Final => entry.is_final,
            Rejects::Nothing | Rejects::NothingButIsUnknown => false,
        });
        let verdict = match self.rejects {
            _ if is_rejected => Verdict::Invalid,
            Rejects::NothingButIsUnknown if history.len() > 2 => Verdict::Unknown,
            _ => Verdict::Valid,
        };
        CheckResult::new(verdict, [("rejected", is_rejected.into())])
    }
}

#[derive(Clone, Copy, Debug)]
enum Probed {
    Succeeds,
    Fails(ErrorCode),
    /// Maelstrom's `lww-kv` refuses that.
    CreatesKey,
}

#[maelstrom::node]
impl Probed {
    #[init]
    fn new(behaviour: Probed) -> Self {
        behaviour
    }

    #[rpc]
    fn prepare(&self) {}

    #[rpc]
    async fn probe(&self, ctx: &Context<Self>) -> Result<()> {
        match *self {
            Self::Succeeds => Ok(()),
            Self::Fails(code) => Err(Error::new(code, "as configured")),
            Self::CreatesKey => {
                let cas = json!({"type": "cas", "key": 0, "from": 0, "to": 0, "create_if_not_exists": true});
                ctx.rpc::<serde::de::IgnoredAny, _>("lww-kv", &cas).await?;
                Ok(())
            }
        }
    }
}

fn test(workload: Probes, node: Probed) -> Simulation<Probed> {
    Simulation::new(workload).nodes(1).config(move |_| node).time_limit(Duration::from_secs(1))
}

/// Returns a timed run, the counterexample, and its replay.
fn runs(test: &Simulation<Probed>) -> [Run; 3] {
    let found = test.every_order(Bounds::default().operations(1)).failure.unwrap();
    let replayed = test.in_order(&found.steps.join("\n")).failure.unwrap();

    [test.run_seed(0), found.run, replayed.run]
}

fn first_completions(test: &Simulation<Probed>) -> [Kind; 3] {
    runs(test).map(|run| run.history.operations()[1].kind)
}

#[test]
fn an_indefinite_error_fails_only_an_idempotent_operation() {
    let node = Probed::Fails(ErrorCode::Timeout);

    assert_eq!(first_completions(&test(PROBES, node)), [Kind::Info; 3]);
    assert_eq!(first_completions(&test(Probes { is_idempotent: true, ..PROBES }, node)), [Kind::Fail; 3]);
}

#[test]
fn a_reply_of_another_type_is_malformed() {
    let test = test(Probes { reply_type: "probed", ..PROBES }, Probed::Succeeds);

    assert_eq!(first_completions(&test), [Kind::Info; 3]);
}

#[test]
fn a_set_up_reply_of_another_type_is_a_problem() {
    for run in runs(&test(Probes { set_up_reply_type: "ready_ok", ..PROBES }, Probed::Succeeds)) {
        assert!(run.problems[0].text.starts_with("n0 replied to `ready` with {"), "{:?}", run.problems);
    }
}

#[test]
fn services_have_maelstroms_quirks_with_compat() {
    let test = test(PROBES, Probed::CreatesKey);

    assert_eq!(first_completions(&test), [Kind::Ok; 3]);
    assert_eq!(first_completions(&test.maelstrom_compat()), [Kind::Fail; 3]);
}

#[test]
fn generated_final_operations_are_performed_up_to_the_limit_of_their_phase() {
    for run in runs(&test(Probes { rejects: Rejects::Final, ..PROBES }, Probed::Succeeds)) {
        assert_eq!(run.history.invocations().filter(|(invocation, _)| invocation.is_final).count(), 2);
    }
}

#[test]
fn refusals_alone_are_no_evidence() {
    for code in [0, 11, 20, 21, 22, 30] {
        let test = test(Probes { rejects: Rejects::Nothing, ..PROBES }, Probed::Fails(code.into()));

        assert_eq!(test.run_seed(0).verdict(), Verdict::Unknown, "{code}");
        assert_eq!(test.every_order(Bounds::default().operations(1)).verdict(), Verdict::Unknown, "{code}");
    }
}

#[test]
fn a_checker_has_to_decide_the_longest_histories() {
    let test = test(Probes { rejects: Rejects::NothingButIsUnknown, ..PROBES }, Probed::Succeeds);
    let verdict = |operations| test.every_order(Bounds::default().operations(operations)).verdict();

    assert_eq!([verdict(1), verdict(2)], [Verdict::Valid, Verdict::Unknown]);
}
