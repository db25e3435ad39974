# shellcheck shell=bash
# Runs the steps of `.ci/run`, and reports their logs, times and results. A step is a function, and a lane is a series of steps in
# the background. All of this has to work in the bash 3.2 of macOS.

# Selects the steps that `run` runs. The script then fails unless each of them has passed, also if a lane dies or no lane has it.
begin() {
    selected=("$@")

    mkdir -p target/ci
    logs=$(mktemp -d target/ci/XXXXXX)
    trap finish EXIT
}

# Runs those of these steps that are selected, and goes on after a failure.
# Never call it in a condition or before `||`, where bash ignores `set -e` in all that it calls.
run() {
    local step
    for step; do
        if is_among "$step" "${selected[@]}"; then run_step "$step"; fi
    done
}

# Job control gives the lane a process group, which `finish` can end. Without it, all tests would also ignore SIGINT.
start_lane() {
    set -m
    "$@" </dev/null &
    set +m
}

# Takes a lane's process id. `wait` is only for a shell's own children.
wait_for_lane() {
    while kill -0 "$1" 2>/dev/null; do sleep 1; done
}

stop_after_failure() {
    if grep -qs ^FAILED "$logs"/*.result; then exit 1; fi
}

is_among() {
    local wanted=$1 word
    shift

    for word; do
        if [ "$word" = "$wanted" ]; then return 0; fi
    done
    return 1
}

run_step() {
    local step=$1 TIMEFORMAT='%0R %0U %0S' status result=FAILED wall user system
    exclusively echo "== $step begins, with the log $logs/$step.log"

    set +e
    { time call_strictly "$step" >"$logs/$step.log" 2>&1; } 2>"$logs/$step.time"
    status=$?
    set -e

    if [ $status = 0 ]; then result=passed; fi
    read -r wall user system <"$logs/$step.time"
    printf '%-8s %-16s %5d s wall %5d s CPU   ended at %4d s\n' $result "$step" "$wall" $((user + system)) $SECONDS >"$logs/$step.result"

    exclusively report "$step"
}

# The step ends at its first failing command, and its folder and variables reach no other step.
call_strictly() (
    set -e
    "$1"
)

# Keeps the lanes from printing into each other's lines.
exclusively() (
    until mkdir "$logs/printing" 2>/dev/null; do
        if ! [ -w "$logs" ]; then exit 1; fi
        sleep 0.1
    done

    trap 'rmdir "$logs/printing"' EXIT
    "$@"
)

report() {
    printf '\n== the log of %s\n' "$1"
    cat "$logs/$1.log"
    printf '== %s\n\n' "$(result_of "$1")"
}

summarize_failure() {
    local log=$logs/$1.log

    printf '\n== the failure of %s\n' "$1"
    {
        tail -n 4 "$log"
        grep -A 1 'panicked' "$log" | grep -vE '^(--)?$' | tail -n 12 || true
        grep -E '^error|\.\.\. +FAILED$' "$log" | tail -n 10 || true
    } | cut -c 1-300
}

result_of() {
    cat "$logs/$1.result" 2>/dev/null || echo "NOT DONE $1"
}

finish() {
    local status=$? lane step
    for lane in $(jobs -p); do kill -- "-$lane" 2>/dev/null || true; done

    # After a timeout, these logs show what has hung.
    for step in "${selected[@]}"; do
        if [ -e "$logs/$step.log" ] && ! [ -e "$logs/$step.result" ]; then report "$step"; fi
    done

    echo "== all steps"
    for step in "${selected[@]}"; do
        result_of "$step"
        grep -qs ^passed "$logs/$step.result" || status=1
    done

    # A CI service may keep only the last 30 lines of the output.
    for step in "${selected[@]}"; do
        if grep -qs ^FAILED "$logs/$step.result"; then summarize_failure "$step"; fi
    done

    local result=FAILED
    if [ $status = 0 ]; then result=passed; fi
    echo "== $result after $SECONDS s; the logs are in $logs"
    exit $status
}
