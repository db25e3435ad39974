//! The page on which a person drives a cluster.

use std::{
    collections::{BTreeMap, BTreeSet},
    env, fmt, fs,
    io::{self, ErrorKind, Write},
    net::{Ipv4Addr, TcpListener},
    path::{self, Path, PathBuf},
    sync::{Mutex, PoisonError, mpsc},
    thread,
    time::Duration,
};

use rand::{TryRng, rngs::SysRng};

use super::by_hand::ByHand;
use crate::{
    checker::Verdict,
    format_version::{self, Format, version_in_comment},
    http::{HTML, Request, Response, Server, percent_decoded},
    results::Store,
    run_report::{Controls, ReportData, RunInfo},
};

/// The numbers of steps that continue at random at once: some, and as many as it takes until something is wrong.
const RANDOM_STEPS: usize = 20;
const MAX_RANDOM_STEPS: usize = 1_000;
/// The maximum number of steps, and of other paths, that are listed.
const MAX_LISTED: usize = 100;

impl ByHand {
    /// Makes the steps that are saved in a file, and serves a page on which a person goes on. `announce` gets its address.
    ///
    /// The steps of each path are saved, those of the first in the file `steps`, and those of others beside it: `steps-2.txt`, and so
    /// on.
    ///
    /// # Errors
    /// If no page can be served, or if a saved step is not possible.
    pub fn serve(mut self, steps: &Path, port: u16, announce: impl FnOnce(&str)) -> io::Result<()> {
        let mut at = self.ends[0];
        for path in 0.. {
            match self.follow_file(&file_of(steps, path)) {
                Ok(last) => at = if path == 0 { last } else { at },
                Err(error) if error.kind() == ErrorKind::NotFound => break,
                Err(error) => return Err(error),
            }
        }
        self.serve_at(at, steps, port, announce)
    }

    /// Makes the steps of an order of events, and serves the page of the last good one until the test is stopped. If the order has
    /// texts, it is that of the start. Without a `folder` for the steps, it is beside the reports of tests.
    ///
    /// # Panics
    /// If no page can be served.
    pub(crate) fn open(mut self, lines: &[&str], folder: Option<&Path>) -> ! {
        let (mut at, _) = self.follow(lines.iter().copied());
        while at > 0 && (!self.texts.is_empty() || self.run(at).verdict() == Verdict::Invalid) {
            at = self.points[at].before;
        }
        let at = self.go_on_from_file().unwrap_or_else(|error| panic!("{error}")).unwrap_or(at);
        let folder =
            folder.map_or_else(|| Store::folder_for_steps(self.setup.name), |folder| Ok(folder.to_owned()));
        let served = folder.and_then(|folder| {
            let announce = |address: &str| {
                write_to_terminal(&format!("go on at {address}\nsteps are saved in {}", folder.display()));
            };
            self.serve_at(at, &folder.join("steps.txt"), 0, announce)
        });
        match served {
            Ok(()) => panic!("the page was closed"),
            Err(error) => panic!("the run can't be opened: {error}"),
        }
    }

    /// Makes the steps of the file that the environment names, if it names one. Returns the last point.
    fn go_on_from_file(&mut self) -> io::Result<Option<usize>> {
        let Some(file) = env::var_os(VARIABLE).filter(|value| value != "1") else { return Ok(None) };
        self.follow_file(Path::new(&file)).map(Some)
    }

    /// Makes the steps that are saved in a file. Returns the last point.
    fn follow_file(&mut self, file: &Path) -> io::Result<usize> {
        let named = |error: &dyn fmt::Display| format!("{}: {error}", file.display());
        let text = fs::read_to_string(file).map_err(|error| io::Error::new(error.kind(), named(&error)))?;
        Format::Steps.check_text(&text).map_err(|error| io::Error::other(named(&error)))?;

        match self.follow(lines_of(&text)) {
            (at, None) => Ok(at),
            (_, Some(line)) => {
                Err(io::Error::other(named(&format_args!("this step is not possible then: {line}"))))
            }
        }
    }

