//! Tests that feedback-guided fuzzing and golden files end a call sequence where an assumption does not hold.

use std::{env, fs, process::Command, thread, time::Duration};

use expect_test::expect;
use maelstrom::Durable;
use maelstrom_workbench::{ClusterView, Simulation, checker::Verdict};
use tempfile::TempDir;

use super::panic_of;
use crate::support::captured::visible_warnings;

#[derive(Debug, Default)]
struct Shop {
    stock: Durable<u64>,
}

#[maelstrom::node(atomic, durable(stock))]
impl Shop {
    #[rpc(reply(left))]
    fn restock(&mut self, count: u8) -> u64 {
        *self.stock += u64::from(count);
        *self.stock
    }

    #[invariant]
    fn fits(&self) -> bool {
        *self.stock < 600
    }
}

fn by_state(cluster: ClusterView<'_>) -> bool {
    cluster.states::<Shop>().all(|(_, shop)| *shop.stock < 600)
}

fn by_history(cluster: ClusterView<'_>) -> bool {
    cluster.acknowledged("restock").map(|call| call.request_field::<u64>("count")).sum::<u64>() < 300
}

fn by_memory(cluster: ClusterView<'_>) -> bool {
    let mut most = cluster.memory::<u64>();

    *most = cluster.states::<Shop>().map(|(_, shop)| *shop.stock).fold(*most, u64::max);
    *most < 300
}

#[test]
fn the_guided_phase_goes_on_after_a_series_that_an_assumption_has_ended() {
    let test = || Simulation::<Shop>::derived().rate(1.0).time_limit(Duration::from_secs(2)).concurrency(1);
    assert_eq!(test().find(600).verdict(), Verdict::Invalid);

    for assumption in [by_state, by_history, by_memory] {
        let report = test().assume("nobody overfills it", assumption).find(600);
        report.assert_valid();

        let coverage = report.coverage().unwrap().to_string();
        let steps =
            coverage.lines().find_map(|line| line.strip_prefix("guided phase: ")?.strip_suffix(" steps"));

        assert!(steps.unwrap().parse::<u64>().unwrap() >= 600, "{coverage}");
        assert!(coverage.contains("walks ended where the assumption \"nobody overfills it\""), "{coverage}");
        assert!(
            !format!("{:?}", report.runs()[0].warnings).contains("`fits`"),
            "{:?}",
            report.runs()[0].warnings
        );
    }
}

const RECORD: &str = "\
1 restock {count: 200} → {left: 200}
    stock = 200
2 restock {count: 200} → {left: 1}
    stock = 1
";

#[test]
fn a_record_is_compared_only_as_far_as_the_assumptions_hold() {
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("shop.record");
    fs::write(&path, RECORD).unwrap();

    let check = || {
        Simulation::<Shop>::derived().assume("nobody overfills it", by_history).assert_recorded(&path);
        assert_eq!(fs::read_to_string(&path).unwrap(), RECORD);
    };
    let Some(warnings) = visible_warnings(check) else { return };

    let warnings: Vec<_> =
        warnings.iter().map(|warning| warning.split_once("shop.record ").unwrap().1).collect();
    expect![[r#"has 1 series in which an assumption does not hold, such as "nobody overfills it" in the series at line 1. Only the steps before count"#]].assert_eq(&warnings.join("\n"));

    assert!(panic_of(|| Simulation::<Shop>::derived().assert_recorded(&path)).contains("+ 2 restock"));
    assert!(
        panic_of(|| Simulation::<Shop>::derived().assume("never", |_| false).assert_recorded(&path))
            .starts_with("no series of ")
    );
}

#[test]
fn a_recording_keeps_to_the_assumptions() {
    let test = || Simulation::<Shop>::derived().assume("nobody overfills it", by_state);
    if let Some(path) = env::var_os("RECORD_OF_CHILD") {
        return test().assert_recorded(path);
    }

    let folder = TempDir::new().unwrap();
    let path = folder.path().join("shop.record");
    let mut child = Command::new(env::current_exe().unwrap());
    child
        .args(["--exact", thread::current().name().unwrap()])
        .env("RECORD_OF_CHILD", &path)
        .env("MAELSTROM_RECORD", "1");

    let output = child.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert!(fs::read_to_string(&path).unwrap().contains("1 restock"));
    test().assert_recorded(&path);
}
