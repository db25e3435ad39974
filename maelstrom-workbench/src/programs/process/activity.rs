//! Reads a program's CPU use from the operating system, so that a busy machine is not mistaken for a slow
//! node.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

use maelstrom::driver_api::{
    own_time::{Activity, Scheduling, Wait},
    proc_fs,
};
use rustix::process::{Pid, RawPid, Signal, WaitId, WaitIdOptions, waitid};

use crate::{base::clock::AwakeInstant, harness::detectors::lag::ThreadWaits};

/// The most time that is counted between two readings. In a longer gap the workbench itself was not scheduled, so it could not
/// have read an answer.
const MAX_GAP: Duration = Duration::from_millis(100);

/// A stopwatch for a program that excludes scheduler delay: the time in which the machine kept the program waiting.
pub(in crate::programs) struct ProgramTime {
    /// The process group of the program, which may be a script around the node.
    group: Option<Pid>,
    read_at: AwakeInstant,
    wait: Wait,
}

impl ProgramTime {
    pub(in crate::programs) fn start(group: Option<Pid>) -> Self {
        Self { group, read_at: AwakeInstant::now(), wait: Wait::default() }
    }

    /// Returns the time so far. It has to be called often, since it samples what the program does.
    pub(in crate::programs) fn elapsed(&mut self) -> Duration {
        let real_time = self.read_at.elapsed().min(MAX_GAP);
        self.read_at = AwakeInstant::now();

        self.wait.add(real_time, &|| activity_of(self.group));
        self.wait.time()
    }
}

/// Returns what the processes of these groups are doing together. It takes milliseconds, however many groups there are.
pub(in crate::programs) fn activity_of(groups: impl IntoIterator<Item = Pid>) -> Option<Activity> {
    let groups: Vec<Pid> = groups.into_iter().filter(|group| !is_stopped_by_terminal(*group)).collect();
    let parts = if cfg!(target_os = "linux") { listed_in_proc(&groups) } else { listed_by_ps(&groups)? };

    parts.into_iter().reduce(|all, part| Activity {
        wants_processor: all.wants_processor || part.wants_processor,
        cpu_time: all.cpu_time + part.cpu_time,
    })
}

/// Whether the system has stopped a group because it has used the terminal. Nobody continues it, unlike one that got SIGSTOP.
pub(super) fn is_stopped_by_terminal(group: Pid) -> bool {
    let options = WaitIdOptions::STOPPED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    let Ok(Some(status)) = waitid(WaitId::Pid(group), options) else { return false };

    [Signal::TTIN, Signal::TTOU].iter().any(|signal| status.stopping_signal() == Some(signal.as_raw()))
}

/// Returns the longest time that a thread in a group was ready, but did not run. Only Linux tells.
pub(super) fn time_without_processor(group: Pid) -> Option<Duration> {
    let threads = members_of(&[group]).into_iter().flat_map(|process| threads_of(&process));
    threads.filter_map(|thread| Some(Scheduling::of(&thread)?.starved)).max()
}

/// Returns the waits of all threads in these groups. Only Linux reports them.
pub(super) fn waits_of_threads(groups: &[Pid]) -> ThreadWaits {
    let threads = members_of(groups).into_iter().flat_map(|process| threads_of(&process));
    threads.filter_map(|thread| Scheduling::of(&thread).map(|it| (thread, it.starved))).collect()
}

/// Returns what the scheduler has done with each thread of a process. Only Linux tells.
pub(in crate::programs) fn scheduling_of(process: Pid) -> impl Iterator<Item = Scheduling> {
    let folder = format!("/proc/{}", process.as_raw_nonzero());
    threads_of(folder.as_ref()).filter_map(|thread| Scheduling::of(&thread))
}

fn listed_in_proc(groups: &[Pid]) -> Vec<Activity> {
    let of_member = |process: PathBuf| {
        let wants_processor = threads_of(&process)
            .any(|thread| Activity::of(&thread).is_some_and(|activity| activity.wants_processor));
        Some(Activity { wants_processor, ..Activity::of(&process)? })
    };

    members_of(groups).into_iter().filter_map(of_member).collect()
}

/// Returns the folders in `/proc` of the processes in these groups, and of their descendants, since a wrapper such as `timeout`
/// starts a group of its own. `getpgid` would give the threads of the kernel a group that is no valid [`Pid`].
fn members_of(groups: &[Pid]) -> Vec<PathBuf> {
    let (mut members, mut others) = (Vec::new(), Vec::new());

    for process in fs::read_dir("/proc").into_iter().flatten().flatten().map(|it| it.path()) {
        let fields = proc_fs::stat_fields(&process).unwrap_or_default();
        let mut ids = fields.split(' ').skip(1);

        match (ids.next(), ids.next()) {
            (_, Some(group)) if is_among(group, groups) => members.push(process),
            (Some(parent), _) => others.push((process, Path::new("/proc").join(parent))),
            _ => {}
        }
    }

    loop {
        let children: Vec<_> = others.extract_if(.., |(_, parent)| members.contains(parent)).collect();
        if children.is_empty() {
            return members;
        }
        members.extend(children.into_iter().map(|(process, _)| process));
    }
}