    fn serve_at(mut self, at: usize, steps: &Path, port: u16, announce: impl FnOnce(&str)) -> io::Result<()> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        // Other pages and other users of this machine do not know it.
        let token = format!("/{:016x}/", SysRng.try_next_u64()?);
        let place = Place { at, cut_off: self.cut_off() };
        announce(&format!("http://{}{token}{}", listener.local_addr()?, place.address("")));
        let server = Server { listener, max_connections: 16, timeout: Duration::from_secs(30) };
        // The cluster is in this thread only.
        let (questions, asked) = mpsc::channel::<(String, mpsc::Sender<Response>)>();
        let questions = Mutex::new(questions);
        thread::spawn(move || {
            server.run(|request: &Request| {
                let Some(query) = request.target.strip_prefix(&*token) else {
                    return Response::error("404 Not Found", "open the address that was printed");
                };
                if request.method != "GET" || !request.is_own(Ipv4Addr::LOCALHOST.into()) {
                    return Response::error("403 Forbidden", "open the address that was printed");
                }
                let (sender, answer) = mpsc::channel();
                let question = (query.to_owned(), sender);
                let _ = questions.lock().unwrap_or_else(PoisonError::into_inner).send(question);
                let ended = |_| Response::error("500 Internal Server Error", "the cluster has ended");
                answer.recv().unwrap_or_else(ended)
            });
        });
        for (query, answer) in asked {
            // A browser that has gone needs none.
            let _ = answer.send(self.answer(steps, &query));
        }
        Ok(())
    }
}

/// The environment variable with which a failing test opens its run. Its value can be a file with steps.
const VARIABLE: &str = "MAELSTROM_STEP";

/// Whether failing runs are opened, so that a person can go on.
pub(crate) fn is_by_hand() -> bool {
    env::var_os(VARIABLE).is_some_and(|value| !value.is_empty())
}

/// Returns the line with the command that runs the current test again, and opens the failing run.
pub(crate) fn command_by_hand() -> Option<String> {
    let thread = thread::current();
    let test = thread.name().filter(|name| *name != "main")?;
    Some(format!("go on by hand, from the last good step: `{VARIABLE}=1 cargo test {test} -- --exact`"))
}

/// Writes to standard error, also in a test whose output is captured.
pub(crate) fn write_to_terminal(text: &str) {
    // There may be no terminal.
    let _ = writeln!(io::stderr(), "{text}");
}

/// Returns the lines of an order of events, without their numbers and without the version.
pub(crate) fn lines_of(text: &str) -> impl Iterator<Item = &str> {
    let without_number = |line| match str::split_once(line, ". ") {
        Some((number, rest)) if number.bytes().all(|byte| byte.is_ascii_digit()) => rest,
        _ => line,
    };
    let lines = format_version::lines(text).map(str::trim).map(without_number);
    lines.filter(|line| !line.is_empty() && version_in_comment(line).is_none())
}

/// Returns the file with the steps of a path, given that of the first.
fn file_of(steps: &Path, path: usize) -> PathBuf {
    if path == 0 {
        return steps.to_owned();
    }
    let name = steps.file_stem().unwrap_or_default().display();
    steps.with_file_name(format!("{name}-{}.txt", path + 1))
}

/// Where the person is: a point, and the nodes that are cut off.
#[derive(Clone)]
struct Place {
    at: usize,
    cut_off: BTreeSet<usize>,
}

impl Place {
    fn address(&self, action: &str) -> String {
        let cut_off: Vec<String> = self.cut_off.iter().map(usize::to_string).collect();
        format!("?at={}&cut={}{action}", self.at, cut_off.join("."))
    }
}

impl ByHand {
    /// Answers a query such as `?at=3&step=1`. `steps` is the file with the steps of the first path.
    fn answer(&mut self, steps: &Path, query: &str) -> Response {
        let pairs = query.trim_start_matches('?').split('&').filter_map(|pair| pair.split_once('='));
        let query: BTreeMap<&str, String> = pairs
            .filter_map(|(name, value)| Some((name, String::from_utf8(percent_decoded(value)?).ok()?)))
            .collect();
        let number = |name: &str| query.get(name)?.parse::<usize>().ok();
        let at = number("at").filter(|at| *at < self.points.len()).unwrap_or_default();
        let cut_off = query.get("cut").into_iter().flat_map(|nodes| nodes.split('.'));
        let mut place = Place { at, cut_off: cut_off.filter_map(|node| node.parse().ok()).collect() };
        let next = if let Some(number) = number("step") {
            self.step(at, number).ok_or("this step does not exist")
        } else if query.contains_key("connect") {
            Ok(at)
        } else if let (Some(seed), Some(count)) = (number("seed"), number("steps")) {
            Ok(self.continue_at_random(at, seed as u64, count.min(MAX_RANDOM_STEPS)))
        } else if let (Some(node), Some(request)) = (query.get("node"), query.get("request")) {
            match serde_json::from_str(request) {
                Ok(body) => self.request(at, node, body).ok_or("all clients wait for a reply"),
                Err(_) => Err("a request is a JSON object"),
            }
        } else {
            return self.page(steps, &place, "");
        };
        match next {
            Ok(next) => {
                place.at = self.lose_messages_of(next, &place.cut_off);
                Response::redirect(&place.address(""))
            }
            Err(problem) => self.page(steps, &place, problem),
        }
    }

