//! A single node passes with itself as its model, or is refused with the reason. A wrong datum in any reply fails it.

use std::time::Duration;

use maelstrom::{Context, Error, Result, rand::RngExt};
use maelstrom_workbench::{Simulation, checker::Verdict};
use serde::{Deserialize, Serialize};

use super::{Mode, Outcome, holds};
use crate::verdicts::draw::Draw;

/// Where the value of a reply comes from.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Source {
    Field,
    Storage,
    Map,
    Log,
    Sender,
    Clock,
    WallClock,
    Chance,
    Id,
    Timer,
    Task,
    Message,
    Service,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Lie {
    Value,
    Detail,
    Field,
    Code,
    /// Not a wrong reply: a node may refuse to serve, with data of its own.
    NotLeader,
}

/// A model has no configuration, so each request says how it is to be handled.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Plan {
    source: Source,
    /// That of the error with which `refuse` replies.
    code: i64,
    is_changed_by_refusal: bool,
    lie: Lie,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Refusal {
    detail: String,
    #[serde(skip)]
    field: u64,
    #[serde(skip)]
    code: i64,
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        Self::new(refusal.code.into(), "refused").with("field", refusal.field)
    }
}

#[maelstrom::protocol]
pub(crate) trait Swaps {
    #[rpc(reply(old))]
    fn swap(&mut self, plan: Plan, new: u64) -> Result<String>;

    #[rpc(typed_error)]
    fn refuse(&mut self, plan: Plan) -> Result<(), Refusal>;
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Register<const LIES: bool> {
    value: u64,
}

#[maelstrom::node(protocols(Swaps))]
impl<const LIES: bool> Register<LIES> {
    #[message]
    fn set(&mut self, value: u64) {
        self.value = value;
    }

    #[event]
    fn expire(&mut self) {
        self.value += 1;
    }
}

#[maelstrom::handlers]
impl<const LIES: bool> Swaps for Register<LIES> {
    fn swap(&mut self, ctx: &Context<Self>, plan: Plan, new: u64) -> Result<String> {
        let old = self.read(ctx, plan.source)?;
        self.write(ctx, plan.source, new)?;

        Ok(if LIES && plan.lie == Lie::Value { old + "?" } else { old })
    }

    fn refuse(&mut self, plan: Plan) -> Result<(), Refusal> {
        let mut refusal = Refusal { detail: self.value.to_string(), field: 0, code: plan.code };
        self.value += 10 * u64::from(plan.is_changed_by_refusal);

        match LIES.then_some(plan.lie) {
            Some(Lie::Detail) => refusal.detail.push('?'),
            Some(Lie::Field) => refusal.field += 1,
            Some(Lie::Code) if plan.code >= 1000 => refusal.code += 1,
            Some(Lie::Code) => refusal.code = if plan.code == 14 { 30 } else { 14 },
            Some(Lie::NotLeader) if plan.code != 11 => {
                refusal = Refusal { detail: "n1".into(), field: 0, code: 11 }
            }
            _ => {}
        }
        Err(refusal)
    }
}

impl<const LIES: bool> Register<LIES> {
    fn read(&self, ctx: &Context<Self>, source: Source) -> Result<String> {
        Ok(match source {
            Source::Storage => format!("{:?}", ctx.storage().get::<u64>("value")?),
            Source::Map => format!("{:?}", ctx.storage().map::<u64, u64>("values").get(&0)?),
            Source::Log => ctx.storage().append(&0)?.to_string(),
            Source::Sender => ctx.sender().to_string(),
            Source::Clock => format!("{:?}", ctx.now()),
            Source::WallClock => format!("{:?}", ctx.unix_time()),
            Source::Chance => ctx.rng().random::<u64>().to_string(),
            Source::Id => ctx.id().to_string(),
            _ => self.value.to_string(),
        })
    }

