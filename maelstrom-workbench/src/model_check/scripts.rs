//! Client scripts, and how they are sampled from a load or a workload.

use std::{pin::Pin, rc::Rc, time::Duration};

use maelstrom::{Context, testing::Participant as Caller};
use serde::de::IgnoredAny;

use super::ids::NodeIndex;
use crate::{
    base::random::{Stream, Streams},
    harness::{
        operation::Invocation,
        workload::{GeneratorContext, Next, Op, Workload, plain_request},
    },
    model_check::trace::{Origin, Sample},
    timed::backend::ScenarioError,
};

/// The number of sampled client scripts for each number of operations.
const SAMPLES: u64 = 100;
/// The total number of sampled scripts, if clients have sessions.
const SESSION_SAMPLES: u64 = 30;
/// The number of operations up to which scripts of every length are sampled.
const DENSELY_SAMPLED_OPERATIONS: usize = 8;
const MAX_SAMPLED_OPERATIONS: usize = 128;
/// The number of clients that share the operations of a sample.
const SAMPLED_CLIENTS: usize = 2;

/// The context in which all operations are generated. It is that of a single client, so that they use the same keys. `compat` is
/// off, since with it that client might only read.
pub(super) const CONTEXT: GeneratorContext =
    GeneratorContext { worker: 0, process: 0, nodes: 1, concurrency: 1, compat: false };

/// The scripts of all clients in one search.
#[derive(Clone, Default)]
pub(crate) struct Scripts {
    pub(crate) clients: Vec<Script>,
    /// What a trace has to record for a replay to have these clients.
    pub(crate) origin: Option<Origin>,
}

/// What one client does.
#[derive(Clone)]
pub(crate) enum Script {
    Scenario(StartScript),
    /// Calls in the node's own types, from a load.
    Calls(StartScript),
    /// Operations of a workload, each after the reply to the one before.
    Operations(Rc<[ScriptedOperation]>),
}

/// The part of a test that a script comes from.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ScriptKind {
    Scenario,
    /// The test's load, or the operations of a workload.
    Load,
}

type StartScript = Rc<dyn Fn(Context<Caller>) -> ScriptFuture>;

pub(crate) type ScriptFuture = Pin<Box<dyn Future<Output = Result<(), ScenarioError>>>>;

#[derive(PartialEq)]
pub(crate) struct ScriptedOperation {
    node: NodeIndex,
    invocation: Invocation,
}

impl Scripts {
    /// Returns a workload's scripts for these origins, without samples that repeat an earlier one.
    pub(super) fn of_workload(workload: &dyn Workload, nodes: &[NodeIndex], origins: &[Origin]) -> Vec<Self> {
        let mut seen: Vec<Vec<_>> = Vec::new();
        let mut all = Vec::new();

        for &origin in origins {
            // What a session sends depends on its replies, so those operations are chosen during the search.
            let (Origin::Sample(sample), None) = (origin, workload.session()) else {
                all.push(Self { clients: Vec::new(), origin: Some(origin) });
                continue;
            };
            let clients = sample.operations_of_clients(workload, nodes);

            // Two samples are equivalent if they differ only in which of the two clients has which script.
            if seen.iter().any(|known| *known == clients || known.iter().rev().eq(&clients)) {
                continue;
            }
            seen.push(clients.clone());

            let clients = clients.into_iter().map(Script::Operations).collect();
            all.push(Self { clients, origin: Some(origin) });
        }
        all
    }
}

impl Script {
    pub(super) fn is_scenario(&self) -> bool {
        matches!(self, Self::Scenario(_))
    }

    pub(super) fn kind(&self) -> ScriptKind {
        if self.is_scenario() { ScriptKind::Scenario } else { ScriptKind::Load }
    }

    pub(super) fn start(&self, ctx: Context<Caller>) -> ScriptFuture {
        let operations = match self {
            Self::Scenario(start) | Self::Calls(start) => return start(ctx),
            Self::Operations(operations) => Rc::clone(operations),
        };

        Box::pin(async move {
            for ScriptedOperation { node, invocation } in &*operations {
                let node = &ctx.node_ids()[node.index()];
                // The reply is read when the history is recorded.
                let _ = ctx.rpc::<IgnoredAny, _>(node, &invocation.request.to_map()).await;
            }
            Ok(())
        })
    }

