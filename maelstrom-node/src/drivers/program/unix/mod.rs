//! The standard streams on Unix, where one thread waits for input, timers and injectors.

mod line_buffer;
mod stderr;
mod stdin;
mod stdout;
mod supervisor;

pub(super) use self::{
    stderr::{discard_if_closed, write_log},
    stdin::StandardInput,
    stdout::{take_stdout, write_all},
    supervisor::supervisor,
};
