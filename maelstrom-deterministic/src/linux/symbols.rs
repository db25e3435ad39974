//! Symbol interposition: functions that replace the C library's, since the linker prefers a program's own
//! definitions.
//!
//! Each has the signature of the original and asks of its caller what that does, which makes `no_mangle` sound.
//!
//! Existing crates can't provide these functions. `mad-turmoil` 0.2 has one random generator for the whole process, and
//! takes the time from turmoil and tokio. The functions of `madsim` 0.2 need its own runtime. Neither crate defines
//! `syscall`, through which `rand` 0.8, and therefore the crate `raft`, gets its entropy.

use std::{
    ffi::{CStr, c_int, c_long, c_uint, c_void},
    io, ptr,
    time::Duration,
};

use libc::{clockid_t, pthread_attr_t, pthread_t, timespec};

use super::{
    real,
    step::{self, Clock},
};
use crate::waits::{ThreadWait, WaitEnd};

/// The arguments of a system call.
type Arguments = [usize; 6];

/// Checks that a lookup at run time finds these functions, as the crate `getrandom` and shared libraries make one. Naming
/// them here also keeps the linker from dropping them.
pub(super) fn check() -> Result<(), String> {
    let functions: [(&CStr, *const c_void); _] = [
        (c"getrandom", getrandom as _),
        (c"clock_gettime", clock_gettime as _),
        (c"nanosleep", nanosleep as _),
        (c"clock_nanosleep", clock_nanosleep as _),
        (c"pthread_create", pthread_create as _),
        (c"syscall", syscall as _),
    ];

    for (name, ours) in functions {
        // SAFETY: the name ends with a zero byte.
        let found = unsafe { libc::dlsym(libc::RTLD_DEFAULT, name.as_ptr()) };
        if !ptr::eq(found, ours) {
            let name = name.to_string_lossy();
            return Err(format!(
                "`maelstrom-deterministic` can't intercept `{name}`, since the program does not export it"
            ));
        }
    }
    Ok(())
}

/// The source of std's hash keys, and of the crate `getrandom` from 0.3 on.
#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut c_void, length: usize, flags: c_uint) -> isize {
    let Some(bytes) = step::with(|step| step.draw(length)).filter(|_| !buffer.is_null()) else {
        // SAFETY: these are the caller's arguments.
        return unsafe { real::getrandom()(buffer, length, flags) };
    };

    for (index, byte) in bytes.enumerate() {
        // SAFETY: the caller's buffer holds `length` bytes, and no more are written.
        unsafe { buffer.cast::<u8>().wrapping_add(index).write(byte) };
    }
    length.cast_signed()
}

/// The source of `Instant` and `SystemTime`.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(id: clockid_t, time: *mut timespec) -> c_int {
    let clock = virtual_clock(id).filter(|_| !time.is_null());
    let Some(now) = clock.and_then(|clock| step::with(|step| step.read(clock))) else {
        // SAFETY: these are the caller's arguments.
        return unsafe { real::clock_gettime()(id, time) };
    };

    // SAFETY: the caller's pointer is valid for writing a time.
    unsafe { time.write(to_timespec(now)) };
    0
}

/// A step really sleeps, so that the host finds that it blocks. Then its clocks have advanced by exactly that time.
/// A thread that has a scheduler leaves that to it.
#[unsafe(no_mangle)]
unsafe extern "C" fn nanosleep(time: *const timespec, left: *mut timespec) -> c_int {
    // SAFETY: the caller passes a time. It is read first, since `left` may point to the same.
    let wait = unsafe { waiting_time(time, None) };
    if wait.is_some_and(schedule_sleep) {
        return 0;
    }

    // SAFETY: these are the caller's arguments.
    let result = unsafe { real::nanosleep()(time, left) };
    if let (Some(wait), 0) = (wait, result) {
        step::with(|step| step.pass(wait));
    }
    result
}