    fn write(&mut self, ctx: &Context<Self>, source: Source, new: u64) -> Result<()> {
        match source {
            Source::Storage => ctx.storage().put("value", &new)?,
            Source::Map => ctx.storage().map::<u64, u64>("values").put(&0, &new)?,
            Source::Timer => drop(ctx.after(Duration::from_millis(1), RegisterEvent::Expire)),
            Source::Task => drop(ctx.spawn(async |_, ctx| {
                ctx.sleep(Duration::from_millis(1)).await;
                Ok(())
            })),
            Source::Message => ctx.peer("n0").set(new),
            Source::Service => drop(ctx.spawn(async move |_, ctx| ctx.lin_kv().write(0, new).await)),
            _ => self.value = new,
        }
        Ok(())
    }
}

const SPECIFIABLE: [Source; 5] = [Source::Field, Source::Storage, Source::Map, Source::Log, Source::Sender];

/// Each with a word of the reason.
const REFUSED: [(Source, &str); 8] = [
    (Source::Clock, "clock"),
    (Source::WallClock, "clock"),
    (Source::Chance, "random"),
    (Source::Id, "its id"),
    (Source::Timer, "timer"),
    (Source::Task, "task"),
    (Source::Message, "sends"),
    (Source::Service, "service"),
];

fn plan(draw: &mut Draw) -> Plan {
    Plan {
        source: draw.one_of(&SPECIFIABLE),
        code: draw.one_of(&[0, 1, 11, 14, 20, 21, 22, 30, 1000, 2000]),
        is_changed_by_refusal: false,
        lie: draw.one_of(&[Lie::Value, Lie::Detail, Lie::Field, Lie::Code, Lie::NotLeader]),
    }
}

fn check<const LIES: bool>(draw: &mut Draw, plan: Plan) -> Outcome {
    let mode = draw.one_of(&Mode::ALL);
    let mut test = Simulation::<Register<LIES>>::model::<Register<false>>().nodes(1);

    // Beside a concurrent change, another code can look like a refusal that has nothing of the model's error.
    let is_concurrent = !(LIES && plan.lie == Lie::Code) && draw.one_in(2);

    for _ in 0..=usize::from(is_concurrent) {
        let values = [(); 2].map(|()| draw.one_of(&[1, 2, 3]));

        test = test.scenario(async move |cluster| {
            let node = cluster.client_as::<dyn Swaps>("n0");
            node.swap(plan, values[0]).await?;
            node.refuse(plan).await.expect_err("it always refuses");
            node.swap(plan, values[1]).await?;
            Ok(())
        });
    }

    if mode != Mode::EveryOrder && is_concurrent && draw.one_in(2) {
        test = test
            .load(move |node, random| node.swaps().swap(plan, random.below(3)).into())
            .load(move |node, _| node.swaps().refuse(plan).into())
            .clients_per_node(2)
            .time_limit(Duration::from_secs(2));
    }
    mode.check(test, draw.seed())
}

/// A test may demand that `refuse` succeeds at some time. That is no finding of the model.
fn has_passed(outcome: &Outcome) -> bool {
    outcome.verdict == Verdict::Valid
        || outcome.verdict == Verdict::Unknown && outcome.text.contains("no `refuse` succeeded")
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_node_passes_with_itself_as_its_model() {
    holds(|draw| {
        let plan = Plan { is_changed_by_refusal: draw.one_in(4), ..plan(draw) };
        let outcome = check::<false>(draw, plan);

        let denies_its_change = plan.is_changed_by_refusal && [1, 11, 14, 30].contains(&plan.code);
        let is_refused = outcome.verdict == Verdict::Unknown && outcome.text.contains("nothing happened");
        assert!(has_passed(&outcome) || denies_its_change && is_refused, "{plan:?}: {outcome:?}");
    });
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_model_that_needs_more_than_its_requests_is_refused_with_the_reason() {
    holds(|draw| {
        let (source, reason) = draw.one_of(&REFUSED);
        let plan = Plan { source, ..plan(draw) };
        let Outcome { verdict, text } = check::<false>(draw, plan);

        assert_eq!(verdict, Verdict::Unknown, "{plan:?}: {text}");
        assert!(
            text.lines().any(|line| line.contains("the model") && line.contains(reason)),
            "{plan:?}: {text}"
        );
    });
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_wrong_datum_in_any_reply_fails() {
    holds(|draw| {
        let plan = plan(draw);
        let outcome = check::<true>(draw, plan);

        if plan.lie == Lie::NotLeader {
            assert!(has_passed(&outcome), "{plan:?}: {outcome:?}");
        } else {
            assert_eq!(outcome.verdict, Verdict::Invalid, "{plan:?}: {}", outcome.text);
        }
    });
}
