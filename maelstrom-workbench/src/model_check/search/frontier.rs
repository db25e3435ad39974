//! The states of one depth of a breadth-first search.

use crate::model_check::{
    State,
    ids::{DelaysId, HistoryId, LocalStateId, MessageId, PastId, RosterId, StrandedId},
    state::Budget,
};

/// A queue of states. It can hold many millions, so they share three allocations.
#[derive(Default)]
pub(super) struct Frontier {
    headers: Column<Header>,
    nodes: Column<LocalStateId>,
    in_flight: Column<MessageId>,
}

/// The part of a state that has a fixed size.
#[derive(Clone, Copy, Default)]
struct Header {
    history: HistoryId,
    budget: Budget,
    roster: RosterId,
    stranded: StrandedId,
    services: LocalStateId,
    past: PastId,
    delays: DelaysId,
    in_flight: u32,
}

#[derive(Default)]
struct Column<T> {
    items: Vec<T>,
    read: usize,
}

impl Frontier {
    pub(super) fn is_empty(&self) -> bool {
        self.headers.read == self.headers.items.len()
    }

    /// Removes all states, but keeps the allocations for the next depth.
    pub(super) fn clear(&mut self) {
        self.headers.clear();
        self.nodes.clear();
        self.in_flight.clear();
    }

    pub(super) fn push(&mut self, state: &State) {
        let State { history, budget, roster, stranded, services, past, delays, .. } = *state;
        let in_flight = u32::try_from(state.in_flight.len()).expect("fewer than 2³² messages are in flight");

        self.headers.items.push(Header {
            history,
            budget,
            roster,
            stranded,
            services,
            past,
            delays,
            in_flight,
        });
        self.nodes.items.extend_from_slice(&state.nodes);
        self.in_flight.items.extend_from_slice(&state.in_flight);
    }

    /// Removes the oldest state from the queue, and writes it into `state`, which must be of the same cluster. The queue must not
    /// be empty.
    pub(super) fn pop_into(&mut self, state: &mut State) {
        let header = self.headers.take(1)[0];
        state.history = header.history;
        state.budget = header.budget;
        state.roster = header.roster;
        state.stranded = header.stranded;
        state.services = header.services;
        state.past = header.past;
        state.delays = header.delays;

        let nodes = self.nodes.take(state.nodes.len());
        state.nodes.copy_from_slice(nodes);

        state.in_flight.clear();
        state.in_flight.extend_from_slice(self.in_flight.take(header.in_flight as usize));
    }
}

impl<T> Column<T> {
    fn clear(&mut self) {
        self.items.clear();
        self.read = 0;
    }

    fn take(&mut self, count: usize) -> &[T] {
        let start = self.read;
        self.read += count;
        &self.items[start..self.read]
    }
}
