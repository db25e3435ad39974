//! The share of seeds with which each kind of fault, with default options, breaks a node that does not tolerate it.

use test_support::fragile::{self, LENGTHS};

fn main() {
    println!("| Fault | The node | 5 s | 20 s |\n| --- | --- | ---: | ---: |");

    for test in fragile::all() {
        let [short, long] = LENGTHS.map(|length| test.invalid_runs(length, 0..500) / 5);
        println!("| `{}` | {} | {short} % | {long} % |", test.fault, test.mistake);
    }
}
