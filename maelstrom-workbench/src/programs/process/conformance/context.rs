//! The state that conformance checks share, and their common steps.

use std::{cell::RefCell, io, path::PathBuf, rc::Rc, time::Duration};

use super::{
    super::{DATA, MAX_QUEUED_BYTES, interrupt::Interrupt, launch, node::NodeProcess},
    Conformance, Finding, Grade,
    behaviour::{self, Behaviour, Checked, Needs, Observed},
    errors, handshake,
    output::{Message, OutputSummary, shown},
    replies::Exchange,
    session::{CLIENT, NODE, Session},
};
use crate::{
    Value,
    base::random::{Stream, Streams},
    harness::{
        network::topology::Topology,
        workload::{Generator, GeneratorContext, Op, RequestBody, Workload},
    },
};

/// How long to wait for messages that must not come. Later ones are not noticed.
pub(super) const QUIET_TIME: Duration = Duration::from_millis(100);

/// The program under test, with what earlier checks have found.
#[expect(clippy::struct_excessive_bools, reason = "each is the result of a check")]
pub(super) struct CheckContext<'c> {
    pub(super) config: &'c Conformance<'c>,
    program: PathBuf,
    interrupt: &'c Interrupt,
    generator: Option<Box<dyn Generator>>,
    random: Stream,
    /// The client of the last operation.
    worker: usize,
    /// The process of the last check, if the next one can use it.
    pub(super) session: Option<Session<'c>>,
    /// The output of all processes so far.
    pub(super) output: Rc<RefCell<OutputSummary>>,
    /// The reply to the first `init`, if it was right.
    pub(super) init_ok: Option<Message>,
    pub(super) answers_workload: bool,
    /// Whether it answers requests of unknown type.
    pub(super) answers_unknown: bool,
    /// Whether it survives messages of unknown type.
    pub(super) survives_unknown: bool,
    /// Whether it accepts bodies with unknown fields.
    pub(super) accepts_unknown_fields: bool,
    /// Whether its replies to the workload's requests have the right fields.
    pub(super) has_valid_replies: bool,
    /// A request of each kind of operation, with its reply.
    pub(super) exchanges: Vec<Exchange>,
    /// Replies to many requests at once.
    pub(super) load_replies: Vec<Message>,
}

impl<'c> CheckContext<'c> {
    pub(super) fn new(config: &'c Conformance<'c>, program: PathBuf, interrupt: &'c Interrupt) -> Self {
        Self {
            config,
            program,
            interrupt,
            generator: config.workload.map(Workload::generator),
            random: Streams::new(0).stream("operations"),
            worker: 1,
            session: None,
            output: Rc::default(),
            init_ok: None,
            answers_workload: false,
            answers_unknown: false,
            survives_unknown: false,
            accepts_unknown_fields: false,
            has_valid_replies: false,
            exchanges: Vec::new(),
            load_replies: Vec::new(),
        }
    }

    pub(super) fn run(&mut self, report: &mut dyn FnMut(&Finding)) -> io::Result<Vec<Finding>> {
        let mut findings = Vec::new();
        for behaviour in behaviour::all() {
            let checked = self.obstacle(behaviour.needs).and_then(|()| (behaviour.check)(self));
            let (grade, detail) = match checked {
                Ok(()) => (Grade::Ok, None),
                Err(Observed::Remark(detail)) => (Grade::Ok, Some(detail)),
                Err(Observed::Failed(detail)) => (Grade::Fail, Some(detail)),
                Err(Observed::Note(detail)) => (Grade::Note, Some(detail)),
                Err(Observed::Untried(why)) => (Grade::Untried, Some(why.to_owned())),
                Err(Observed::NotApplicable) => continue,
                Err(Observed::Io(error)) => return Err(error),
            };
            if grade != Grade::Ok {
                // Later checks begin with a new process.
                self.session = None;
            }
            let Behaviour { name, what, otherwise, .. } = *behaviour;
            let finding = Finding { name, behaviour: what, grade, detail, otherwise };
            report(&finding);
            findings.push(finding);
        }
        Ok(findings)
    }

    /// Checks the precondition of a behaviour. If it does not hold, the error is the outcome to report: not applicable, or
    /// untried.
    pub(super) fn obstacle(&self, needs: Needs) -> Checked {
        let is_not_applicable = match needs {
            Needs::Nothing | Needs::Handshake | Needs::Answers | Needs::SurvivesUnknown => false,
            Needs::SetUp => self.set_up().is_none(),
            Needs::Workload | Needs::WorkloadAnswers => self.config.workload.is_none(),
            Needs::Echo => self.config.workload.is_none_or(|workload| workload.name() != "echo"),
        };
        if is_not_applicable {
            Err(Observed::NotApplicable)
        } else if needs == Needs::Nothing {
            Ok(())
        } else if self.init_ok.is_none() {
            Err(Observed::Untried("the handshake fails"))
        } else if matches!(needs, Needs::WorkloadAnswers | Needs::Echo) && !self.answers_workload
            || needs == Needs::Echo && !self.has_valid_replies
        {
            Err(Observed::Untried("the replies to the workload's requests are wrong"))
        } else if needs == Needs::Answers && !self.answers_workload && !self.answers_unknown {
            Err(Observed::Untried("no request gets a valid reply"))
        } else if needs == Needs::SurvivesUnknown && !self.survives_unknown {
            Err(Observed::Untried("the node does not survive unknown messages"))
        } else {
            Ok(())
        }
    }

