//! A node without the macro, and a workload for it.

use maelstrom::{Context, MaybeFuture, Node, PeerHandle, RawMessage, Recipients, Result, testing::json};
use maelstrom_workbench::{
    Simulation, Value,
    checker::{CheckResult, Options, Verdict},
    history::{History, Kind},
    random::Stream,
    workload::{Generator, GeneratorContext, Op, RequestBody, Workload, fields},
};

struct Doubler;

impl Node for Doubler {
    type State = Self;
    type Config = ();
    type Event = ();
    type Client<'c, To: Recipients> = PeerHandle<'c, Self, To>;

    fn init(_: &Context<Self>, (): ()) -> MaybeFuture<Self> {
        MaybeFuture::Ready(Ok(Self))
    }

    fn receive(_: &mut Self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        let number: u64 = message.body.payload.field("number")?;
        ctx.reply(&json!({"type": "double_ok", "number": 2 * number}));
        Ok(())
    }

    fn event(_: &mut Self, _: &Context<Self>, (): ()) -> Result<()> {
        Ok(())
    }
}

/// Hidden from rustdoc's output, but part of the expansion that the documentation shows.
fn start_task(ctx: &Context<Doubler>) -> Context<Doubler> {
    ctx.run_async("double", async move |_: &Context<Doubler>| Ok(()));
    ctx.detached()
}

struct Doubling;

impl Workload for Doubling {
    fn name(&self) -> &'static str {
        "doubling"
    }

    fn generator(&self) -> Box<dyn Generator> {
        Box::new(|_: &mut Stream, _: &GeneratorContext| Op::new("double", 21_u64))
    }

    fn request(&self, op: &Op) -> RequestBody {
        RequestBody::new().with("type", "double").with("number", &op.value)
    }

    fn response(&self, _: &Op, reply: &Value) -> std::result::Result<Value, String> {
        fields(reply, "double_ok", ["number"]).map(|[number]| number.clone())
    }

    fn check(&self, history: &History, _: &Options) -> CheckResult {
        let mut completions = history.operations().iter().filter(|operation| operation.kind != Kind::Invoke);
        let is_doubled = completions.all(|completion| completion.value.as_i64() == Some(42));
        let verdict = if is_doubled { Verdict::Valid } else { Verdict::Invalid };
        CheckResult::new(verdict, [("is-doubled", is_doubled.into())])
    }
}

#[test]
fn a_manual_node_passes_a_manual_workload() {
    let run = Simulation::<Doubler>::new(Doubling).run_seed(0);

    assert!(!run.history.is_empty());
    assert_eq!(run.verdict(), Verdict::Valid);
}
