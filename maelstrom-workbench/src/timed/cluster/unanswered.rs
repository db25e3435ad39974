//! The requests of workers that have timed out, and that no later one of their type at their node has made up for.

use std::{collections::BTreeMap, time::Duration};

use super::clients::Worker;
use crate::{harness::workload::RequestBody, timed::config::ClusterOptions};

#[derive(Default)]
pub(super) struct Unanswered {
    /// By worker: its current request, with the node.
    current: Vec<Option<(usize, RequestBody)>>,
    /// By node and type.
    pub(super) last: BTreeMap<(usize, String), TimedOutRequest>,
}

pub(super) struct TimedOutRequest {
    pub(super) body: RequestBody,
    pub(super) timeout: Duration,
    /// The index of its operation in the history.
    pub(super) invocation: usize,
}

impl Unanswered {
    pub(super) fn requested(&mut self, worker: usize, node: usize, body: RequestBody) {
        if self.current.len() <= worker {
            self.current.resize_with(worker + 1, || None);
        }
        self.current[worker] = Some((node, body));
    }

    /// Notes the end of a worker's request, before the worker goes on.
    pub(super) fn ended(
        &mut self,
        number: usize,
        worker: &Worker<'_>,
        has_reply: bool,
        config: &ClusterOptions,
    ) {
        let Some((node, body)) = self.current.get_mut(number).and_then(Option::take) else { return };
        if has_reply && self.last.is_empty() {
            return;
        }

        let key = (node, worker.request_type(&body));
        if has_reply {
            self.last.remove(&key);
        } else {
            let request =
                TimedOutRequest { body, timeout: worker.timeout(config), invocation: worker.invocation };
            self.last.insert(key, request);
        }
    }
}