    pub(super) fn workload(&self) -> &'c dyn Workload {
        self.config.workload.expect("checks that need a workload are not run without one")
    }

    /// Starts a new process, before its handshake.
    pub(super) fn start(&mut self, nodes: &[&str]) -> io::Result<Session<'c>> {
        self.session = None;
        let mut command = launch::command(&self.program);
        command.args(&self.config.arguments).current_dir(std::env::temp_dir()).env_remove(DATA);
        let process =
            NodeProcess::start(NODE, &self.program, &mut command, None, false, MAX_QUEUED_BYTES, false)?;
        Ok(Session::new(process, nodes, self.interrupt, Rc::clone(&self.output)))
    }

    /// Starts a new process, and waits for the end of its handshake.
    pub(super) fn start_up(&mut self) -> io::Result<Session<'c>> {
        let mut session = self.start(&[NODE])?;
        session.send(&handshake::init_line(&[NODE]));
        // If the handshake fails, further requests get no reply.
        session.find(0, self.config.init_timeout, |message| message.answers("c0", 1))?;
        Ok(session)
    }

    /// Returns a process that is set up: that of the previous check, or a new one. Returns `None` if the set-up fails.
    fn session(&mut self) -> io::Result<Option<Session<'c>>> {
        if let Some(session) = self.session.take() {
            return Ok(Some(session));
        }
        let mut session = self.start_up()?;
        let mut is_set_up = session.received.iter().any(|message| message.answers("c0", 1));
        if let (true, Some((request, _))) = (is_set_up, self.set_up()) {
            session.send(&line("c1", request.fields(), Some(1)));
            let reply = session.find(0, self.config.reply_timeout, |message| message.answers("c1", 1))?;
            is_set_up = reply.is_some();
        }
        Ok(is_set_up.then_some(session))
    }

    /// Returns the request with which the workload sets up each node, and the type of its reply.
    pub(super) fn set_up(&self) -> Option<(RequestBody, &'static str)> {
        self.config.workload?.set_up(&[NODE.to_owned()], Topology::default())
    }

    /// Runs a check with a process that has completed its handshake.
    pub(super) fn with_session(
        &mut self,
        check: impl FnOnce(&mut Self, &mut Session<'c>) -> Checked,
    ) -> Checked {
        let Some(mut session) = self.session()? else {
            return Err(Observed::Failed("the handshake does not always succeed".to_owned()));
        };
        let checked = check(self, &mut session);
        self.session = Some(session);
        checked
    }

    /// Returns the body of a request that the node is known to answer, without braces and `msg_id`.
    pub(super) fn known_request(&mut self) -> String {
        if !self.answers_workload {
            return errors::UNKNOWN.to_owned();
        }
        // A new one: a node need not answer the same broadcast twice, as Maelstrom never repeats one.
        let op = self.op();
        self.workload().request(&op).fields().to_owned()
    }

    /// Draws the workload's next operation.
    pub(super) fn op(&mut self) -> Op {
        let generator = self.generator.as_mut().expect("checks that need a workload are not run without one");
        loop {
            // Clients take turns, so that every kind of operation is drawn.
            self.worker = 1 - self.worker;
            let (worker, process) = (self.worker, self.worker as u64);
            let context = GeneratorContext { worker, process, nodes: 1, concurrency: 2, compat: false };
            let op = generator.next(&mut self.random, &context, Duration::ZERO);
            // A client that crashes sends no request.
            if op.f != "crash" {
                return op;
            }
        }
    }

    pub(super) fn request(
        &self,
        session: &mut Session<'c>,
        msg_id: u64,
        line: &str,
    ) -> Result<Message, Observed> {
        let from = session.received.len();
        session.send(line);
        let timeout = self.config.reply_timeout;
        let reply = session.find(from, timeout, |message| message.answers(CLIENT, msg_id))?;
        if let Some(reply) = reply {
            return Ok(reply);
        }
        let silence = session.describe_silence(timeout)?;
        let other = session.received.get(from).map(|other| format!(", but {}", other.shown()));
        Err(Observed::Failed(format!("{silence}{}, to {}", other.unwrap_or_default(), shown(line))))
    }

    pub(super) fn still_answers(&mut self, session: &mut Session<'c>) -> Checked {
        let (fields, msg_id) = (self.known_request(), session.msg_id());
        match self.request(session, msg_id, &line(CLIENT, &fields, Some(msg_id))) {
            Err(Observed::Failed(what)) => {
                Err(Observed::Failed(format!("it does not answer afterwards: {what}")))
            }
            reply => reply.map(drop),
        }
    }

    /// Sends messages that must not be answered, and checks that the node still answers others. Returns an answer to one
    /// of the messages, if there is one.
    pub(super) fn send_unanswered(
        &mut self,
        session: &mut Session<'c>,
        lines: &[&str],
    ) -> Result<Option<Message>, Observed> {
        let from = session.received.len();
        for line in lines {
            session.send(line);
        }
        self.still_answers(session)?;
        let probe = session.last_msg_id;
        let is_answer = |message: &Message| !message.answers(CLIENT, probe) && message.dest != NODE;
        Ok(session.find(from, QUIET_TIME, is_answer)?)
    }
}

/// Returns a message to the node, with these fields in its body.
pub(super) fn line(src: &str, fields: &str, msg_id: Option<u64>) -> String {
    let msg_id = msg_id.map_or_default(|msg_id| format!(r#","msg_id":{msg_id}"#));
    format!(r#"{{"src":"{src}","dest":"{NODE}","body":{{{fields}{msg_id}}}}}"#)
}

/// Parses the fields of a body.
pub(super) fn object(fields: &str) -> Value {
    format!("{{{fields}}}").parse().expect("workloads write valid JSON")
}
