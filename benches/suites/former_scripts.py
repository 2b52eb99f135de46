"""Keeps the command lines of the four released scripts, which are links to `benches/run`."""

import argparse
from pathlib import Path


def translated(script: Path, words: list[str]) -> list[str]:
    if not script.is_symlink():
        return words
    if script.stem in ("real-bugs", "problems"):
        return [script.stem, *words]
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--out", default="target/raft-trace")
    parser.add_argument("--seconds", default="90")
    old, rest = parser.parse_known_args(words)
    target = str(script.parent / "target")
    steps = {
        "speed": ["trace-speed", old.out],
        "cost": ["trace-cost", old.out],
        "finds": ["trace-finds", f"--time={old.seconds}s", old.out],
        "build": ["mutants", "--build", target],
        "prove": ["mutants", "--prove", target],
        "campaign": ["mutants", target],
    }
    for place, word in enumerate(rest):
        if word in steps:
            return [*steps[word], *rest[place + 1 :], *rest[:place]]
    return words
