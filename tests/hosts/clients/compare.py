"""Compares the samples with what a client has made of their replies, which is on stdin: `compare.py LANGUAGE`.

A sample's `reply`, or `received`, is what is expected if that differs from its request. `null` for a list stands for a list that was never set.
A sample's `lost_in` names the languages in which it does not survive. The guide lists these, so they have to fail.
"""

import json
import sys
from pathlib import Path
from typing import Any


def without_nulls(value: Any) -> Any:
    """A client may leave out a field that is `null`."""
    if isinstance(value, dict):
        return {name: without_nulls(field) for name, field in value.items() if field is not None}
    if isinstance(value, list):
        return [without_nulls(item) for item in value]
    return value


def is_kept(sample: dict[str, Any], reply: Any) -> bool:
    # A client that has failed prints its error as a string.
    if not isinstance(reply, dict):
        return False

    # Such a handler tells what it has received, and here `null` differs from a missing field.
    if "received" in reply:
        return bool(json.loads(reply["received"]) == sample.get("received", sample["request"]["value"]))

    fields = {name: field for name, field in reply.items() if name not in ("type", "code", "text")}
    return bool(without_nulls(fields) == without_nulls(sample.get("reply", sample["request"])))


def main(language: str) -> None:
    lines = Path(__file__).with_name("samples.jsonl").read_text(encoding="utf-8").splitlines()
    kept = surprises = 0

    for line, reply in zip(lines, sys.stdin, strict=True):
        sample = json.loads(line)
        has_survived = is_kept(sample, json.loads(reply))
        kept += has_survived

        if has_survived == (language in sample.get("lost_in", [])):
            surprises += 1
            print(f"{'kept' if has_survived else 'lost'} in {language}: {line}\n    {reply.strip()}")

    print(f"{language} has kept {kept} of {len(lines)} samples.")
    sys.exit(1 if surprises else 0)


main(sys.argv[1])
