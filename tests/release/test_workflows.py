"""Each check that a release waits for can also run on a developer's machine."""

import re
import unittest

from stand_ins import ROOT

NEEDS_ANOTHER_PLATFORM_OR_THE_INTERNET = {"windows", "advisories"}

# These only prepare a check, or keep its files.
HELPERS = (
    "rustup toolchain install ",
    "actions/checkout@",
    "actions/setup-node@",
    "actions/upload-artifact@",
    "Swatinem/rust-cache@",
)


def jobs():
    text = (ROOT / ".github/workflows/ci.yml").read_text().split("\njobs:\n")[1]
    _, *names_and_texts = re.split(r"^  ([\w-]+):$", text, flags=re.MULTILINE)
    return dict(zip(names_and_texts[::2], names_and_texts[1::2], strict=True))


class WorkflowTest(unittest.TestCase):
    def test_each_job_runs_the_gate_or_a_part_of_the_soak(self):
        parts = re.findall(r"^#   ([a-z]+) ", (ROOT / ".ci/soak").read_text(), re.MULTILINE)
        local = [[".ci/run"], *([f".ci/soak {part}"] for part in parts)]

        self.assertLess(NEEDS_ANOTHER_PLATFORM_OR_THE_INTERNET, jobs().keys())
        for name in jobs().keys() - NEEDS_ANOTHER_PLATFORM_OR_THE_INTERNET:
            steps = re.findall(r"^[ -]+(?:run|uses): (.*)$", jobs()[name], re.MULTILINE)

            with self.subTest(job=name):
                self.assertIn([step for step in steps if not step.startswith(HELPERS)], local)
