//! Generated protocols, against a naive enumeration and against known verdicts. One program, to link once.

mod differential;
mod timely;
mod verdicts;
