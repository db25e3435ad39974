//! Browser tests of how a report shows a message that a node sends to itself.

use maelstrom::Context;
use maelstrom_workbench::{
    Simulation,
    run_report::{ReportPage, RunInfo},
};

use crate::webdriver::{Action, Driver, Screen};

#[derive(Debug, Default)]
struct Acceptor {
    accepted: u64,
}

#[maelstrom::node]
impl Acceptor {
    #[rpc]
    fn propose(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.node_ids()).accept(7);
    }

    #[message]
    fn accept(&mut self, ctx: &Context<Self>, ballot: u64) {
        if ctx.sender() == ctx.id() {
            self.accepted = ballot;
        }
    }

    #[status]
    fn status(&self) -> String {
        format!("accepted {}", self.accepted)
    }
}

pub(crate) fn a_selected_message_to_its_sender_is_named_above_its_lane(driver: &Driver) {
    let test = Simulation::<Acceptor>::without_model().nodes(3).load(|node, _| node.propose().into());
    let run = test.always("none accepts", |nodes| nodes.iter().all(|node| node.accepted == 0)).journal();
    let run = run.shrink(0).unwrap().run;
    let node = &run.schedule.nodes[run.states.last().unwrap().node];

    let screen = Screen::of_page(driver, &ReportPage::new(&run, RunInfo::new("paxos")).html());
    screen.browser.act(&[Action::Click("#changes .failing", (0, 0))]).unwrap();
    screen.wait_until_drawn();
    screen.keep("own-message");

    let labels = screen.legible_labels();
    let lane = labels.iter().find(|label| label.text == *node).unwrap().middle();
    let is_above_lane = |middle: f64| (20.0..50.0).contains(&(lane - middle));
    assert!(
        labels.iter().any(|it| it.text == "accept(ballot: 7)" && is_above_lane(it.middle())),
        "{labels:?}"
    );
}
