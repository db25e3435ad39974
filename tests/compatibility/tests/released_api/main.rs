//! Programs written against earlier releases. If one fails, a release is broken: fix the library.

// They are frozen, so they can't follow deprecations or new lints.
#![allow(warnings, clippy::all)]

mod r084aa5e1;
mod r2f4e7614;
mod r34b5fda;
mod r4a5c8abb;
mod r4d3c36ea;
mod r79932753;
mod r895d0435;
mod ra4f57fb6;
mod ra8dd321f;
mod rbb78a97;
mod rcd1ec5b1;
mod rd564fcce;
