//! Tests that the name by which a warning, a notice or a host knows an event is the name that the options of a test accept.

#![allow(
    non_snake_case,
    clippy::unused_self,
    clippy::used_underscore_binding,
    reason = "the handlers have nothing but odd names"
)]

use std::{cell::RefCell, collections::BTreeSet, marker::PhantomData, rc::Rc, time::Duration};

use maelstrom::{
    Context, DurableTimers, Error, Every, Gossip, Handle, MaybeFuture, Node, Part, PeerHandle, RawMessage,
    Recipients, Result,
    driver_api::{Fact, RunEvidence, TestOptions, notice::Notice, parameters::HandlerNames},
    engine::EngineOptions,
};

use crate::support::{Host, INIT};

fn fail() -> Result<()> {
    Err(Error::abort("planned"))
}

#[derive(Default)]
struct Odd {
    alarms: DurableTimers<u8>,
}

#[maelstrom::node(not_atomic, durable(alarms(on_due = due_1)), handlers(jobs_2))]
impl Odd {
    #[every(1s)]
    fn phase_2(&mut self) -> Result<()> {
        fail()
    }

    #[every(1s)]
    fn _private(&mut self) -> Result<()> {
        fail()
    }

    #[every(1s)]
    fn a__b(&mut self) -> Result<()> {
        fail()
    }

    #[every(1s)]
    fn r#type(&mut self) -> Result<()> {
        fail()
    }

    #[every(1s)]
    fn httpGet(&mut self) -> Result<()> {
        fail()
    }

    #[every(1s)]
    fn größe_计数(&mut self) -> Result<()> {
        fail()
    }

    #[every(1s)]
    fn _1st(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.alarms.after(ctx, 7, Duration::from_millis(100));
        ctx.after(Duration::ZERO, OddEvent::Async3);
        fail()
    }

    #[event]
    fn due_1(&mut self, key: u8) -> Result<()> {
        assert_eq!(key, 7);
        fail()
    }

    #[event]
    #[allow(clippy::unused_async, reason = "it runs as a task")]
    async fn async_3(_node: &Handle<Self>) -> Result<()> {
        fail()
    }
}

mod jobs_2 {
    use super::{Odd, Result, fail};

    #[maelstrom::handlers]
    impl Odd {
        #[every(1s)]
        fn job_4(&mut self) -> Result<()> {
            fail()
        }
    }
}

/// The events of `Odd` that fail unseen. A durable timer has notices instead.
const ODD: [&str; 9] =
    ["phase_2", "_private", "a__b", "type", "httpGet", "größe_计数", "_1st", "async_3", "jobs_2.job_4"];

#[derive(Default)]
struct Generic<T> {
    r#in: Part<Odd>,
    value: PhantomData<T>,
}

#[maelstrom::node(parts(r#in: Odd as "inner/"))]
impl<T: Default + 'static> Generic<T> {}

#[derive(Default)]
struct Outer {
    base_1: Part<Odd>,
    _shard__2: Part<Generic<u8>>,
}

#[maelstrom::node(extends(base_1: Odd), parts(_shard__2: Generic<u8> as "shard/"))]
impl Outer {}

/// What the engine has called the events of a node.
#[derive(Default)]
struct Names {
    of_failures: BTreeSet<String>,
    of_notices: BTreeSet<String>,
    /// In the plain form, and in the alternate form.
    observed: BTreeSet<(String, String)>,
}

impl Names {
    fn of<N: Node<Config = ()>>() -> Self {
        let run = Rc::<RunEvidence>::default();
        let observed = Rc::<RefCell<BTreeSet<_>>>::default();

        let seen = Rc::clone(&observed);
        let options = EngineOptions::new(0).notices().evidence(Some(Rc::clone(&run)));
        let mut host = Host::<N>::with_options(options.after_handler(move |name| {
            seen.borrow_mut().insert((format!("{name}"), format!("{name:#}")));
        }));

        let mut names = Self::default();
        host.line(INIT);
        for millis in (0..3000).step_by(100) {
            host.at(millis);

            for notice in Notice::in_output(&mut host.output).drain(..) {
                if let Notice::Timer(event, _) = notice {
                    names.of_notices.insert(event);
                }
            }
        }

        let failures = run.evidence.take().facts.into_keys().filter(|(_, fact)| *fact == Fact::FailedUnseen);
        Self { of_failures: failures.map(|(name, _)| name).collect(), observed: observed.take(), ..names }
    }

