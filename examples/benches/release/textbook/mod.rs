//! Model checks of protocols as a new user would write them. This module is also built as a program, against a release and
//! against the checkout, so it uses only what both have.

mod likes;
mod outbox;
mod registers;

use std::time::Duration;

use maelstrom_workbench::Bounds;

pub(crate) fn main() {
    let bounds = Bounds::default().time(Duration::from_secs(3_600));

    match std::env::args().nth(1).as_deref() {
        Some("abd") => abd(),
        Some("chain") => registers::chain().every_order(bounds).assert_valid(),
        Some("likes") => likes::test().every_order(bounds.operations(2).kills(1)).assert_valid(),
        _ => outbox::test().every_order(bounds.operations(1).kills(1).timers(2)).assert_valid(),
    }
}

fn abd() {
    let result = registers::abd().every_order(Bounds::default());

    println!("\n{result}");
    result.assert_not_found();
}