    /// Returns the page of a point, and saves its path if nothing was chosen after it yet.
    fn page(&mut self, steps: &Path, place: &Place, problem: &str) -> Response {
        let at = place.at;
        let order = self.order(at);
        let path = self.points[at].path;
        let file = file_of(steps, path);
        let is_new = at > 0 && self.ends[path] == at;
        let problem = match if is_new { fs::write(&file, Format::Steps.comment() + &order) } else { Ok(()) } {
            Err(error) => format!("{}: {error}", file.display()),
            Ok(()) => problem.to_owned(),
        };
        let run = self.run(at);
        let controls = self.controls(place, &order, &file, problem);
        let data = ReportData::new(&run, RunInfo::new(self.setup.name));
        Response::text(HTML, ReportData { by_hand: Some(controls), ..data }.page())
    }

    fn controls(&self, place: &Place, order: &str, file: &Path, problem: String) -> Controls {
        let at = place.at;
        let to = |at: usize| Place { at, ..place.clone() }.address("");
        let mut next: Vec<(String, Vec<(String, String)>)> = Vec::new();
        for (number, (subject, action)) in self.next_steps(at).into_iter().enumerate() {
            let link = (action.to_owned(), place.address(&format!("&step={number}")));
            match next.iter_mut().find(|(other, _)| *other == subject) {
                // Messages can differ in their ids only.
                Some((_, actions)) if actions.iter().any(|(known, _)| *known == link.0) => {}
                Some((_, actions)) => actions.push(link),
                None => next.push((subject, vec![link])),
            }
        }
        for (node, name) in self.setup.nodes.iter().enumerate() {
            let mut changed = place.clone();
            let is_cut_off = changed.cut_off.remove(&node);
            if !is_cut_off {
                changed.cut_off.insert(node);
            }
            let action = if is_cut_off { "connect again" } else { "cut off" };
            let link = (action.to_owned(), changed.address("&connect=1"));
            match next.iter_mut().find(|(other, _)| other == name) {
                Some((_, actions)) => actions.push(link),
                None => next.push((name.clone(), vec![link])),
            }
        }
        let path = self.path(at);
        let listed = path.len().saturating_sub(MAX_LISTED);
        let others = self.ends.iter().rev().filter(|end| **end != at).take(MAX_LISTED);
        let describe = |end: &usize| {
            let (steps, last) = (self.points[*end].depth, self.line(*end));
            (format!("{steps} steps, up to {last}"), to(*end))
        };
        let random = |steps: usize| place.address(&format!("&seed={}&steps={steps}", self.points.len()));
        let text = self.texts.iter().find(|(_, before, _)| *before == at);
        Controls {
            at: place.address(""),
            text: text.map(|(text, _, after)| (text.clone(), (*after != at).then(|| to(*after)))),
            next,
            further: vec![
                (format!("continue at random for {RANDOM_STEPS} steps"), random(RANDOM_STEPS)),
                ("continue at random until something is wrong".to_owned(), random(MAX_RANDOM_STEPS)),
                ("go back to the start".to_owned(), to(0)),
            ],
            first_step: listed + 1,
            path: path[listed..].iter().map(|at| (self.line(*at), to(*at))).collect(),
            others: others.map(describe).collect(),
            requests: self.requests(),
            test: if path.len() > MAX_LISTED {
                test_of_file(file)
            } else {
                let lines = order.lines().collect::<Vec<_>>().join("\n            ");
                test_of(&format!("r#\"\n            {lines}\n        \"#"))
            },
            problem,
        }
    }
}

/// Returns a test that repeats the order of events in a file.
pub(super) fn test_of_file(file: &Path) -> String {
    let file = path::absolute(file).unwrap_or_default();
    test_of(&format!("include_str!({:?})", file.display().to_string()))
}

/// Returns a test that repeats an order of events, given as an expression.
fn test_of(order: &str) -> String {
    format!(
        "#[test]\nfn this_order_is_valid() {{\n    // The `Simulation` of the test, without `run` or `every_order`.\n    \
         simulation()\n        .in_order({order})\n        .assert_valid();\n}}\n"
    )
}
