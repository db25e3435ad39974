# shellcheck shell=bash
# What `.ci/install` and `.ci/use-archives` share. It needs `fail` of packages.sh.

step() {
    local begun=$SECONDS
    printf '\n== %s\n' "$*"
    "$@"
    printf '== done in %s s\n' $((SECONDS - begun))
}

# contains FILE TEXT
contains() {
    grep -qF -- "$2" "$1" || fail "$1 does not contain: $2"
}

# wait_for LOG TEXT
wait_for() {
    for _ in {1..60}; do
        if grep -qsF -- "$2" "$1"; then break; fi
        sleep 1
    done

    contains "$1" "$2"
}

# Prints the address that a server has written into this log.
address_in() {
    grep -o 'http://[0-9.:]*' "$1" | sed -n 1p
}