    /// Returns the workload's operation for the script's request at this position.
    pub(super) fn operation(&self, position: usize) -> Option<&Op> {
        match self {
            Self::Scenario(_) | Self::Calls(_) => None,
            Self::Operations(operations) => Some(&operations.get(position)?.invocation.op),
        }
    }
}

impl ScriptKind {
    /// Explains to the user why a script that waits for time can't be checked.
    pub(super) fn why_blocked(self) -> &'static str {
        match self {
            Self::Load => {
                "a call of the load pauses before a retry after an error, so it can't be model checked: remove its \
                 `retries`. The search tries further calls by itself, up to `Bounds::operations`"
            }
            Self::Scenario => {
                "a scenario waits for something else than a reply, so it can't be model checked: remove `sleep`, \
                 `retries` and faults. Time is up to the search, and `Bounds` allow timers, kills and losses"
            }
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Scenario => "scenario",
            Self::Load => "load",
        }
    }
}

impl Sample {
    /// Returns all samples up to a number of operations, the smallest first.
    pub(super) fn up_to(max_operations: usize) -> Vec<Self> {
        let of_size = |operations| (0..SAMPLES).map(move |seed| Self { operations, seed });

        // Long scripts are for random walks, which need not have every length.
        let longest = max_operations.min(MAX_SAMPLED_OPERATIONS);
        let is_tried =
            |size: &usize| *size <= DENSELY_SAMPLED_OPERATIONS || size.is_power_of_two() || *size == longest;
        (1..=longest).filter(is_tried).flat_map(of_size).collect()
    }

    /// Returns the samples for clients with sessions. Each sample also covers its prefixes, with its operations sent to any
    /// nodes.
    pub(super) fn for_sessions(max_operations: usize) -> Vec<Self> {
        let operations = max_operations.min(MAX_SAMPLED_OPERATIONS);
        (0..SESSION_SAMPLES).map(|seed| Self { operations, seed }).collect()
    }

    /// Returns the operation at a position, for clients with sessions.
    pub(super) fn operation(self, workload: &dyn Workload, position: usize) -> Option<Op> {
        // A client that has not been used stands for one after a crash.
        let is_crash =
            |op: &Op| workload.session().is_some_and(|mut session| session.begin(op) == Next::Crash);

        let generated = generate(workload, self.stream(0)).take(2 * MAX_SAMPLED_OPERATIONS);
        generated
            .map(|invocation| invocation.op)
            .filter(|op| !is_crash(op))
            .take(self.operations)
            .nth(position)
    }

    /// Returns which of these nodes each client calls, in turn.
    pub(crate) fn nodes_of_clients(self, nodes: &[NodeIndex]) -> Vec<Vec<NodeIndex>> {
        let mut random = Streams::new(self.seed).stream("load");
        let mut clients = vec![Vec::new(); SAMPLED_CLIENTS];

        // If all that serve clients are spare nodes, only enumerated scripts reach them.
        if nodes.is_empty() {
            return clients;
        }

        for _ in 0..self.operations {
            let client = random.index(SAMPLED_CLIENTS);
            clients[client].push(random.one_of(nodes));
        }
        clients
    }

    /// Returns the stream from which a client draws its operations.
    pub(crate) fn stream(self, client: usize) -> Stream {
        Streams::new(self.seed).stream(&format!("client.{client}"))
    }

    fn operations_of_clients(
        self,
        workload: &dyn Workload,
        nodes: &[NodeIndex],
    ) -> Vec<Rc<[ScriptedOperation]>> {
        let mut invocations = generate(workload, self.stream(0));

        let script = |nodes: Vec<NodeIndex>| {
            let operations = nodes.into_iter().zip(&mut invocations);
            operations.map(|(node, invocation)| ScriptedOperation { node, invocation }).collect()
        };
        self.nodes_of_clients(nodes).into_iter().map(script).collect()
    }
}

/// Returns an endless sequence of a workload's operations.
pub(super) fn generate(workload: &dyn Workload, mut random: Stream) -> impl Iterator<Item = Invocation> {
    let mut generator = workload.generator();

    std::iter::repeat_with(move || {
        let (op, _) = plain_request(|| generator.next(&mut random, &CONTEXT, Duration::ZERO));
        Invocation::new(workload, op)
    })
}
