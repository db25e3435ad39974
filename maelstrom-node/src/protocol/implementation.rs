//! The checks, while a node is compiled, of what the types of a protocol's trait do not say.

use super::generated::Declares;
use crate::{
    description::declared::Handled,
    part::text::{Text, is_equal},
};

/// Fails if a method with these parameters cannot implement the one of its name in the protocol `P`.
#[track_caller]
pub const fn check_method<P: Declares + ?Sized>(method: &str, is_async: bool, parameters: &[&str]) {
    // rustc reports a method that the protocol lacks.
    let Some(handled) = find(P::DECLARED.handled, method) else { return };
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

const fn find(all: &'static [Handled], method: &str) -> Option<&'static Handled> {
    let mut i = 0;
    while i < all.len() {
        if is_equal(all[i].method, method) {
            return Some(&all[i]);
        }
        i += 1;
    }
    None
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
