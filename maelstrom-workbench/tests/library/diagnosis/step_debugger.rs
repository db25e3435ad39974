//! The run at which the step debugger opens after a failing simulation.

use std::{
    env,
    ffi::OsStr,
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    path::PathBuf,
    process::{Child, Command, Stdio},
    thread,
};

use maelstrom::Context;
use maelstrom_workbench::{Simulation, nemesis::Nemesis};
use serde_json::{Value, json};

use crate::reports::report::json_of;

/// Takes the lead when a client asks, unless it has lately heard of a leader.
#[derive(Debug, Default)]
struct Elector {
    leads: bool,
    silence: u32,
    knows_leader: bool,
}

#[maelstrom::node]
impl Elector {
    #[rpc]
    fn nominate(&mut self, ctx: &Context<Self>) {
        self.leads |= if self.knows_leader { self.silence > 5 } else { ctx.id() == &ctx.node_ids()[0] };
    }

    #[every(100ms)]
    fn tick(&mut self, ctx: &Context<Self>) {
        self.silence += 1;
        if self.leads {
            ctx.peers(ctx.others()).beat();
        }
    }

    #[message]
    fn beat(&mut self) {
        (self.silence, self.knows_leader) = (0, true);
    }
}

fn election() -> Simulation<Elector> {
    Simulation::<Elector>::without_model()
        .nodes(3)
        .load(|node, _| node.nominate().into())
        .nemesis(Nemesis::partitions())
        .always("one leads at most", |nodes| nodes.iter().filter(|node| node.leads).count() <= 1)
        .seeds(0..5)
}

/// The calling test in a child process, which serves the debugger until this is dropped.
struct Debugger {
    child: Child,
    address: String,
    steps: PathBuf,
}

impl Debugger {
    fn open(variable: impl AsRef<OsStr>) -> Self {
        let mut command = Command::new(env::current_exe().unwrap());
        command.args(["--exact", thread::current().name().unwrap()]).env("MAELSTROM_STEP", variable);
        let child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut debugger = Self { child, address: String::new(), steps: PathBuf::new() };

        let mut lines = BufReader::new(debugger.child.stderr.as_mut().unwrap()).lines().map(Result::unwrap);
        let mut after = |words| lines.find_map(|line| Some(line.strip_prefix(words)?.to_owned())).unwrap();
        debugger.address = after("go on at http://");
        debugger.steps = PathBuf::from(after("steps are saved in ")).join("steps.txt");
        debugger
    }

    fn get(&self, query: &str) -> String {
        let (host, path) = self.address.split_once('/').unwrap();
        let (path, _) = path.split_once('?').unwrap();
        let mut stream = TcpStream::connect(host).unwrap();
        write!(stream, "GET /{path}{query} HTTP/1.0\r\nHost: {host}\r\nConnection: close\r\n\r\n").unwrap();

        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    }

    fn page(&self, query: &str) -> Value {
        serde_json::from_slice(&json_of(&self.get(query))).unwrap()
    }

    fn first_page(&self) -> Value {
        self.page(&self.address[self.address.find('?').unwrap()..])
    }
}

impl Drop for Debugger {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn operations(page: &Value) -> usize {
    page["operations"].as_array().unwrap().len()
}

#[test]
fn the_shrunk_run_opens_and_saved_steps_resume_their_own_run() {
    if env::var_os("MAELSTROM_STEP").is_some() {
        return election().run().assert_valid();
    }

    let debugger = Debugger::open("1");
    let page = debugger.first_page();
    assert_eq!(operations(&page), 2);
    assert!(page["menu"]["failure"].as_str().unwrap().contains("one leads at most"));

    let earlier = page["menu"]["earlier"]["listed"].as_array().unwrap();
    for text in ["client → n0: nominate", "a partition"] {
        assert!(earlier.iter().any(|step| step[1].as_str().unwrap().starts_with(text)), "{earlier:?}");
    }

    // The second nomination is in flight, and its delivery fails.
    let next = page["menu"]["next"].as_array().unwrap();
    let nomination = next.iter().find(|entry| entry["name"] == "nominate").unwrap();
    debugger.get(nomination["actions"][0]["address"].as_str().unwrap());
    assert_eq!(debugger.page("?at=1")["verdict"], "invalid");

    let saved = fs::read_to_string(&debugger.steps).unwrap();
    drop(debugger);
    assert!(election().in_order(&saved).failure.unwrap().reason.contains("one leads at most"));

    let folder = tempfile::tempdir().unwrap();
    let resume = |text: &str| {
        let file = folder.path().join("steps.txt");
        fs::write(&file, text).unwrap();
        Debugger::open(file).first_page()
    };

    let page = resume(&saved);
    assert_eq!((operations(&page), &page["verdict"]), (2, &json!("invalid")));

    // Saved steps may continue the original run.
    let page = resume("the run of seed 0 is left after 3000000000 ns, with a client for each caller\n");
    assert!(operations(&page) > 2);
}
