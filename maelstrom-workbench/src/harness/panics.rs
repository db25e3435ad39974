//! Catches panics, and suppresses their output in reruns.

use std::{
    any::Any,
    cell::{Cell, RefCell},
    panic::{self, AssertUnwindSafe},
    sync::Once,
    thread,
};

use maelstrom::driver_api::PanicSites;

thread_local! {
    static IS_QUIET: Cell<bool> = const { Cell::new(false) };
    static LAST_LOCATION: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Suppresses the messages of panics, and `tracing` events, in this thread. They were printed in the first
/// run, and shrinking repeats that run many times. A panic that ends `work` itself is printed all the same.
pub(crate) fn without_messages<T>(work: impl FnOnce() -> T) -> T {
    maelstrom::logging::silenced(|| catch_quietly(work)).unwrap_or_else(|panic| {
        // If this call is nested in another quiet call, the outer one prints the panic.
        if !IS_QUIET.get() {
            eprintln!("panicked at {}:\n{}", LAST_LOCATION.take(), message(&*panic));
        }
        panic::resume_unwind(panic)
    })
}

/// Runs `work`, printing only the first panic at each source location. A handler can panic in each request of each seed, and the
/// run counts those panics.
pub(crate) fn once_at_each<T>(sites: &PanicSites, work: impl FnOnce() -> T) -> T {
    install_hook();
    sites.during(work)
}

fn install_hook() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let print = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let location = info.location().map_or_default(ToString::to_string);
            LAST_LOCATION.replace(location.clone());
            maelstrom::driver_api::first_panic::note(info);

            // An intercepted node runs on a thread of its own, which inherits only the latter.
            let is_quiet = IS_QUIET.get() || maelstrom::driver_api::is_silenced();
            if !is_quiet && PanicSites::current().is_none_or(|sites| sites.insert(location)) {
                print(info);
            }
        }));
    });
}

fn catch_quietly<T>(work: impl FnOnce() -> T) -> thread::Result<T> {
    install_hook();

    let was_quiet = IS_QUIET.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    IS_QUIET.set(was_quiet);
    result
}

/// Returns a panic of `work` as its location and its message, in one line.
pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, (String, String)> {
    catch_quietly(work).map_err(|panic| (LAST_LOCATION.take(), message(&*panic)))
}

fn message(panic: &(dyn Any + Send)) -> String {
    let message = panic.downcast_ref::<&str>().copied();
    let message = message.or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    let lines: Vec<_> = message.unwrap_or("unknown panic").lines().map(str::trim).collect();
    lines.join(", ")
}
