//! Trait bounds that customise rustc's error for a call of a method that does not exist. No type satisfies
//! them. They are exported from `__private`.

#![allow(missing_docs, reason = "each has its text in its attribute")]

macro_rules! advice {
    ($($name:ident { message: $message:literal, notes: [$($note:literal),+ $(,)?] })+) => {$(
        #[diagnostic::on_unimplemented(message = $message, label = "no such method", $(note = $note),+)]
        pub trait $name {
            /// The result of the call. Since rustc can't resolve it, what follows the call causes no further errors.
            type Output;
        }
    )+};
}

advice! {
    DeclaresMessage {
        message: "the node has no message of this name",
        notes: [
            "declare its handler with `#[rpc]` or `#[message]`",
            "if that handler is in a module, list the module in `#[maelstrom::node(handlers(…))]`",
            "if it belongs to a part or a protocol, call that first, as in `ctx.peer(id).detector().ping()`",
            "for a node of another type, write `ctx.peer_as::<Other>(id)`",
        ]
    }

    AnnotatesMethod {
        message: "this method of the node is not a message handler",
        notes: ["annotate the method with `#[rpc]`, or with `#[message]` if it has no reply"]
    }

    SendsEvent {
        message: "an event or a timer runs only on its own node",
        notes: ["to send it to another node, annotate the method with `#[message]`"]
    }

    SendsWithoutClient {
        message: "a message is sent through a client, not through the context",
        notes: ["call this method on `ctx.peer(id)`, or on `ctx.peers(ids)` for several nodes"]
    }

    CallsWithoutNode {
        message: "this is a method of the node, not of its `Handle`",
        notes: [
            "call it within `node.with(|node| …)`",
            "if the method takes the `Handle` itself, write `Self::method(node, …)`",
        ]
    }
}
