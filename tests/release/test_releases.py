"""The list of releases, which tests and scripts read, agrees with the samples."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
COMPATIBILITY = ROOT / "tests/compatibility"


def listed() -> dict[str, list[str]]:
    """Returns the entries of each release's data, from the oldest release to the newest."""
    lines = (COMPATIBILITY / "releases.txt").read_text().splitlines()
    rows = [line.split(" ") for line in lines if not line.startswith("#")]
    return {release: sorted(entries) for release, *entries in rows}


def names_in(folder: Path) -> list[str]:
    return sorted(it.name for it in folder.iterdir() if it.name != "README.md" and not it.name.startswith("."))


class ListTest(unittest.TestCase):
    def test_it_names_exactly_the_samples(self) -> None:
        data = COMPATIBILITY / "data"
        samples = {release: names_in(data / release) for release in names_in(data)}

        self.assertEqual({release: entries for release, entries in listed().items() if entries}, samples)

    def test_a_script_fails_in_a_clone_without_the_last_release(self) -> None:
        *_, last = listed()

        with tempfile.TemporaryDirectory() as empty:
            subprocess.run(["git", "init", "--quiet", "--bare", empty], check=True)
            variables = {**os.environ, "GIT_DIR": empty}
            result = subprocess.run([ROOT / ".ci/last-release"], env=variables, capture_output=True, text=True)

        self.assertEqual((result.returncode, result.stdout), (1, ""))
        self.assertIn(f"lacks the last release, {last}.", result.stderr)
