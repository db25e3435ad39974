//! A model that can't judge any run is reported at once.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};

const ADVICE: &str = "the model has a timer, or a task that waits, but its replies have to follow from the requests \
                      alone: write a separate model without that, or begin with `Simulation::without_model()` and \
                      state properties";

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Leases {
    held: u64,
}

#[maelstrom::node]
impl Leases {
    #[rpc]
    fn acquire(&mut self, ctx: &Context<Self>) {
        self.held += 1;
        ctx.after(Duration::from_secs(1), LeasesEvent::Expire);
    }

    #[event]
    fn expire(&mut self) {
        self.held -= 1;
    }
}

fn leases() -> Simulation<Leases> {
    Simulation::<Leases>::model::<Leases>().nodes(2).load(|leases, _| leases.acquire().into())
}

#[test]
fn a_model_with_a_timer_ends_a_test_at_its_first_seed() {
    for report in [leases().seeds(3..1_000).run(), leases().seeds(3..4).find(1_000)] {
        let [run] = report.runs() else { panic!("{} runs", report.runs().len()) };

        assert_eq!((run.seed, run.verdict()), (3, Verdict::Unknown));
        assert_eq!(run.explanations(), [ADVICE]);
    }
}

#[test]
#[should_panic = "begin with `Simulation::without_model()` and state properties"]
fn a_model_check_gives_the_same_advice() {
    leases().every_order(Bounds::default().operations(6).timers(6)).assert_valid();
}
