//! The node type whose handlers are transactions. Its durable fields need `&mut self`, so it executes their instructions itself.

use std::{cell::Cell, marker::PhantomData, rc::Rc, time::Duration};

use maelstrom::{
    Context, DurableMap, DurableTimers, Error, Handle, Result,
    future::{FutureExt, poll_immediate},
    index::Indexed,
    storage::Storage,
};

use crate::differential::{
    coverage::Feature,
    interpreter::{self, Config, Interpreter, Locals, State, without_waiting},
    protocol::{Clock, Grains, HandlerId, Instruction, NodeType, Place, VALUES, Visibility, duration},
    subject::SubjectOf,
};

pub(crate) const SUBJECT: SubjectOf<old::Generated> = SubjectOf {
    node_type: NodeType {
        visibility: Visibility::Shown,
        is_async: true,
        ticks: false,
        gossips: false,
        has_tasks: false,
        is_durable: true,
        is_atomic: true,
    },
    node: PhantomData,
};

const WAIT_LIMIT: Grains = 7;

/// The key of [`Place::Storage`].
const KEY: u8 = 0;

/// The node reads [`Place::Storage`] through this index, so a stale term gives another outcome than the reference has.
#[allow(clippy::trivially_copy_pass_by_ref, reason = "an index takes `&K` and `&V`")]
fn stored_value(_: &u8, value: &u8) -> [u8; 1] {
    [*value]
}

const MARK: &str = "is converted";

/// A migration has no node, so it leaves a mark, at which `#[loaded]` runs the protocol's instructions.
fn mark(storage: Storage<'_>) -> Result<()> {
    storage.put(MARK, &true)
}

