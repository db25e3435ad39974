//! The handlers that the nodes of a run have not run yet, if they are in this process.

use std::{any::TypeId, cell::RefCell, collections::BTreeMap, rc::Rc};

use maelstrom::driver_api::UnrunHandlers;

use super::roles::{NodeType, Roles};
use crate::harness::handler_coverage::HandlerCoverage;

/// The handlers that have not run yet, for each node type that has started. All nodes of a type share one list, whatever their
/// role, and also after a restart.
#[derive(Clone, Default)]
pub(super) struct NodeHandlers(Rc<RefCell<BTreeMap<TypeId, UnrunHandlers>>>);

impl NodeHandlers {
    /// Returns the list for a node that is about to start.
    pub(super) fn of(&self, node_type: &NodeType) -> UnrunHandlers {
        self.0.borrow_mut().entry(node_type.id).or_insert_with(node_type.handlers).clone()
    }

    pub(super) fn coverage(&self, roles: &Roles) -> HandlerCoverage {
        let types = || roles.iter().flat_map(|role| &role.versions);
        let mut coverage = HandlerCoverage::default();

        for node_type in types() {
            // Versions are often types of one name in different modules.
            let is_ambiguous = types().any(|other| other.name == node_type.name && other.id != node_type.id);
            let name = if is_ambiguous { node_type.path } else { node_type.name };

            let unrun = self.0.borrow().get(&node_type.id).map(UnrunHandlers::to_vec);
            coverage.add_type(name, unrun.map(Vec::into_iter).map(Iterator::collect).as_ref());
        }
        coverage
    }
}
