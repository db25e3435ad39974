"""`.ci/publish` against a registry that refuses uploads, loses answers and has packages of strangers."""

import random
import re
import shutil

from stand_ins import NEXT_FAULT, TAG, ReleaseTest

PUBLISH = f".ci/publish {TAG} https://example.org/repository"

# Each package in the registry is a file with its owner.
CARGO = """
for name; do :; done
name=${name%@*}

case $1 in
    info) [ ! -e unreachable ] && [ -e "registry/$name" ]; exit ;;
    owner) [ ! -e unreachable ] && cat "registry/$name"; exit ;;
esac

next_fault
if [ -e "registry/$name" ] || [ -e unreachable ] || [ $fault = refused ]; then exit 101; fi

echo us >"registry/$name"
echo "$name" >>uploads

case $fault in
    lost) exit 101 ;;
    outage) touch unreachable; exit 101 ;;
    cancelled) kill -KILL $PPID ;;
esac
"""


def printed_command(output):
    return re.findall(r"continue with: (.*)", output)[-1]


class PublishTest(ReleaseTest):
    def setUp(self):
        super().setUp()
        self.write_program("bin/cargo", NEXT_FAULT + CARGO)
        self.empty_registry()

        names = 'source .ci/packages.sh; for package in "${packages[@]}"; do registry_name $package; done'
        self.names = self.succeed(f"bash -c '{names}'").split()

    def empty_registry(self):
        shutil.rmtree(self.state / "registry", ignore_errors=True)
        (self.state / "registry").mkdir()
        self.write("uploads", "")

    def uploads(self):
        return (self.state / "uploads").read_text().split()

    def test_the_printed_commands_finish_a_release_after_any_faults(self):
        for seed in range(12):
            kinds = ["none", "refused", "refused", "lost", "outage", "cancelled"]
            faults = random.Random(seed).choices(kinds, k=20)
            self.empty_registry()
            self.set_faults(faults)

            with self.subTest(faults=faults):
                outcome = self.shell(PUBLISH)
                for _ in faults:
                    if outcome.returncode == 0:
                        break
                    (self.state / "unreachable").unlink(missing_ok=True)
                    outcome = self.shell(printed_command(outcome.stdout))

                self.assertEqual(outcome.returncode, 0, outcome.stdout)
                self.assertEqual(self.uploads(), self.names)

    def test_the_rate_limit_and_one_more_error_for_each_package_stop_nothing(self):
        self.set_faults(["none"] + ["refused", "refused", "lost"] * len(self.names))

        self.succeed(PUBLISH)
        self.assertEqual(self.uploads(), self.names)

    def test_nothing_is_uploaded_after_the_package_of_a_stranger(self):
        self.write(f"registry/{self.names[2]}", "stranger\n")

        output = self.fail_with(PUBLISH, "stranger")
        self.fail_with(printed_command(output), "stranger")
        self.assertEqual(self.uploads(), self.names[:2])

    def test_a_repeated_job_asks_who_owns_the_first_package(self):
        for name in self.names[:3]:
            self.write(f"registry/{name}", "us\n")

        output = self.fail_with(PUBLISH, f"cargo owner --list {self.names[0]}")
        self.assertEqual(self.uploads(), [])

        self.succeed(printed_command(output))
        self.assertEqual(self.uploads(), self.names[3:])

    def test_a_commit_that_is_not_ready_is_refused(self):
        check = f".ci/publish --check {TAG}"
        self.succeed(check)
        self.fail_with(".ci/publish --check v0.0.0", "Cargo.toml has the version")

        self.write("clone/docs/guide/page.md", "It is not published yet.\n")
        self.succeed(self.commit_and_tag())

        for command in [check, PUBLISH]:
            self.fail_with(command, "docs/guide/page.md")
        self.assertEqual(self.uploads(), [])
