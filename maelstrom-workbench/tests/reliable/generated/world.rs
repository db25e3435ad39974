//! The two nodes, their disks, and the network between them.

use std::{collections::VecDeque, rc::Rc};

use maelstrom::storage::Snapshot;

use super::{
    process::{Process, RECEIVER, SENDER},
    script::{Side, Step},
    specification::{Past, Specification, Violation, require},
};
use crate::reliable::{copy::Links, mistakes::Rule};

/// Far more than the messages of any case need.
const MAX_DELIVERIES: usize = 2_000;

pub(super) struct World {
    links: Links,
    sender: Machine,
    receiver: Machine,
    in_flight: VecDeque<Packet>,
    ever_sent: Vec<Packet>,
    specification: Specification,
}

struct Machine {
    name: &'static str,
    seed: u64,
    process: Process,
    disk: Disk,
    backups: Vec<Disk>,
}

#[derive(Clone, Default)]
struct Disk {
    stored: Snapshot,
    past: Past,
}

#[derive(Clone)]
struct Packet {
    to: Side,
    line: Rc<str>,
}

impl World {
    pub(super) fn start(case: u64, links: Links) -> Self {
        Self {
            links,
            sender: Machine::start(SENDER, case << 32, links),
            receiver: Machine::start(RECEIVER, case << 32, links),
            in_flight: VecDeque::new(),
            ever_sent: Vec::new(),
            specification: Specification::default(),
        }
    }

    pub(super) fn take(&mut self, step: Step) -> Result<(), Violation> {
        match step {
            Step::Post { padding } => {
                let item = self.specification.post(&mut self.sender.disk.past);
                self.sender.process.post(item, padding);
            }
            Step::Deliver { pick } => {
                if let Some(packet) = self.remove_packet(pick) {
                    self.deliver(&packet);
                }
            }
            Step::Duplicate { pick } => {
                if let Some(packet) = choose(&self.ever_sent, pick) {
                    self.deliver(&packet);
                }
            }
            Step::Settle => self.settle()?,
            Step::TimeOut => self.sender.process.fire_timer(),
            Step::Lose { pick } => drop(self.remove_packet(pick)),
            Step::LoseAll => self.in_flight.clear(),
            Step::Cancel => self.sender.process.cancel(),
            Step::Restart(side) => self.restart(side),
            Step::BackUp(side) => {
                let machine = self.machine(side);
                machine.backups.push(machine.disk.clone());
            }
            Step::Restore { side, pick } => {
                if let Some(backup) = choose(&self.machine(side).backups, pick) {
                    self.replace_disk(side, backup);
                }
            }
            Step::LoseDisk(side) => self.replace_disk(side, Disk::default()),
        }

        self.check()
    }

    /// Without further faults, one retry has to bring all messages across, and then silence.
    pub(super) fn recover(&mut self) -> Result<(), Violation> {
        for step in [Step::Settle, Step::TimeOut, Step::Settle] {
            self.take(step)?;
        }

        let queued = self.queued();
        let is_done = queued == 0 && !self.sender.process.has_timer();
        require(is_done, Rule::Progress, || format!("the sender still waits, with {queued} items"))
    }

    fn settle(&mut self) -> Result<(), Violation> {
        for _ in 0..MAX_DELIVERIES {
            if self.in_flight.is_empty() {
                break;
            }
            self.take(Step::Deliver { pick: 0 })?;
        }

        require(self.in_flight.is_empty(), Rule::Progress, || "the traffic does not stop".to_owned())
    }

    fn check(&mut self) -> Result<(), Violation> {
        self.flush(Side::Sender)?;
        self.flush(Side::Receiver)?;

        let queued = self.queued();
        self.specification.check_queue(&self.sender.disk.past, queued)?;

        let starts = self.senders_entries("starts");
        require(starts <= queued, Rule::Bounded, || format!("{starts} streams are kept for {queued} items"))
    }

    /// Shows the specification what a node has done, and sends its packets.
    fn flush(&mut self, side: Side) -> Result<(), Violation> {
        let queued_before = self.queued();
        let (Machine { process, disk, .. }, to) = match side {
            Side::Sender => (&mut self.sender, Side::Receiver),
            Side::Receiver => (&mut self.receiver, Side::Sender),
        };
        let effects = process.flush(&mut disk.stored);

        if let Some(said) = effects.cancelled {
            self.specification.cancel(&disk.past, queued_before, said)?;
        }
        for line in effects.logs {
            self.specification.log(&mut disk.past, &line)?;
        }
        for item in effects.handled {
            self.specification.handle(&mut disk.past, item)?;
        }

        for line in effects.packets {
            let packet = Packet { to, line: line.into() };
            self.ever_sent.push(packet.clone());
            self.in_flight.push_back(packet);
        }
        Ok(())
    }

    fn replace_disk(&mut self, side: Side, disk: Disk) {
        self.machine(side).disk = disk;
        self.restart(side);

        let (sender, receiver) = (&self.sender.disk.past, &self.receiver.disk.past);
        match side {
            Side::Sender => self.specification.set_back_sender(sender, self.queued(), receiver),
            Side::Receiver => self.specification.set_back_receiver(),
        }
    }

    fn restart(&mut self, side: Side) {
        let links = self.links;
        let machine = self.machine(side);

        machine.seed += 1;
        machine.process = Process::start(machine.name, machine.seed, &machine.disk.stored, links);
    }

    fn deliver(&mut self, packet: &Packet) {
        self.machine(packet.to).process.receive(&packet.line);
    }

    fn remove_packet(&mut self, pick: usize) -> Option<Packet> {
        self.in_flight.remove(pick.checked_rem(self.in_flight.len())?)
    }

    fn queued(&self) -> usize {
        self.senders_entries("to")
    }

    /// Returns the length of one of the logs that the sender stores for the receiver.
    fn senders_entries(&self, log: &str) -> usize {
        let part = format!("{}/{log}/{RECEIVER}", self.links.storage_root());
        self.sender.disk.stored.part(&part).log().len()
    }

    fn machine(&mut self, side: Side) -> &mut Machine {
        match side {
            Side::Sender => &mut self.sender,
            Side::Receiver => &mut self.receiver,
        }
    }
}

impl Machine {
    fn start(name: &'static str, seed: u64, links: Links) -> Self {
        let disk = Disk::default();
        let process = Process::start(name, seed, &disk.stored, links);

        Self { name, seed, process, disk, backups: Vec::new() }
    }
}

fn choose<T: Clone>(all: &[T], pick: usize) -> Option<T> {
    pick.checked_rem(all.len()).map(|index| all[index].clone())
}
