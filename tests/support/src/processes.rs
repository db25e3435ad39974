//! Processes that must not outlive a test, and the signals that end them.

use std::{
    fs,
    sync::{Arc, atomic::AtomicBool},
    thread,
    time::{Duration, Instant},
};

use rustix::process::{Pid, test_kill_process};
use signal_hook::{
    consts::{SIGINT, SIGQUIT, SIGTTIN},
    flag,
};

/// Lets the children of this program heed the signals of a terminal. Tests in a background job would pass on that these are ignored.
pub fn heed_keyboard() {
    for signal in [SIGINT, SIGQUIT, SIGTTIN] {
        flag::register_conditional_default(signal, Arc::new(AtomicBool::new(true))).unwrap();
    }
}

/// Waits up to two minutes until all of these processes have ended.
///
/// # Panics
/// If one is still running then.
pub fn assert_gone(processes: &[Pid]) {
    let start = Instant::now();
    for pid in processes {
        while test_kill_process(*pid).is_ok() && !is_zombie(*pid) {
            assert!(start.elapsed() < Duration::from_secs(120), "{pid:?} is still running");
            thread::sleep(Duration::from_millis(1));
        }
    }
}

/// Whether the process has ended, and init has not waited for it yet.
fn is_zombie(pid: Pid) -> bool {
    let stat = fs::read(format!("/proc/{}/stat", pid.as_raw_nonzero())).unwrap_or_default();
    String::from_utf8_lossy(&stat)
        .rsplit_once(')')
        .is_some_and(|(_, state)| state.trim_start().starts_with('Z'))
}
