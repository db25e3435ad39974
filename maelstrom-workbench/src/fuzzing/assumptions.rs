//! Evaluates a test's assumptions for a node that the fuzzer calls without a cluster.

use std::{rc::Rc, sync::Arc, time::Duration};

use crate::{
    Value,
    base::history::{Kind, Operation, Process},
    harness::{
        properties::{ClusterSnapshot, Member, Memory, Monitor, Property},
        record::Run,
        schedule::Schedule,
    },
};

/// The state of the assumptions after the steps of a call sequence so far.
#[derive(Clone, Default)]
pub(super) struct Past {
    memories: Vec<Memory>,
    /// The history that the assumptions see. It has only the calls that have succeeded, since an assumption
    /// sees no others.
    run: Rc<Run>,
}

impl Past {
    pub(super) fn add_success(&mut self, node: &str, kind: &str, [request, reply]: [&Value; 2]) {
        let run = Rc::make_mut(&mut self.run);
        run.schedule = Schedule { nodes: vec![node.to_owned()], concurrency: 1, ..Schedule::default() };

        for (kind_of_entry, value) in [(Kind::Invoke, request), (Kind::Ok, reply)] {
            let entry =
                Operation::new(run.history.len(), 0, Process::Client(0), kind_of_entry, kind, value.clone());
            run.history.push(entry).expect("each call is completed before the next");
        }
    }

    /// Evaluates the assumptions. Returns the name of one that does not hold.
    pub(super) fn observe(
        &mut self,
        assumptions: &[Property],
        node: Member<'_>,
        time: Duration,
    ) -> Option<Arc<str>> {
        if assumptions.is_empty() {
            return None;
        }

        let mut monitor = Monitor::new(assumptions);
        self.memories.resize_with(assumptions.len(), Memory::default);

        let snapshot = ClusterSnapshot { members: &[node], time: Some(time), runs: &[&self.run] };
        let violation = monitor.observe_assumptions(&snapshot, &mut self.memories).err()?;

        // A run reports an assumption that panics.
        violation.assumption().cloned()
    }
}
