//! A node makes generated changes to durable fields and to plain ones, wherever its code can run. After each step, another node
//! starts from the disk, and has to find the plain values. `CASES` sets the number of cases.

use std::{cell::RefCell, mem, num::NonZeroUsize, panic::resume_unwind, time::Duration};

use maelstrom::{
    Context, Durable, DurableMap, Error, Handle, Part, Result,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
    storage::Snapshot,
};
use serde_json::json;

use crate::{
    changes::{Change, Key, Plain, RemoveWhere, apply, shown},
    support::Machine,
};

const PAUSE: Duration = Duration::from_millis(1);
const HANDLERS: [&str; 8] = ["now", "fail", "panic", "timer", "task", "wait", "carry", "reset"];

thread_local! {
    static IN_INIT: RefCell<Vec<Change>> = const { RefCell::new(Vec::new()) };
    static IN_LOADED: RefCell<Vec<Change>> = const { RefCell::new(Vec::new()) };
}

#[derive(Default)]
struct Subject {
    left: DurableMap<Key, u32>,
    right: DurableMap<Key, u32>,
    one: Durable<u32>,
    two: Durable<u32>,
    plain: Plain,
    /// The durable fields as they were loaded.
    found: String,
    /// The plain ones after `#[init]`.
    first: String,
}

#[maelstrom::node(not_atomic, durable(left, right(rename = "left/\"right\""), one, two))]
impl Subject {
    #[init]
    fn new() -> Self {
        let mut subject = Self::default();

        IN_INIT.with_borrow(|changes| subject.now(changes));
        subject.first = shown!(subject.plain);
        subject
    }

    #[loaded]
    fn resume(&mut self) {
        self.found = shown!(self);
        self.plain = Plain {
            left: (*self.left).clone(),
            right: (*self.right).clone(),
            one: Box::new(*self.one),
            two: Box::new(*self.two),
        };

        IN_LOADED.with_borrow(|changes| self.now(changes));
    }

    #[rpc]
    fn now(&mut self, changes: &[Change]) {
        apply!(self, changes);
        apply!(&mut self.plain, changes);
    }

    #[rpc]
    fn fail(&mut self, changes: &[Change]) -> Result<()> {
        self.now(changes);
        Err(Error::crash("on purpose"))
    }

    #[rpc]
    fn panic(&mut self, changes: &[Change]) {
        self.now(changes);
        resume_unwind(Box::new("on purpose"));
    }

    #[rpc]
    fn timer(ctx: &Context<Self>, changes: Vec<Change>) {
        ctx.after(PAUSE, SubjectEvent::Fire { changes });
    }

    #[event]
    fn fire(&mut self, changes: Vec<Change>) {
        self.now(&changes);
    }

    #[rpc]
    fn task(ctx: &Context<Self>, changes: Vec<Change>) {
        ctx.spawn(async move |node, ctx| {
            Self::wait(&node, &ctx, changes).await;
            Ok(())
        });
    }

    #[rpc]
    async fn wait(node: &Handle<Self>, ctx: &Context<Self>, changes: Vec<Change>) {
        for change in changes {
            node.with(|subject| subject.now(&[change]));
            ctx.sleep(PAUSE).await;
        }
    }

    /// Takes all fields away for some steps, and changes them meanwhile.
    #[rpc]
    async fn carry(node: &Handle<Self>, ctx: &Context<Self>, changes: Vec<Change>) {
        let mut taken = node.with(mem::take);

        ctx.sleep(PAUSE).await;
        taken.now(&changes);
        node.with(|subject| *subject = taken);
    }

    #[rpc]
    fn reset(&mut self, changes: &[Change]) {
        *self = Self::default();
        self.now(changes);
    }

    #[shutdown]
    fn end(&mut self) {
        IN_LOADED.with_borrow(|changes| self.now(changes));
    }
}

#[derive(Default)]
struct Owner {
    a: Part<Subject>,
    b: Part<Subject>,
}

#[maelstrom::node(extends(a: Subject as "a."), parts(b: Subject as "b."))]
impl Owner {
    #[rpc]
    fn exchange(&self, changes: &[Change]) {
        self.a.borrow_mut().now(changes);
        mem::swap(&mut *self.a.borrow_mut(), &mut *self.b.borrow_mut());
    }
}

struct Case {
    rng: ChaCha8Rng,
    has_parts: bool,
}

impl Case {
    fn run(&mut self) {
        let mut machine = self.start(&Snapshot::default());
        assert_eq!(self.show(&machine, |it| it.found.clone()), self.show(&machine, |it| it.first.clone()));

        for _ in 0..30 {
            // A kill before the next flush finds the same disk, so these are all points at which one can happen.
            let restarted = self.check(&mut machine);

            if machine.engine.outcome().is_some() || self.rng.random_bool(0.1) {
                machine = restarted;
            } else {
                (0..self.rng.random_range(1..3)).for_each(|_| self.step(&mut machine));
            }
        }
    }

    /// Returns a node that has started from what `machine` has stored.
    fn check(&mut self, machine: &mut Machine) -> Machine {
        for reply in machine.flush().iter().filter(|reply| reply["type"] == "error") {
            assert!(reply["text"].as_str().unwrap().ends_with("on purpose"), "{reply}");
        }

        let expected = self.show(machine, |subject| shown!(subject.plain));
        assert_eq!(self.show(machine, |subject| shown!(subject)), expected, "in memory");

        let restarted = self.start(&machine.disk);
        assert_eq!(self.show(&restarted, |subject| subject.found.clone()), expected, "after a restart");
        restarted
    }

    fn start(&mut self, disk: &Snapshot) -> Machine {
        IN_INIT.set(self.changes());
        IN_LOADED.set(self.changes());

        let slice = NonZeroUsize::new(self.rng.random_range(0..4));
        let mut machine = if self.has_parts {
            Machine::new::<Owner>(disk, slice)
        } else {
            Machine::new::<Subject>(disk, slice)
        };

        while machine.tick() {}
        machine
    }

    fn step(&mut self, machine: &mut Machine) {
        let prefix = if self.has_parts { ["a.", "b."].choose(&mut self.rng).unwrap() } else { "" };
        let kind = match self.rng.random_range(0..50) {
            0 => return machine.engine.shutdown(Duration::ZERO),
            1..15 if machine.tick() => return,
            15..18 if self.has_parts => "exchange".to_owned(),
            18..32 => format!("{prefix}{}", HANDLERS.choose(&mut self.rng).unwrap()),
            _ => format!("{prefix}now"),
        };

        machine.receive(json!({"type": kind, "changes": self.changes()}));
    }

    fn changes(&mut self) -> Vec<Change> {
        (0..self.rng.random_range(0..5)).map(|_| Change::draw(&mut self.rng)).collect()
    }

    fn show(&self, machine: &Machine, show: fn(&Subject) -> String) -> Vec<String> {
        if !self.has_parts {
            return vec![show(machine.node())];
        }

        let Owner { a, b } = machine.node();
        vec![show(&a.borrow()), show(&b.borrow())]
    }
}

#[test]
fn a_restart_finds_what_plain_fields_have() {
    let cases = std::env::var("CASES").map_or(500, |cases| cases.parse().unwrap());

    for seed in 0..cases {
        println!("case {seed}");
        Case { rng: ChaCha8Rng::seed_from_u64(seed), has_parts: seed % 2 == 1 }.run();
    }
}
