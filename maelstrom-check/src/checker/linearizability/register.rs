//! The operations on each key, as calls on a register.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    budget::Budget,
    objects::Object,
    register_search::{self, Problem},
    search::{Call, Calls, Outcome},
    single_object::{LockCall, SingleObject, lock_state},
    specification::{Effect, Numbers, Specification, State, one_of},
};
use crate::{
    Value,
    checker::{CheckError, compact::CompactCollect, format},
    history::{History, Kind, Operation},
};

/// The initial value of a register, unless another is given.
static NULL: Value = Value::Null;
/// The number of the initial value.
pub(super) const INITIAL: State = 0;

/// A register: its values are numbered as states of the search, and what calls do to it as effects.
pub(super) struct Register<'h> {
    key: &'h Value,
    /// The object that the register represents, if the history had no keys. Then explanations don't mention the key.
    single: Option<SingleObject>,
    values: Numbers<&'h Value>,
    /// The state that represents the value null.
    null: State,
    accesses: Numbers<Access>,
}

/// What a call has read, or does to the register.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Access {
    Read(State),
    Write(State),
    Cas(State, State),
    /// Error 20: the register is null, as it was at first.
    Missing,
    /// Error 22 of a cas: the register has any value but this one.
    Differs(State),
}

impl Access {
    /// Returns the value that the register must have before this access, if the access requires one particular value.
    pub(super) fn expected(self) -> Option<State> {
        match self {
            Self::Read(value) | Self::Cas(value, _) => Some(value),
            Self::Missing => Some(INITIAL),
            Self::Write(_) | Self::Differs(_) => None,
        }
    }

    /// Returns the value that the register has after this access, if that is known.
    pub(super) fn result(self) -> Option<State> {
        match self {
            Self::Read(value) | Self::Write(value) | Self::Cas(_, value) => Some(value),
            Self::Missing => Some(INITIAL),
            Self::Differs(_) => None,
        }
    }

    /// Returns the value after this access to a register that holds `value`, or `None` if the access is not legal then.
    pub(super) fn apply(self, value: State) -> Option<State> {
        match self {
            Self::Differs(other) => (value != other).then_some(value),
            _ if self.expected().is_some_and(|expected| expected != value) => None,
            _ => self.result(),
        }
    }

    /// Whether it changes nothing, like a read, a refusal, or a cas from a value to itself.
    pub(super) fn is_read(self) -> bool {
        self.expected() == self.result()
    }

    pub(super) fn is_refusal(self) -> bool {
        matches!(self, Self::Missing | Self::Differs(_))
    }

    /// Returns what this access reveals about the register if it was refused with the error named `error`.
    fn refused_with(self, error: &str, null: State) -> Option<Self> {
        match (error, self) {
            ("key-does-not-exist", _) if null == INITIAL => Some(Self::Missing),
            ("key-does-not-exist", _) => Some(Self::Read(null)),
            // To a store, a key that does not exist may differ from null.
            ("precondition-failed", Self::Cas(from, _)) if from != null => Some(Self::Differs(from)),
            _ => None,
        }
    }
}

impl<'h> Register<'h> {
    /// Returns the registers of all keys that occur in a history, with their calls.
    pub(super) fn of_keys(history: &'h History) -> Result<Vec<Object<'h, Self>>, CheckError> {
        Self::of_history(history, None, &|_| &NULL)
    }

    /// Like [`of_keys`](Self::of_keys), but `initial` returns the initial value of each key. If `single` is given, the history
    /// has a single key, which represents that object.
    pub(super) fn of_history(
        history: &'h History,
        single: Option<SingleObject>,
        initial: &dyn Fn(&Value) -> &'h Value,
    ) -> Result<Vec<Object<'h, Self>>, CheckError> {
        let mut registers: BTreeMap<&Value, Object<'h, Self>> = BTreeMap::new();
        for (position, operation) in history.client_operations() {
            let (key, _) = pair(history, operation)?;
            let object = registers.entry(key).or_insert_with(|| {
                let mut values = Numbers::default();
                values.number(initial(key));
                let null = values.number(&NULL);

                let data = Self { key, single, values, null, accesses: Numbers::default() };
                Object { key, name: data.name(), calls: Calls::default(), failed: Vec::new(), data }
            });
            if operation.kind == Kind::Invoke {
                add(object, position, history)?;
            }
        }
        Ok(registers.into_values().collect())
    }

