//! Histories of one register with many clients and time-outs, correct or with a planted bug.

use maelstrom_check::{
    Value,
    history::{History, Kind, Operation, Process},
};

use crate::random::Stream;

/// The parameters of a history.
#[derive(Clone, Copy, Debug)]
pub struct Shape {
    pub clients: usize,
    pub operations: u64,
    /// The percentage of writes and cas that time out. Half of those take effect.
    pub timeouts: u64,
    /// How many different values are written. With `None`, none is written twice.
    pub values: Option<u64>,
    pub bug: Option<Bug>,
    pub seed: u64,
}

/// What goes wrong after three quarters of the operations. But for the first, other operations may explain it, so that the
/// history is valid all the same.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Bug {
    /// A read returns the first value if values are unique, and otherwise one that nobody wrote.
    AncientRead,
    /// A read returns the value of as many changes ago as there are clients.
    StaleRead,
    /// As many writes in a row as there are clients are acknowledged without effect.
    LostWrites,
    /// Five cas succeed although the value that they expect has just been replaced.
    DoubleCas,
    /// From then on, one read in twenty lags by up to as many changes as there are clients.
    LaggingReads,
}

#[derive(Clone, Copy)]
enum Access {
    Read(Option<u64>),
    Write(u64),
    Cas(u64, u64),
}

#[derive(Clone, Copy)]
enum Client {
    Idle,
    Waiting(Access),
    Served(Access, Kind),
}

struct Generator {
    shape: Shape,
    random: Stream,
    history: History,
    /// All values that the register has had.
    past: Vec<u64>,
    begun: u64,
    /// How often the bug has struck.
    strikes: usize,
}

impl Shape {
    /// Like [`history`](Self::history), but each failed cas has the error 22, as in a history of Maelstrom.
    pub fn history_with_errors(self) -> History {
        let mut history = History::new();

        for entry in self.history().operations() {
            let error = (entry.kind == Kind::Fail).then(|| vec!["precondition-failed", ""].into());
            history.push(Operation { error, ..entry.clone() }).expect("the history is in order");
        }
        history
    }

    pub fn history(self) -> History {
        let random = Stream::new(self.seed, "contended");
        let mut generator =
            Generator { shape: self, random, history: History::new(), past: vec![0], begun: 0, strikes: 0 };
        generator.push(0, Kind::Invoke, Access::Write(0));
        generator.push(0, Kind::Ok, Access::Write(0));

        let mut clients = vec![Client::Idle; self.clients];
        let mut processes: Vec<usize> = (0..self.clients).collect();
        while generator.begun < self.operations || clients.iter().any(|it| !matches!(it, Client::Idle)) {
            let client = generator.random.index(self.clients);

            clients[client] = match clients[client] {
                Client::Idle if generator.begun == self.operations => Client::Idle,
                Client::Idle => Client::Waiting(generator.invoke(processes[client])),
                Client::Waiting(access) => generator.serve(access),
                Client::Served(access, kind) => {
                    generator.push(processes[client], kind, access);
                    if kind == Kind::Info {
                        processes[client] += self.clients;
                    }
                    Client::Idle
                }
            };
        }
        generator.history
    }
}

impl Generator {
    fn invoke(&mut self, process: usize) -> Access {
        self.begun += 1;
        let (expected, new) = match self.shape.values {
            Some(values) => (self.random.below(values), self.random.below(values)),
            None => (self.value_before(0), self.begun),
        };

        let access =
            [Access::Read(None), Access::Write(new), Access::Cas(expected, new)][self.random.index(3)];
        self.push(process, Kind::Invoke, access);
        access
    }

    fn serve(&mut self, access: Access) -> Client {
        if let Access::Read(_) = access {
            return Client::Served(Access::Read(Some(self.read())), Kind::Ok);
        }

        let times_out = self.random.below(100) < self.shape.timeouts;
        if times_out && self.random.coin() {
            return Client::Served(access, Kind::Info);
        }

        let kind = self.change(access);
        Client::Served(access, if times_out { Kind::Info } else { kind })
    }

    fn read(&mut self) -> u64 {
        if self.strikes(Bug::AncientRead, 1) {
            self.shape.values.unwrap_or(0)
        } else if self.strikes(Bug::StaleRead, 1) {
            self.value_before(self.shape.clients)
        } else if self.strikes(Bug::LaggingReads, usize::MAX) && self.random.below(20) == 0 {
            let lag = 1 + self.random.index(self.shape.clients);
            self.value_before(lag)
        } else {
            self.value_before(0)
        }
    }

    fn change(&mut self, access: Access) -> Kind {
        match access {
            Access::Write(_) if self.strikes(Bug::LostWrites, self.shape.clients) => {}
            Access::Write(new) => self.past.push(new),
            Access::Cas(expected, new) if expected == self.value_before(0) => self.past.push(new),
            Access::Cas(expected, new)
                if expected == self.value_before(1) && self.strikes(Bug::DoubleCas, 5) =>
            {
                self.past.push(new);
            }
            Access::Cas(..) | Access::Read(_) => return Kind::Fail,
        }
        Kind::Ok
    }

    /// Whether this bug is planted and due, and has struck fewer than `most` times. Then it strikes.
    fn strikes(&mut self, bug: Bug, most: usize) -> bool {
        let is_due = self.shape.bug == Some(bug) && 4 * self.begun >= 3 * self.shape.operations;
        let strikes = is_due && self.strikes < most;

        self.strikes += usize::from(strikes);
        strikes
    }

    fn value_before(&self, changes: usize) -> u64 {
        self.past[(self.past.len() - 1).saturating_sub(changes)]
    }

    fn push(&mut self, process: usize, kind: Kind, access: Access) {
        let (f, value): (_, Value) = match access {
            Access::Read(value) => ("read", value.into()),
            Access::Write(value) => ("write", value.into()),
            Access::Cas(expected, new) => ("cas", vec![expected, new].into()),
        };

        let index = self.history.len();
        let process = Process::Client(process as u64);
        let value = Value::List(vec![0.into(), value]);
        let operation = Operation::new(index, 1_000 * index as u64, process, kind, f, value);
        self.history.push(operation).expect("the history is in order");
    }
}
