//! Simulation, model checking, services and reports. One program, to link once.

#![allow(clippy::unwrap_used)]

mod data;
mod derived;
mod diagnosis;
mod model_check;
mod modes;
mod modules;
mod reports;
mod searches;
mod sharing;
mod support;
mod timed;
mod workloads;
