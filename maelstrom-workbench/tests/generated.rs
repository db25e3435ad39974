//! Tests generated protocols against a naive enumeration and against known verdicts. They share one binary to
//! save link time.

mod differential;
mod timely;
mod verdicts;
