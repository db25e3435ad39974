//! Serves a program's OpenAPI document to its host. The driver builds the document.

use serde_json::{Value, json};

use crate::{
    base::{
        error::{Error, Result},
        wire::RawMessage,
    },
    engine::{any_engine::AnyEngine, hosting::wrapper::OPENAPI},
    shared_state::{Runtime, identity::Wants},
};

/// Where the text of the document comes from.
pub(crate) trait OpenApiSource {
    /// Builds the document at the first call. A faulty schema may end the process, so only a start may call it.
    fn build(&self, has_last_start_failed: bool) -> &Result<String>;

    /// Returns the document, if the start has tried to build it.
    fn built(&self) -> Option<&Result<String>>;
}

impl AnyEngine {
    /// Returns the field [`OPENAPI`] of `init_ok`.
    pub(super) fn openapi_at_start(&self, wants: Wants) -> Value {
        match self.hosting.openapi.as_ref().map(|source| source.build(wants.openapi_on_request)) {
            None => Value::Null,
            Some(Ok(text)) => text.as_str().into(),
            Some(Err(problem)) => {
                explain(self.runtime(), problem);

                // The host then passes requests on, and each of them gets the problem.
                true.into()
            }
        }
    }

    #[cold]
    pub(super) fn handle_openapi(&self, message: &RawMessage<'_>) {
        let (Some(source), Some(msg_id)) = (&self.hosting.openapi, message.body.msg_id) else { return };
        let (runtime, sender) = (self.runtime(), &message.src);
        let id = &runtime.identity().id;

        match source.built() {
            Some(Ok(text)) => {
                runtime.reply(id, sender, msg_id, &json!({"type": "$openapi_ok", OPENAPI: text}));
            }
            Some(Err(problem)) => runtime.reply(id, sender, msg_id, &explain(runtime, problem)),
            None => {
                let error =
                    Error::not_supported("a node builds its OpenAPI document only if its start asks for it");
                runtime.reply(id, sender, msg_id, &error);
            }
        }
    }
}

/// Logs why the OpenAPI document can't be built, and returns the error to send to the requester.
fn explain(runtime: &Runtime, problem: &Error) -> Error {
    let error = problem.clone().context("the OpenAPI document can't be built");

    runtime.warn(error.text());
    error
}
