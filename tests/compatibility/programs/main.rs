//! The last release's pages, templates and examples, each as a module. Run them with `.ci/run released_programs`.

// Nothing calls their `main`, and they can't follow new lints.
#![allow(warnings)]

include!("../../../target/released-programs/modules.rs");