/// The option `version` takes only a literal.
macro_rules! version {
    ($module:ident, $version:tt $(, $ttl:tt)?) => {
        pub(crate) mod $module {
            use super::*;

            #[derive(Debug)]
            pub(crate) struct Generated {
                state: Rc<State<Cell<u8>>>,
                stored: DurableMap<u8, u8>,
                timers: DurableTimers<(HandlerId, u8)>,
            }

            #[maelstrom::node(atomic, deny_unknown_fields, version = $version, convert($version = mark), $(idempotency_ttl = $ttl,)? durable(stored(index(stored_value)), timers(on_due = due)), volatile(state))]
            impl Generated {
                #[init]
                fn new(config: Config) -> Self {
                    Self {
                        state: Rc::new(State::new(config)),
                        stored: DurableMap::default(),
                        timers: DurableTimers::default(),
                    }
                }

                #[loaded]
                fn loaded(&mut self, ctx: &Context<Self>) {
                    let protocol = self.state.protocol();
                    let is_pending = |handler| (0..VALUES).any(|value| self.timers.is_pending(&(handler, value)));

                    if (0..protocol.handlers.len()).any(is_pending) {
                        self.state.witness().note(Feature::LoadedTimer);
                        self.state.witness().runtime_timer_used();
                    }
                    if ctx.storage().remove(MARK) {
                        self.state.witness().note(Feature::Conversion);
                        self.run_event(ctx, &protocol.on_conversion, 0);
                    }
                    self.run_event(ctx, &protocol.on_init, 0);
                }

                #[rpc(reply(value))]
                async fn run(node: &Handle<Self>, ctx: &Context<Self>, handler: HandlerId, value: u8, _stamp: Duration) -> Result<u8> {
                    let state = node.with(|node| Rc::clone(&node.state));
                    let mut value = value;

                    for &instruction in &state.protocol().handlers[handler] {
                        value = match instruction {
                            Instruction::ReturnIf(last) if value == last => break,
                            Instruction::Until(_) | Instruction::UntilEntry => {
                                (value + u8::from(wait(node, ctx, &state, instruction, value).await)) % VALUES
                            }
                            _ => node.with(|node| node.execute(ctx, instruction, value))?,
                        };
                    }
                    Ok(value)
                }

                #[rpc(peers_only)]
                fn confide() {}

                #[message(peers_only)]
                fn tell(&mut self, ctx: &Context<Self>, handler: HandlerId, value: u8, _stamp: Duration) {
                    self.run_event(ctx, &self.state.protocol().handlers[handler], value);
                }

                #[event]
                fn called_back(&mut self, ctx: &Context<Self>, handler: HandlerId, value: u8) {
                    self.tell(ctx, handler, value, Duration::ZERO);
                }

                #[event]
                fn due(&mut self, ctx: &Context<Self>, key: (HandlerId, u8)) {
                    self.state.witness().note(Feature::DurableTimer);
                    self.state.witness().runtime_timer_used();
                    self.tell(ctx, key.0, key.1, Duration::ZERO);
                }

                /// Nobody would get an error, so a failure only ends the handler.
                fn run_event(&mut self, ctx: &Context<Self>, handler: &[Instruction], mut value: u8) {
                    for &instruction in handler {
                        value = match instruction {
                            Instruction::ReturnIf(last) if value == last => return,
                            Instruction::FailUnless(wanted) if value != wanted => return,
                            _ => self.execute(ctx, instruction, value).expect("nothing else fails"),
                        };
                    }
                }

                /// Returns the new value.
                fn execute(&mut self, ctx: &Context<Self>, instruction: Instruction, value: u8) -> Result<u8> {
                    let stored = self.get(Place::Storage);

                    match instruction {
                        Instruction::Load(Place::Storage) => return Ok(stored),
                        Instruction::Add(Place::Storage) => return Ok((value + stored) % VALUES),
                        Instruction::Store(Place::Storage) => _ = self.stored.insert(KEY, value),
                        Instruction::Increment(Place::Storage) => _ = self.stored.insert(KEY, (stored + 1) % VALUES),
                        Instruction::FailUnless(wanted) if value == wanted => {}
                        Instruction::FailUnless(_) => {
                            self.state.witness().note(Feature::UndoneHandler);
                            return Err(Error::precondition_failed("the value is another"));
                        }
                        Instruction::AfterDurably(delay, handler) => self.set_timer(ctx, (handler, value), delay),
                        Instruction::CancelDurably(handler) => _ = self.timers.cancel(&(handler, value)),
                        _ => {
                            let locals = Locals { value, stamp: Duration::ZERO };
                            return Ok(without_waiting(interpreter::run(self, ctx, &[instruction], locals)));
                        }
                    }
                    Ok(value)
                }

                fn set_timer(&mut self, ctx: &Context<Self>, key: (HandlerId, u8), delay: Grains) {
                    self.state.witness().timer_set(|| ctx.now(), delay);

                    match self.state.protocol().clock {
                        Clock::Monotonic => self.timers.after(ctx, key, duration(delay)),
                        Clock::Unix => self.timers.at(key, ctx.unix_time() + duration(delay)),
                    }
                }

                fn get(&self, place: Place) -> u8 {
                    match place {
                        Place::Field => self.state.view().field,
                        Place::Hidden => self.state.view().hidden,
                        Place::Storage => self.stored.by(stored_value).counts().map(|(value, _)| *value).sum(),
                    }
                }
            }

            impl Interpreter for Generated {
                type Hidden = Cell<u8>;

                fn state(&self) -> &State<Cell<u8>> {
                    &self.state
                }

                fn alarm_event(_: Grains, handler: HandlerId, Locals { value, .. }: Locals) -> GeneratedEvent {
                    GeneratedEvent::CalledBack { handler, value }
                }
            }

            /// Returns whether the place holds another value in time.
            async fn wait(
                node: &Handle<Generated>,
                ctx: &Context<Generated>,
                state: &State<Cell<u8>>,
                instruction: Instruction,
                value: u8,
            ) -> bool {
                let (witness, limit) = (state.witness(), duration(WAIT_LIMIT));
                let timer = witness.timer_set(|| ctx.now(), WAIT_LIMIT);

                let (mut waiting, woken) = if let Instruction::Until(place) = instruction {
                    (node.until(limit, move |node| node.get(place) != value).boxed_local(), Feature::WokenWaiter)
                } else {
                    let differs = move |entry: Option<&u8>| entry.copied().unwrap_or_default() != value;
                    (node.until_entry(limit, |node| &node.stored, KEY, differs).boxed_local(), Feature::WokenWatcher)
                };

                let has_to_wait = poll_immediate(&mut waiting).await.is_none();
                if has_to_wait && !waiting.await {
                    witness.timer_fired(timer);
                    witness.note(Feature::WaitTimeout);
                    return false;
                }

                if has_to_wait {
                    witness.note(woken);
                }
                witness.timer_cancelled(timer);
                true
            }
        }
    };
}

version!(old, 1);
version!(new, 2, 1h);
