//! Validation across methods: finds conflicts between handlers, and options that don't match the handlers
//! they name.

use proc_macro2::Ident;
use syn::{LitStr, ext::IdentExt};

use crate::{
    case::RenameAll,
    errors::Errors,
    model::{EventHandler, Handler, ListedProtocol, Message, Model, Part, PartKind, Stub},
};

/// An option of the node whose value names an event handler: `on_due` or `on_change`.
#[derive(Clone, Copy)]
pub(crate) enum EventOption {
    OnDue,
    OnChange,
}

impl EventOption {
    /// Returns an error if the option can't use an event with this signature.
    pub(crate) fn check(self, method: &Ident, is_async: bool, parameters: usize) -> syn::Result<()> {
        if is_async && matches!(self, Self::OnDue) {
            let message = format_args!(
                "a timer is removed together with its event's writes, so `{method}` can't be `async`: take `&mut self`, and wait in \
                 `ctx.spawn(…)`"
            );
            return Err(syn::Error::new(method.span(), message));
        }
        if parameters == 1 { Ok(()) } else { Err(self.missing_event(method)) }
    }

    pub(crate) fn missing_event(self, method: &Ident) -> syn::Error {
        let (need, parameter) = match self {
            Self::OnDue => ("`on_due` needs an event that takes the timer's key", "key: …"),
            Self::OnChange => ("`on_change` needs an event with one parameter", "deltas: Vec<…>"),
        };
        syn::Error::new(method.span(), format_args!("{need}: `#[event] fn {method}(&mut self, {parameter})`"))
    }
}

/// Adds a handler to the model, unless it conflicts with another. Returns whether it was added.
pub(crate) fn push_handler(model: &mut Model, handler: Handler, errors: &mut Errors) -> bool {
    let has_same_name = |other: &Handler| {
        other.callee.method == handler.callee.method && other.callee.has_same_cfg(&handler.callee)
    };
    if !handler.is_alias && model.handlers.iter().any(has_same_name) {
        // rustc reports duplicate methods.
        return false;
    }
    let errors_before = errors.len();
    for other in &model.handlers {
        if other.callee.excludes(&handler.callee) {
            continue;
        }
        let kind = handler.message.wire.value();
        if other.message.wire.value() == kind {
            let message = format!(
                "`{kind}` has two handlers: remove one, rename its message with `name = \"…\"`, or give them different `cfg`s"
            );
            add_conflict(&other.message, &handler.message, &message, errors);
            continue;
        }
        for first in other.messages() {
            for second in handler.messages() {
                if let Some(message) = conflict(first, second) {
                    add_conflict(first, second, &message, errors);
                }
            }
        }
    }
    if let Some(reply) = &handler.reply
        && let Some(message) = conflict(&handler.message, reply)
    {
        errors.add_at(reply.wire.span(), message);
    }
    let is_valid = errors.len() == errors_before;
    if is_valid {
        model.handlers.push(handler);
    }
    is_valid
}

/// Returns the error if two messages cannot both be in the payload enum.
fn conflict(first: &Message, second: &Message) -> Option<String> {
    let (a, b, variant) = (first.wire.value(), second.wire.value(), &first.variant);
    if a == b && first.shape() != second.shape() {
        Some(format!("`{a}` is the type of two messages with different fields: rename one"))
    } else if a != b && first.variant == second.variant {
        Some(format!("`{a}` and `{b}` are both the variant `{variant}` of the payload: rename one"))
    } else {
        None
    }
}

fn add_conflict(first: &Message, second: &Message, message: &str, errors: &mut Errors) {
    errors.add_at(second.wire.span(), message);
    errors.add_at(first.wire.span(), format_args!("the first `{}` is here", first.wire.value()));
}

/// Adds a stub, unless the client has a method of this name.
pub(crate) fn push_stub(model: &mut Model, stub: Stub) {
    let exists = model.stubs.iter().any(|other| other.method == stub.method)
        || model.handlers.iter().any(|other| other.callee.method == stub.method);
    if !exists {
        model.stubs.push(stub);
    }
}

/// Adds an event handler, unless its name conflicts with that of another.
pub(crate) fn push_event(model: &mut Model, event: EventHandler, errors: &mut Errors) {
    let has_same_variant =
        |other: &&EventHandler| other.variant == event.variant && !other.callee.excludes(&event.callee);
    let Some(other) = model.events.iter().find(has_same_variant) else {
        model.events.push(event);
        return;
    };
    let (a, b) = (&other.callee.method, &event.callee.method);
    // rustc reports duplicate methods.
    if a != b {
        let variant = &event.variant;
        errors.add(
            b,
            format_args!("`{a}` and `{b}` are both the variant `{variant}` of the events: rename one"),
        );
    }
}

