# shellcheck shell=bash disable=SC2034
# The published packages, and their names in the registry. Source this file in the root of the repository.

# Their names in the repository. Each package comes after its dependencies, including those of its tests.
packages=(maelstrom-derive maelstrom maelstrom-{check,workbench,deterministic,admin,replicated,host,nats,tokio,cli})

# In the registry, this replaces `maelstrom` in each name, because several of those names belong to other projects.
prefix=$(sed -n 's/^registry-prefix = "\(.*\)"$/\1/p' Cargo.toml)

version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml)

registry_name() {
    echo "$prefix${1#maelstrom}"
}

folder_of() {
    if [ "$1" = maelstrom ]; then echo maelstrom-node; else echo "$1"; fi
}

fail() {
    echo "$*" >&2
    exit 1
}
