//! The clients and their histories. A client follows a script, chooses its operations by [`enumeration`], or sends
//! the [`requests`] of a person. One that waits in vain has [`timeouts`].

mod enumeration;
mod requests;
mod timeouts;

use std::{cell::OnceCell, rc::Rc};

use self::enumeration::Enumeration;
pub(crate) use self::requests::RequestError;
use super::State;
use crate::{
    model_check::{
        examples::Examples,
        histories::{Histories, Tracking},
        ids::{ClientIndex, MessageId},
        local_steps::{LocalSteps, Merging},
        messages::Messages,
        participant::RunningClient,
        prefix::OpenOperation,
        scripts::{Script, Scripts},
        sessions::Sessions,
        setup::{MAX_RUNNING, Oracle, Setup},
        trace::Origin,
    },
    timed::backend::CALL_TIMEOUT,
};

/// The clients of the current scripts.
pub(in crate::model_check) struct Clients {
    setup: Rc<Setup>,
    /// The least number of clients without a script.
    min_spare: usize,
    /// The origin of the current scripts.
    pub(super) origin: Option<Origin>,
    /// Whether the search chooses the clients' operations, as [actions](enumeration).
    pub(super) are_choosing: bool,
    pub(crate) histories: Histories,
    enumeration: Enumeration,
    examples: OnceCell<Examples>,
}

impl Clients {
    /// Returns clients that have no [scripts](Self::load_scripts) yet.
    pub(super) fn new(setup: Rc<Setup>, min_spare: usize) -> Self {
        Self {
            min_spare,
            origin: None,
            are_choosing: false,
            histories: Histories::new(Vec::new(), 0, 0, Tracking::Nothing, setup.bounds.clients),
            enumeration: Enumeration::default(),
            examples: OnceCell::new(),
            setup,
        }
    }

    /// Replaces the clients, and forgets their histories.
    pub(super) fn load_scripts(&mut self, scripts: &Scripts, has_final_phase: bool) {
        let names = self.setup.client_names(scripts.clients.len());
        let named_scripts = names.into_iter().zip(scripts.clients.clone());
        let scripted =
            named_scripts.map(|(name, script)| script_table(Rc::clone(&self.setup), name, script)).collect();

        let tracking = self.tracking(has_final_phase);
        let scenarios = scripts.clients.iter().filter(|script| script.is_scenario()).count();
        self.histories =
            Histories::new(scripted, scenarios, self.count(scripts), tracking, self.setup.bounds.clients);
        self.histories.has_setup_client = self.setup.warm_up_script.is_some();

        self.origin = scripts.origin;
        self.are_choosing = scripts.origin == Some(Origin::Enumerated) || self.setup.has_sessions();
        self.enumeration = Enumeration::default();
    }

    /// Merges histories with the same summary from here on, unless a workload's checker has to see each operation.
    pub(super) fn summarise_histories(&mut self, may_be_anonymous: bool) {
        if let Oracle::Calls { .. } = self.setup.oracle {
            let is_anonymous = may_be_anonymous && self.origin == Some(Origin::Enumerated);
            self.histories.summarise(self.setup.bounds.operations, is_anonymous);
        }
    }

    /// Returns the largest number of clients that any scripts of the test need.
    pub(super) fn max_count(&self) -> usize {
        self.setup.scripts.iter().map(|scripts| self.count(scripts)).max().unwrap_or_default()
    }

    /// Adds the open operations that a timed prefix has left.
    pub(super) fn resume(&mut self, state: &mut State, operations: &[OpenOperation], messages: &Messages) {
        for operation in operations {
            self.add_request(state, operation.request, messages);
            if !state.in_flight.contains(&operation.request) {
                self.request_arrived(state, operation.request);
            }
        }
    }

    /// Notes that a client has sent a request that is in no script.
    #[inline]
    pub(super) fn add_request(&mut self, state: &mut State, request: MessageId, messages: &Messages) {
        state.history = self.histories.add_request(state.history, request, messages);
    }

    #[inline]
    pub(super) fn request_arrived(&mut self, state: &mut State, request: MessageId) {
        state.history = self.histories.request_arrived(state.history, request);
    }

    /// Gives a client a reply. Returns its next requests, or `None` if it was not waiting for that reply.
    #[inline]
    pub(super) fn reply_arrived(
        &mut self,
        state: &mut State,
        client: ClientIndex,
        reply: MessageId,
        messages: &mut Messages,
    ) -> Option<Rc<[MessageId]>> {
        let step = self.histories.reply_arrived(state.history, client, reply, messages)?;
        state.history = step.history;
        Some(step.requests)
    }

    /// Whether a delivery adds to what a workload's checker sees, even if the node ignores it.
    #[inline]
    pub(super) fn invokes_operation(&self, message: MessageId, messages: &Messages) -> bool {
        matches!(self.setup.oracle, Oracle::EveryHistory) && messages.get(message).src.is_client()
    }

    fn count(&self, scripts: &Scripts) -> usize {
        scripts.clients.len() + self.setup.spare_clients(scripts).max(self.min_spare)
    }

    /// Returns what histories have to keep for their check.
    fn tracking(&self, has_final_phase: bool) -> Tracking {
        let sessions = self.setup.has_sessions().then(|| Sessions::new(Rc::clone(&self.setup)));

        match self.setup.oracle {
            // After a prefix the model's state is unknown, so only the whole history can be checked.
            Oracle::Calls { model: Some(create), .. } if self.setup.prefix.is_none() => {
                let model = create().independent_by(self.setup.independent_by.clone());
                Tracking::Linearizations(Box::new(model.without(self.setup.outside_model.clone())))
            }
            Oracle::EveryHistory => Tracking::Events(sessions),
            Oracle::WholeRun if has_final_phase => Tracking::Events(sessions),
            Oracle::Calls { .. } | Oracle::WholeRun => Tracking::Nothing,
        }
    }
}

fn script_table(setup: Rc<Setup>, name: String, script: Script) -> LocalSteps {
    let timeout = setup.test.config.client_timeout.unwrap_or(CALL_TIMEOUT);

    LocalSteps::new(
        Box::new(move || Box::new(RunningClient::new(&name, setup.nodes(), script.clone(), timeout))),
        Merging::Never,
        MAX_RUNNING,
    )
}