    pub(super) fn access(&self, call: Call) -> Access {
        self.accesses.get(call.effect)
    }

    pub(super) fn is_null_read(&self, call: Call) -> bool {
        self.access(call) == Access::Read(self.null)
    }

    fn problem<'p>(&'p self, calls: &'p Calls) -> Problem<'p> {
        Problem { calls, accesses: self.accesses.items(), value_count: self.values.items().len() }
    }

    /// Returns the register's name in explanations: `key 0`, `the register`.
    fn name(&self) -> String {
        match self.single {
            Some(object) => object.name().to_owned(),
            None => format!("key {}", format::value(self.key)),
        }
    }

    fn is_lock(&self) -> bool {
        self.single == Some(SingleObject::Lock)
    }

    /// Returns what a call does, if the register stands for a lock.
    fn lock_call(&self, effect: Effect) -> Option<LockCall> {
        match self.accesses.get(effect) {
            Access::Cas(_, to) if self.is_lock() => Some(LockCall::leading_to(to)),
            _ => None,
        }
    }

    fn text(&self, state: State) -> String {
        format::value(self.values.get(state))
    }
}

impl Specification for &Register<'_> {
    fn search(&self, calls: &Calls, budget: &mut Budget) -> Outcome {
        register_search::search(self, self.problem(calls), budget)
    }

    fn is_linearizable(&self, calls: &Calls, budget: &mut Budget) -> Option<bool> {
        register_search::is_linearizable(self, self.problem(calls), budget)
    }

    fn apply(&self, effect: Effect, state: State, _: &mut u64) -> Option<State> {
        self.accesses.get(effect).apply(state)
    }

    fn is_read_only(&self, effect: Effect) -> bool {
        self.accesses.get(effect).is_read()
    }

    fn value(&self, state: State) -> Value {
        self.values.get(state).clone()
    }

    fn action(&self, effect: Effect) -> String {
        let name = self.name();
        if let Some(call) = self.lock_call(effect) {
            return format!("{} {name}", call.past_tense());
        }

        match self.accesses.get(effect) {
            Access::Read(value) => format!("read {} from {name}", self.text(value)),
            Access::Write(value) => format!("wrote {} to {name}", self.text(value)),
            Access::Cas(from, to) => {
                format!("changed {name} from {} to {}", self.text(from), self.text(to))
            }
            Access::Missing => format!("got `key-does-not-exist` for {name}"),
            Access::Differs(from) => {
                format!("got `precondition-failed` for a cas of {name} from {}", self.text(from))
            }
        }
    }

    fn noun(&self, effect: Effect) -> String {
        if let Some(call) = self.lock_call(effect) {
            return format!("the {}", call.name());
        }

        match self.accesses.get(effect) {
            Access::Read(value) => format!("the read of {}", self.text(value)),
            Access::Write(value) => format!("the write of {}", self.text(value)),
            Access::Cas(from, to) => format!("the cas from {} to {}", self.text(from), self.text(to)),
            Access::Missing => "the `key-does-not-exist`".to_owned(),
            Access::Differs(from) => format!("the refusal of the cas from {}", self.text(from)),
        }
    }

    fn label(&self, effect: Effect) -> String {
        if let Some(call) = self.lock_call(effect) {
            return call.name().to_owned();
        }

        match self.accesses.get(effect) {
            Access::Read(value) => format!("read {}", self.text(value)),
            Access::Write(value) => format!("write {}", self.text(value)),
            Access::Cas(from, to) => format!("cas {} → {}", self.text(from), self.text(to)),
            Access::Missing => "not found".to_owned(),
            Access::Differs(from) => format!("not {}", self.text(from)),
        }
    }

    fn is_stale(&self, read: Call, calls: &Calls) -> bool {
        let Access::Read(value) = self.accesses.get(read.effect) else { return false };
        let mut before = calls.ok.iter().take_while(|call| call.completed < read.invoked);

        value == INITIAL || before.any(|call| self.access(*call).result() == Some(value))
    }

    fn alternatives(&self, _: Effect, states: &BTreeSet<State>) -> String {
        // An earlier call is not linearizable either, and the search has not found which.
        if states.is_empty() {
            return "no value was possible".to_owned();
        }
        if self.is_lock() {
            return format!("it was {}", one_of(states.iter().copied().map(lock_state)));
        }

        let values: BTreeSet<Value> = states.iter().map(|state| self.value(*state)).compact_collect();
        format!("its value could only be {}", one_of(values.iter().map(format::value)))
    }

    fn conflict(&self, effect: Effect, state: State) -> String {
        let value = self.text(state);
        match self.accesses.get(effect) {
            Access::Read(read) => format!("it has read {}, and the value is {value}", self.text(read)),
            Access::Cas(from, _) => format!("it expects {}, and the value is {value}", self.text(from)),
            Access::Write(_) => "it is always legal".to_owned(),
            Access::Missing => format!("it has found no value, and the value is {value}"),
            Access::Differs(_) => format!("it was refused, and the value is the {value} that it expects"),
        }
    }
}

