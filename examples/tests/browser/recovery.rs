//! The recovery at the end of a run in the step debugger.

use std::{collections::BTreeSet, env};

use maelstrom::Context;
use maelstrom_workbench::{Bounds, Simulation, workload};
use test_support::webdriver::{Action, Driver, Key, Screen};

use crate::tours::open;

const LOST_GOSSIP: &str = "lost_gossip";

/// The tutorial's node without `repair`.
#[derive(Debug, Default)]
struct Broadcast {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Broadcast {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peers(ctx.others()).gossip(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, message: u64) {
        self.seen.insert(message);
    }
}

/// Serves the failing model check, if this process was started for that. Returns whether it was.
pub(crate) fn serve_if_asked() -> bool {
    let is_asked = env::var("TOUR_UNDER_TEST").is_ok_and(|name| name == LOST_GOSSIP);
    if is_asked {
        let test = Simulation::<Broadcast>::new(workload::Broadcast).nodes(3);
        test.every_order(Bounds::default().operations(2).losses(1)).assert_valid();
    }
    is_asked
}

pub(crate) fn the_recovery_shows_a_lost_value(driver: &Driver) {
    let screen = Screen::new(driver);
    let wait_for_verdict = |verdict: &str| {
        let shown = "document.getElementById('verdict').textContent";
        screen
            .browser
            .wait_for(&format!("document.body?.dataset.ready === 'yes' && {shown} === '{verdict}'"))
            .unwrap();
    };

    let (_opened, address) = open(LOST_GOSSIP);
    screen.browser.go(&address).unwrap();
    wait_for_verdict("no failure yet");
    screen.keep("before-recovery");
    assert_eq!(screen.texts("#next-steps h3"), ["client → n0", "client → n1", "client → n2", "nodes"]);
    assert_eq!(
        screen.texts("#further-steps a"),
        ["run the recovery and the final reads", "go back to the start"]
    );

    screen.browser.act(&[Action::Click("#further-steps a", (0, 0))]).unwrap();
    wait_for_verdict("✕ invalid");
    screen.keep("after-recovery");
    assert!(screen.texts("#by-hand form, #next-steps a").is_empty(), "no step can follow");
    let story = screen.texts(".story .link");
    assert_eq!(story.iter().filter(|step| step.starts_with("the recovery begins")).count(), 1, "{story:?}");

    // The way back has the focus.
    screen.browser.act(&[Action::Press(Key::Enter)]).unwrap();
    wait_for_verdict("no failure yet");
}
