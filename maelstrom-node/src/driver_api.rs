//! The internal engine API for this project's own drivers: the workbench, replication, the host, tokio and
//! interception.
//!
//! **This module is outside the promise of stability.** Any release may change or remove what is in it. Our crates can rely on it,
//! because they depend on each other's exact versions. A driver of your own needs only [`engine`](crate::engine), which is stable. If you
//! use this module too, pin the exact version of `maelstrom`.
//!
//! # How an engine is driven
//!
//! An *engine* runs one node, and has no input, output or clock of its own. Its *driver* supplies all three:
//!
//! 1. It makes the engine from the node's configuration and [`EngineOptions`](crate::engine::EngineOptions), which have the seed and the stored data.
//! 2. It passes in each line of input with the time. The first is Maelstrom's `init`.
//! 3. When the engine's deadline comes before the next line, it advances the engine to that time.
//! 4. After each of these steps it takes the [`Output`](crate::engine::Output). It makes the records durable, and only then sends the messages.
//!
//! [`AnyEngine`] is an [`Engine`](crate::engine::Engine) without the type of its node, so a driver that uses it is compiled once.
//!
//! ```
//! use std::time::Duration;
//! use maelstrom::{
//!     driver_api::{AnyEngine, UnstartedNode},
//!     engine::{EngineOptions, Output},
//!     storage::Snapshot,
//! };
//!
//! #[derive(Default)]
//! struct Clock { ticks: maelstrom::Durable<u64> }
//!
//! #[maelstrom::node(atomic, durable(ticks))]
//! impl Clock {
//!     #[every(1s)]
//!     fn tick(&mut self) { *self.ticks += 1; }
//! }
//!
//! let mut engine = AnyEngine::new(UnstartedNode::new::<Clock>(()), EngineOptions::new(7));
//! let (mut output, mut disk, mut sent) = (Output::default(), Snapshot::default(), Vec::new());
//! let mut finish_step = |engine: &mut AnyEngine| {
//!     engine.take_output(&mut output);
//!     disk.apply(&output.writes);
//!     sent.extend(output.messages().map(|(_, line)| line.to_owned()));
//! };
//!
//! let init = r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#;
//! engine.receive_str(Duration::ZERO, init);
//! finish_step(&mut engine);
//!
//! let deadline = engine.deadline().expect("the timer is set");
//! engine.advance(deadline);
//! finish_step(&mut engine);
//!
//! assert!(sent[0].contains("init_ok"));
//! assert!(!disk.is_empty());
//! ```
//!
//! # Names by job
//!
//! | Job | Used by | Names |
//! | --- | --- | --- |
//! | run a node of any type | all | [`AnyEngine`], [`UnstartedNode`], [`untyped`], [`untyped_mut`], [`NoConfig`], [`startup_time`] |
//! | learn what a node declares | workbench, replication | [`Messages`], [`declared`], [`parameters`] |
//! | check a node in a test | workbench | [`TestOptions`], [`CheckedRules`], [`Rule`], [`collect_values`], [`notice`], [`dropped`], [`restart`] |
//! | record what handlers have done | workbench | [`RanHandler`], [`UnrunHandlers`], [`DeclaredHandler`], [`RunEvidence`], [`Evidence`], [`Fact`], [`Ending`], [`StatusWatch`] |
//! | recognise equal states | model checker | [`StateHash`], [`RuntimeHashes`], [`StepUses`], [`skip_backoffs`], [`may_know_clients`] |
//! | run a model or a client as a node | workbench | [`Circumstance`], [`read_circumstance`], [`has_read_sender`], [`awaits_reply`], [`Patience`], [`RAW_VALUE`] |
//! | read and replace stored data | workbench, host | [`stored`], [`stored_beside_fields`], [`restore`], [`stored_versions`], [`DurableTexts`], [`tables`] |
//! | pass on users' JSON without parsing it | all | [`RawJson`], [`OwnedJson`] |
//! | run a node within another | replication | [`wrapper`] |
//! | serve clients, and supervise a program | host, `run` | [`http`], [`once`], [`activity_file`] |
//! | intercept clocks and entropy | `maelstrom-deterministic` | [`Interception`], [`NodeThreads`], [`Surroundings`], [`configured_by`], [`run_intercepted`] |
//! | embed another async runtime | `maelstrom-tokio` | [`Embedded`], [`EmbeddedRuntime`], [`TokioLimitation`], [`own_context`], [`is_same_node`] |
//! | find steps that block or hang | workbench | [`Stopwatch`], [`BlockingHandler`], [`own_time`], [`SLOW_DISK_WORDS`] |
//! | read `/proc` | workbench, `run`, `maelstrom-deterministic` | [`proc_fs`] |
//! | handle panics and signals | workbench, host, `maelstrom-tokio` | [`first_panic`], [`PanicSites`], [`is_silenced`], `ignored_signals` (on Unix) |
//! | compile gossip outside this crate | the tests of gossip | [`steps`] |