fn add<'h>(
    object: &mut Object<'h, Register<'h>>,
    invoked: usize,
    history: &'h History,
) -> Result<(), CheckError> {
    let (invocation, completed) = (&history.operations()[invoked], history.other_half(invoked));
    let completion = completed.map(|completed| &history.operations()[completed]);
    let kind = completion.map_or(Kind::Info, |completion| completion.kind);
    // Only a success has a value of its own.
    let operation = completion.filter(|_| kind == Kind::Ok).unwrap_or(invocation);
    let (_, value) = pair(history, operation)?;
    let Register { values, single, .. } = &mut object.data;
    let is_lock = *single == Some(SingleObject::Lock);
    let access = match (&*invocation.f, value.as_list()) {
        ("read", _) => Access::Read(values.number(value)),
        ("write", _) => Access::Write(values.number(value)),
        ("cas", Some([from, to])) => Access::Cas(values.number(from), values.number(to)),
        ("cas", _) => return Err(malformed(history, operation, "[key, [from, to]]")),
        (f, _) => {
            let text = format!("{} is `{f}`; expected read, write or cas", history.subject(invocation));
            return Err(CheckError::malformed(invocation.index, text));
        }
    };

    // A read without a result says nothing.
    if kind == Kind::Ok || invocation.f != "read" {
        let effect = object.data.accesses.number(access);
        object.add(effect, kind, invoked, completed);
    }

    // Any other failure, also one without an error, says only that nothing happened. These errors are not those of a lock.
    let error = completion.filter(|_| kind == Kind::Fail && !is_lock).and_then(Operation::error_name);
    if let Some(observation) = error.and_then(|error| access.refused_with(error, object.data.null)) {
        let effect = object.data.accesses.number(observation);
        object.add(effect, Kind::Ok, invoked, completed);
    }
    Ok(())
}

fn pair<'h>(history: &History, operation: &'h Operation) -> Result<(&'h Value, &'h Value), CheckError> {
    match operation.value.as_list() {
        Some([key, value]) => Ok((key, value)),
        _ => Err(malformed(history, operation, "[key, value]")),
    }
}

fn malformed(history: &History, operation: &Operation, expected: &str) -> CheckError {
    let Operation { index, f, value, .. } = operation;
    let (subject, value) = (history.subject(operation), format::value(value));
    CheckError::malformed(*index, format!("{subject}, a {f}, has the value {value}; expected {expected}"))
}
