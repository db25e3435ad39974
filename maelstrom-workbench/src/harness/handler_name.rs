//! The names of the handlers that have run in a step.

use maelstrom::driver_api::RanHandler;
use smol_str::{SmolStr, format_smolstr};

/// A handler that has run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HandlerName {
    kind: Kind,
    /// The handler's name as it appears in a sentence: `` the event `tick` ``.
    text: SmolStr,
}

/// See [`RanHandler`].
#[derive(Clone, Debug, PartialEq, Eq)]
enum Kind {
    Event { path: SmolStr },
    Named(SmolStr),
    Embedded,
}

impl HandlerName {
    pub(crate) fn of(handler: RanHandler<'_>) -> Self {
        let kind = match handler {
            RanHandler::Event { path, .. } => Kind::Event { path: path.into() },
            RanHandler::Named(name) => Kind::Named(name.into()),
            RanHandler::Embedded(_) => Kind::Embedded,
        };
        Self { kind, text: format_smolstr!("{handler:#}") }
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Returns its name, unless it is the handler of an event or a task of another runtime.
    pub(crate) fn plain_name(&self) -> Option<&str> {
        if let Kind::Named(name) = &self.kind { Some(name) } else { None }
    }

    fn is_task_of(&self, other: &Self) -> bool {
        matches!((&self.kind, &other.kind), (Kind::Named(name), Kind::Event { path }) if name == path)
    }
}

/// Names each handler once. An `async` handler of an event is also reported as the task that it starts.
pub(crate) fn without_tasks_of_events(handlers: &[HandlerName]) -> Vec<String> {
    let is_repeated = |handler: &&HandlerName| handlers.iter().any(|other| handler.is_task_of(other));
    handlers.iter().filter(|handler| !is_repeated(handler)).map(|handler| handler.text.to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_task_of_an_event_is_left_out_however_the_event_is_worded() {
        let handlers = [
            RanHandler::Named("tick"),
            RanHandler::Event { path: "tick", text: &"a tick" },
            RanHandler::Named("vote"),
            RanHandler::Event { path: "election.vote", text: &"the election's `vote`" },
        ];

        let names = without_tasks_of_events(&handlers.map(HandlerName::of));
        assert_eq!(names, ["a tick", "`vote`", "the election's `vote`"]);
    }
}
