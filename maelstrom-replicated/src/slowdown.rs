//! Adaptive timeouts. The *slowdown* is the factor by which a member multiplies all its timeouts, and it
//! follows the delays that members measure.
//!
//! A leader announces its slowdown, so that followers wait long enough for it. Any other member reports only
//! what it has measured itself, which lets a new leader learn of the slow handler that deposed the previous
//! leader. If followers passed on what they are told, the slowdown would never fall.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    format::MemberId,
    timing::{ABSENCE_TIMEOUT, HOLD_TIME, REGULAR_INTERVAL},
};

const MAX_FACTOR: u32 = 128;

pub(crate) struct Slowdown {
    minimum: u32,
    /// The factor that this member needs for a long step that it is about to make, or 1.
    planned: u32,
    /// For each slowdown factor from 2 upwards, when a measured delay last required that factor.
    needs: Vec<Need>,
    /// The factor that each other member has last reported, and the time at which it expires.
    told: BTreeMap<MemberId, (u32, Duration)>,
}

struct Need {
    factor: u32,
    last_time: Duration,
    hold_time: Duration,
}

impl Slowdown {
    pub(crate) fn new(minimum: u32) -> Self {
        Self { minimum: minimum.clamp(1, MAX_FACTOR), planned: 1, needs: Vec::new(), told: BTreeMap::new() }
    }

    pub(crate) fn factor(&self, now: Duration) -> u32 {
        let told = self.told.values().filter(|(_, until)| now < *until);
        told.map(|(factor, _)| *factor).fold(self.own_factor(now).max(self.planned), u32::max)
    }

    /// Returns the factor that this member's own setting and measurements call for.
    pub(crate) fn own_factor(&self, now: Duration) -> u32 {
        let highest = self.needs.iter().rfind(|need| need.is_held(now));
        highest.map_or(1, |need| need.factor).max(self.minimum)
    }

    /// Stretches the timeouts by at least this factor until the next call.
    pub(crate) fn plan(&mut self, factor: u32) {
        self.planned = factor.min(MAX_FACTOR);
    }

    /// Whether this member has lately measured a delay itself.
    pub(crate) fn has_need(&self, now: Duration) -> bool {
        self.needs.iter().any(|need| need.is_held(now))
    }

    /// Discards the delays that this member has measured, for use when they will not recur.
    pub(crate) fn forget_needs(&mut self) {
        self.needs.clear();
    }

    /// Records a delay that requires this slowdown factor, and therefore all smaller factors too.
    pub(crate) fn need(&mut self, factor: u32, now: Duration) {
        let is_forgotten = |need: &mut Need| !need.is_held(now) && need.last_time + REGULAR_INTERVAL < now;
        while self.needs.pop_if(is_forgotten).is_some() {}

        for (index, factor) in (2..=factor.min(MAX_FACTOR)).enumerate() {
            match self.needs.get_mut(index) {
                Some(need) => need.renew(now),
                None => self.needs.push(Need { factor, last_time: now, hold_time: hold_time(factor) }),
            }
        }
    }

    /// Replaces the factors that other members have reported by the one that a leader announces, which already includes them.
    pub(crate) fn follow(&mut self, leader: MemberId, factor: u32, now: Duration) {
        self.told.clear();
        self.hear(leader, factor, now);
    }

    pub(crate) fn hear(&mut self, member: MemberId, factor: u32, now: Duration) {
        let factor = factor.min(MAX_FACTOR);

        self.told.retain(|id, (_, until)| *id != member && now < *until);
        if factor > 1 {
            self.told.insert(member, (factor, now + hold_time(factor)));
        }
    }
}

impl Need {
    fn is_held(&self, now: Duration) -> bool {
        now < self.last_time + self.hold_time
    }

    fn renew(&mut self, now: Duration) {
        // The factor was dropped too early. Without a longer hold, each of these delays would cost an election.
        if !self.is_held(now) {
            self.hold_time = 2 * now.saturating_sub(self.last_time).min(REGULAR_INTERVAL);
        }
        self.last_time = now;
    }
}

/// Returns the factor that stretches a time enough to cover a delay.
pub(crate) fn factor_for(delay: Duration, time: Duration) -> u32 {
    u32::try_from(delay.as_millis().div_ceil(time.as_millis())).unwrap_or(MAX_FACTOR)
}

fn hold_time(factor: u32) -> Duration {
    HOLD_TIME.max(ABSENCE_TIMEOUT * factor)
}
