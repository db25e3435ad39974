"""`.ci/attach` against a GitHub that fails requests, and forbids changes to the files of a published release."""

import itertools
import shutil

from stand_ins import NEXT_FAULT, TAG, ReleaseTest

ATTACH = f".ci/attach {TAG} ../archives"
FILES = ["a.tar.gz", "a.tar.gz.sha256", "b.tar.gz", "b.tar.gz.sha256"]

GH = """
next_fault
if [ $fault = refused ]; then exit 1; fi

case $2 in
    view) ls release/files || exit ;;
    create) mkdir -p release/files ;;
    upload)
        if [ -e release/published ]; then exit 1; fi
        shift 4
        if [ $fault = cut ]; then set -- "$1"; fi
        (cd clone && cp "$@" ../release/files)
        ;;
    edit) touch release/published ;;
esac

[ $fault = none ]
"""


class AttachTest(ReleaseTest):
    def test_a_repeated_job_finishes_the_release_and_no_file_is_missing_from_a_published_one(self):
        self.write_program("bin/gh", NEXT_FAULT + GH)
        for file in FILES:
            self.write(f"archives/{file}", file)

        release = self.state / "release"
        for request, fault in itertools.product(range(1, 5), ["refused", "lost", "cut"]):
            shutil.rmtree(release, ignore_errors=True)
            self.set_faults(["none"] * request + [fault])

            with self.subTest(request=request, fault=fault):
                self.fail_with(ATTACH, "gh run rerun")
                if (release / "published").exists():
                    self.assertEqual(sorted(file.name for file in (release / "files").iterdir()), FILES)

                self.succeed(ATTACH)
                self.assertTrue((release / "published").exists())
                self.assertEqual(sorted(file.name for file in (release / "files").iterdir()), FILES)
