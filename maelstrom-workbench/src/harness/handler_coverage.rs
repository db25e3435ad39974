//! Handler coverage: finds the handlers that never ran, in one run or in all runs of a search.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::driver_api::DeclaredHandler;
use maelstrom_check::__private::format::list;

/// Which handlers no message, event or timer has reached, for each type of node or each program.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct HandlerCoverage {
    /// By the name of the type or the program. `None` if no node has started as that.
    unrun: BTreeMap<String, Option<BTreeSet<DeclaredHandler>>>,
}

impl HandlerCoverage {
    /// Adds that nodes of a type have run all handlers but these. `None` only adds that the test has such a type.
    pub(crate) fn add_type(&mut self, name: &str, unrun: Option<&BTreeSet<DeclaredHandler>>) {
        match (self.unrun.get_mut(name), unrun) {
            (Some(Some(so_far)), Some(unrun)) => so_far.retain(|handler| unrun.contains(handler)),
            (Some(_), None) => {}
            _ => drop(self.unrun.insert(name.to_owned(), unrun.cloned())),
        }
    }

    /// Adds another run. The order of runs makes no difference.
    pub(crate) fn add(&mut self, run: &Self) {
        for (name, unrun) in &run.unrun {
            self.add_type(name, unrun.as_ref());
        }
    }

    /// Returns `Type::method` or `Type::part.method` for each handler that is not known to have run, with `*` for all.
    pub(crate) fn unrun(&self) -> Vec<String> {
        let mut names = Vec::new();

        for (name, unrun) in &self.unrun {
            match unrun {
                Some(unrun) => names.extend(unrun.iter().map(|handler| format!("{name}::{}", path(handler)))),
                None => names.push(format!("{name}::*")),
            }
        }
        names
    }

    /// Returns `method` or `part.method` for each handler that has not run in a type that has started.
    pub(crate) fn unrun_methods(&self) -> impl Iterator<Item = String> {
        self.unrun.values().flatten().flatten().map(path)
    }

    /// Returns a line for each thing that was not covered or is not known, or else one that says that all handlers ran.
    pub(crate) fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (name, unrun) in &self.unrun {
            match unrun {
                Some(unrun) => lines.extend(describe(name, unrun)),
                None => lines.push(format!("no node ever started as `{name}`")),
            }
        }

        if self.unrun.is_empty() {
            lines.push("the handlers are not known".to_owned());
        } else if lines.is_empty() {
            lines.push("every handler ran".to_owned());
        }
        lines
    }
}

fn describe(name: &str, unrun: &BTreeSet<DeclaredHandler>) -> Vec<String> {
    let mut lines = Vec::new();
    let (known, unknown): (Vec<_>, Vec<_>) = unrun.iter().partition(|handler| handler.method.is_some());

    if !known.is_empty() {
        let paths: Vec<String> = known.iter().map(|handler| format!("`{}`", path(handler))).collect();
        lines.push(format!("handlers of `{name}` that never ran: {}", list(&paths, "and")));
    }

    lines.extend(unknown.iter().map(|handler| match fields(handler).as_str() {
        "" => format!("the handlers of `{name}` are not known"),
        part => format!("the handlers of the part `{part}` of `{name}` are not known"),
    }));
    lines
}

/// `method`, or `outer.inner.method` in a part of a part.
fn path(handler: &DeclaredHandler) -> String {
    let method = handler.method.as_deref().unwrap_or("*");
    if handler.part.is_empty() { method.to_owned() } else { format!("{}.{method}", fields(handler)) }
}

fn fields(handler: &DeclaredHandler) -> String {
    handler.part.replace('/', ".")
}
