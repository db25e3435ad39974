//! The lifecycle of a node: `init` names it and creates its state, and `#[shutdown]` runs at the end of
//! input.
//!
//! When the input ends, pending calls fail at once, because no reply can arrive. Handlers still get a grace period,
//! because work that needs no reply can finish.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    rc::Rc,
    time::Duration,
};

use futures_util::FutureExt;

use super::{
    any_engine::{AnyEngine, Phase, TaskResult},
    enter::{self, Cause},
    hosting, persistence, probes,
};
use crate::{
    base::{
        error::Result,
        wire::{RawMessage, write_json},
    },
    node::any_node::AnyNode,
    shared_state::{
        dropped::Dropped,
        log::RanHandler,
        tasks::{BoxFuture, HandlerTask, shutdown_timed_out},
    },
};

/// How long pending tasks may go on after the end of input.
const SHUTDOWN_GRACE_PERIOD: Duration = Duration::from_secs(1);

impl AnyEngine {
    #[cold]
    pub(super) fn handle_init(&mut self, message: &RawMessage<'_>) {
        let Some(identity) = self.runtime().accept_init(message) else { return };
        // Each path below sets the next phase.
        let Phase::AwaitingInit(node) = std::mem::replace(&mut self.phase, Phase::Stopped(Ok(()))) else {
            return;
        };
        self.runtime().identify(identity);
        let ctx = self.context(message.src.clone(), message.body.msg_id);

        let plan = match persistence::check_data(self) {
            Ok(plan) => plan,
            Err(error) => {
                ctx.send_error(&error);
                return self.stop(Err(error));
            }
        };

        let shared = Rc::clone(&self.shared);
        let state =
            self.run_hook("init", "handling `init`", |_| persistence::start(&shared, &ctx, node, plan));
        self.phase = Phase::Initializing { state, ctx };
        self.finish_init();
    }

    /// Replies to `init` and handles the queued messages, if `#[init]` has returned.
    pub(super) fn finish_init(&mut self) {
        let Phase::Initializing { state, ctx } = &self.phase else { return };
        match state.take() {
            None => {}
            Some(Ok(state)) => {
                let reply = hosting::init_reply(self);
                ctx.send_reply(&|text| write_json(text, &reply));

                self.phase = Phase::Running;
                self.state = Some(state);
                persistence::end_start(self);
                hosting::end_start(self);
                probes::other_code_ended(self, &"`init`");
                self.handle_immediate_events();

                for (number, line) in std::mem::take(&mut self.queue) {
                    self.runtime().input.backlog.remove(line.len());
                    self.handle_line(number, line.as_bytes(), Ok(&line));
                }
            }
            Some(Err(error)) => {
                ctx.send_error(&error);
                self.stop(Err(error.clone().context("`init` failed")));
                persistence::abandon_start(self, &error);
            }
        }
    }

    /// See [`Engine::shutdown`](super::Engine::shutdown).
    pub fn shutdown(&mut self, now: Duration) {
        enter::run(self, now, Cause::Other, |engine| {
            if !engine.is_stopped() {
                engine.step(|engine| engine.end_input(now));
            }
        });
    }

    fn end_input(&mut self, now: Duration) {
        self.runtime().finish_startup();
        self.runtime().abandon_object();
        self.runtime().calls.close();
        match self.phase {
            Phase::Running => {
                self.runtime().tasks.shutdown_deadline.set(Some(now + SHUTDOWN_GRACE_PERIOD));
                let ctx = self.context(self.runtime().identity().id.clone(), None);
                let result = self.run_hook("#[shutdown]", "shutting down", |state| {
                    state.expect("a running node has a state").shutdown(ctx)
                });
                self.phase = Phase::ShuttingDown { result };
                self.run_tasks();
            }
            Phase::AwaitingInit(_) => {
                if !self.queue.is_empty() {
                    self.runtime().report_dropped(Dropped::WithoutInit { messages: self.queue.len() });
                }
                self.stop(Ok(()));
            }
            Phase::Initializing { .. } => {
                self.runtime().log("the input ended before `init` was handled");
                self.stop(Ok(()));
            }
            Phase::ShuttingDown { .. } | Phase::Stopped(_) => {}
        }
    }

    /// Stops the node if it is shutting down, and has no more tasks or no more time.
    pub(super) fn stop_if_done(&mut self) {
        let Phase::ShuttingDown { result } = &self.phase else { return };
        let tasks = self.executor.tasks.len();
        let is_done = tasks == 0 && self.runtime().tasks.spawned.borrow().is_empty();
        if !is_done && !self.runtime().grace_left().is_zero() {
            return;
        }
        let result: Result<()> = result.take().unwrap_or_else(shutdown_timed_out);
        if !is_done {
            self.runtime().log(format_args!(
                "tasks dropped because they were pending 1s after the end of input: {tasks}"
            ));
        }
        self.stop(result);
    }

    /// Runs `#[init]` or `#[shutdown]`, which becomes a task if it is pending.
    fn run_hook<T: 'static>(
        &mut self,
        name: &'static str,
        doing: &'static str,
        hook: impl FnOnce(Option<&mut dyn AnyNode>) -> BoxFuture<Result<T>>,
    ) -> TaskResult<T> {
        let hook = catch_unwind(AssertUnwindSafe(|| hook(self.state.as_deref_mut())));
        let (runtime, result) = (Rc::clone(&self.shared.runtime), TaskResult::<T>::default());
        let returned = Rc::clone(&result);
        let task: BoxFuture = Box::pin(async move {
            let completed = match hook {
                Ok(future) => AssertUnwindSafe(future).catch_unwind().await,
                Err(panic) => Err(panic),
            };
            let completed = completed.unwrap_or_else(|panic| Err(runtime.report_panic(doing, panic)));
            *returned.borrow_mut() = Some(completed);
        });
        let mut task = self.runtime().adopt(task);
        if self.shared.place.lend(&mut self.state, || (&mut task).now_or_never()).is_none() {
            let task = HandlerTask::new(&self.shared.runtime, name, task);
            self.executor.spawn(task.left_future());
        }
        self.runtime().handler_returned(RanHandler::Named(name));
        result
    }
}
