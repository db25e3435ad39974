//! The subscriber for the crate `tracing`.
//!
//! It is not built on the registry of `tracing-subscriber`, which closes a span's parent through the thread's current
//! subscriber. Here that may be another one by then, since this one is set only while a node runs.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fmt,
    rc::Rc,
    sync::{
        LazyLock, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};

use tracing_core::{
    Dispatch, Event, Field, LevelFilter, Metadata, Subscriber,
    dispatcher::{self, DefaultGuard},
    field::Visit,
    span::{Attributes, Current, Id, Record},
    subscriber::NoSubscriber,
};

use super::{
    filter::{DIRECTIVES, Filter},
    scope,
};

static FILTER: LazyLock<Filter<LevelFilter>> = LazyLock::new(|| Filter::new(&DIRECTIVES, LevelFilter::INFO));

/// The `tracing` subscriber for nodes, and a second instance that is never used. While only one subscriber exists, `tracing`
/// assumes that every thread has it, and permanently disables a call site that is first reached outside of a node.
static DISPATCHES: LazyLock<[Dispatch; 2]> =
    LazyLock::new(|| std::array::from_fn(|_| Dispatch::new(NodeSubscriber::default())));

thread_local! {
    /// The spans that this thread is in, the innermost last.
    static ENTERED: RefCell<Vec<Entered>> = const { RefCell::new(Vec::new()) };
}

#[derive(Default)]
struct NodeSubscriber {
    spans: Mutex<BTreeMap<u64, Span>>,
    last_id: AtomicU64,
}

struct Span {
    metadata: &'static Metadata<'static>,
    /// The [path](NodeSubscriber::path) of the span's parent.
    ancestors: String,
    fields: Fields,
    handles: usize,
}

struct Entered {
    span: Id,
    /// The node that entered the span. A task may stay in a span while it is suspended, but other nodes on
    /// the thread are not in that span.
    node: Option<NodeAddress>,
}

#[derive(PartialEq)]
struct NodeAddress(usize);

/// The names and values of an event or a span.
#[derive(Default)]
struct Fields(Vec<(&'static str, String)>);

/// Sets the subscriber of the process, unless it has one.
pub(super) fn install() {
    if is_missing() {
        // An error means that another thread of the user was faster.
        let _ = dispatcher::set_global_default(DISPATCHES[0].clone());
    }
}

/// Returns whether neither this thread nor the process has a subscriber.
pub(super) fn is_missing() -> bool {
    dispatcher::get_default(Dispatch::is::<NoSubscriber>)
}

pub(super) fn set_for_thread() -> DefaultGuard {
    dispatcher::set_default(&DISPATCHES[0])
}

impl NodeSubscriber {
    /// Locks the spans. Values are formatted before, because their `Debug` may emit events.
    fn spans(&self) -> MutexGuard<'_, BTreeMap<u64, Span>> {
        self.spans.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Describes a span and its ancestors: `election{term=3}: vote: `.
    fn path(&self, id: Option<Id>) -> String {
        let spans = self.spans();
        match id.and_then(|id| spans.get(&id.into_u64())) {
            None => String::new(),
            Some(span) if span.fields.0.is_empty() => format!("{}{}: ", span.ancestors, span.metadata.name()),
            Some(span) => format!("{}{}{{{}}}: ", span.ancestors, span.metadata.name(), span.fields),
        }
    }
}

impl Subscriber for NodeSubscriber {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        *metadata.level() <= FILTER.level(metadata.target())
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(FILTER.max_level())
    }

    fn event(&self, event: &Event<'_>) {
        let mut fields = Fields::default();
        event.record(&mut fields);

        let parent = if event.is_contextual() { innermost_span() } else { event.parent().cloned() };
        let path = self.path(parent);
        let metadata = event.metadata();
        scope::emit(format_args!("{} {path}{}: {fields}", metadata.level(), metadata.target()));
    }

    fn new_span(&self, attributes: &Attributes<'_>) -> Id {
        let mut fields = Fields::default();
        attributes.record(&mut fields);

        let parent = if attributes.is_contextual() { innermost_span() } else { attributes.parent().cloned() };
        let span = Span { metadata: attributes.metadata(), ancestors: self.path(parent), fields, handles: 1 };
        let id = self.last_id.fetch_add(1, Ordering::Relaxed) + 1;
        self.spans().insert(id, span);
        Id::from_u64(id)
    }

    fn record(&self, id: &Id, values: &Record<'_>) {
        let mut fields = Fields::default();
        values.record(&mut fields);

        if let Some(span) = self.spans().get_mut(&id.into_u64()) {
            span.fields.update(fields);
        }
    }

    fn record_follows_from(&self, _span: &Id, _follows: &Id) {}

    fn enter(&self, id: &Id) {
        with_entered(|entered| entered.push(Entered { span: id.clone(), node: current_node() }));
    }

    fn exit(&self, id: &Id) {
        with_entered(|entered| {
            if let Some(position) = entered.iter().rposition(|entry| entry.span == *id) {
                entered.remove(position);
            }
        });
    }

    fn current_span(&self) -> Current {
        let Some(id) = innermost_span() else { return Current::none() };
        self.spans().get(&id.into_u64()).map_or_else(Current::none, |span| Current::new(id, span.metadata))
    }

    fn clone_span(&self, id: &Id) -> Id {
        if let Some(span) = self.spans().get_mut(&id.into_u64()) {
            span.handles += 1;
        }
        id.clone()
    }

    fn try_close(&self, id: Id) -> bool {
        let mut spans = self.spans();
        let Some(span) = spans.get_mut(&id.into_u64()) else { return false };
        span.handles -= 1;

        let is_closed = span.handles == 0;
        if is_closed {
            spans.remove(&id.into_u64());
        }
        is_closed
    }
}

impl Fields {
    fn update(&mut self, newer: Self) {
        self.0.retain(|(name, _)| newer.0.iter().all(|(replaced, _)| replaced != name));
        self.0.extend(newer.0);
    }
}

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.0.push((field.name(), format!("{value:?}")));
    }
}

impl fmt::Display for Fields {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, (name, value)) in self.0.iter().enumerate() {
            let space = if i > 0 { " " } else { "" };
            match *name {
                "message" => write!(f, "{space}{value}")?,
                _ => write!(f, "{space}{name}={value}")?,
            }
        }
        Ok(())
    }
}

fn current_node() -> Option<NodeAddress> {
    scope::current().map(|node| NodeAddress(Rc::as_ptr(&node).addr()))
}

fn innermost_span() -> Option<Id> {
    let node = current_node();
    with_entered(|entered| entered.iter().rfind(|entry| entry.node == node).map(|entry| entry.span.clone()))?
}

/// Passes the stack of spans that this thread has entered to `work`. Returns `None` if the thread is ending.
fn with_entered<T>(work: impl FnOnce(&mut Vec<Entered>) -> T) -> Option<T> {
    ENTERED.try_with(|entered| work(&mut entered.borrow_mut())).ok()
}
