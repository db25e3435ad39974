//! An echo through pipes, as under Maelstrom: CPU time, latency and memory.

use std::{
    io,
    time::{Duration, Instant},
};

use crate::{
    Options,
    contender::Contender,
    table::{self, Unit, micros_each},
    workloads::ECHO,
};

/// The number of round trips after which the other contender has its turn. Latencies are sensitive to other load on the machine.
const TURN: usize = 500;

pub(crate) fn compare(contenders: [Contender<'_>; 2], options: &Options) -> io::Result<()> {
    let [node, tuned] = contenders;
    let (names, count) = ([node.name, tuned.name], options.messages);

    let lines = ECHO.lines(count);
    let costs = options.repeat(|| {
        let (cpu, replies) = node.cpu_through_pipes(&lines)?;
        let (tuned_cpu, expected) = tuned.cpu_through_pipes(&lines)?;

        for (reply, expected) in replies.lines().zip(expected.lines()) {
            assert_eq!(reply, expected, "the node and the tuned loop must send the same replies");
        }
        Ok(micros_each([cpu, tuned_cpu], count))
    })?;
    table::print("echo, pipes", names, Unit::Cpu, &costs, Some(0.8));

    let trips = count.div_ceil(20);
    let costs = options.repeat(|| Ok(micros_each(round_trips(contenders, trips)?, trips)))?;
    table::print("echo, one by one, pipes", names, Unit::Wall, &costs, Some(1.25));

    // Memory is read from `/proc`.
    if cfg!(target_os = "linux") {
        for count in [count.div_ceil(10), count] {
            let lines = ECHO.lines(count);
            let peaks = [node.peak_memory(&lines)?, tuned.peak_memory(&lines)?];
            table::print_memory(&format!("peak memory, {count}"), names, peaks, 10.0);
        }
    }
    Ok(())
}

/// Returns the time that each contender takes for `count` requests, each sent after the reply to the previous one.
fn round_trips(contenders: [Contender<'_>; 2], count: usize) -> io::Result<[Duration; 2]> {
    // macOS has no CPU affinity for processes.
    #[cfg(target_os = "linux")]
    let _pinned = crate::one_cpu::OneCpu::pin()?;

    let mut conversations = [contenders[0].converse()?, contenders[1].converse()?];
    for conversation in &mut conversations {
        conversation.ask_one_by_one(&ECHO.handshake())?;
    }

    let mut times = [Duration::ZERO; 2];
    for first in (1..=count).step_by(TURN) {
        let lines = ECHO.requests(first..(first + TURN).min(count + 1));
        for (time, conversation) in times.iter_mut().zip(&mut conversations) {
            let start = Instant::now();
            conversation.ask_one_by_one(&lines)?;
            *time += start.elapsed();
        }
    }

    for conversation in conversations {
        conversation.end()?;
    }
    Ok(times)
}
