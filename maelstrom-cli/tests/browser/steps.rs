//! The page of `step`, on which a person drives a cluster.

use std::{
    collections::BTreeMap,
    env, fs,
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
};

use serde_json::{Value, json};
use test_support::sandbox;

use crate::{
    page::{complaints, with_imports},
    webdriver::{Action, Driver, Key},
};

/// Keeps what it is sent, and sends it to no other node.
#[derive(Debug, Default)]
pub(crate) struct Local(BTreeMap<u64, u64>);

#[maelstrom::node]
impl Local {
    #[rpc(reply(value))]
    fn read(&self, key: u64) -> u64 {
        self.0.get(&key).copied().unwrap_or_default()
    }

    #[rpc]
    fn write(&mut self, key: u64, value: u64) {
        self.0.insert(key, value);
    }
}

/// The program, until the test ends.
pub(crate) struct Steps(pub(crate) Child);

impl Drop for Steps {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub(crate) fn a_cluster_is_driven_by_hand_back_and_on_another_path(driver: &Driver) {
    let sandbox = sandbox!();
    let mut command = Command::new(env!("CARGO_BIN_EXE_maelstrom-workbench"));
    command.current_dir(sandbox.path()).args(["step", "--node-count", "2", "--bin"]);
    command.arg(env::current_exe().unwrap()).args(["--", "--node"]).stdout(Stdio::piped());
    let file = sandbox.path().join("steps.txt");
    fs::write(&file, "n0 → n1: write {\"key\":0,\"value\":3}\n").unwrap();
    let refused = command.output().unwrap();
    let error = "steps.txt: line 1: this is not possible then: n0 → n1: write {\"key\":0,\"value\":3}\n";
    assert_eq!((refused.status.code(), &*String::from_utf8_lossy(&refused.stderr)), (Some(255), error));
    fs::remove_file(&file).unwrap();
    let mut steps = Steps(command.spawn().unwrap());
    let mut address = String::new();
    BufReader::new(steps.0.stdout.take().unwrap()).read_line(&mut address).unwrap();

    let browser = driver.open().unwrap();
    let wait_for_steps = |count: usize| {
        let steps = "document.querySelectorAll('#by-hand ol li').length";
        browser.wait_for(&format!("document.body?.dataset.ready === 'yes' && {steps} === {count}")).unwrap();
    };
    let begin = |operation: &str, node: &str| {
        let script = "const [operation, node] = document.querySelectorAll('#by-hand select');
            [operation.value, node.value] = arguments;
            operation.dispatchEvent(new Event('change'));
            document.querySelector('#by-hand form button').focus();";
        browser.run(script, &json!([operation, node])).unwrap();
        browser.act(&[Action::Press(Key::Enter)]).unwrap();
    };
    let text = |selector: &str| -> Value {
        browser.value(&format!("document.querySelector('{selector}').textContent")).unwrap()
    };
    browser.go(address.trim()).unwrap();
    wait_for_steps(0);
    begin("write", "n0");
    wait_for_steps(1);
    assert_eq!(text("#verdict"), "✓ valid");
    begin("read", "n1");
    wait_for_steps(2);
    // The other node has not got the value.
    assert_eq!(text("#verdict"), "✕ invalid");

    browser.act(&[Action::Click("#by-hand ol a", (0, 0))]).unwrap();
    wait_for_steps(1);
    begin("read", "n0");
    wait_for_steps(2);
    assert_eq!(text("#verdict"), "✓ valid");
    assert_eq!(text("#choices > ul"), "2 steps, up to client → n1: read");
    for (name, node) in [("steps.txt", "n1"), ("steps-2.txt", "n0")] {
        let saved = fs::read_to_string(sandbox.path().join(name)).unwrap();
        assert_eq!(
            saved,
            format!(
                "# format-version: 2\nc0 → n0: write {{\"key\":0,\"value\":2}}\nc0 → {node}: read {{\"key\":0}}\n"
            )
        );
    }
    assert!(complaints(&browser).is_empty(), "{:?}", complaints(&browser));
}

pub(crate) fn a_failing_program_opens_before_its_last_operation(driver: &Driver) {
    let sandbox = sandbox!();
    let mut command = Command::new(env!("CARGO_BIN_EXE_maelstrom-workbench"));
    command.current_dir(sandbox.path()).env("MAELSTROM_STEP", "1").args([
        "test",
        "--simulate",
        "-w",
        "lin-kv",
    ]);
    command.args(["--node-count", "2", "--time-limit", "5", "--rate", "20", "--seed", "1", "--bin"]);
    command.arg(env::current_exe().unwrap()).args(["--", "--node"]).stdout(Stdio::null());
    let mut steps = Steps(command.stderr(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(steps.0.stderr.take().unwrap()).lines().map(Result::unwrap);
    let address = lines.find_map(|line| Some(line.strip_prefix("go on at ")?.to_owned())).unwrap();
    let browser = driver.open().unwrap();
    browser.go(&address).unwrap();
    browser.wait_for("document.body?.dataset.ready === 'yes'").unwrap();
    let script = "return [by('verdict').textContent, by('cause').textContent.split(':')[0],
        report.operations.map((it) => it.outcome)];";
    let shown = browser.run(&with_imports(script), &json!([]));
    assert_eq!(shown.unwrap(), json!(["no failure yet", "The test's run went on to fail", ["info"]]));

    // The next step of the test's run has the focus.
    browser.act(&[Action::Press(Key::Enter)]).unwrap();
    browser.wait_for("document.getElementById('verdict')?.textContent === '✕ invalid'").unwrap();
}
