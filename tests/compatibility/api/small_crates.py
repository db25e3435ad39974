"""Documents crates that tests give as text."""

import os
import subprocess
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

from build import rustdoc
from crate import Crate

# Reading the impls of the standard library takes rustdoc ten times as long as all the rest.
WITHOUT_STD = """
    #![feature(no_core, lang_items)]
    #![no_core]"""

# What the compiler needs in its place, once among all crates.
LANGUAGE_ITEMS = """
    #[lang = "pointee_sized"] trait PointeeSized {}
    #[lang = "meta_sized"] trait MetaSized: PointeeSized {}
    #[lang = "sized"] trait Sized: MetaSized {}
    #[lang = "sync"] trait Sync {}
    impl Sync for u8 {}"""


def documented(**sources: str) -> list[Crate]:
    """Returns a crate for each name. Each can use those before it, and none the standard library."""
    crates: list[Crate] = []
    with TemporaryDirectory() as folder:
        for name, source in sources.items():
            file = Path(folder, f"{name}.rs")
            file.write_text("\n".join([WITHOUT_STD, source, "" if crates else LANGUAGE_ITEMS]))

            arguments = [str(file), "--edition=2024", f"-L{folder}", *(f"--extern={it.name}" for it in crates)]
            crates.append(Crate(rustdoc(arguments, variables={}), crates))

            if len(crates) < len(sources):
                options = ["--crate-type=lib", "--emit=metadata", "--cap-lints=allow", f"--out-dir={folder}"]
                subprocess.run(["rustc", *arguments, *options], env=os.environ | {"RUSTC_BOOTSTRAP": "1"}, check=True)
    return crates


@cache
def documented_with_std(source: str) -> Crate:
    """Returns the crate `a`."""
    with TemporaryDirectory() as folder:
        file = Path(folder, "a.rs")
        file.write_text(source)
        return Crate(rustdoc([str(file), "--edition=2024"], variables={}), dependencies=[])
