//! How a program gives its OpenAPI document to its host. The driver builds it.

use std::rc::Rc;

use futures_util::FutureExt;
use serde_json::{Value, json};

use super::any_engine::AnyEngine;
use crate::{
    base::{
        error::{Error, Result},
        wire::RawMessage,
    },
    engine::wrapper::OPENAPI,
    shared_state::{
        Runtime,
        identity::Wants,
        tasks::{BoxFuture, HandlerTask},
    },
};

/// Where the text of the document comes from.
pub(crate) trait OpenApiSource {
    fn request(&self) -> BoxFuture<Result<String>>;

    /// Builds the document in this process, which a faulty schema may end.
    fn build_here(&self) -> Result<String>;
}

impl AnyEngine {
    /// Returns the field [`OPENAPI`] of `init_ok`.
    pub(super) fn openapi_at_start(&self, wants: Wants) -> Value {
        match &self.openapi {
            None => Value::Null,
            Some(_) if wants.openapi_on_request => true.into(),
            // If the host passes requests on, each of them gets the problem.
            Some(source) => source
                .build_here()
                .map_err(|error| explain(self.runtime(), error))
                .map_or(true.into(), Value::from),
        }
    }

    /// Replies once the document is ready. The node serves meanwhile.
    #[cold]
    pub(super) fn handle_openapi(&mut self, message: &RawMessage<'_>) {
        let (Some(source), Some(msg_id)) = (&self.openapi, message.body.msg_id) else { return };
        let (runtime, sender) = (Rc::clone(&self.shared.runtime), message.src.clone());

        let task = source.request().map(move |document| {
            let id = &runtime.identity().id;

            match document {
                Ok(text) => {
                    runtime.reply(id, &sender, msg_id, &json!({"type": "$openapi_ok", OPENAPI: text}));
                }
                Err(error) => runtime.reply(id, &sender, msg_id, &explain(&runtime, error)),
            }
        });

        // The task belongs to no earlier request.
        self.runtime().supervision.clear();
        let task = HandlerTask::new(&self.shared.runtime, OPENAPI, self.runtime().adopt(task.boxed_local()));
        self.executor.spawn(task.left_future());
    }
}

/// Logs the problem, and returns the error for whoever has asked.
fn explain(runtime: &Runtime, problem: Error) -> Error {
    let error = problem.context("the OpenAPI document can't be built");

    runtime.warn(error.text());
    error
}
