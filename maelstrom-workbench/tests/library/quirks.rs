//! The manual lists every quirk.

use maelstrom_workbench::Quirk;

#[test]
fn every_quirk_is_documented() {
    let documented =
        include_str!("../../docs/quirks.md").lines().filter_map(|line| line.strip_prefix("### "));
    let expected = Quirk::ALL.iter().map(|quirk| format!("{} (`{quirk:?}`)", quirk.name()));
    assert_eq!(documented.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
}
