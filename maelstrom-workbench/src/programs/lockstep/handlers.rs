//! Collects the handlers that the processes of a run report as not having run yet.

use std::{cell::RefCell, collections::BTreeSet, process::Command, rc::Rc};

use maelstrom::driver_api::DeclaredHandler;
use maelstrom_check::__private::shortened_with_size;

use super::MAX_EXCERPT;
use crate::{
    base::terminal::harmless_line,
    harness::handler_coverage::HandlerCoverage,
    programs::process::{NodeProgram, Programs},
};

/// The maximum size of the list of a program's handlers, in bytes. A search keeps it, and prints it.
const MAX_LIST_BYTES: usize = 1 << 20;

/// The handlers that have not run, for each process that has started, with the name of its program.
#[derive(Clone, Default)]
pub(in crate::programs) struct ProgramHandlers(Rc<RefCell<Vec<(String, ProcessHandlers)>>>);

/// The handlers that a process has not run, according to its latest `unrun` answer.
#[derive(Clone)]
pub(in crate::programs) struct ProcessHandlers(Rc<RefCell<BTreeSet<DeclaredHandler>>>);

impl ProgramHandlers {
    /// Asks a process that is about to start for its handlers.
    pub(super) fn ask(&self, program: &NodeProgram, command: &mut Command) -> ProcessHandlers {
        command.env("MAELSTROM_LOCKSTEP_HANDLERS", "1");

        let not_known = DeclaredHandler { part: String::new(), method: None };
        let handlers = ProcessHandlers(Rc::new(RefCell::new([not_known].into())));
        self.0.borrow_mut().push((program.name(), handlers.clone()));
        handlers
    }

    pub(super) fn coverage(&self, programs: &Programs) -> HandlerCoverage {
        let mut coverage = HandlerCoverage::default();

        for program in programs.layout().versions.values().flatten() {
            coverage.add_type(program, None);
        }
        for (program, handlers) in self.0.borrow().iter() {
            coverage.add_type(program, Some(&handlers.0.borrow()));
        }
        coverage
    }
}

impl ProcessHandlers {
    /// Replaces the list with the JSON of an `unrun` answer. Returns `None` if that is not a valid list of handlers.
    pub(super) fn read(&self, json: &str) -> Option<()> {
        if json.len() > MAX_LIST_BYTES {
            return None;
        }
        let pairs: Vec<(String, Option<String>)> = serde_json::from_str(json).ok()?;

        let printable = |name: &str| harmless_line(&shortened_with_size(name, MAX_EXCERPT));
        let handlers = pairs.iter().map(|(part, method)| DeclaredHandler {
            part: printable(part),
            method: method.as_deref().map(|method| printable(method).into()),
        });
        self.0.replace(handlers.collect());
        Some(())
    }
}
