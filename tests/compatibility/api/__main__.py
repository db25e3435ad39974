"""Checks and freezes the public API of our libraries, which it reads from rustdoc's JSON."""

import argparse
import subprocess
import sys

from build import ALL_FEATURES, NO_FEATURES, REPOSITORY, TOKIO, document
from crate import Crate
from new_names import UNRELEASED, new_names, unlisted
from program import programs
from releases import Releases
from rules import Flaw, Refusal, public_paths, refusals

RELEASES = REPOSITORY / "tests/compatibility/tests/released_api"
UPGRADING = "docs/upgrading.md"
UPGRADING_EARLIER = "tests/compatibility/upgrading-earlier.md"

# The list of new names on those pages begins after these.
UNLISTED_RELEASES = {"a8dd321f", "895d0435", "a4f57fb6"}

# That of Rust 1.95.
FORMAT_VERSION = 57

# Released items that would be refused if they were new.
KNOWN_FLAWS = {
    Refusal("maelstrom::CallError", Flaw.EXHAUSTIVE_ENUM),
    Refusal("maelstrom::CallError::Handler", Flaw.EXHAUSTIVE_VARIANT),
    Refusal("maelstrom::engine::Surroundings", Flaw.EXHAUSTIVE_STRUCT),
    Refusal("maelstrom::Context::send_reply", Flaw.HIDDEN),
    Refusal("maelstrom_check::rule::gaps", Flaw.HIDDEN),
    Refusal("maelstrom_workbench::diagnose::Budget", Flaw.HIDDEN),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("check", help="refuse new public types that can't grow, new hidden items, and unlisted names")
    commands.add_parser("freeze", help="write what no release has yet").add_argument("commit")
    arguments = parser.parse_args()

    try:
        if arguments.command == "check":
            check()
        else:
            freeze(arguments.commit)
    except subprocess.CalledProcessError as error:
        sys.exit(f"`{error.cmd[0]}` has failed")


def check() -> None:
    crates = document(ALL_FEATURES)
    crates += document(TOKIO, dependencies=crates)
    crates_without_features = document(NO_FEATURES)
    releases = Releases(RELEASES)
    released = releases.paths

    refused = refusals(crates, released) | refusals(crates_without_features, released)
    problems = sorted(map(str, refused)) + blind_spots(crates, released) + unlisted_names(crates, releases)
    if problems:
        sys.exit("\n".join([*problems, "See tests/compatibility/README.md."]))

    print(f"Nothing new is refused, and all {len(released)} released paths are there.")


def blind_spots(crates: list[Crate], released: set[str]) -> list[str]:
    """Returns what is known and was not seen. A reader that misses it, as in a later format, also misses new flaws."""
    if not released:
        return [f"No release in {RELEASES} lists its paths."]

    missed_paths = released - public_paths(crates)
    missed_flaws = KNOWN_FLAWS - refusals(crates, released=set())
    return sorted(
        [f"`{path}` was released, and is not in rustdoc's JSON" for path in missed_paths]
        + [f"The script does not see this in rustdoc's JSON: {flaw}" for flaw in missed_flaws]
    )


def unlisted_names(crates: list[Crate], releases: Releases) -> list[str]:
    additions = releases.additions | {UNRELEASED: public_paths(crates) - releases.paths}

    problems = []
    for release in sorted(additions.keys() - UNLISTED_RELEASES):
        # Later releases count as earlier too, which does no harm: nothing is older than its module or type.
        names = new_names(crates, additions[release], earlier=releases.paths - additions[release])
        path = UPGRADING if release == UNRELEASED else UPGRADING_EARLIER
        page = (REPOSITORY / path).read_text()
        problems += [f"{path} lacks `{name}` in the row `{release}`" for name in unlisted(page, release, names)]
    return problems


def freeze(commit: str) -> None:
    release = RELEASES / f"r{commit}"
    if release.exists():
        sys.exit(f"{release} exists, and a release is frozen only once")

    crates = document(ALL_FEATURES)
    tokio = document(TOKIO, dependencies=crates)

    # Unlike the rules, the programs use nearly all of the format, and nothing would show what they have left out.
    version = crates[0].json["format_version"]
    if version != FORMAT_VERSION:
        sys.exit(f"rustdoc writes format {version}, and freezing needs format {FORMAT_VERSION}: use Rust 1.95")

    earlier = Releases(RELEASES)
    checks = programs(crates)

    release.mkdir()
    for library, its_checks in checks.items():
        earlier.write_program(release, library, its_checks)
    earlier.write_paths(release, public_paths(crates + tokio))


if __name__ == "__main__":
    main()
