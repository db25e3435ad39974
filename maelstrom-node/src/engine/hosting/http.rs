//! Refuses a request that has come over HTTP if it has an unknown field. No compiler has checked such a request.

use crate::{base::wire::RawMessage, delivery::http::HTTP_MARK, engine::any_engine::AnyEngine};

/// Removes the field that marks a request as received over HTTP, and refuses such a request if it has an unknown field. Returns
/// whether it was refused. A wrapper leaves the mark in place for its inner node.
#[inline]
pub(in crate::engine) fn refuse_over_http(engine: &AnyEngine, request: &mut RawMessage<'_>) -> bool {
    !engine.hosting.is_wrapper
        && request.body.payload.remove(HTTP_MARK)
        && refuse_unknown_field(engine, request)
}

#[cold]
fn refuse_unknown_field(engine: &AnyEngine, request: &RawMessage<'_>) -> bool {
    let Some(msg_id) = request.body.msg_id else { return false };
    let Err(error) = engine.messages.check_fields_over_http(&request.body.payload) else { return false };

    let runtime = engine.runtime();
    runtime.reply(&runtime.identity().id, &request.src, msg_id, &error);
    true
}
