//! Tests of the size limits on what node processes can produce.

use std::{
    env,
    process::Command,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use maelstrom_workbench::{
    RunObserver,
    cluster::ClusterOptions,
    journal::Event,
    network::{Distribution, Latency},
    process::Processes,
};
use rustix::process::{Signal, getpid, kill_process};

use super::side_by_side;
use crate::{ShortEcho, ms, options, problems, warnings};

/// A shell script that answers `init`. It leaves its name in `$node`.
const HANDSHAKE: &str = r#"
    read -r line
    client=${line#*'"src":"'}; client=${client%%'"'*}
    node=${line#*'"dest":"'}; node=${node%%'"'*}
    echo '{"src":"'$node'","dest":"'$client'","body":{"type":"init_ok","in_reply_to":1}}'
    read -r line
"#;

/// Ends a run whose nodes would have to wait for ever.
#[derive(Debug, Default)]
struct EndsWhenFull {
    sent: AtomicUsize,
}

impl RunObserver for EndsWhenFull {
    fn message(&self, event: &Event) {
        let is_flood = event.line.len() > 50_000;
        if is_flood
            && self.sent.fetch_add(event.line.len(), Ordering::Relaxed) + event.line.len() >= 128 << 20
        {
            kill_process(getpid(), Signal::INT).unwrap();
        }
    }
}

/// Runs three nodes that go on with this script after their first request, until `n0` has ended it. Prints problems and
/// warnings.
pub(crate) fn host(script: &str) {
    let long = ms(600_000);
    let latency = Latency { mean: long, distribution: Distribution::Constant, hop: ms(0) };
    let observer = Some(Arc::new(EndsWhenFull::default()) as _);
    let options = ClusterOptions { latency, observer, journal: false, ..options(3) };
    let workload = ShortEcho { timeout: long, panics: false };

    let script = format!("{HANDSHAKE}{script}; [ $node = n0 ] && kill -INT $PPID; sleep 600");
    let outcome = Processes::new("/bin/sh", options, &workload).arguments(["-c", &script]).run().unwrap();

    println!("{}", [problems(&outcome), warnings(&outcome)].concat().join("\n"));
}

pub(crate) fn endless_output_fits_in_400_mb() {
    let cases = [
        ("head -c 150000000 /dev/zero", "to stdout, which carries messages only"),
        ("printf '{'; head -c 150000000 /dev/zero", "wrote a line longer than 64 MiB"),
        ("head -c 150000000 /dev/zero >&2", "interrupted by signal 2"),
        (
            r#"yes '{"src":"'$node'","dest":"n0","body":{"x":"'$(printf %060000d 0)'"}}'"#,
            "nodes had to wait while 1000000 messages or 128 MiB were in flight",
        ),
    ];

    side_by_side(&cases, |(script, expected)| {
        // Not every system can limit the address space.
        let limited = r#"ulimit -c 0; ulimit -v 400000; exec "$0" --limited-host "$1""#;
        let own = env::current_exe().unwrap();
        let output = Command::new("/bin/sh").args(["-c", limited]).arg(own).arg(script).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);

        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
        assert!(text.contains(expected), "{script}: {text}");
        assert!(text.len() < 20_000, "{script}: {} bytes", text.len());
    });
}
