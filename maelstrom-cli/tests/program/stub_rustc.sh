#!/bin/sh
# A `RUSTC_WRAPPER` that compiles an empty program in place of each crate, so that a test can follow cargo's plan in seconds.
# It appends the package of each compiled library to the file `$COMPILED_LIBRARIES`.

# The launcher writes the workspace that `cargo workbench` builds, so it has to work.
[ "$CARGO_PKG_NAME" = workbench-launcher ] && exec "$@"

for argument; do
    shift
    case $argument in
        */lib.rs) echo "$CARGO_PKG_NAME" >> "$COMPILED_LIBRARIES" && argument=- ;;
        *.rs) argument=- ;;
    esac
    set -- "$@" "$argument"
done

echo '#![allow(warnings)] fn main() {}' | "$@"
