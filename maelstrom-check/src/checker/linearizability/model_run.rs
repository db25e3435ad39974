//! A state machine as the specification of a search, with its replies memoized.

use std::{
    cell::RefCell,
    collections::{BTreeSet, HashMap},
};

use super::{
    answer::{Answer, Returned},
    model::{Exchange, Exchanges},
    receiver::Receiver,
    specification::{Effect, Specification, State, one_of},
};
use crate::{
    Value,
    checker::{CheckError, compact::CompactCollect, format},
};

/// How many steps of a search take as long as a reply of the model.
const REPLY_COST: u64 = 1_000;

/// A model that runs for one search.
pub(super) struct ModelRun<'o, 'h> {
    exchanges: &'o Exchanges<'h>,
    machine: RefCell<Box<dyn Receiver>>,
    /// A cache of the state after each effect in each state; `None` if the effect is not legal there.
    known: RefCell<HashMap<(Effect, State), Option<State>>>,
    error: RefCell<Option<CheckError>>,
}

impl<'o, 'h> ModelRun<'o, 'h> {
    pub(super) fn new(exchanges: &'o Exchanges<'h>, machine: Box<dyn Receiver>) -> Self {
        let machine = RefCell::new(machine);
        Self { exchanges, machine, known: RefCell::default(), error: RefCell::default() }
    }

    /// Returns what the model replies in a state, and leaves it in the next one.
    fn try_reply(&self, effect: Effect, state: State) -> Result<Answer, CheckError> {
        let Exchange { request, sender, is_one_way, .. } = self.exchanges.get(effect);
        let mut machine = self.machine.borrow_mut();
        machine.set_sender(sender);

        if is_one_way {
            machine.receive(state, request).map(|_| Answer::default())
        } else {
            machine.answer(state, request)
        }
    }

    fn reply(&self, effect: Effect, state: State) -> Answer {
        self.try_reply(effect, state).expect("the search has tried this, and would have ended with an error")
    }
}

impl Specification for ModelRun<'_, '_> {
    fn apply(&self, effect: Effect, state: State, steps: &mut u64) -> Option<State> {
        if let Some(known) = self.known.borrow().get(&(effect, state)) {
            return *known;
        }
        *steps += REPLY_COST;
        let next = match self.try_reply(effect, state) {
            Ok(reply) if !self.exchanges.get(effect).allows(reply.borrowed()) => None,
            Ok(_) if self.is_read_only(effect) => Some(state),
            Ok(_) => Some(self.machine.borrow_mut().next_state()),
            Err(error) => {
                *self.error.borrow_mut() = Some(error);
                None
            }
        };
        self.known.borrow_mut().insert((effect, state), next);
        next
    }

    /// Whether the call was refused, in which case its reply is only compared and the state stays the same.
    /// For any other call, it is unknown whether the handler changes the state.
    fn is_read_only(&self, effect: Effect) -> bool {
        self.exchanges.get(effect).returned.is_some_and(|returned| !returned.is_result())
    }

    fn value(&self, state: State) -> Value {
        self.machine.borrow().describe(state)
    }

    fn action(&self, effect: Effect) -> String {
        let exchange = self.exchanges.get(effect);
        let request = exchange.request;
        match exchange.returned {
            None => format!("sent {request}"),
            Some(returned) => format!("got {returned} from {request}"),
        }
    }

    fn noun(&self, effect: Effect) -> String {
        format!("the {}", self.exchanges.get(effect).request)
    }

    fn label(&self, effect: Effect) -> String {
        let exchange = self.exchanges.get(effect);
        let request = exchange.request;

        match exchange.returned {
            None | Some(Returned { error: None, data: Value::Null }) => request.to_string(),
            Some(Returned { error: None, data: fields }) => format!("{request} → {}", format::value(fields)),
            Some(Returned { error: Some(name), .. }) => format!("{request} → {name}"),
        }
    }

    fn alternatives(&self, effect: Effect, states: &BTreeSet<State>) -> String {
        let replies: BTreeSet<Answer> =
            states.iter().map(|state| self.reply(effect, *state)).compact_collect();
        format!("the reply could only be {}", one_of(replies.iter().map(Answer::borrowed)))
    }

    fn conflict(&self, effect: Effect, state: State) -> String {
        let returned =
            self.exchanges.get(effect).returned.map_or_else(|| "no reply".to_owned(), |it| it.to_string());
        let reply = self.reply(effect, state);
        format!("it got {returned}, and the reply would be {}", reply.borrowed())
    }

    fn error(&self) -> Option<CheckError> {
        self.error.borrow().clone()
    }
}
