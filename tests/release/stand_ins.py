"""A tagged clone in which the scripts of a release meet stand-ins, so that nothing is sent anywhere."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
VERSION = re.search(r'^version = "(.*)"$', (ROOT / "Cargo.toml").read_text(), re.MULTILINE)[1]
TAG = f"v{VERSION}"

# The first line of `faults` says what becomes of a request. Without a line, the request succeeds.
NEXT_FAULT = """
cd "$STATE"
next_fault() {
    read -r fault <faults || fault=none
    tail -n +2 faults >rest && mv rest faults
}
"""


class ReleaseTest(unittest.TestCase):
    def setUp(self):
        self.state = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.state)
        self.clone = self.state / "clone"

        for file in [".ci/publish", ".ci/attach", ".ci/packages.sh", "Cargo.toml", "maelstrom-tokio/Cargo.toml"]:
            (self.clone / file).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / file, self.clone / file)

        self.write("clone/CHANGELOG.md", f"## {VERSION} (2000-01-01)\n")
        self.write("clone/README.md", "")
        self.write("clone/docs/README.md", "")
        self.write_program("clone/.ci/package", 'mkdir "$2"')
        self.write_program("bin/sleep", "")
        self.set_faults([])

        self.succeed("git init && " + self.commit_and_tag())

    def commit_and_tag(self):
        return f"git add . && git -c user.name=a -c user.email=a@example.org commit -m release && git tag -f {TAG}"

    def write(self, file, text):
        (self.state / file).parent.mkdir(parents=True, exist_ok=True)
        (self.state / file).write_text(text)

    def write_program(self, file, script):
        self.write(file, f"#!/bin/sh\n{script}\n")
        (self.state / file).chmod(0o755)

    def set_faults(self, faults):
        self.write("faults", "".join(f"{fault}\n" for fault in faults))

    def shell(self, command):
        variables = {
            "PATH": f"{self.state / 'bin'}:{os.environ['PATH']}",
            "STATE": str(self.state),
            "TMPDIR": str(self.state),
            "GIT_CONFIG_GLOBAL": "/dev/null",
        }
        return subprocess.run(
            command,
            shell=True,
            cwd=self.clone,
            env=variables,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )

    def succeed(self, command):
        outcome = self.shell(command)
        self.assertEqual(outcome.returncode, 0, outcome.stdout)
        return outcome.stdout

    def fail_with(self, command, text):
        outcome = self.shell(command)
        self.assertNotEqual(outcome.returncode, 0, outcome.stdout)
        self.assertIn(text, outcome.stdout)
        return outcome.stdout
