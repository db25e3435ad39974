//! [`Sketch`], a summary of a set of any size, from which a small difference to another set can be read.
//!
//! It is an invertible Bloom filter without counts. Each id is added to one cell of each row with exclusive or, so the ids of both
//! sets cancel out. A cell in which one id is left shows that by its check bits, and removing this id frees further cells.
//!
//! Unlike a Merkle tree, a sketch finds a small difference in one round trip, however large the state is.

use maelstrom::Bytes;

use crate::gossip::routing::peers::scramble;

const ROWS: usize = 4;
const COLUMNS: u8 = 12;
const CELLS: usize = ROWS * COLUMNS as usize;
/// The size of a cell: an id, and 32 check bits.
const CELL_BYTES: usize = 12;

/// The size of the difference that a sketch can nearly always decode. It can hardly ever decode one of twice
/// this size.
pub(crate) const CAPACITY: usize = 20;
/// The size of a sketch in a message, as Base64.
pub(crate) const WIRE_BYTES: usize = CELLS * CELL_BYTES * 4 / 3;

pub(crate) struct Sketch([u128; CELLS]);

impl Sketch {
    pub(crate) fn new(ids: &[u64]) -> Self {
        let mut sketch = Self([0; CELLS]);
        sketch.toggle(ids);
        sketch
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let cells = bytes
            .chunks(CELL_BYTES)
            .map(|cell| cell.iter().rfold(0, |bits, byte| bits << 8 | u128::from(*byte)));
        cells.collect::<Vec<_>>().try_into().ok().map(Self)
    }

    pub(crate) fn to_bytes(&self) -> Bytes {
        self.0.iter().flat_map(|cell| cell.to_le_bytes().into_iter().take(CELL_BYTES)).collect()
    }

    /// Returns the ids that only one of the two sets has, unless they are too many.
    pub(crate) fn difference(mut self, ids: &[u64]) -> Option<Vec<u64>> {
        self.toggle(ids);
        let mut difference = Vec::new();

        // Each id empties a cell for good, so only a damaged sketch could go on.
        while difference.len() < CELLS
            && let Some(id) = self.0.iter().copied().find_map(single_id)
        {
            self.toggle(&[id]);
            difference.push(id);
        }
        (self.0 == [0; CELLS]).then_some(difference)
    }

    fn toggle(&mut self, ids: &[u64]) {
        for &id in ids {
            let columns = scramble(id).to_le_bytes();
            let cell = cell_with(id);

            for (row, column) in self.0.chunks_mut(COLUMNS.into()).zip(columns) {
                row[usize::from(column % COLUMNS)] ^= cell;
            }
        }
    }
}

fn cell_with(id: u64) -> u128 {
    let check = scramble(!id) >> 32;
    u128::from(check) << u64::BITS | u128::from(id)
}

#[expect(clippy::cast_possible_truncation, reason = "the low bits are the id")]
fn single_id(cell: u128) -> Option<u64> {
    Some(cell as u64).filter(|id| cell == cell_with(*id))
}