/// Like `nanosleep`, also until a deadline.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_nanosleep(
    id: clockid_t,
    flags: c_int,
    time: *const timespec,
    left: *mut timespec,
) -> c_int {
    let has_deadline = flags & libc::TIMER_ABSTIME != 0;
    // SAFETY: the caller passes a time.
    let wait =
        virtual_clock(id).and_then(|clock| unsafe { waiting_time(time, has_deadline.then_some(clock)) });
    let Some(wait) = wait else {
        // SAFETY: these are the caller's arguments.
        return unsafe { real::clock_nanosleep()(id, flags, time, left) };
    };

    if schedule_sleep(wait) {
        return 0;
    }

    let left = if has_deadline { ptr::null_mut() } else { left };
    // SAFETY: the time lives until the call returns, and `left` is null or the caller's.
    let result = unsafe { real::clock_nanosleep()(libc::CLOCK_MONOTONIC, 0, &to_timespec(wait), left) };
    if result == 0 {
        step::with(|step| step.pass(wait));
    }
    result
}

/// Only counts the threads that a step starts. They run in real time.
#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    thread: *mut pthread_t,
    attributes: *const pthread_attr_t,
    function: *const c_void,
    argument: *mut c_void,
) -> c_int {
    // SAFETY: these are the caller's arguments.
    let result = unsafe { real::pthread_create()(thread, attributes, function, argument) };
    if result == 0 {
        step::with(|step| step.started_threads += 1);
    }
    result
}

/// The source of `getrandom` 0.2, and so of `rand` 0.8. Condition variables and channels wait in it.
///
/// The original is variadic, which stable Rust can't define. On x86-64 and ARM64 Linux such integers are passed like
/// fixed ones. Those that the caller left out are whatever is in their register or stack slot, as in the original, and
/// the kernel ignores them.
#[unsafe(no_mangle)]
#[expect(clippy::cast_possible_truncation, reason = "the caller passed 32 bits")]
unsafe extern "C" fn syscall(
    number: c_long,
    first: usize,
    second: usize,
    third: usize,
    fourth: usize,
    fifth: usize,
    sixth: usize,
) -> c_long {
    let arguments = [first, second, third, fourth, fifth, sixth];

    match number {
        // SAFETY: the function has the arguments of the system call.
        libc::SYS_getrandom => unsafe {
            getrandom(ptr::with_exposed_provenance_mut(first), second, third as c_uint) as c_long
        },
        // SAFETY: these are the caller's arguments.
        libc::SYS_futex => unsafe { futex(arguments) },
        // SAFETY: these are the caller's arguments.
        _ => unsafe { real_syscall(number, arguments) },
    }
}

/// Makes a wait with a time-out in a step take as long as it asks for, although its deadline is in virtual time. If it
/// times out, the clocks have advanced by that time.
///
/// # Safety
/// The arguments are valid for the system call `futex`.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    reason = "the caller passed a `c_int`"
)]
unsafe fn futex(mut arguments: Arguments) -> c_long {
    const TIMEOUT: usize = 3;

    let operation = arguments[1] as c_int;
    let is_wall = operation & libc::FUTEX_CLOCK_REALTIME != 0;
    let (id, clock) =
        if is_wall { (libc::CLOCK_REALTIME, Clock::Wall) } else { (libc::CLOCK_MONOTONIC, Clock::Monotonic) };

    let command = operation & libc::FUTEX_CMD_MASK;
    let has_deadline = command == libc::FUTEX_WAIT_BITSET;
    let is_wait = has_deadline || command == libc::FUTEX_WAIT;
    let timeout = if is_wait { ptr::with_exposed_provenance(arguments[TIMEOUT]) } else { ptr::null() };
    // SAFETY: the time-out of these two commands is null or a time.
    let wait = unsafe { waiting_time(timeout, has_deadline.then_some(clock)) };

    // SAFETY: these are the caller's arguments, of a wait.
    if is_wait && let Some(result) = unsafe { schedule_futex(arguments, wait) } {
        return result;
    }

    let deadline = wait.filter(|_| has_deadline).map(|wait| to_timespec(real_time(id).saturating_add(wait)));
    if let Some(deadline) = &deadline {
        arguments[TIMEOUT] = ptr::from_ref(deadline).expose_provenance();
    }

    // SAFETY: these are the caller's arguments, but for a deadline that lives until the call returns.
    let result = unsafe { real_syscall(libc::SYS_futex, arguments) };
    if let Some(wait) = wait
        && has_timed_out(result)
    {
        step::with(|step| step.pass(wait));
    }
    result
}

