//! `run`: starts a cluster for interactive use.
//!
//! `http.rs` and `prompt.rs` both reach it through `gateway.rs`. `requests.rs` has what its nodes say that they handle,
//! and `status.rs` how they are.

mod gateway;
mod http;
mod prompt;
mod requests;
mod status;

use std::{
    net::TcpListener,
    path::PathBuf,
    sync::Arc,
    thread,
    time::{Duration, SystemTime},
};

use clap::Args;
use maelstrom_workbench::{
    __private::live::{DataFolder, LiveRecord, LiveRun, News},
    checker::Verdict,
    results::Store,
};

use self::{gateway::Gateway, requests::Requests};
use crate::{
    Failure, Status,
    arguments::{ArgErrors, NodeCommand, RoleOptions, Roles},
    serve::listen,
    style::warn,
    summary::Lines,
};

const MAX_NODES: usize = 100;

/// Arguments of `run`.
#[derive(Debug, Args)]
#[command(allow_negative_numbers = true, args_override_self = true)]
pub(super) struct Run {
    /// Path of the node program
    #[arg(long, value_name = "FILE", required_unless_present = "role")]
    bin: Option<PathBuf>,

    /// Number of nodes, named n0, n1, …
    #[arg(long, value_name = "N", default_value = "3", requires = "bin")]
    node_count: String,

    /// Add N nodes of another program.
    ///
    /// They are named ROLE0, ROLE1, … The option may be repeated.
    #[arg(long, value_name = "ROLE:N=PROGRAM")]
    role: Vec<String>,

    /// Port; 0 takes a free one.
    ///
    /// Only this machine can connect.
    #[arg(short, long, value_name = "N", default_value = "8080")]
    port: u16,

    /// Directory that keeps data for the next start.
    ///
    /// Without it, nodes and services start empty.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,

    /// Seconds to wait for a reply
    #[arg(long, value_name = "S", default_value = "5")]
    client_timeout: String,

    /// Print what nodes write to stderr
    #[arg(long)]
    log_stderr: bool,

    /// Directory of stored runs
    #[arg(long, value_name = "DIR", default_value = "store")]
    store: PathBuf,

    /// Arguments for the node program
    #[arg(value_name = "NODE-ARGS", last = true, requires = "bin")]
    node_args: Vec<String>,
}

pub(super) fn run(arguments: &Run) -> Result<Status, Failure> {
    let cluster = arguments.cluster()?;
    let listener = listen("127.0.0.1", arguments.port)?;
    let address = listener.local_addr()?;
    let store = Store::create(&arguments.store, LiveRun::WORKLOAD, SystemTime::now())
        .map_err(|error| format!("--store {}: {error}", arguments.store.display()))?;

    let (folder, timeout) = (LiveRun::requests_in(&store), cluster.client_timeout);
    let statuses = LiveRun::statuses_in(&store);
    let mut unopened = Some((listener, cluster.nodes.clone(), arguments.places(&store)));
    let tell = move |news| match news {
        News::Trouble(text) => warn(text),
        News::Ready(remote) => {
            let (listener, nodes, places) = unopened.take().expect("a cluster becomes ready once");
            let requests = Requests::new(folder.clone());
            let gateway = Gateway { remote, nodes, requests, statuses: statuses.clone(), address, timeout };
            open(gateway, listener, &places);
        }
    };

    let record = cluster.run(&store, Box::new(tell))?;
    print!("\n{}", summary(&record, &store).0);
    record
        .stored
        .map_err(|error| format!("{}: the report can't be written ({error})", store.path().display()))?;

    Ok(match record.interrupted {
        Some(signal) => Status::Interrupted(signal),
        None if record.has_failed => Status::Failed,
        None => Status::Judged(Verdict::Valid),
    })
}

impl Run {
    fn cluster(&self) -> Result<LiveRun, Failure> {
        let mut errors = ArgErrors::default();
        let count = errors.number("--node-count", &self.node_count, 1..=MAX_NODES, "a whole number").max(1);
        let timeout_s = errors.number("--client-timeout", &self.client_timeout, 0.001..=86_400.0, "a number");

        let names = (0..count).map(|node| format!("n{node}")).collect();
        let bin = self.bin.as_ref().map(|bin| (NodeCommand::of_bin(bin, &self.node_args), names));
        let roles = Roles::new(bin, &RoleOptions::of_roles(&self.role), &mut errors);
        errors.into_result()?;

        let open = |root: &PathBuf| {
            DataFolder::open(root, &roles.nodes)
                .map_err(|error| format!("--data {}: {error}", root.display()))
        };
        Ok(LiveRun {
            programs: roles.programs()?,
            data: self.data.as_ref().map(open).transpose()?,
            nodes: roles.nodes,
            client_timeout: Duration::from_secs_f64(timeout_s),
            echo_stderr: self.log_stderr,
        })
    }

    /// Says where the files are.
    fn places(&self, store: &Store) -> String {
        let data = match &self.data {
            Some(data) => format!("Data is kept in {}", data.display()),
            None => "Without --data, the next start is empty".to_owned(),
        };
        format!("{data}. Logs are in {}.", store.node_logs().display())
    }
}

/// Prints a request to try, and starts the threads that take requests. They end with the program.
fn open(gateway: Gateway, listener: TcpListener, places: &str) {
    println!(
        "http://{}/ serves {}. {}\n{places}",
        gateway.address,
        gateway.nodes.join(", "),
        http::suggestion(&gateway)
    );

    let gateway = Arc::new(gateway);
    if prompt::has_keyboard() {
        let gateway = Arc::clone(&gateway);
        thread::spawn(move || prompt::run(&gateway));
    } else {
        println!("Commands are read only from a terminal. Ctrl-C stops the nodes, and writes the report.");
    }
    thread::spawn(move || http::serve(listener, &gateway));
}

fn summary(LiveRecord { run, requests, stored, .. }: &LiveRecord, store: &Store) -> Lines {
    let mut lines = Lines::default();

    if !run.set_up_failed {
        lines.row(
            "requests",
            &format!("{requests} in {:.1} s; replies are not checked", run.duration.as_secs_f64()),
        );
    }
    lines.rows("problems", &run.problems.iter().map(|problem| &problem.text).collect::<Vec<_>>());
    lines.rows("warnings", &run.warnings);
    if stored.is_ok() {
        lines.verbatim("report", &store.report().display().to_string());
    }
    lines
}
