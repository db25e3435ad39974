"""The real `.ci/publish` and `.ci/package` on the real files, prepared as "Releasing" in CONTRIBUTING.md says."""

import shutil
import subprocess

from stand_ins import ROOT, TAG, VERSION, ReleaseTest

NOTE = "not published yet"

# The registry has nothing. The step `packages` lets the real cargo pack what `.ci/package` has written.
CARGO = """
case $1 in
    info) exit 101 ;;
    publish) cp README.md "$STATE/published.md" ;;
esac
"""


class PackageTest(ReleaseTest):
    def setUp(self):
        super().setUp()
        self.write_program("bin/cargo", CARGO)

        listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        for file in subprocess.check_output(listing, cwd=ROOT, text=True).split("\0"):
            if (ROOT / file).is_file():
                (self.clone / file).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / file, self.clone / file)

    def test_a_commit_that_passes_the_check_is_published(self):
        self.write("clone/CHANGELOG.md", f"## {VERSION} (2000-01-01)\n")
        for page in [self.clone / "README.md", *self.clone.glob("docs/**/*.md")]:
            lines = page.read_text().splitlines(keepends=True)
            page.write_text("".join(line for line in lines if NOTE not in line))
        self.succeed(self.commit_and_tag())

        self.succeed(f".ci/publish --check {TAG}")
        self.succeed(f".ci/publish {TAG} https://example.org/repository")

        readme = (self.state / "published.md").read_text()
        self.assertIn("## Install from the registry", readme)
        self.assertIn(f"](https://example.org/repository/blob/{TAG}/docs/", readme)
