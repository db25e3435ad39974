//! The strategy of a [branch](super::branch): faults and late messages right after a `sometimes` property became true.
//!
//! A continuation takes over the faults that are active, and ends them at new times. It begins no hold, because a hold would add to the
//! lateness of its messages.

use std::time::Duration;

use super::{Branch, Conditions, Controls, Stimulus, Strategy, Test, controls::DOWNTIME};
use crate::{
    base::random::Stream,
    harness::nemesis::{Fate, FaultKind, Targets},
};

/// The longest delay of a message at time scale 1. The strategy `stragglers` has the same limit.
pub(super) const MAX_LATENESS: Duration = Duration::from_secs(2);

/// The time from a branch point to the first instant after the step that made the property true.
pub(super) const AT_ONCE: Duration = Duration::from_micros(1);

/// The time in which a node syncs its disk and sends the messages of a step.
const STEP_TIME: Duration = Duration::from_millis(5);

/// The longest wait for the first fault, and for each further one, at time scale 1.
const MAX_FIRST_WAIT: Duration = Duration::from_millis(500);
const MAX_FURTHER_WAIT: Duration = Duration::from_secs(1);

/// Selects the messages that may be late throughout a branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LateMessages {
    None,
    OfAll,
    /// The messages from and to the node in focus.
    OfFocus,
}

/// The state of one branch's strategy.
pub(super) struct Continuation {
    /// The node whose step made the property true.
    focus: usize,
    start: Duration,
    end: Duration,
    late: LateMessages,
    /// The share of the selected messages that are late.
    late_share: f64,
    max_lateness: Duration,
    /// Whether all messages of the step that made the property true are late.
    delays_step: bool,
    /// The time at which all faults end, if that is before the end of the branch.
    heal_at: Option<Duration>,
    has_added_fault: bool,
}

impl Strategy for Continuation {
    fn conditions(&self, test: &Test, _: &mut Stream) -> Conditions {
        test.given.clone()
    }

    fn react(&mut self, event: Stimulus<'_>, controls: &mut Controls<'_>) {
        match event {
            Stimulus::Start => {
                self.plan_healing(controls);
                self.plan_first_fault(controls);
            }
            Stimulus::Alarm if self.heal_at.take_if(|time| *time <= controls.now()).is_some() => {
                controls.heal();
            }
            Stimulus::Alarm => {
                self.add_fault(controls);
                if controls.random().below(3) == 0 {
                    controls.set_alarm(controls.scaled(MAX_FURTHER_WAIT));
                }
            }
            _ => {}
        }
    }

    fn chooses_fates(&self) -> bool {
        self.late != LateMessages::None || self.delays_step
    }

    fn fate(&mut self, link: [usize; 2], controls: &mut Controls<'_>) -> Option<Fate> {
        let is_of_step =
            link[0] == self.focus && controls.now() < self.start + STEP_TIME && !self.has_added_fault;
        if self.delays_step && is_of_step {
            return controls.make_late(link, controls.scaled(MAX_LATENESS));
        }

        let is_selected = match self.late {
            LateMessages::None => false,
            LateMessages::OfAll => true,
            LateMessages::OfFocus => link.contains(&self.focus),
        };
        let is_late = is_selected && controls.chance(self.late_share);

        if is_late { controls.make_late(link, controls.scaled(self.max_lateness)) } else { None }
    }
}

impl Continuation {
    pub(super) fn draw(branch: &Branch, random: &mut Stream) -> Self {
        // A bug needs several messages that are late, and several that are not.
        let (late_share, max_lateness) = if branch.late == LateMessages::OfAll {
            (random.one_of(&[0.3, 0.5, 0.65]), random.one_of(&[Duration::from_millis(600), MAX_LATENESS]))
        } else {
            (random.one_of(&[0.5, 1.0, 1.0]), MAX_LATENESS)
        };

        Self {
            focus: branch.point.node,
            start: branch.point.time,
            end: branch.end,
            late: branch.late,
            late_share,
            max_lateness,
            delays_step: random.fraction() < 0.3,
            heal_at: None,
            has_added_fault: false,
        }
    }

