//! Trait bounds that make rustc compare the types of a node's method with those in its protocol, and report a
//! mismatch in the user's terms.

#![allow(missing_docs, reason = "only generated code uses it")]

use std::marker::PhantomData;

/// A protocol whose method with this number takes the tuple `A`, and returns `R`.
pub trait Signature<const METHOD: u64, A, R> {}

/// A wrapper of `Signature` for use in bounds, which keeps rustc from listing all signatures in an error. Generated code can't
/// use the attribute for that itself, since it may be under `no_implicit_prelude`.
#[diagnostic::on_unimplemented(
    message = "the protocol has no method of this name",
    label = "correct the name, or move the method to the node's own block"
)]
pub trait HasMethod<const METHOD: u64, A, R> {}

#[diagnostic::do_not_recommend]
impl<P: Signature<METHOD, A, R> + ?Sized, const METHOD: u64, A, R> HasMethod<METHOD, A, R> for P {}

#[diagnostic::on_unimplemented(
    message = "this method takes `{Self}`, but the protocol declares `{A}`",
    label = "give it the protocol's parameters"
)]
pub trait SameParameters<A> {}

#[diagnostic::do_not_recommend]
impl<A> SameParameters<A> for A {}

#[diagnostic::on_unimplemented(
    message = "this method returns `{Self}`, but the protocol declares `{R}`",
    label = "return `{R}`"
)]
pub trait SameReturnType<R> {}

#[diagnostic::do_not_recommend]
impl<R> SameReturnType<R> for R {}

#[expect(missing_debug_implementations, reason = "it is never kept")]
pub struct Declared<A, R>(PhantomData<(A, R)>);

impl<A, R> Declared<A, R> {
    pub fn require<Parameters: SameParameters<A>, Returned: SameReturnType<R>>(self) {}
}

/// Returns a marker with the parameter types `A` and the return type `R` of the protocol's method `METHOD`. rustc infers both,
/// since a protocol has one signature for each method number.
pub fn declared<P: HasMethod<METHOD, A, R> + ?Sized, const METHOD: u64, A, R>() -> Declared<A, R> {
    Declared(PhantomData)
}
