"""Runs rustdoc on our libraries, with the dependencies that `.ci/run` builds anyway.

`cargo doc` can't do that here. It keeps one result for each library, so the JSON would outdate the pages. And build
scripts watch the variable that unlocks the JSON, so nearly everything would be built again.
"""

import json
import os
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from crate import Crate, Json

REPOSITORY = Path(__file__).resolve().parents[3]

# Lints are left to `cargo doc`.
RUSTDOC_FLAGS = ["-Zunstable-options", "--output-format=json", "--document-hidden-items", "--cap-lints=allow"]


@dataclass(frozen=True)
class Build:
    """Libraries with one selection of features."""

    workspace: Path
    # The arguments of `cargo check`. Other ones than those of `.ci/run` would build the dependencies again.
    selection: tuple[str, ...]
    # Each after those that it depends on.
    libraries: tuple[str, ...]
    rustdoc_flags: tuple[str, ...] = ()


ALL_FEATURES = Build(
    REPOSITORY,
    selection=("--workspace", "--all-features"),
    libraries=(
        "maelstrom",
        "maelstrom_check",
        "maelstrom_workbench",
        "maelstrom_deterministic",
        "maelstrom_replicated",
        "maelstrom_host",
        "maelstrom_nats",
        "examples",
    ),
)

# Rustdoc does not see what a `cfg` leaves out, and an item may be there only without a feature.
NO_FEATURES = Build(
    REPOSITORY,
    selection=("--package=maelstrom-workbench", "--no-default-features"),
    libraries=("maelstrom", "maelstrom_check", "maelstrom_workbench"),
)

TOKIO = Build(
    REPOSITORY / "maelstrom-tokio",
    selection=("--all-features", "--target-dir=../target/tokio"),
    libraries=("maelstrom_tokio",),
    rustdoc_flags=("--cfg=tokio_unstable",),
)


def document(build: Build, dependencies: Sequence[Crate] = ()) -> list[Crate]:
    """Returns the libraries of a build, as their sources are now."""
    artifacts = checked_libraries(build)
    graph = dependency_graph(build.workspace)

    crates: list[Crate] = []
    for name in build.libraries:
        [artifact] = [it for it in artifacts.values() if it["target"]["name"] == name]
        arguments = [*source_arguments(artifact), *build.rustdoc_flags]

        # The graph also has the dependencies of other features, which were not built.
        for dependency in graph[artifact["package_id"]]:
            if dependency["pkg"] in artifacts:
                arguments.append(f"--extern={dependency['name']}={artifacts[dependency['pkg']]['filenames'][0]}")

        crates.append(Crate(rustdoc(arguments, package_variables(artifact)), [*dependencies, *crates]))
    return crates


def rustdoc(arguments: list[str], variables: dict[str, str]) -> Json:
    with TemporaryDirectory() as folder:
        command = ["rustdoc", "--crate-type=lib", f"--out-dir={folder}", *RUSTDOC_FLAGS, *arguments]
        subprocess.run(command, env=os.environ | variables | {"RUSTC_BOOTSTRAP": "1"}, check=True)

        [file] = Path(folder).glob("*.json")
        return json.loads(file.read_bytes())


def checked_libraries(build: Build) -> dict[str, Json]:
    """Runs `cargo check`, and returns its message about the library of each package."""
    command = ["cargo", "check", "--lib", "--locked", "--message-format=json-render-diagnostics", *build.selection]
    output = subprocess.check_output(command, cwd=build.workspace)

    artifacts = {}
    for message in map(json.loads, output.splitlines()):
        if message["reason"] != "compiler-artifact" or message["target"]["kind"] == ["custom-build"]:
            continue

        # A package can be there twice: checked, and compiled in full. Rustdoc needs the latter only of a macro.
        is_macro = message["target"]["kind"] == ["proc-macro"]
        is_compiled = not message["filenames"][0].endswith(".rmeta")
        if is_compiled == is_macro:
            artifacts[message["package_id"]] = message
    return artifacts


def dependency_graph(workspace: Path) -> dict[str, list[Json]]:
    """Returns the direct dependencies of each package."""
    host = subprocess.check_output(["rustc", "--print=host-tuple"], cwd=workspace, text=True).strip()
    command = ["cargo", "metadata", "--format-version=1", "--locked", "--all-features", f"--filter-platform={host}"]
    metadata = json.loads(subprocess.check_output(command, cwd=workspace))

    return {node["id"]: list(filter(is_used_by_library, node["deps"])) for node in metadata["resolve"]["nodes"]}


def is_used_by_library(dependency: Json) -> bool:
    """The other kinds are `dev` and `build`."""
    return any(use["kind"] is None for use in dependency["dep_kinds"])


def source_arguments(artifact: Json) -> list[str]:
    target = artifact["target"]
    return [
        target["src_path"],
        f"--crate-name={target['name']}",
        f"--edition={target['edition']}",
        f"-Ldependency={Path(artifact['filenames'][0]).parent}",
        *(f'--cfg=feature="{feature}"' for feature in artifact["features"]),
    ]


def package_variables(artifact: Json) -> dict[str, str]:
    """Returns the variables of cargo that our libraries read with `env!`. No value shows in an API."""
    return {
        "CARGO_CRATE_NAME": artifact["target"]["name"],
        "CARGO_MANIFEST_DIR": str(Path(artifact["manifest_path"]).parent),
        "CARGO_PKG_VERSION": "0.0.0",
    }