pub use crate::{
    base::{
        logging::{inherited::is_silenced, panic_sites::PanicSites},
        wire::{OwnedJson, RAW_VALUE, RawJson},
    },
    drivers::program::{SLOW_DISK_WORDS, activity_file, run_intercepted},
    engine::{
        any_engine::AnyEngine,
        enter::interception::{Interception, NodeThreads, Surroundings, configured_by},
        options::TestOptions,
        probes::{
            inspection::{
                awaits_reply, has_read_sender, may_know_clients, read_circumstance, restore, stored,
                stored_beside_fields, untyped, untyped_mut,
            },
            observation::{RuntimeHashes, StateHash, skip_backoffs},
            status::StatusWatch,
            stopwatch::{BlockingHandler, Stopwatch},
        },
    },
    node::{
        any_node::UnstartedNode,
        checks::collect_values,
        client::Patience,
        context::{is_same_node, own_context},
        definition::NoConfig,
        durable::version::stored_versions,
        part::Messages,
    },
    shared_state::{
        cluster_startup::startup_time,
        embedded::{Embedded, EmbeddedRuntime},
        log::RanHandler,
        observed::{
            Circumstance, DeclaredHandler, UnrunHandlers,
            evidence::{Ending, Evidence, Fact, RunEvidence},
            observation::StepUses,
            rules::{CheckedRules, Rule},
        },
        tokio_limitation::TokioLimitation,
    },
    storage::durable_texts::DurableTexts,
};

/// The signatures of a node's handlers, as its annotations declare them.
pub mod declared {
    pub use crate::node::description::declared::{Presence, Signature};
}

/// The messages that clients can send, and the types of their parameters. A derived load is made from them.
pub mod parameters {
    pub use crate::node::description::parameters::{ClientMessage, HandlerNames, Input, Parameter};
}

/// Out-of-band facts about a node that a test needs, and that no message shows. [`TestOptions::notices`]
/// enables them.
pub mod notice {
    pub use crate::shared_state::observed::notice::{DataName, Notice, Ownership, TimerChange};
}

/// The log lines with which the runtime reports a message that it has dropped.
pub mod dropped {
    pub use crate::shared_state::dropped::{BEGINNINGS, LOST_ACKNOWLEDGEMENT};
}

/// The comparison of a node with a copy that is restarted from its storage.
pub mod restart {
    pub use crate::{
        engine::probes::restart::RestartPoint,
        node::{
            checks::same_data::{is_same_data, shown},
            durable::inspection::Address,
        },
    };
}

/// The durable fields in stored data that no node is running on, for `export` and `import` of `maelstrom-host`.
pub mod tables {
    pub use crate::{
        drivers::program::import_check::{CHECK, DESCRIBE, REPORT_PREFIX, VARIABLE},
        node::durable::offline::{
            StoredField, declare_fields, is_of_catalog, needs_conversion, running_time, stored_fields,
        },
        storage::members::{KEY_ROOT, Member, VALUE_ROOT, for_each_member},
    };
}

/// The API for running a node within another node, as `Replicated` does, and the names that both nodes share
/// with a host.
///
/// The wrapper is the driver of that engine. It gets its own context from [`outer`](wrapper::outer), and the options of the inner engine from
/// [`inner_options`](wrapper::inner_options).
pub mod wrapper {
    pub use crate::engine::hosting::wrapper::{
        ATOMIC, Chunks, Deployment, FIELDS, FROM_HANDLER, METRICS, Names, Nested, OPENAPI, Outer, PROBES,
        REPLICATED, REPLICATION_PREFIX, StoredData, TYPES, Versions, awaited_receivers, awaits_reply, call,
        chunks, deployment, halt, handled_types, inner_jumps, inner_options, inner_unix_time, is_reliable,
        mark_handler_error, nested_snapshot, nested_version, notify, outer, part_bytes, pass_on,
        pending_bytes, program_fields, program_versions, raw_batch, read_directory, refuse_client,
        refuse_marked, refuse_reliable, reply, stored, undelivered, unused_bytes, version_set_by,
        wake_at_jumps, warn,
    };
    pub use crate::{
        engine::hosting::copies::{keep_copy, take_wanted_copy},
        node::durable::catalog::versions_set_by,
        storage::kept_copies::{COPIED_CLUSTER, CopyOutcome, KeptCopy, kept_copies},
    };
}

