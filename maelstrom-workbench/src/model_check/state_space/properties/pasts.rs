//! The table of *pasts*: the memories and the client history that properties see besides the nodes.

use std::{rc::Rc, sync::Arc};

use crate::{
    harness::{properties::Memory, record::Run},
    model_check::{
        hashing::{Digest, FastMap},
        ids::{MessageId, PastId},
        violation::Defect,
    },
};

/// All known pasts. Unless a property sees the whole cluster, only violations add to them.
pub(crate) struct Pasts {
    /// The past of the initial state comes first.
    all: Vec<Past>,
    ids: FastMap<Digest, PastId>,
}

#[derive(Clone, Default)]
pub(super) struct Past {
    pub(super) memories: Vec<Memory>,
    /// The requests and replies of clients, in the order of the replies. A history need not keep that order.
    pub(super) events: Rc<[MessageId]>,
    /// The requests and replies of `events`, as the operations of a run.
    pub(super) run: Rc<Run>,
    pub(super) violation: Option<Defect>,
    /// The assumption that has ended the trace.
    pub(super) broken_assumption: Option<Arc<str>>,
}

impl Pasts {
    pub(super) fn new(memories: Vec<Memory>) -> Self {
        let first = Past { memories, ..Past::default() };
        Self { ids: FastMap::from_iter([(first.digest(), PastId::default())]), all: vec![first] }
    }

    #[inline]
    pub(super) fn get(&self, id: PastId) -> &Past {
        &self.all[id.index()]
    }

    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    /// Forgets the pasts that an uncached run has added.
    pub(crate) fn truncate(&mut self, len: usize) {
        for past in self.all.drain(len..) {
            self.ids.remove(&past.digest());
        }
    }

    pub(super) fn intern(&mut self, past: Past) -> PastId {
        *self.ids.entry(past.digest()).or_insert_with(|| {
            self.all.push(past);
            PastId::new(self.all.len() - 1)
        })
    }
}

impl Past {
    fn digest(&self) -> Digest {
        let violation = self.violation.as_ref().map(ToString::to_string);
        Digest::of((&self.memories, &self.events, violation, &self.broken_assumption))
    }
}
