//! The shapes of each workload: its functions, and the forms of their arguments and results.

use self::Success::{Repeats, Returns, Unread};
use super::form::{self, Form};
use crate::{Value, history::Operation};

/// One way in which a workload's operations can be written. All operations of a file have the same.
#[derive(Clone, Copy)]
pub(in crate::file) struct Shape {
    pub(in crate::file) object: Object,
    /// Whether each value is `[key value]`, and each key is an object of its own, as with Jepsen's `independent`.
    pub(in crate::file) has_keys: bool,
    /// The functions that operations may call. The first is the one that changes the object.
    pub(super) functions: &'static [Function],
}

/// What operations act on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::file) enum Object {
    Register,
    Lock,
    Set,
    Counter,
    Bank,
    Queue,
    Generator,
    Echo,
    Logs,
    /// Lists that are accessed by transactions. This and `RegisterStore` accept any function name, since Jepsen's tests name
    /// transactions freely.
    ListStore,
    RegisterStore,
}

#[derive(Clone, Copy)]
pub(super) struct Function {
    /// The name that checkers know.
    pub(super) name: &'static str,
    /// The names that a file may have in its place.
    pub(super) synonyms: &'static [&'static str],
    pub(super) arguments: Form,
    pub(super) success: Success,
    /// Turns the arguments into those that checkers know.
    pub(super) translate: Option<fn(&Value) -> Value>,
}

/// The value of a successful completion.
#[derive(Clone, Copy)]
pub(super) enum Success {
    /// The completion repeats the arguments, or has nil.
    Repeats,
    Returns(Form),
    /// The value is ignored, as it says nothing about the object.
    Unread,
}

const REGISTERS: &[Function] = &[
    Function::new("write", form::VALUE, Repeats).or(&["put"]),
    Function::new("read", form::PLACEHOLDER, Returns(form::VALUE)).or(&["get"]),
    Function::new("cas", form::CHANGE, Repeats).or(&["compare-and-set"]),
];

const REGISTER: &[Function] = &[
    Function { arguments: form::LONE_VALUE, ..REGISTERS[0] },
    Function { success: Returns(form::LONE_VALUE), ..REGISTERS[1] },
    Function { arguments: form::LONE_CHANGE, ..REGISTERS[2] },
];

const LOCK: &[Function] = &[
    Function::new("acquire", form::NIL, Returns(form::GRANTED)),
    Function::new("release", form::NIL, Unread),
];

const READ_OF_SET: Function = Function::new("read", form::BLANK, Returns(form::ELEMENTS_OR_NIL));
const SET: &[Function] = &[Function::new("add", form::ELEMENT, Repeats), READ_OF_SET];
const BROADCAST: &[Function] = &[Function::new("broadcast", form::ELEMENT, Repeats), READ_OF_SET];

const COUNTER: &[Function] = &[
    Function::new("add", form::INTEGER, Repeats),
    Function::new("read", form::BLANK, Returns(form::INTEGER_OR_NIL)),
    Function::step(&["inc", "incr", "increment"], |step| step.as_i64().unwrap_or(1).into()),
    Function::step(&["dec", "decr", "decrement"], |step| (-step.as_i64().unwrap_or(1)).into()),
];

const BANK: &[Function] = &[
    Function::new("transfer", form::TRANSFER, Unread),
    Function::new("read", form::NIL, Returns(form::BALANCES)),
];

const QUEUE: &[Function] = &[
    Function::new("enqueue", form::ELEMENT, Repeats),
    Function::new("dequeue", form::NIL, Returns(form::ELEMENT_OR_NIL)),
    Function::new("drain", form::NIL, Returns(form::ELEMENTS_OR_NIL)),
];

const GENERATOR: &[Function] = &[Function::new("generate", form::BLANK, Returns(form::ANY))];
const ECHO: &[Function] = &[Function::new("echo", form::ANY, Returns(form::REPLY))];

