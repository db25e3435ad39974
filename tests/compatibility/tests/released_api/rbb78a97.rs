//! The names of release bb78a97 that are forwarded. `docs/upgrading.md` lists those that are not.

use maelstrom::{
    Context, Engine, EngineOptions, Error, ErrorCode, Failure, Lent, Link, LogLine, Output, OutputLine,
    Payload, Work,
    storage::{Batch, Image},
    testing::message,
};
use maelstrom_workbench::{
    Run, Schedule, Simulation, UnknownWorkload, Value, Watch,
    checker::{Judgement, Stuck, Verdict},
    cluster::{Budget, Cluster, FINALE, RECOVERY},
    conformance::Conformance,
    journal::{EventKind, Why},
    nemesis::{Cuts, Fault, FaultKind, cuts},
    network::{Disturbance, DisturbanceKind},
    results::{Beginning, Layout, is_going_on, maelstrom_would, net, warnings},
    shrink::TRIES,
    visual::{
        About, Charts, Data, MOST_BYTES, MOST_MESSAGES, MOST_OPERATIONS, Messages, OfType, Operation,
        Quantile, Rate, Shortfall, Spread, Spreading, Stops, Trail, Window,
    },
    workload::{Echo, Finale, Op, Operations, Turn},
};

pub struct Suffix(&'static str);

#[maelstrom::node]
impl Suffix {
    #[init]
    fn new(suffix: &'static str) -> Self {
        Self(suffix)
    }

    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo + self.0
    }
}

fn methods(ctx: &Context<Suffix>, conformance: Conformance<'_>) {
    ctx.run("name", async |_| Ok(()));
    conformance.patience(FINALE).run_and_tell(|_| {});
    let _ = [Work::done(Ok(())), Work::later(async { Ok(()) })];
    let _ = (Batch::clear, Cluster::forged, Run::report, Run::write_report);
}

#[test]
fn a_simulation_is_configured_by_the_old_names() {
    let simulation = |suffix| Simulation::<Suffix>::with_config(Echo, move |_| suffix);

    assert_eq!(simulation("").run_seed(0).verdict(), Verdict::Valid);
    assert_eq!(simulation("!").run_seed(0).verdict(), Verdict::Invalid);
    assert!(simulation("").budget(20).run_seed(0).explanations()[0].contains("message limit"));
    assert!(simulation("").memory(1).run_seed(0).explanations()[0].contains("memory limit"));
}

#[test]
fn old_names_have_their_old_values() {
    let ends = [Fault::StopPartition, Fault::StopOneWay, Fault::Start, Fault::Resume, Fault::ResetClocks];
    let kinds =
        [FaultKind::Partition, FaultKind::OneWay, FaultKind::Kill, FaultKind::Pause, FaultKind::Clock];
    assert_eq!(ends, kinds.map(Fault::end_of));
    assert!(matches!(Fault::End(FaultKind::Kill), Fault::Start));

    assert_eq!(EventKind::Gone.name(), "gone");
    assert_eq!(Verdict::Unknown.merge(Verdict::Invalid), Verdict::Invalid);
    assert!(Op::new("read", Value::Null).last().is_final);
    assert_eq!(Layout(&Value::Null).to_string(), "null");
    assert_eq!(Error::find(&Error::key_does_not_exist("k")).unwrap().code(), ErrorCode::KeyDoesNotExist);
}
