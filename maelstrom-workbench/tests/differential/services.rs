//! Models of `lin-kv`, `seq-kv` and `lin-tso` that return every answer that the service may give.

use std::rc::Rc;

use crate::differential::{
    message::{Body, Message},
    protocol::{KEYS, NODE_NAMES},
};

type Contents = [Option<u8>; KEYS];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Service {
    LinKv,
    SeqKv,
    LinTso,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct ServiceRequest {
    service: Service,
    node: usize,
    msg_id: u64,
    key: usize,
    operation: Operation,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    Read,
    Write(u8),
    CasOrCreate { from: u8, to: u8 },
    Timestamp,
}

#[derive(Clone)]
pub(crate) struct Services {
    lin_kv: Contents,
    /// All states of `seq-kv`, oldest first. No trace has as many as the 32 that the service keeps.
    seq_kv: Rc<Vec<Contents>>,
    /// The index of the state of `seq-kv` that each node has seen.
    seen: [usize; NODE_NAMES.len()],
    next_timestamp: u64,
}

pub(crate) struct Answer {
    pub(crate) services: Services,
    pub(crate) reply: Message,
    pub(crate) is_stale: bool,
}

impl Service {
    pub(crate) fn named(name: &str) -> Option<Self> {
        [Self::LinKv, Self::SeqKv, Self::LinTso].into_iter().find(|service| service.name() == name)
    }

    fn name(self) -> &'static str {
        match self {
            Self::LinKv => "lin-kv",
            Self::SeqKv => "seq-kv",
            Self::LinTso => "lin-tso",
        }
    }
}

impl ServiceRequest {
    pub(crate) fn new(service: Service, node: usize, body: &Body) -> Self {
        let operation = match (body.kind.as_str(), body.value, body.from, body.to) {
            ("read", ..) => Operation::Read,
            ("write", Some(value), ..) => Operation::Write(value),
            ("cas", _, Some(from), Some(to)) => Operation::CasOrCreate { from, to },
            ("ts", ..) => Operation::Timestamp,
            (kind, ..) => panic!("the interpreter sends no such `{kind}`"),
        };

        let msg_id = body.msg_id.expect("requests have ids");
        Self { service, node, msg_id, key: body.key.unwrap_or_default(), operation }
    }

    pub(crate) fn link(self) -> [&'static str; 2] {
        [NODE_NAMES[self.node], self.service.name()]
    }

    /// Returns the contents of a store after this request, and the reply.
    fn apply(self, mut contents: Contents) -> (Contents, Message) {
        let entry = &mut contents[self.key];

        let reply = match (self.operation, *entry) {
            (Operation::Read, Some(value)) => self.reply(&format!(r#""type":"read_ok","value":{value}"#)),
            (Operation::Read, None) => self.reply(r#""type":"error","code":20,"text":"missing""#),
            (Operation::Write(value), _) => {
                *entry = Some(value);
                self.reply(r#""type":"write_ok""#)
            }
            (Operation::CasOrCreate { from, .. }, Some(value)) if value != from => {
                self.reply(r#""type":"error","code":22,"text":"different""#)
            }
            (Operation::CasOrCreate { to, .. }, _) => {
                *entry = Some(to);
                self.reply(r#""type":"cas_ok""#)
            }
            (Operation::Timestamp, _) => panic!("stores have no timestamps"),
        };
        (contents, reply)
    }

    fn reply(self, fields: &str) -> Message {
        let fields = format!(r#"{fields},"in_reply_to":{}"#, self.msg_id);
        Message::from_outside(self.service.name(), self.node, &fields)
    }
}

impl Services {
    pub(crate) fn new() -> Self {
        let empty = Contents::default();
        Self { lin_kv: empty, seq_kv: Rc::new(vec![empty]), seen: [0; NODE_NAMES.len()], next_timestamp: 0 }
    }

    pub(crate) fn answers(&self, request: ServiceRequest) -> Vec<Answer> {
        match request.service {
            Service::LinKv => {
                let (lin_kv, reply) = request.apply(self.lin_kv);
                vec![Answer { services: Self { lin_kv, ..self.clone() }, reply, is_stale: false }]
            }
            Service::SeqKv => self.sequential_answers(request),
            Service::LinTso => {
                let reply = request.reply(&format!(r#""type":"ts_ok","ts":{}"#, self.next_timestamp));
                let services = Self { next_timestamp: self.next_timestamp + 1, ..self.clone() };
                vec![Answer { services, reply, is_stale: false }]
            }
        }
    }

    /// A request is tried on any state since the one that its node has seen. If it changes nothing there, that state
    /// answers. Otherwise it is applied to the newest state, and the result is a new state even if it is the same.
    fn sequential_answers(&self, request: ServiceRequest) -> Vec<Answer> {
        let newest = *self.seq_kv.last().expect("there is an initial state");
        let (changed, newest_reply) = request.apply(newest);

        let mut answers = Vec::new();
        let mut may_change = false;

        for (index, contents) in self.seq_kv.iter().enumerate().skip(self.seen[request.node]) {
            let (after, reply) = request.apply(*contents);
            if after == *contents {
                let mut services = self.clone();
                services.seen[request.node] = index;
                answers.push(Answer { services, is_stale: reply != newest_reply, reply });
            } else {
                may_change = true;
            }
        }

        if may_change {
            let mut services = self.clone();
            services.seen[request.node] = self.seq_kv.len();
            Rc::make_mut(&mut services.seq_kv).push(changed);
            answers.push(Answer { services, reply: newest_reply, is_stale: false });
        }
        answers
    }
}
