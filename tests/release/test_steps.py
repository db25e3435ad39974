"""Each step that a script of `.ci` names is defined. Bash tells only on reaching it, which may be in a release."""

import re
import shutil
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).parents[2]

# The programs that are steps themselves. With a search of the `PATH`, a lost function such as `install` would pass.
PROGRAMS = {"cargo"}

# Where a command can begin, with the variables that are set for it.
COMMAND = r"(?:^|[;&|({)]|\b(?:then|else|do|if)\b) *(?:\w+=\S* +)*"
WORDS = r"([^;&|<>)\n]*)"

# The group of each pattern has the names of steps.
USES = [
    # The functions of checks.sh and lanes.sh.
    COMMAND + r"(?:step|start_lane) +([^\s;&|<>)]+)",
    COMMAND + r"(?:start_lane +)?(?:run|begin) +" + WORDS,
    # The lists of `.ci/run`.
    COMMAND + r"(?:steps|first_checks|lints)\+?=\(([^)]*)\)",
]


def undefined_steps(script: Path) -> list[str]:
    text = script.read_text()
    code = re.sub(r"(?:^| )#.*", "", text, flags=re.MULTILINE).replace("\\\n", "")
    defined = functions(code) | PROGRAMS

    for library in re.findall(r"\bsource \.ci/(\S+\.sh)", code):
        defined |= functions((script.parent / library).read_text())

    # A step can be another script, also in a clone.
    scripts = {f".ci/{file.name}" for file in script.parent.iterdir()}
    names = {re.sub(r".*/(?=\.ci/)", "", name) for name in [*named_steps(code), *computed_steps(text)]}
    return sorted(names - defined - scripts)


def functions(code: str) -> set[str]:
    return set(re.findall(r"^ *(\w+)\(\)", code, re.MULTILINE))


def named_steps(code: str) -> Iterator[str]:
    for use in USES:
        for names in re.findall(use, code, re.MULTILINE):
            yield from (name.strip("\"'") for name in names.split() if "$" not in name and name != "}")


def computed_steps(text: str) -> Iterator[str]:
    """`.ci/soak` and `.ci/install` call a function for each name that the comment at their top lists."""
    for call, prefix in [('"$part"\n', ""), ('step "from_$source"', "from_")]:
        if call in text:
            yield from (prefix + name for name in re.findall(r"^#   ([a-z]+) ", text, re.MULTILINE))


class StepTest(unittest.TestCase):
    def undefined_after(self, script: str, old: str, new: str) -> list[str]:
        """Returns the undefined steps of a changed copy of a script."""
        with tempfile.TemporaryDirectory() as folder:
            copy = Path(shutil.copytree(ROOT / ".ci", Path(folder, ".ci")), script)
            text = copy.read_text()
            self.assertTrue(old in text, f".ci/{script} lacks {old!r}")

            copy.write_text(text.replace(old, new, 1))
            return undefined_steps(copy)

    def test_each_step_of_each_script_is_defined(self) -> None:
        undefined = [f".ci/{it.name}: {step}" for it in (ROOT / ".ci").iterdir() for step in undefined_steps(it)]

        self.assertEqual(undefined, [], "neither these scripts nor the files that they source define these steps")

    def test_a_step_whose_function_is_gone_is_found(self) -> None:
        for script, step in [
            ("use-archives", "the_node_conforms"),
            ("use-archives", "the_host_serves_a_node"),
            ("install", "has_operator_commands"),
            ("install", "from_git"),
            ("run", "deep_names"),
            ("run", "clippy"),
            ("run", "tools"),
            ("run", "host_lane"),
            ("soak", "archives"),
        ]:
            with self.subTest(script=script, step=step):
                self.assertEqual(self.undefined_after(script, f"\n{step}()", "\nrenamed()"), [step])

    def test_a_new_step_is_found_wherever_it_is_named(self) -> None:
        for line in [
            "step missing",
            'step "missing" argument',
            "NAME=value step missing",
            "if true; then step missing; fi",
            "true && step missing",
            "for _ in 1 2; do step missing; done",
            "case $1 in all) step missing ;; esac",
            "run tests \\\n    missing",
            "start_lane missing",
            "start_lane run build missing",
            "if true; then steps+=(hosts missing); fi",
        ]:
            with self.subTest(line=line):
                self.assertEqual(self.undefined_after("run", "\nwait\n", f"\n{line}\n"), ["missing"])

    def test_a_missing_script_is_found(self) -> None:
        undefined = self.undefined_after("install", "step clone/.ci/use-archives", "step clone/.ci/missing")

        self.assertEqual(undefined, [".ci/missing"])

    def test_a_function_of_a_file_that_is_not_sourced_is_no_step(self) -> None:
        undefined = self.undefined_after("use-archives", "step write_nodes", "step wait_for\nstep wait_for_lane")

        self.assertEqual(undefined, ["wait_for_lane"])
