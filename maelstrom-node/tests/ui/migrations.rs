use maelstrom::{Result, storage::Storage};

fn to_cents(_: Storage<'_>) -> Result<()> {
    Ok(())
}

fn with_version(_: Storage<'_>, _stored_version: u32) -> Result<()> {
    Ok(())
}

fn without_result(_: Storage<'_>) {}

#[derive(Default)]
struct OldForm;

#[maelstrom::node(version = 1, convert = self::with_version)]
impl OldForm {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct NoVersionInList;

#[maelstrom::node(version = 1, convert(to_cents))]
impl NoVersionInList {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Unversioned;

#[maelstrom::node(convert(1 = to_cents))]
impl Unversioned {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct AboveVersion;

#[maelstrom::node(version = 1, convert(1 = to_cents, 2 = to_cents))]
impl AboveVersion {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Duplicate;

#[maelstrom::node(version = 2, convert(1 = to_cents, 2 = to_cents, 1 = to_cents))]
impl Duplicate {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Zero;

#[maelstrom::node(version = 1, convert(0 = to_cents))]
impl Zero {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct OldSignature;

#[maelstrom::node(version = 1, convert(1 = with_version))]
impl OldSignature {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct NoResult;

#[maelstrom::node(version = 1, convert(1 = without_result))]
impl NoResult {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct WithNode;

#[maelstrom::node(version = 1, convert(1 = Self::migrate))]
impl WithNode {
    fn migrate(&mut self) {}

    #[rpc]
    fn ping() {}
}

fn main() {
    OldForm::ping();
}
