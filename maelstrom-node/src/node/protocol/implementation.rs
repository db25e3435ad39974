//! Compile-time checks of a protocol's implementation, for the rules that the trait's types can't express.

use super::generated::Declares;
use crate::node::{
    description::declared::Handled,
    part::text::{Text, contains, is_equal},
};

/// Fails if a method with these parameters cannot implement the one of its name in the protocol `P`.
#[track_caller]
pub const fn check_method<P: Declares + ?Sized>(method: &str, is_async: bool, parameters: &[&str]) {
    // rustc reports a method that the protocol lacks.
    let Some(handled) = P::DECLARED.with_method(method) else { return };
    let about = Text::new("`").push(method);

    if is_async && handled.is_reliable {
        let about = about.push("` is reliable, and its message is acknowledged in the same step: ");
        about.push("remove `async`, store what is left to do, and do that in `ctx.spawn(…)`").fail()
    }

    // Parameters of one type could be swapped unnoticed.
    let mut i = 0;
    while i < parameters.len() {
        if matches!(position(handled, parameters[i]), Some(declared) if declared != i) {
            let about =
                about.push("` has `").push(parameters[i]).push("` at another position in the protocol: ");
            about.push("use the protocol's order of parameters").fail()
        }
        i += 1;
    }
}

/// Fails unless these are all methods of the protocol `P`.
#[track_caller]
pub const fn check_complete<P: Declares + ?Sized>(methods: &[&str]) {
    let mut rest = P::DECLARED.handled;

    while let [handled, later @ ..] = rest {
        if !contains(methods, handled.method) {
            Text::new("the protocol also has `")
                .push(handled.method)
                .push("`: implement it in this block")
                .fail()
        }
        rest = later;
    }
}

/// Fails unless a `#[fallback]` can handle all messages of the protocol `P`.
#[track_caller]
pub const fn check_fallback<P: Declares + ?Sized>() {
    let mut rest = P::DECLARED.handled;

    while let [handled, later @ ..] = rest {
        if handled.reply.is_none() {
            let about = Text::new("a `#[fallback]` returns a reply, but `").push(handled.method);
            about.push("` has none: make it an `#[rpc]`, or move it to another protocol").fail()
        }
        rest = later;
    }
}

const fn position(handled: &Handled, parameter: &str) -> Option<usize> {
    let mut i = 0;
    while i < handled.message.fields.len() {
        if is_equal(handled.message.fields[i].ident, parameter) {
            return Some(i);
        }
        i += 1;
    }
    None
}
