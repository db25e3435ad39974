//! Tests that a timer that keeps setting itself for the past holds up no other timer, no task and no request.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, rand::RngExt};
use maelstrom_replicated::__private::Limits;
use serde_json::json;

use super::service::Service;

/// Virtual time stands still while a timer is due, so the sweeps have to end.
const SWEEPS: u32 = 600;
/// Lower keys are those of sweeps, which so win each tie.
const FIRST_REMINDER: u32 = 1_000;
const DELAY: Duration = Duration::from_millis(100);
const WAYS: u8 = 5;

#[derive(Default)]
struct Jobs {
    timers: DurableTimers<u32>,
    others: DurableTimers<u32>,
    way: Durable<u8>,
    sweeps: Durable<u32>,
    /// The number of sweeps before each reminder, and before its task.
    waits: DurableMap<u32, [u32; 2]>,
}

#[maelstrom::node(atomic, durable(timers(on_due = run), others(on_due = run), way, sweeps, waits))]
impl Jobs {
    #[init]
    fn new(_limits: Limits) -> Self {
        Self::default()
    }

    #[rpc]
    fn plan(&mut self, ctx: &Context<Self>, way: u8, reminders: Vec<[bool; 2]>) {
        *self.way = way;
        self.timers.at(0, ctx.unix_time() + DELAY);

        for (key, [is_other, is_date]) in (FIRST_REMINDER..).zip(reminders) {
            let timers = if is_other { &mut self.others } else { &mut self.timers };

            if is_date {
                timers.at(key, ctx.unix_time() + DELAY);
            } else {
                timers.after(ctx, key, DELAY);
            }
        }
    }

    #[event]
    fn run(&mut self, ctx: &Context<Self>, key: u32) {
        let sweeps = *self.sweeps;

        if key >= FIRST_REMINDER {
            ctx.spawn(async move |node, _| {
                node.with(|jobs| jobs.waits.insert(key, [sweeps, *jobs.sweeps]));
                Ok(())
            });
        } else if sweeps < SWEEPS {
            *self.sweeps += 1;

            match *self.way {
                0 => self.timers.at(key, Duration::ZERO),
                1 => self.timers.at(key + 1, Duration::ZERO),
                2 => self.timers.at(key, Duration::new(1_000_000_000, sweeps)),
                3 => self.timers.at(key, ctx.unix_time()),
                _ => self.timers.after(ctx, key, Duration::ZERO),
            }
        }
    }

    #[rpc(reply(sweeps, waits))]
    fn report(&self) -> (u32, Vec<[u32; 2]>) {
        (*self.sweeps, self.waits.values().copied().collect())
    }
}

#[test]
fn a_timer_for_the_past_goes_behind_those_that_are_due_and_lets_tasks_run() {
    let ways = (0..WAYS).cycle();

    for (mut service, way) in Service::cases::<Jobs>(WAYS.into()).zip(ways) {
        let reminders: [[bool; 2]; 20] = service.rng.random();
        service.call(json!({"type": "plan", "way": way, "reminders": reminders}));
        service.rig.run(200);

        let mut report = service.call(json!({"type": "report"}));
        let waits: Vec<[u32; 2]> = serde_json::from_value(report["waits"].take()).unwrap();

        assert_eq!(report["sweeps"], SWEEPS);
        assert_eq!(waits.len(), reminders.len());
        assert!(waits.iter().all(|[timer, task]| *timer <= 1 && *task <= 256), "way {way}: {waits:?}");
    }
}

#[test]
fn timers_that_outrun_the_commits_leave_room_for_requests() {
    let Service { mut rig, .. } = Service::new::<Jobs>(0, true);
    let [leader, _, _] = rig.roles();
    rig.call(leader, json!({"type": "plan", "way": 0, "reminders": []}));

    rig.run(90);
    rig.isolate(leader);
    rig.run(20);
    let request = rig.send("c1", leader, json!({"type": "report"}));
    rig.run(1);
    rig.heal();

    assert_eq!(rig.reply(request)["type"], "report_ok");
    rig.run(1_000);
    assert_eq!(rig.call(leader, json!({"type": "report"}))["sweeps"], SWEEPS);
}
