//! A failed property shows the states of the nodes.

use maelstrom_workbench::{Bounds, Simulation};

#[derive(Debug, Default)]
struct Journal {
    lines: Vec<String>,
    is_full: bool,
}

#[maelstrom::node]
impl Journal {
    #[rpc]
    fn fill(&mut self) {
        self.lines = vec!["a, \"]".to_owned(); 100];
        self.is_full = true;
    }
}

#[test]
fn equal_states_share_a_line_and_a_long_list_hides_no_field() {
    const STATES: &str = r#"
n0, n2: Journal { lines: [], is_full: false }
n1: Journal { lines: [… 97 more, "a, \"]", "a, \"]", "a, \"]"], is_full: true }"#;

    let test = Simulation::<Journal>::without_model()
        .nodes(3)
        .scenario(async |cluster| Ok(cluster.client("n1").fill().await?));
    let has_room = |nodes: &[&Journal]| nodes.iter().all(|node| !node.is_full);

    for test in [test.clone().always("there is room", has_room), test.eventually("there is room", has_room)] {
        let timed = test.run_seed(0).explanations().remove(0);
        let traced = test.every_order(Bounds::default()).failure.unwrap().reason;

        assert!(timed.ends_with(STATES), "{timed}");
        assert!(traced.ends_with(STATES), "{traced}");
    }
}
