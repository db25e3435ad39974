"""The JSON is that of the present sources, and writing it spoils no other build."""

import subprocess
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory

from build import Build, document

FILES = {
    "Cargo.toml": '[package]\nname = "a"\nedition = "2024"\n[features]\nf = []\n[workspace]\n',
    # As those of `proc-macro2` and `anyhow` do.
    "build.rs": 'fn main() { println!("cargo::rerun-if-env-changed=RUSTC_BOOTSTRAP"); }',
    "src/lib.rs": '#[cfg(feature = "f")] pub fn with() {} #[cfg(not(feature = "f"))] pub fn without() {}',
}


class Building(unittest.TestCase):
    def setUp(self) -> None:
        folder = TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.workspace = Path(folder.name)

        (self.workspace / "src").mkdir()
        for name, text in FILES.items():
            (self.workspace / name).write_text(text)
        subprocess.run(["cargo", "generate-lockfile", "--quiet", "--offline"], cwd=self.workspace, check=True)

    def cargo_doc(self) -> str:
        command = ["cargo", "doc", "--verbose", "--color=never", "--target-dir=target"]
        return subprocess.check_output(command, cwd=self.workspace, stderr=subprocess.STDOUT, text=True)

    def paths(self, selection: str) -> list[str]:
        [crate] = document(Build(self.workspace, ("--quiet", "--target-dir=target", selection), ("a",)))
        return [export.path for export in crate.exports]

    def test_each_selection_of_features_has_its_own_items(self) -> None:
        self.assertEqual(self.paths("--all-features"), ["a::with"])
        self.assertEqual(self.paths("--no-default-features"), ["a::without"])

    def test_cargo_doc_has_nothing_to_do_afterwards(self) -> None:
        self.cargo_doc()

        self.paths("--no-default-features")

        output = self.cargo_doc()
        self.assertIn("Fresh a", output)
        self.assertNotIn("Running", output)
