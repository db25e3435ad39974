//! Serves the step debugger on loopback, and saves its branches in files.

use std::{
    env, fmt, fs,
    io::{self, ErrorKind},
    net::{Ipv4Addr, TcpListener},
    path::{Path, PathBuf},
    sync::mpsc::{self, Sender},
    thread,
    time::Duration,
};

use rand::{TryRng, rngs::SysRng};

use super::{
    ByHand,
    page::MAX_RANDOM_STEPS,
    query::{Command, Place, Query},
    session::Followed,
    tree::{BranchId, PointId},
};
use crate::{
    base::{
        http::{HTML, Request, Response, Server},
        input::{in_file, read_file},
        terminal::write_to_terminal,
    },
    model_check::{
        RequestError,
        trace::{MAX_STEPS_FILE_MIB, Trace, reproduce::DEBUGGER_VARIABLE},
    },
    report::results::Store,
};

/// A browser's query, on its way to the one thread that has the cluster. Each connection has at most one.
struct Question {
    query: String,
    answer: Sender<Response>,
}

/// Why a command failed. The page shows it.
enum CommandError {
    NoSuchStep,
    Request(RequestError),
}

/// Whether the environment asks for failing tests to be opened in the debugger.
pub(crate) fn is_requested() -> bool {
    env::var_os(DEBUGGER_VARIABLE).is_some_and(|value| !value.is_empty())
}

/// Returns the file whose steps the environment asks for.
pub(super) fn requested_file() -> Option<PathBuf> {
    env::var_os(DEBUGGER_VARIABLE).filter(|value| value != "1").map(PathBuf::from)
}

pub(super) fn read_trace(file: &Path) -> io::Result<Trace> {
    let text = read_file(file, MAX_STEPS_FILE_MIB)?;
    text.parse().map_err(|error| in_file(file, ErrorKind::Other, error))
}

impl ByHand {
    /// Makes the steps that are saved in a file, and serves the page after them. `announce` gets its address.
    ///
    /// Each branch is saved: the first in the file `steps`, and others beside it, as `steps-2.txt` and so on.
    ///
    /// # Errors
    /// If no page can be served, or if a saved step is not possible.
    pub fn serve(mut self, steps: &Path, port: u16, announce: impl FnOnce(&str)) -> io::Result<()> {
        let mut at = PointId::ROOT;

        for branch in (0..).map(BranchId) {
            match self.follow_file(&file_of(steps, branch), branch) {
                Ok(last) if branch == BranchId::FIRST => at = last,
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::NotFound => break,
                Err(error) => return Err(error),
            }
        }
        self.serve_at(at, steps, port, announce)
    }

    /// Serves a trace until the process is stopped. Without a `folder`, steps are saved beside tests'
    /// reports.
    ///
    /// # Panics
    /// If no page can be served.
    pub(crate) fn open(self, trace: &Trace, folder: Option<&Path>) -> ! {
        match self.try_open(trace, folder) {
            Ok(()) => panic!("the page was closed"),
            Err(error) => panic!("the run can't be opened: {error}"),
        }
    }

    fn try_open(mut self, trace: &Trace, folder: Option<&Path>) -> io::Result<()> {
        let last = self.restart_with(trace).last;
        let at = match requested_file() {
            Some(file) => self.follow_file(&file, BranchId::FIRST)?,
            None if self.tour.is_empty() => self.last_good_point(last),
            None => PointId::ROOT,
        };

        let folder = match folder {
            Some(folder) => folder.to_owned(),
            None => Store::folder_for_steps(self.space.setup.name())?,
        };
        self.serve_at(at, &folder.join("steps.txt"), 0, |address| {
            write_to_terminal(&format!("go on at {address}\nsteps are saved in {}", folder.display()));
        })
    }

    /// Makes the steps that are saved in a file. Returns the last point.
    fn follow_file(&mut self, file: &Path, branch: BranchId) -> io::Result<PointId> {
        let trace = read_trace(file)?;

        // Other branches were saved by the same session.
        let Followed { last, result } =
            if branch == BranchId::FIRST { self.restart_with(&trace) } else { self.follow(&trace) };
        result.map_err(|step| in_file(file, ErrorKind::Other, step))?;
        Ok(last)
    }

