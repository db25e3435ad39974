//! The C library's own definitions of the functions in `symbols`.

use std::{
    ffi::{CStr, c_int, c_long, c_uint, c_void},
    mem, process, ptr,
    sync::atomic::{AtomicPtr, Ordering},
};

use libc::{clockid_t, pthread_attr_t, pthread_t, timespec};

/// Defines a function that returns the C library's function of its name.
macro_rules! real {
    ($name:ident, $symbol:literal, $type:ty) => {
        pub(super) fn $name() -> $type {
            static ADDRESS: AtomicPtr<c_void> = AtomicPtr::new(ptr::null_mut());

            // SAFETY: the address is not null, and the type is that of the function's manual page.
            unsafe { mem::transmute::<*mut c_void, $type>(find($symbol, &ADDRESS)) }
        }
    };
}

real!(getrandom, c"getrandom", unsafe extern "C" fn(*mut c_void, usize, c_uint) -> isize);
real!(clock_gettime, c"clock_gettime", unsafe extern "C" fn(clockid_t, *mut timespec) -> c_int);
real!(nanosleep, c"nanosleep", unsafe extern "C" fn(*const timespec, *mut timespec) -> c_int);
real!(
    clock_nanosleep,
    c"clock_nanosleep",
    unsafe extern "C" fn(clockid_t, c_int, *const timespec, *mut timespec) -> c_int
);
real!(
    pthread_create,
    c"pthread_create",
    unsafe extern "C" fn(*mut pthread_t, *const pthread_attr_t, *const c_void, *mut c_void) -> c_int
);
real!(syscall, c"syscall", unsafe extern "C" fn(c_long, ...) -> c_long);

/// Returns the next definition of a symbol after ours. It takes no lock of std, since those call `syscall`.
fn find(symbol: &CStr, cache: &AtomicPtr<c_void>) -> *mut c_void {
    let known = cache.load(Ordering::Relaxed);
    if !known.is_null() {
        return known;
    }

    // SAFETY: the name ends with a zero byte.
    let address = unsafe { libc::dlsym(libc::RTLD_NEXT, symbol.as_ptr()) };
    if address.is_null() {
        // A panic, or the lock of standard error, could need the missing function.
        let message = b"`maelstrom-deterministic` needs glibc 2.25 or later\n";
        // SAFETY: the pointer and the length are those of the message.
        unsafe { libc::write(libc::STDERR_FILENO, message.as_ptr().cast(), message.len()) };
        process::abort();
    }

    cache.store(address, Ordering::Relaxed);
    address
}