    /// Ends the faults that the branch has taken over: at once, at a random time, or with the branch.
    fn plan_healing(&mut self, controls: &mut Controls<'_>) {
        match controls.random().below(3) {
            0 => controls.heal(),
            1 => {
                let wait = controls.random().uniform(self.end.saturating_sub(self.start));
                self.heal_at = Some(self.start + wait);
                controls.set_alarm_after(wait);
            }
            _ => {}
        }
    }

    fn plan_first_fault(&self, controls: &mut Controls<'_>) {
        // A fault can hide the races of late messages.
        if self.late == LateMessages::OfAll && controls.random().coin() {
            return;
        }

        // A rare state may last only until the next message, for one exchange, or until a timeout.
        match controls.random().below(4) {
            0 => controls.set_alarm(STEP_TIME + 2 * controls.round_trip()),
            1 => controls.set_alarm(controls.scaled(MAX_FIRST_WAIT)),
            _ => controls.set_alarm_after(AT_ONCE),
        }
    }

    /// Begins a fault of a random kind that the test allows. The first one usually hits the node in focus.
    fn add_fault(&mut self, controls: &mut Controls<'_>) {
        let mut nodes = controls.members();
        controls.random().shuffle(&mut nodes);

        let odds = if std::mem::replace(&mut self.has_added_fault, true) { 0.25 } else { 0.85 };
        let focus = nodes.iter().position(|node| *node == self.focus);
        if let Some(focus) = focus.filter(|_| controls.chance(odds)) {
            nodes.swap(0, focus);
        }
        let Some(&node) = nodes.first() else { return };

        // Half of the faults last until the branch ends.
        let rest = self.end.saturating_sub(controls.now());
        let length = controls.random().uniform(2 * rest);

        match self.draw_kind(node, controls) {
            Some(FaultKind::Kill) => {
                let downtime = controls.random().one_of(&[DOWNTIME, DOWNTIME, length]);
                controls.kill(&nodes, downtime);
            }
            Some(FaultKind::Partition) => replace_partition(&nodes, length, controls),
            Some(FaultKind::OneWay) if let Some(&peer) = nodes.get(1) => {
                let link = controls.random().one_of(&[[node, peer], [peer, node]]);
                controls.block_link(link, length);
            }
            Some(kind) => _ = controls.take_away(node, kind, length),
            None => {}
        }
    }

    fn draw_kind(&self, node: usize, controls: &mut Controls<'_>) -> Option<FaultKind> {
        let mut kinds = vec![FaultKind::Kill, FaultKind::Partition, FaultKind::Pause, FaultKind::OneWay];
        kinds.retain(|kind| controls.allows(*kind, node));

        // A partition would drop the late messages of the step, while a restart lets them outlive their sender. Otherwise partitions
        // need more tries than other faults, since they have many shapes.
        if self.delays_step && kinds.contains(&FaultKind::Kill) && controls.random().coin() {
            Some(FaultKind::Kill)
        } else if kinds.contains(&FaultKind::Partition) && controls.chance(0.4) {
            Some(FaultKind::Partition)
        } else {
            (!kinds.is_empty()).then(|| controls.random().one_of(&kinds))
        }
    }
}

/// Ends the active partition, and separates the first of these nodes from the others, alone or with up to a majority.
fn replace_partition(nodes: &[usize], length: Duration, controls: &mut Controls<'_>) {
    controls.end(FaultKind::Partition);

    let size = 1 + controls.random().index(Targets::Majority.count(nodes.len()));
    let is_group = 1 < size && size < nodes.len();

    if !(is_group && controls.separate(&nodes[..size], FaultKind::Partition, length)) {
        controls.take_away(nodes[0], FaultKind::Partition, length);
    }
}