fn is_among(id: &str, groups: &[Pid]) -> bool {
    id.parse().is_ok_and(|id: RawPid| groups.iter().any(|group| group.as_raw_pid() == id))
}

fn listed_by_ps(groups: &[Pid]) -> Option<Vec<Activity>> {
    let mut ps = Command::new("ps");
    ps.args(["-A", "-o", "pgid=", "-o", "state=", "-o", "time="]).stdin(Stdio::null());
    let table = String::from_utf8(ps.output().ok()?.stdout).ok()?;

    let of_member = |line: &str| {
        let mut columns = line.split_whitespace();
        columns.next().filter(|id| is_among(id, groups))?;
        Some(Activity::in_state(columns.next()?, parse_cpu_time(columns.next()?)?))
    };
    Some(table.lines().filter_map(of_member).collect())
}

/// Parses `1:02.50` or `00:01:02`.
fn parse_cpu_time(text: &str) -> Option<Duration> {
    let seconds = text.split(':').try_fold(0.0, |sum, part| Some(sum * 60.0 + part.parse::<f64>().ok()?))?;
    Duration::try_from_secs_f64(seconds).ok()
}

fn threads_of(process: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(process.join("task")).into_iter().flatten().flatten().map(|thread| thread.path())
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::CommandExt;

    use rustix::process::kill_process_group;

    use super::*;

    /// Waits until the group of a script is seen to want a processor, or not to.
    fn comes_to_want_processor(script: &str, expected: bool) -> bool {
        let mut child = Command::new("/bin/sh").args(["-c", script]).process_group(0).spawn().unwrap();
        let (group, give_up) = (Pid::from_child(&child), AwakeInstant::now() + Duration::from_secs(120));

        // A shell that starts wants a processor, too.
        let mut in_a_row = 0;
        while in_a_row < 10 && !give_up.is_past() {
            let is_expected = activity_of([group]).is_some_and(|seen| seen.wants_processor == expected);
            in_a_row = if is_expected { in_a_row + 1 } else { 0 };
            std::thread::sleep(Duration::from_millis(10));
        }

        kill_process_group(group, Signal::KILL).unwrap();
        child.wait().unwrap();
        in_a_row == 10
    }

    #[test]
    fn a_program_behind_a_script_wants_a_processor_unless_it_sleeps() {
        assert!(comes_to_want_processor("(while :; do :; done); :", true));
        assert!(comes_to_want_processor("sh -c 'kill -STOP $$'; :", true));
        assert!(comes_to_want_processor("sleep 600; :", false));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_program_whose_name_is_not_utf_8_is_found() {
        let rename = r"printf 'node) \303' >/proc/$$/comm || exit";

        assert!(comes_to_want_processor(&format!("{rename}; while :; do :; done"), true));
        assert!(comes_to_want_processor(&format!("{rename}; kill -STOP $$"), true));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_program_behind_timeout_is_found() {
        // The loop is outside of the script's group, so it has to end by itself when the script is killed.
        let script = r#"timeout 600 sh -c "while kill -0 $$ 2>/dev/null; do :; done"; :"#;
        assert!(comes_to_want_processor(script, true));
    }

    /// The script only sleeps, while its child waits for a processor each time that it wakes.
    #[test]
    #[cfg(target_os = "linux")]
    fn the_waits_of_a_program_behind_a_script_are_read() {
        let script = "(while :; do sleep 0.01; done); :";
        let mut child = Command::new("/bin/sh").args(["-c", script]).process_group(0).spawn().unwrap();
        let (group, give_up) = (Pid::from_child(&child), AwakeInstant::now() + Duration::from_secs(300));

        let mut is_longer = false;
        while !is_longer && !give_up.is_past() {
            std::thread::sleep(Duration::from_millis(10));
            is_longer =
                time_without_processor(group) > scheduling_of(group).map(|thread| thread.starved).max();
        }

        kill_process_group(group, Signal::KILL).unwrap();
        child.wait().unwrap();
        assert!(is_longer);
    }

    #[test]
    fn the_times_of_ps_are_read() {
        assert_eq!(parse_cpu_time("1:02.50"), Some(Duration::from_millis(62_500)));
        assert_eq!(parse_cpu_time("01:00:02"), Some(Duration::from_secs(3_602)));
    }
}
