use maelstrom::CallError;

pub struct Taken;

pub fn book(seat: Option<u64>) -> Result<u64, CallError<Taken>> {
    Ok(seat.ok_or(Taken)?)
}

fn main() {}
