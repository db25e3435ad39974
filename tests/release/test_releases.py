"""The list of releases, which tests and scripts read, agrees with what is frozen."""

import subprocess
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


def releases_since(first: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([ROOT / ".ci/releases", first], capture_output=True, text=True, check=False)


class ListTest(unittest.TestCase):
    def test_it_names_exactly_the_frozen_data(self) -> None:
        data = COMPATIBILITY / "data"
        frozen = {release: names_in(data / release) for release in names_in(data)}

        self.assertEqual({release: entries for release, entries in listed().items() if entries}, frozen)

    def test_a_script_gets_a_release_and_all_later_ones(self) -> None:
        releases = list(listed())

        for index, first in enumerate(releases):
            self.assertEqual(releases_since(first).stdout.split(), releases[index:])

    def test_a_script_fails_for_an_unknown_release(self) -> None:
        result = releases_since("0000000")

        self.assertEqual(result.returncode, 1)
        self.assertEqual(result.stderr, "tests/compatibility/releases.txt has no release 0000000.\n")
