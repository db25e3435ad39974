//! Tests that the computation of a program in lock step counts as work of its host.

use std::{path::Path, process::Stdio, time::Duration};

use maelstrom::driver_api::own_time::{WorkTime, thread_cpu_time};
use maelstrom_workbench::{checker::Options, cluster::ClusterOptions, lockstep, workload::Echo};

/// Only Linux reports the CPU time of a running program.
pub(crate) fn the_cpu_time_of_a_program_counts_for_the_budgets_of_its_host() {
    let script =
        "n=0; while [ $n -lt 20000 ]; do n=$((n + 1)); done; while read -r line; do echo 'ready -'; done";
    let arguments = ["-c".to_owned(), script.to_owned()];
    let (start, own_start) = (WorkTime::now(), thread_cpu_time());

    let (shell, options) = (Path::new("/bin/sh"), ClusterOptions::new(["n0"]));
    lockstep::simulate(shell, &arguments, Stdio::inherit, options, &Echo, &Options::default()).unwrap();

    let own = thread_cpu_time().saturating_sub(own_start);
    let has_counted = WorkTime::now() > start + own + Duration::from_millis(2);
    assert_eq!(has_counted, cfg!(target_os = "linux"));
}
