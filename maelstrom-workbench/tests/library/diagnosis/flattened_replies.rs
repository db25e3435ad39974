//! A handler that lacks `reply(…)`: the test names the fix where that can be the cause.

use std::collections::BTreeMap;

use maelstrom_workbench::{
    Bounds, Simulation, Value,
    checker::Verdict,
    workload::{Broadcast, Echo, Kafka, Op, UniqueIds, Workload, fields},
};

use crate::support::{counterexample::assert_fails, panics::panic_of};

type Offsets = BTreeMap<String, usize>;

#[derive(Debug, Default, Hash)]
struct Logs {
    messages: BTreeMap<String, Vec<u64>>,
}

#[maelstrom::node]
impl Logs {
    #[rpc(reply(offset))]
    fn send(&mut self, key: String, msg: u64) -> usize {
        let log = self.messages.entry(key).or_default();
        log.push(msg);
        log.len() - 1
    }

    #[rpc(reply(msgs))]
    fn poll(&self, offsets: Offsets) -> BTreeMap<String, Vec<(usize, u64)>> {
        let rest = |(key, offset)| {
            let log = self.messages.get(&key)?;
            Some((key, log.iter().copied().enumerate().skip(offset).collect()))
        };
        offsets.into_iter().filter_map(rest).collect()
    }

    #[rpc]
    fn commit_offsets(offsets: Offsets) {
        drop(offsets);
    }

    /// Wrong: it lacks `reply(offsets)`.
    #[rpc]
    fn list_committed_offsets(&self, keys: Vec<String>) -> Offsets {
        keys.into_iter().filter(|key| self.messages.contains_key(key)).map(|key| (key, 0)).collect()
    }
}

fn reason(workload: &dyn Workload, f: &'static str, reply: &str) -> String {
    workload.response(&Op::new(f, Value::Null), &reply.parse().unwrap()).unwrap_err()
}

#[test]
fn each_mode_names_the_fix() {
    const FIX: &str = "`#[rpc(reply(offsets))]`";
    let test = Simulation::<Logs>::new(Kafka::default()).nodes(1);

    for report in [test.run(), test.find(3)] {
        let message = panic_of(|| report.assert_valid());

        assert_eq!(report.verdict(), Verdict::Invalid, "{message}");
        assert!(message.contains(FIX), "{message}");
    }
    assert_fails(&test, Bounds::default(), FIX);
}

#[test]
fn any_map_of_any_workload_gets_the_advice() {
    for entries in ["", r#","a":[]"#, r#","1":{},"2":{}"#] {
        let reply = |kind| format!(r#"{{"type":"{kind}"{entries}}}"#);
        let of_own_workload = fields(&reply("list_ok").parse().unwrap(), "list_ok", ["stock"]).unwrap_err();

        assert!(of_own_workload.contains("reply(stock)"), "{of_own_workload}");
        assert!(reason(&Kafka::default(), "poll", &reply("poll_ok")).contains("reply(msgs)"));
        assert!(reason(&UniqueIds, "generate", &reply("generate_ok")).contains("reply(id)"));
    }
}

#[test]
fn a_value_without_a_name_gets_it_too() {
    assert_eq!(
        reason(&Echo, "echo", r#"{"type":"echo_ok","$value":"a"}"#),
        "it has the field `$value` instead of `echo`: name it with `#[rpc(reply(echo))]`"
    );
}

#[test]
fn there_is_no_advice_where_nesting_would_not_help() {
    let reply = r#"{"type":"read_ok"}"#;
    let of_two_fields = fields(&reply.parse().unwrap(), "read_ok", ["value", "version"]).unwrap_err();

    assert_eq!(of_two_fields, "the field `value` is missing");
    assert_eq!(reason(&Broadcast, "read", reply), "the field `messages` is missing");
}
