//! Tests of simulation, model checking, services and reports. They share one binary to save link time.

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
