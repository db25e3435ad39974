//! The share of seeds with which each kind of fault, with default options, breaks a node that does not tolerate it.

use test_support::{
    fragile::{self, LENGTHS},
    measure::full_or_tiny,
};

fn main() {
    let seeds: u16 = full_or_tiny(500, 2);
    println!("| Fault | The node | 5 s | 20 s |\n| --- | --- | ---: | ---: |");

    for test in fragile::all() {
        let percentage = |length| test.invalid_runs(length, 0..seeds.into()) * 100 / usize::from(seeds);
        let [short, long] = LENGTHS.map(percentage);
        println!("| `{}` | {} | {short} % | {long} % |", test.fault, test.mistake);
    }
}