/// The functions of `kafka`. Jepsen's test also has `txn` and `subscribe`, which are left out because they allow other anomalies.
const LOGS: &[Function] = &[
    Function::new("send", form::SEND, Returns(form::SENT)),
    Function::new("poll", form::POLL, Returns(form::POLLED)),
    Function::new("assign", form::KEYS, Returns(form::KEYS)),
    Function::new("crash", form::ANY, Unread),
    Function::new("debug-topic-partitions", form::ANY, Unread),
];

const LIST_STORE: &[Function] = &[Function::new("txn", form::ON_LISTS, Returns(form::OF_LISTS))];
const REGISTER_STORE: &[Function] = &[Function::new("txn", form::ON_REGISTERS, Returns(form::OF_REGISTERS))];

impl Shape {
    /// Returns the shapes of a workload. The first is the one that its checker takes.
    pub(super) fn all_of(workload: &str) -> Vec<Self> {
        let plain = |object, functions| Self { object, has_keys: false, functions };
        let keyed = |object, functions| Self { object, has_keys: true, functions };
        let both = |object, functions| vec![plain(object, functions), keyed(object, functions)];

        match workload {
            "lin-kv" => {
                let registers = vec![keyed(Object::Register, REGISTERS), plain(Object::Register, REGISTER)];
                [registers, both(Object::Lock, LOCK)].concat()
            }
            "g-set" => both(Object::Set, SET),
            "broadcast" => both(Object::Set, BROADCAST),
            "g-counter" | "pn-counter" => both(Object::Counter, COUNTER),
            "bank" => both(Object::Bank, BANK),
            "queue" => both(Object::Queue, QUEUE),
            "unique-ids" => both(Object::Generator, GENERATOR),
            "echo" => vec![plain(Object::Echo, ECHO)],
            "kafka" => vec![plain(Object::Logs, LOGS)],
            "txn-list-append" => vec![plain(Object::ListStore, LIST_STORE)],
            "txn-rw-register" => vec![plain(Object::RegisterStore, REGISTER_STORE)],
            _ => Vec::new(),
        }
    }

    /// Whether each key has to be checked as a history of its own, as the checker knows only one object.
    pub(in crate::file) fn is_split(self) -> bool {
        self.has_keys && self.object != Object::Register
    }

    pub(super) fn has_transactions(self) -> bool {
        matches!(self.object, Object::ListStore | Object::RegisterStore)
    }

    /// Whether an operation is meant to change the object, whether or not it fits.
    pub(super) fn is_write(self, invocation: &Operation) -> bool {
        if self.has_transactions() {
            return invocation.f == "txn" || form::is_transaction(&invocation.value);
        }
        self.function(&invocation.f).is_some_and(|it| it.name == self.functions[0].name || it.name == "cas")
    }

    /// Whether `f` is the name or a synonym of one of the shape's functions. Unlike `function`, this does not accept any name for
    /// a transaction.
    pub(super) fn knows(self, f: &str) -> bool {
        self.functions.iter().any(|function| function.is_named(f))
    }

    /// Returns the function that a file means by this name.
    pub(super) fn function(self, f: &str) -> Option<&'static Function> {
        self.functions.iter().find(|function| self.has_transactions() || function.is_named(f))
    }
}

impl Function {
    const fn new(name: &'static str, arguments: Form, success: Success) -> Self {
        Self { name, synonyms: &[], arguments, success, translate: None }
    }

    fn is_named(&self, f: &str) -> bool {
        self.name == f || self.synonyms.contains(&f)
    }

    const fn or(self, synonyms: &'static [&'static str]) -> Self {
        Self { synonyms, ..self }
    }

    /// Creates a function that increments or decrements a counter, and is translated to `add`. The name `add` itself matches an
    /// earlier function of the shape.
    const fn step(synonyms: &'static [&'static str], to_delta: fn(&Value) -> Value) -> Self {
        Self { translate: Some(to_delta), ..Self::new("add", form::STEP, Repeats).or(synonyms) }
    }
}