    fn serve_at(
        mut self,
        at: PointId,
        steps: &Path,
        port: u16,
        announce: impl FnOnce(&str),
    ) -> io::Result<()> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))
            .map_err(|error| io::Error::new(error.kind(), format!("port {port}: {error}")))?;

        // Other pages and other users of this machine do not know it.
        let token = format!("/{:016x}/", SysRng.try_next_u64()?);
        announce(&format!("http://{}{token}{}", listener.local_addr()?, Place::new(at).address()));

        let server = Server { listener, max_connections: 16, timeout: Duration::from_secs(30) };
        let (sender, questions) = mpsc::channel();
        thread::spawn(move || server.run(|request: &Request| forward(request, &token, &sender)));

        for Question { query, answer } in questions {
            // A browser that has gone needs no answer.
            let _ = answer.send(self.answer(steps, &query));
        }
        Ok(())
    }

    fn answer(&mut self, steps: &Path, query: &str) -> Response {
        let Query { mut place, command } = Query::parse(query, &self.tree);
        place.healed = self.healing_point(&place);

        let mut problem = match command.map(|command| self.execute(&place, command)) {
            Some(Ok(next)) => return Response::redirect(&next.address()),
            Some(Err(error)) => Some(error.to_string()),
            None => None,
        };

        let file = file_of(steps, self.tree[place.at].branch);
        if let Err(error) = self.save_if_leaf(place.at, &file) {
            problem = Some(error.to_string());
        }
        Response::text(HTML, self.page(place, &file, problem))
    }

    /// Returns the place after a command.
    fn execute(&mut self, place: &Place, command: Command) -> Result<Place, CommandError> {
        let at = place.at;
        let is_recovered = matches!(command, Command::Recover);

        let next = match command {
            Command::Choose(position) => {
                let choice = *self.choices(at).get(position).ok_or(CommandError::NoSuchStep)?;
                self.choose(at, choice)
            }
            Command::Reconnect => at,
            Command::Recover => self.restart_down_nodes(at),
            // The test's run has its own losses, whatever a person has cut.
            Command::FollowTestRun(steps) => {
                return self.follow_test_run(steps).ok_or(CommandError::NoSuchStep);
            }
            Command::ContinueAtRandom { seed, steps } => {
                self.continue_at_random(place, seed, steps.min(MAX_RANDOM_STEPS))
            }
            Command::Request { node, body } => {
                let body = serde_json::from_str(&body).map_err(|_| RequestError::NotAnObject)?;
                let action = self.space.request(&self.tree[at].state, &node, body)?;
                self.choose(at, action.into())
            }
        };
        Ok(Place { at: self.lose_cut_messages(place, next), is_recovered, ..place.clone() })
    }

    /// Saves the trace up to `at` in `file`, if `at` is the end of a branch. Going back to an earlier point must not shorten the
    /// file.
    fn save_if_leaf(&self, at: PointId, file: &Path) -> io::Result<()> {
        if at == PointId::ROOT || !self.tree.leaves().contains(&at) {
            return Ok(());
        }
        fs::write(file, self.trace(at).to_file()).map_err(|error| in_file(file, error.kind(), error))
    }
}

impl From<RequestError> for CommandError {
    fn from(error: RequestError) -> Self {
        Self::Request(error)
    }
}

impl fmt::Display for CommandError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoSuchStep => f.write_str("this step does not exist"),
            Self::Request(error) => error.fmt(f),
        }
    }
}

/// Passes a request on to the cluster's thread, if it comes from the debugger's own page.
fn forward(request: &Request, token: &str, questions: &Sender<Question>) -> Response {
    let Some(query) = request.target.strip_prefix(token) else {
        return Response::error("404 Not Found", "open the address that was printed");
    };
    if request.method != "GET" || !request.is_own(Ipv4Addr::LOCALHOST.into()) {
        return Response::error("403 Forbidden", "open the address that was printed");
    }

    // If the thread has ended, this drops `answer`, and receiving fails.
    let (answer, response) = mpsc::channel();
    let _ = questions.send(Question { query: query.to_owned(), answer });

    response.recv().unwrap_or_else(|_| Response::error("500 Internal Server Error", "the cluster has ended"))
}

/// Returns the file of a branch. `steps` is the file of the first branch.
fn file_of(steps: &Path, branch: BranchId) -> PathBuf {
    if branch == BranchId::FIRST {
        return steps.to_owned();
    }

    let name = steps.file_stem().unwrap_or_default().display();
    steps.with_file_name(format!("{name}-{}.txt", branch.0 + 1))
}