/// Returns whether this thread's scheduler has performed a sleep.
fn schedule_sleep(time: Duration) -> bool {
    ThreadWait { timeout: Some(time), is_woken_within: None }.schedule().is_some()
}

/// Returns the result of a wait in a step, if this thread's scheduler has performed it.
///
/// # Safety
/// The arguments are valid for a wait of the system call `futex`.
unsafe fn schedule_futex(
    [word, operation, expected, ..]: Arguments,
    timeout: Option<Duration>,
) -> Option<c_long> {
    step::with(|_| ())?;

    let operation = libc::FUTEX_WAIT as usize | (operation & libc::FUTEX_PRIVATE_FLAG as usize);
    let is_woken_within = |time| {
        let time = to_timespec(time);
        let arguments = [word, operation, expected, ptr::from_ref(&time).expose_provenance(), 0, 0];

        // SAFETY: the word is the caller's, who is still waiting, and the time lives until the call returns.
        !has_timed_out(unsafe { real_syscall(libc::SYS_futex, arguments) })
    };

    let wait = ThreadWait { timeout, is_woken_within: Some(&is_woken_within) };
    if wait.schedule()? == WaitEnd::Woken {
        return Some(0);
    }

    // SAFETY: it has no precondition.
    let errno = unsafe { libc::__errno_location() };
    // SAFETY: it lives as long as this thread.
    unsafe { errno.write(libc::ETIMEDOUT) };
    Some(-1)
}

fn has_timed_out(result: c_long) -> bool {
    result == -1 && io::Error::last_os_error().raw_os_error() == Some(libc::ETIMEDOUT)
}

/// # Safety
/// The arguments are valid for the system call with this number.
unsafe fn real_syscall(number: c_long, [first, second, third, fourth, fifth, sixth]: Arguments) -> c_long {
    // SAFETY: the caller guarantees it.
    unsafe { real::syscall()(number, first, second, third, fourth, fifth, sixth) }
}

fn real_time(id: clockid_t) -> Duration {
    let mut time = to_timespec(Duration::ZERO);
    // SAFETY: the pointer is valid for writing a time.
    unsafe { real::clock_gettime()(id, &raw mut time) };
    to_duration(time).unwrap_or_default()
}

/// Returns how long a step asks to wait: for `time`, or with a clock until that shows it. `None` outside a step, and
/// without a valid time.
///
/// # Safety
/// `time` is null or can be read.
unsafe fn waiting_time(time: *const timespec, deadline_by: Option<Clock>) -> Option<Duration> {
    step::with(|step| {
        // SAFETY: the caller guarantees it.
        let time = to_duration(*unsafe { time.as_ref() }?)?;
        Some(deadline_by.map_or(time, |clock| step.until(clock, time)))
    })?
}

/// Clocks of CPU time stay real.
fn virtual_clock(id: clockid_t) -> Option<Clock> {
    match id {
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => Some(Clock::Wall),
        libc::CLOCK_MONOTONIC
        | libc::CLOCK_MONOTONIC_COARSE
        | libc::CLOCK_MONOTONIC_RAW
        | libc::CLOCK_BOOTTIME => Some(Clock::Monotonic),
        _ => None,
    }
}

fn to_timespec(time: Duration) -> timespec {
    timespec { tv_sec: time.as_secs().try_into().unwrap_or(i64::MAX), tv_nsec: time.subsec_nanos().into() }
}

fn to_duration(time: timespec) -> Option<Duration> {
    let nanos = u32::try_from(time.tv_nsec).ok().filter(|nanos| *nanos < 1_000_000_000)?;
    Some(Duration::new(time.tv_sec.try_into().ok()?, nanos))
}