/// The mapping between HTTP requests and messages, which `run` and the hosts' gateway share. Each has its own
/// server.
pub mod http {
    pub use crate::{
        delivery::http::{
            Answer, BadCall, Fields, HTTP_MARK, MAX_BODY, OPENAPI_PATH, Source, check_fields, check_key_of,
            field, idempotency_key, percent_decoded, request_members, split_target,
        },
        drivers::program::{OPENAPI_MARK, UNFINISHED_OPENAPI},
    };
}

/// Idempotency keys, with which a request takes effect at most once.
pub mod once {
    pub use crate::{
        delivery::idempotency::{
            KEYED, Key, MAX_RETRIES_PER_KEY, REFUSALS, RETRY_TIME, Session, Sessions, delays,
        },
        node::participant::set_call_defaults,
    };
}

/// Measurements of time that leave out the delays of a busy machine.
pub mod own_time {
    pub use crate::base::own_time::{
        Activity, Helper, Scheduling, Wait, WorkTime, process_cpu_time, thread_cpu_time,
    };
}

/// The text files of Linux's `/proc`, which need not be valid UTF-8.
pub mod proc_fs {
    pub use crate::base::proc_fs::{read, stat_fields};
}

/// The first panic of a thread, which tokio would otherwise hide. Each panic hook has to [`note`](first_panic::note) its panic.
pub mod first_panic {
    pub use crate::base::first_panic::{NotedPanic, note, take};
}

/// The signals that this program was started to ignore.
#[cfg(unix)]
pub mod ignored_signals {
    pub use crate::base::ignored_signals::is_ignored;
}

/// The runtime functions that gossip needs beyond the public API. The workbench's tests compile a copy of
/// gossip outside this crate.
pub mod steps {
    use std::collections::BTreeSet;

    use super::notice::{DataName, Notice, Ownership};
    use crate::node::{context::Context, definition::Node, part::MergeFields};
    pub use crate::{
        base::wire::refuse_reserved_key,
        node::{context::in_next_step, part::UnstartedGossip},
        storage::{
            erasure::Unwritable,
            unknown_fields::{
                Comparison, Declaration, Defaults, RoundTrip, Schema, Unknown, UnknownKind, round_trip,
            },
        },
    };

    /// Returns whether the node is in a start that raises a version.
    #[doc(alias = "is_migrating")]
    pub fn is_converting<N: Node>(ctx: &Context<N>) -> bool {
        ctx.runtime().store.raises_version.get()
    }

    /// Notes that a change of the value with this id is refused, because it would erase what only another program knows. A reliable
    /// message then stays with its sender.
    pub fn note_refused_erasure<N: Node>(ctx: &Context<N>, value: u64) {
        ctx.runtime().store.refused_writes.last.set(Some(value));
    }

    /// Tells the runtime which of the values whose change has stopped the node before are still unwritable.
    pub fn confirm_unwritable<N: Node>(ctx: &Context<N>, is_unwritable: &dyn Fn(u64) -> bool) {
        ctx.runtime().store.refused_writes.confirm(is_unwritable);
    }

    /// Tells the start which fields the `Merge` structs of this part have, and which other fields have stored deltas.
    pub fn declare_merge_fields<N: Node>(ctx: &Context<N>, declared: Vec<String>, unknown: BTreeSet<String>) {
        let fields = MergeFields { part: ctx.any.storage_name().to_owned(), declared, unknown };
        ctx.any.whole().durable.merge_fields.borrow_mut().push(fields);
    }

    /// Reports the values of a gossiped field that this program can't overwrite.
    pub fn note_unwritable<N: Node>(ctx: &Context<N>, field: Unwritable) {
        ctx.runtime().store.with_unwritable(ctx.any.storage_name(), "", |noted| *noted = field);
    }

    /// Notes that the running handler has had an effect.
    pub fn note_effect<N: Node>(ctx: &Context<N>) {
        ctx.runtime().note_effect();
    }

    /// Tells a test that a later version may leave the data of this part behind.
    pub fn mark_data_disposable<N: Node>(ctx: &Context<N>) {
        let name = DataName::new(ctx.any.storage_name(), None);
        ctx.runtime().notify(Notice::Data(name, Ownership::Claimed));
    }
}
