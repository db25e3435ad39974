//! [`AutomergeList`] as a program for Maelstrom's workload `g-set`.

use libraries::automerge_list::AutomergeList;

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<AutomergeList>()
}
