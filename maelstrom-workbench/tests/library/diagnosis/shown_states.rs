//! A failed property shows the states of the nodes.

use maelstrom::Context;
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

/// No two have the same state.
#[derive(Debug)]
struct Member {
    name: String,
    leaders: Vec<u64>,
}

#[maelstrom::node]
impl Member {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        Self { name: ctx.id().to_string(), leaders: vec![1, 2] }
    }

    #[rpc]
    fn defect(&mut self) {
        self.leaders[1] = 777;
    }
}

#[test]
fn the_node_that_differs_is_shown_in_a_cluster_of_any_size() {
    for (nodes, odd, lines) in [(9, "n8", 9), (25, "n24", 13), (25, "n17", 13), (25, "n0", 13)] {
        let run = Simulation::<Member>::without_model()
            .nodes(nodes)
            .scenario(async move |cluster| Ok(cluster.client(odd).defect().await?))
            .always("all agree", |nodes| nodes.iter().all(|node| node.leaders == nodes[0].leaders))
            .always("all have names", |nodes| nodes.iter().all(|node| !node.name.is_empty()))
            .run_seed(0);
        let said = run.explanations().remove(0);

        assert!(said.contains(&format!("{odd}: Member {{ name: {odd:?}, leaders: [1, 777] }}")), "{said}");
        assert!(said.contains("leaders: [1, 2]"), "{said}");
        assert_eq!(said.lines().skip(1).count(), lines, "{said}");
    }
}