/// Adds a part, unless its name conflicts with that of another, or of a handler.
pub(crate) fn push_part(model: &mut Model, part: Part, errors: &mut Errors) {
    let Part { field, variant, .. } = &part;
    let has_client = part.gossip.is_none();
    let message = if model.parts.iter().any(|other| other.variant == *variant) {
        "is declared twice"
    } else if part.is_extended && model.parts.iter().any(|other| other.is_extended) {
        "would share its storage with the other one in `extends(…)`: move one to `parts(…)`"
    } else if has_client && model.handlers.iter().any(|handler| handler.callee.method == *field) {
        "is also a handler, and the client would have two methods of this name: rename one"
    } else if model.events.iter().any(|event| event.variant == *variant) {
        "is also an event, and both would be the same variant of the events: rename one"
    } else if let Some(other) = model.parts.iter().find(|other| share_storage(other, &part)) {
        &format!(
            "would share the name `{}`, and so its storage, with `{}`: change a name or a `rename`",
            part.name().unraw(),
            other.field
        )
    } else {
        model.parts.push(part);
        return;
    };
    errors.add(field, format_args!("the {} `{field}` {message}", part.noun()));
}

fn share_storage(first: &Part, second: &Part) -> bool {
    let are_nodes = first.kind == PartKind::Node && second.kind == PartKind::Node;
    are_nodes && first.name().unraw() == second.name().unraw()
}

/// Adds a protocol, unless the client has a method of its name.
pub(crate) fn push_protocol(model: &mut Model, protocol: ListedProtocol, errors: &mut Errors) {
    let name = &protocol.name;
    let of_handlers = model.handlers.iter().map(|handler| &handler.callee.method);
    let of_parts = model.parts.iter().map(|part| &part.field);
    let mut taken = of_handlers.chain(of_parts).chain(model.protocols.iter().map(|other| &other.name));

    if taken.any(|other| other == name) {
        let message = format_args!(
            "the client would have two methods `{name}`: name this one, as in `protocols(other: …)`"
        );
        errors.add(name, message);
    } else {
        model.protocols.push(protocol);
    }
}

/// Returns whether `method` is the only method with an annotation that a node may have only once. `first` is
/// the earlier method with that annotation, if any.
pub(crate) fn is_only(annotation: &str, first: Option<&Ident>, method: &Ident, errors: &mut Errors) -> bool {
    if let Some(first) = first {
        errors.add(
            method,
            format_args!("a node can have only one `#[{annotation}]`: remove this one or `{first}`"),
        );
        errors.add(first, format_args!("the first `#[{annotation}]` is here"));
    }
    first.is_none()
}

/// Reports each option that names a missing or unsuitable event, and removes such an `on_change` from the
/// model. If the node has modules, `link_modules` looks there for the events that the node's own block lacks.
pub(crate) fn event_options(model: &mut Model, errors: &mut Errors) {
    let mut unfit = Vec::new();

    for (option, method) in model.event_options() {
        let result = match model.event(method) {
            None if model.has_modules() => continue,
            None => Err(option.missing_event(method)),
            Some(event) => option.check(method, event.callee.is_async, event.fields.len()),
        };
        unfit.extend(result.is_err().then(|| method.clone()));

        // An invalid event has its own error.
        if model.event(method).is_none_or(|event| event.is_valid) {
            errors.add_result(result);
        }
    }

    for gossip in model.parts.iter_mut().filter_map(|part| part.gossip.as_mut()) {
        gossip.on_change.take_if(|method| unfit.contains(method));
    }
}

/// Reports a module without `rename_all` if its node's rule would change the name of one of these fields. The module's code is generated
/// before the node's rule is known, so it can't inherit that rule.
pub(crate) fn rename_all_of_module(model: &Model, module: &Ident, fields: &[LitStr], errors: &mut Errors) {
    let Some(RenameAll { rule, case, .. }) = &model.rename_all else { return };
    let Some(field) = fields.iter().find(|field| case.apply(&field.value()) != field.value()) else { return };

    let (written, renamed) = (field.value(), case.apply(&field.value()));
    let message = format_args!(
        "the module `{module}` lacks its node's `rename_all`, so this field would be `{written}` in messages, and not `{renamed}`: \
         write `#[maelstrom::handlers(rename_all = \"{rule}\")]` above its `impl`. To keep `{written}`, write `rename_all = \"snake_case\"` there"
    );
    errors.add(field, message);
}
