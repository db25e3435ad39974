//! The manual's procedures for keys and addresses, with each step skipped, repeated, or swapped with the next.
//!
//! Afterwards the operator does only what the commands name as the next step. Once they name none, the procedure has to have reached its
//! aim, and the service has to have its data.

use std::{collections::BTreeMap, fs};

use libtest_mimic::Trial;

use self::Step::*;
use crate::{
    service::{Service, list},
    support::{Host, assert_says, free_port, until},
    wire::Wire,
};

const MEMBERS: [&str; 3] = ["n1", "n2", "n3"];
const ROUNDS: [&str; 3] = ["add-authority", "renew", "drop-old-authorities"];
const MOST: Step = CopyTo(&["n1", "n2"]);
const LAST: Step = CopyTo(&["n3"]);

const REVOKE: &[Step] = &[Run(ROUNDS[0]), MOST, LAST, Run(ROUNDS[1]), MOST, LAST, Run(ROUNDS[2]), MOST, LAST];
const MOVE: &[Step] = &[Stop, SetAddresses, CopyTo(&["n1"]), CopyTo(&["n2"]), LAST, Start];

/// The member that stops, moves and starts is n3.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Run(&'static str),
    CopyTo(&'static [&'static str]),
    SetAddresses,
    Stop,
    Start,
}

struct Site {
    service: Service,
    hosts: BTreeMap<&'static str, Host>,
    new_port: u16,
    /// What the commands that have failed have said.
    refusals: String,
}

pub(crate) fn trials() -> Vec<Trial> {
    let mut trials = Vec::new();

    for (name, procedure) in [("revoke", REVOKE), ("move", MOVE)] {
        for (slip, steps) in slips(procedure) {
            let name = format!("procedures::{name}_with_{slip}");
            trials.push(crate::trial(&name, move || Box::pin(follow(procedure, steps))));
        }
    }
    trials
}

fn slips(procedure: &[Step]) -> Vec<(String, Vec<Step>)> {
    let mut slips = Vec::new();

    for (index, step) in procedure.iter().enumerate() {
        let (before, after) = (&procedure[..index], &procedure[index + 1..]);

        slips.push((format!("step_{index}_skipped"), [before, after].concat()));
        slips.push((format!("step_{index}_repeated"), [before, &[*step, *step], after].concat()));
        if let Some((next, rest)) = after.split_first() {
            slips.push((format!("step_{index}_swapped"), [before, &[*next, *step], rest].concat()));
        }
    }
    slips
}

async fn follow(procedure: &[Step], steps: Vec<Step>) {
    let (service, hosts) = Service::replicated::<3>().await;
    assert_eq!(hosts[0].add(42).await, 42);

    let hosts = MEMBERS.into_iter().zip(hosts).collect();
    let mut site = Site { service, hosts, new_port: free_port(), refusals: String::new() };

    for step in steps {
        site.take(step).await;
    }

    until("a status without a next step", async || {
        let advice = site.advice().await?;

        for step in &advice {
            site.take(*step).await;
        }
        advice.is_empty().then_some(())
    })
    .await;

    if procedure == REVOKE {
        site.assert_old_key_is_refused().await;
    }
    for host in site.hosts.values() {
        host.until_healthy().await;
        assert_eq!(host.add(0).await, 42);
    }
}

impl Site {
    async fn take(&mut self, step: Step) {
        let shell = &self.service.shell;

        match step {
            Run(command) => {
                if let (1.., refusal) = shell.attempt(&format!("{command} shop")).await {
                    self.refusals += &refusal;
                }
            }
            CopyTo(members) => self.copy(members).await,
            SetAddresses => {
                self.service.ports[2] = self.new_port;
                shell.run(&format!("set-addresses shop {}", list(&self.service.ports))).await;
            }
            Stop => {
                if let Some(host) = self.hosts.remove("n3") {
                    host.stop().await;
                }
            }
            Start => {
                let host = self.hosts.entry("n3").or_insert_with(|| shell.start("run n3", "replicated"));
                host.until_logged("started n3").await;
            }
        }
    }

    /// Returns once the running hosts use their new files.
    async fn copy(&self, members: &[&str]) {
        let changes = |host: &Host| host.log().matches("the new files in").count();
        let read = |member| {
            ["identity.pem", "authorities.pem", "members"]
                .map(|file| fs::read(self.service.path(member).join(file)).unwrap())
        };

        let mut awaited = Vec::new();
        for member in members {
            let former = read(member);
            let host = self.hosts.get(member).map(|host| (host, changes(host)));

            self.service.copy(member, member);
            awaited.extend(host.filter(|_| read(member) != former));
        }

        for (host, before) in awaited {
            until("new files", async || (changes(host) > before).then_some(())).await;
        }
    }

    /// Returns the steps that are named, or `None` if `status` fails and only says to wait.
    async fn advice(&mut self) -> Option<Vec<Step>> {
        let (status, output) = self.service.shell.attempt("-o shop/operator status").await;

        if status == 0 {
            // No host can know that a revocation was meant, so only the last round can name a missing first one.
            let output = output + &std::mem::take(&mut self.refusals);
            let is_named = |round: &&str| {
                ["run", "begin with"].iter().any(|verb| output.contains(&format!("{verb} `{round}`")))
            };

            return Some(ROUNDS.into_iter().find(is_named).map(Run).into_iter().collect());
        }

        let mut steps = Vec::new();
        if output.contains("copy its credentials") || output.contains("copy the latest credentials") {
            steps.push(CopyTo(&MEMBERS));
        }
        if output.contains("n3 does not answer: start its host") {
            steps.push(Start);
        }
        if output.contains("this command can't reach n3") && output.contains("restart it for a new port") {
            steps.extend([Stop, Start]);
        }
        (!steps.is_empty()).then_some(steps)
    }

    /// `operator` is the copy from before the procedure. A thief need not check the host's certificate.
    async fn assert_old_key_is_refused(&self) {
        for (member, port) in MEMBERS.into_iter().zip(&self.service.ports) {
            let wire =
                Wire::connect(*port, &self.service.path(member), Some(&self.service.path("operator"))).await;
            assert_says(&wire.greet(1, "operations").await.unwrap_err(), "UnknownCA");
        }
    }
}
