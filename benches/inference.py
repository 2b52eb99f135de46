#!/usr/bin/env python3
"""Measures how often an inferred leader is the true one. docs/evidence.md has the method and the results.

Each library's campaign is a folder under OUT, so the same command resumes where it was stopped.
"""

import argparse
import json
import re
import subprocess
import tomllib
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

GALLERY = Path(__file__).resolve().parent.parent / "examples/rafts"
ENDS_NODE = {"kill", "restart", "power-loss", "reboot", "crash-loop", "kill-at-start", "torn-write", "replace"}


def logged_roles(run: Path, patterns: dict[str, str]) -> Iterator[tuple[float, str, str]]:
    """Yields the time in milliseconds, the node and the role of each line that tells of one."""
    compiled = {role: re.compile(patterns[role].replace("(?<", "(?P<")) for role in ("leader", "follower", "candidate")}
    for index in run.glob("nodes/*/std*.log.times"):
        log, start = index.with_suffix("").read_bytes(), 0
        for length, time_ms in (map(int, row.split()) for row in index.read_text().splitlines()):
            end = log.rfind(b"\n", 0, length) + 1
            for line in log[start:end].decode(errors="replace").splitlines():
                yield from ((time_ms, index.parent.name, role) for role in compiled if compiled[role].search(line))
            start = end


def judge(run: Path, patterns: dict[str, str]) -> Iterator[str]:
    """The true leader is the last to log its election, until it logs another role or is killed."""
    steps = list(logged_roles(run, patterns))
    for line in (run / "history.jsonl").read_text().splitlines():
        if '"nemesis"' in line and isinstance(value := (event := json.loads(line))["value"], dict):
            time_ms = event["time"] / 1e6
            if event["f"] == "inferred-leader":
                steps.append((time_ms, value.get("leader") or "", "inferred"))
            elif value.get("phase") == "begin":
                steps.append((time_ms, "", "injection"))
            elif value.get("phase") == "inject" and event["f"] in ENDS_NODE:
                steps += [(time_ms, node, "killed") for node in value["targets"]]
    leader = inferred = ""
    for _, node, step in sorted(steps, key=lambda step: step[0]):
        if step == "injection":
            yield "leaderless" if not leader else "right" if inferred == leader else "wrong" if inferred else "unknown"
        elif step == "inferred":
            inferred = node
        elif step == "leader":
            leader = node
        elif node == leader:
            leader = ""


def measure(arguments: argparse.Namespace, definition: Path) -> Counter[str]:
    text, store = definition.read_text(), arguments.out / definition.parent.name
    if not (store / "output.txt").exists():
        store.mkdir(parents=True, exist_ok=True)
        blind = re.sub(r"(?ms)^\[(roles|events)\]\n.*?\n\n", "", text).replace("{here}", str(definition.parent))
        (store / "blind.toml").write_text(blind)
        options = f"--time={arguments.seconds}s --seed={arguments.seed} --rate=200 --jobs=1 --explain=0% --keep-all"
        command = [arguments.whitewater, "campaign", "--system", store / "blind.toml", "--store", store]
        output = subprocess.run(command + options.split(), capture_output=True, check=False)
        (store / "output.txt").write_bytes(output.stderr + output.stdout)
    patterns = tomllib.loads(text)["events"]
    return Counter(result for history in store.glob("*/*/history.jsonl") for result in judge(history.parent, patterns))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path, metavar="OUT")
    parser.add_argument("--whitewater", default="whitewater", metavar="FILE")
    parser.add_argument("--seconds", type=int, default=180, help="the length of each campaign")
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    definitions = sorted(GALLERY.glob("*/system.toml"))
    with ThreadPoolExecutor(len(definitions)) as pool:
        results = list(pool.map(lambda definition: measure(arguments, definition), definitions))
    names = [definition.parent.name for definition in definitions]
    for name, counts in zip([*names, "all"], [*results, sum(results, Counter())], strict=True):
        led = counts.total() - counts["leaderless"]
        print(f"{name}: {counts['right']} of {led} ({counts['right'] / max(led, 1):.0%})", dict(counts))


if __name__ == "__main__":
    main()