    #[track_caller]
    fn assert_observed(&self, noun: &str, variant: &str, path: &str) {
        let name = (format!("the {noun} `{variant}`"), format!("the {noun} `{path}`"));
        assert!(self.observed.contains(&name), "{name:?} is not in {:?}", self.observed);
    }
}

fn accepted<N: Node>() -> BTreeSet<String> {
    N::MESSAGES.handler_names().into_iter().flat_map(HandlerNames::into_all).collect()
}

fn set<const N: usize>(names: [&str; N]) -> BTreeSet<String> {
    names.map(str::to_owned).into()
}

#[test]
fn an_event_has_the_name_of_its_method() {
    let names = Names::of::<Odd>();

    assert_eq!(names.of_failures, set(ODD));
    assert!(names.of_failures.is_subset(&accepted::<Odd>()));
    assert_eq!(names.of_notices, set(["Odd::due_1"]));
    assert!(accepted::<Odd>().contains("due_1"));
    names.assert_observed("timer", "Phase2", "phase_2");
    names.assert_observed("timer", "Jobs2", "jobs_2.job_4");
}

#[test]
fn an_event_of_a_part_has_the_names_of_its_fields() {
    let names = Names::of::<Outer>();
    let within = |part| ODD.map(|event| format!("{part}.{event}"));

    assert_eq!(names.of_failures, ["base_1", "_shard__2.in"].into_iter().flat_map(within).collect());
    assert!(names.of_failures.is_subset(&accepted::<Outer>()));
    assert_eq!(names.of_notices, set(["Outer::base_1.due_1", "Outer::_shard__2.in.due_1"]));
    names.assert_observed("timer", "Shard2", "_shard__2.in.phase_2");
}

#[derive(Default)]
struct Gossiping {
    seen_2: Gossip<BTreeSet<u8>>,
}

#[maelstrom::node(gossip(seen_2(rename = "seen")))]
impl Gossiping {}

#[test]
fn a_timer_of_gossip_has_the_name_of_its_field() {
    Names::of::<Gossiping>().assert_observed("event", "Seen2", "seen_2.round");
}

#[derive(Default)]
struct ByHand;

#[derive(Debug)]
enum Alarm {
    TimeOut(#[expect(dead_code, reason = "only `Debug` shows it")] u8),
}

impl Node for ByHand {
    type State = Self;
    type Config = ();
    type Event = Alarm;
    type Client<'c, To: Recipients> = PeerHandle<'c, Self, To>;

    fn init(_: &Context<Self>, (): ()) -> MaybeFuture<Self> {
        MaybeFuture::Ready(Ok(Self))
    }

    fn timers(&self) -> Vec<Every<Alarm>> {
        vec![Every::new("alarm", Duration::from_secs(1), || Alarm::TimeOut(3))]
    }

    fn receive(_: &mut Self, _: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        Err(message.body.payload.not_supported())
    }

    fn event(_: &mut Self, _: &Context<Self>, _: Alarm) -> Result<()> {
        fail()
    }
}

#[derive(Default)]
struct Owner {
    manual_1: Part<ByHand>,
}

#[maelstrom::node(parts(manual_1: ByHand))]
impl Owner {}

#[test]
fn an_event_of_a_handwritten_node_is_named_after_its_debug_text() {
    let alone = Names::of::<ByHand>();
    assert_eq!(alone.of_failures, set(["time_out"]));
    alone.assert_observed("event", "TimeOut", "time_out");

    let in_part = Names::of::<Owner>();
    assert_eq!(in_part.of_failures, set(["manual_1.time_out"]));
    in_part.assert_observed("event", "Manual1", "manual_1.time_out");

    assert!(Owner::MESSAGES.may_have_undeclared_event("manual_1.time_out"));
    assert!(!Owner::MESSAGES.may_have_undeclared_event("manual_12.time_out"));
    assert!(!Outer::MESSAGES.may_have_undeclared_event("base_1.time_out"));
}
