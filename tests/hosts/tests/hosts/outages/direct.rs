//! Faults of hosts and of their folders. They spare the host of n1, which has the gateway.

use std::{collections::BTreeMap, fs};

use self::Fault::*;
use super::Faults;
use crate::{
    service::Service,
    support::{Program, signal_process},
};

const OTHERS: [&str; 2] = ["n2", "n3"];

/// A fault, with the number of hosts that it affects.
#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    KillNodes(usize),
    Stop(usize),
    Freeze(usize),
    /// Makes the hosts' folders list no other member. The hosts refuse such a list, so this causes no outage.
    Isolate(usize),
    /// Swaps the addresses of n2 and n3 in the hosts' folders.
    SwapAddresses(usize),
}

pub(super) struct Hosts<'s> {
    pub(super) service: &'s Service,
    pub(super) running: BTreeMap<String, Program>,
}

impl Hosts<'_> {
    fn write_members(&self, id: &str, change: impl Fn(&str) -> String) {
        let right = fs::read_to_string(self.service.folder(id).unwrap().join("members")).unwrap();
        fs::write(self.service.copied_folder(id).join("members"), change(&right)).unwrap();
    }
}

impl Faults for Hosts<'_> {
    type Fault = Fault;
    const ALL: &'static [Fault] =
        &[KillNodes(2), Stop(1), Stop(2), Freeze(1), Freeze(2), Isolate(1), Isolate(2), SwapAddresses(2)];
    const MIN_OUTAGES: usize = 2;

    fn lasts(fault: Fault) -> bool {
        !matches!(fault, KillNodes(_))
    }

    fn begin(&mut self, fault: Fault, random: &mut fastrand::Rng) {
        let (KillNodes(count) | Stop(count) | Freeze(count) | Isolate(count) | SwapAddresses(count)) = fault;

        for id in random.choose_multiple(OTHERS, count) {
            match fault {
                KillNodes(_) => signal_process(&self.running[id].child(), "KILL"),
                Stop(_) => drop(self.running.remove(id)),
                Freeze(_) => self.running[id].signal("STOP"),
                Isolate(_) => {
                    self.write_members(id, |all| all.lines().filter(|line| line.starts_with(id)).collect());
                }
                SwapAddresses(_) => self
                    .write_members(id, |all| all.replace("n2", "?").replace("n3", "n2").replace('?', "n3")),
            }
        }
    }

    fn repair(&mut self, _: Fault) {
        for id in OTHERS {
            self.write_members(id, str::to_owned);

            let start = || Program::start(&mut self.service.host(id, "n1,n2,n3", id));
            self.running.entry(id.to_owned()).or_insert_with(start).signal("CONT");
        }
    }
}
