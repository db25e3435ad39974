//! Tests that `DurableTimers::at` refuses a delay.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableTimers};
use serde_json::json;

use crate::support::{Machine, SECOND};

const START_OF_1980: Duration = Duration::from_secs(315_532_800);
const START_OF_2000: Duration = Duration::from_secs(946_684_800);
const NANOSECOND: Duration = Duration::from_nanos(1);

macro_rules! alarms {
    ($name:ident, $mode:ident) => {
        #[derive(Default)]
        struct $name {
            timers: DurableTimers<u8>,
            rung: Durable<u8>,
        }

        #[maelstrom::node($mode, durable(timers(on_due = ring), rung))]
        impl $name {
            #[rpc]
            fn at(&mut self, time: Duration) {
                self.timers.at(0, time);
            }

            #[rpc]
            fn after(&mut self, ctx: &Context<Self>, time: Duration) {
                self.timers.after(ctx, 0, time);
            }

            #[event]
            fn ring(&mut self, key: u8) {
                *self.rung = key;
            }
        }
    };
}

alarms!(Atomic, atomic);
alarms!(NotAtomic, not_atomic);

#[test]
fn a_time_in_the_1970s_fails_its_handler_only_if_the_clock_is_decades_later() {
    let times = [
        (Duration::ZERO, false),
        (NANOSECOND, true),
        (3_600 * SECOND, true),
        (START_OF_1980.saturating_sub(NANOSECOND), true),
        (START_OF_1980, false),
        (Duration::MAX, false),
    ];
    let clocks = [
        (Duration::ZERO, false),
        (START_OF_2000.saturating_sub(SECOND), false),
        (START_OF_2000, true),
        (3 * START_OF_2000, true),
    ];

    for start in [Machine::new::<Atomic>, Machine::new::<NotAtomic>] {
        for (time, is_in_1970s) in times {
            for (clock, is_real) in clocks {
                let mut machine = start();
                machine.set_epoch(clock);

                let reply = machine.call(json!({"type": "at", "time": time}));
                let is_refused =
                    reply["text"].as_str().is_some_and(|text| text.contains("pass a delay to `after`"));
                assert_eq!(
                    (is_refused, reply["type"] == "at_ok"),
                    (is_in_1970s && is_real, !is_refused),
                    "{time:?} {clock:?}"
                );
                assert_eq!(machine.call(json!({"type": "after", "time": time}))["type"], "after_ok");
            }
        }
    }
}

#[test]
fn a_step_does_not_leave_its_clock_to_the_thread() {
    let mut machine = Machine::new::<Atomic>();
    machine.set_epoch(START_OF_2000);
    machine.call(json!({"type": "at", "time": START_OF_2000}));

    let mut timers = DurableTimers::new();
    timers.at(0, SECOND);
    assert!(timers.is_pending(&0));
}
