//! The startup sequence of a node or a part: `#[init]`, its durable fields, its parts, and `#[loaded]`, in
//! this order.

use std::{future::poll_fn, pin::pin};

use super::unlisted::MadeParts;
use crate::{
    base::error::{Error, Result},
    node::{
        any_node::{AnyNode, UnstartedNode},
        checks::check_loaded,
        context::AnyContext,
        durable::{self, Catalog, Loaded, Noted, Watch, generated::LoadedContext},
    },
    shared_state::tasks::BoxFuture,
};

pub(crate) struct Started {
    pub(crate) state: Box<dyn AnyNode>,
    /// The node's durable fields. The code that keeps the state must register them in the same step.
    pub(crate) fields: Option<Loaded>,
}

/// The parts and durable values that one `#[init]` has created, and that the annotation has to list.
#[derive(Default)]
struct Made {
    parts: MadeParts,
    durable: Vec<Noted>,
}

pub(crate) fn init(ctx: &AnyContext, node: UnstartedNode) -> BoxFuture<Result<Started>> {
    let UnstartedNode { messages, type_name, init } = node;
    let catalog =
        (!messages.durable.is_empty()).then(|| Catalog::read(&ctx.runtime().store, ctx.storage_name()));

    let mut made = Made::default();
    let state = made.collect(|| init(ctx));
    let ctx = ctx.detached();

    Box::pin(async move {
        let mut state = pin!(state.result());
        let mut state = poll_fn(|cx| made.collect(|| state.as_mut().poll(cx))).await?;

        let store = &ctx.runtime().store;
        let first_record = store.next_record();
        let catalog = catalog.transpose()?;
        let has_new_field = catalog.as_ref().is_some_and(|catalog| !catalog.lists_all(messages));

        let mut fields = match catalog {
            None => None,
            Some(catalog) => Some(durable::load(&ctx, messages, catalog, state.any_state()).await?),
        };

        // Only a plain restart finds a state that this version has written. A first start, a new field and a
        // migration do not.
        let is_restart = store.next_record() == first_record && !has_new_field && !store.raises_version.get();

        for (part, messages) in state.parts().iter().zip(messages.parts) {
            part.start(&ctx, messages).await?;
        }

        made.parts.warn_of_unstarted(type_name, ctx.runtime());
        if let Some(unlisted_error) = made.durable.iter().find_map(Noted::unlisted_error) {
            return Err(Error::crash(unlisted_error).context(format_args!("starting `{}`", messages.name)));
        }

        if let Some(loaded) = messages.loaded {
            loaded(state.any_state(), LoadedContext(ctx.own()))?;

            durable::refuse_taken(&ctx.whole().durable, fields.as_mut(), state.any_state())
                .map_err(|error| error.context(format_args!("after `#[loaded]` of `{}`", messages.name)))?;

            if let Some(fields) = fields.as_ref().filter(|_| is_restart && ctx.whole().checks.is_some()) {
                check_loaded(&ctx, messages, fields, state.any_state())?;
            }
        }
        Ok(Started { state, fields })
    })
}

impl Made {
    /// Runs `work`, and collects the parts and durable values that it creates.
    fn collect<R>(&mut self, work: impl FnOnce() -> R) -> R {
        let watch = Watch::begin();
        let result = self.parts.collect(work);

        self.durable.extend(watch.take());
        result
    }
}
