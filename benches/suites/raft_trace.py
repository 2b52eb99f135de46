"""Measures the check `raft`: its speed, what tracing costs a run, and how much sooner bugs are found."""

import argparse
import json
import os
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from runner import Json, Runner, Suite

NODES = ["n1", "n2", "n3"]
# raft-kv's bugs in Raft's safety, by the options that a user who suspects their kind would give.
# Its other bugs are in liveness, sessions, transactions and reported positions.
ZOO = {
    "": """forget-vote forget-term vote-without-log-check vote-log-length-only count-vote-twice ack-before-commit
        apply-before-commit commit-past-match no-prev-term-check truncate-always keep-conflict duplicate-append
        match-from-reply-order heartbeat-counts-as-match deposed-leader-appends snapshot-without-term
        install-rolls-back skip-after-snapshot stale-read follower-read read-before-noop read-before-apply""",
    "--workload kv": "quorum-minus-one commit-old-term replay-after-snapshot",
    "--workload set": "snapshot-before-apply",
    "--system-option reads=lease": "vote-while-led lease-too-long lease-survives-pause",
    "--system-option reads=lease --profile clock": "lease-by-wall-clock",
    "--system-option reads=lease --faults kill,partition,member-change": "lease-counts-learners",
    "--profile disk": "skip-fsync fsync-after-reply ignore-fsync-error rename-without-dir-sync torn-accepted",
    "--faults kill,partition,bit-flip": "ignore-crc truncate-on-bad-crc",
    "--faults kill,partition,member-change": """non-voter-counted change-without-noop overlapping-changes
        removed-leader-counts-itself""",
}


def events(entries: int) -> Iterator[tuple[str, str]]:
    """Yields what three nodes trace if each entry is replicated on its own."""
    for node in NODES:
        yield node, f'"boot","term":1,"vote":"n1","members":{{"voters":{json.dumps(NODES)}}}'
    yield "n1", '"receive","kind":"vote_reply","peer":"n2","term":1,"granted":true'
    yield "n1", '"role","role":"leader","term":1'
    for index in range(1, entries + 1):
        entry, previous = (f'"index":{at},"term":1' for at in (index, index - 1))
        append = f'"kind":"append","term":1,"previous":{{{previous}}},"entries":[{{{entry}}}],"commit":{index - 1}'
        reply = f'"kind":"append_reply","term":1,"matched":{index}'
        store = [f'"write","entries":[{{{entry},"hash":{index}}}]', '"synced"']
        yield from (("n1", event) for event in store)
        for node in NODES[1:]:
            yield "n1", f'"send","peer":"{node}",{append}'
            yield from ((node, event) for event in [f'"receive","peer":"n1",{append}', *store])
            yield node, f'"send","peer":"n1",{reply}'
            yield "n1", f'"receive","peer":"{node}",{reply}'
        for node in NODES if index > 1 else []:
            yield node, f'"commit","index":{index - 1}'
            yield node, f'"apply",{previous},"hash":{index - 1}'


def speed(runner: Runner, arguments: argparse.Namespace) -> None:
    """Times the check of a long Raft trace."""
    runner.out.mkdir(parents=True, exist_ok=True)
    for entries in (150_000, 600_000):
        with tempfile.TemporaryDirectory(dir=runner.out) as folder:
            files = {node: Path(folder, f"{node}.jsonl").open("w") for node in NODES}  # noqa: SIM115
            counts = dict.fromkeys(NODES, 0)
            for node, event in events(entries):
                counts[node] += 1
                files[node].write(f'{{"node":"{node}","seq":{counts[node]},"event":{event}}}\n')
            for file in files.values():
                file.close()
            trials = []
            for _ in range(3):
                began = time.monotonic()
                command = [str(runner.whitewater), "check", "--raft-trace", folder]
                _, status, usage = os.wait4(subprocess.Popen(command, stdout=subprocess.DEVNULL).pid, 0)
                if status != 0:
                    raise SystemExit("the trace was not valid")
                trials.append((time.monotonic() - began, usage.ru_maxrss >> 10))
            (seconds, memory), count = min(trials), sum(counts.values())
            print(f"{entries} entries, {count} events: {count / seconds:,.0f} a second, {memory} MiB")


def ask(runner: Runner, command: str, subject: str, trace: str, *more: str | Path) -> Json:
    """A subject is a definition, or a bug of raft-kv. Further options may follow it."""
    name, *options = subject.split()
    system = ["--system" if name == "raft-kv" or "/" in name else "--bug", name, *options]
    return runner.ask(command, *system, "--system-option", f"trace={trace}", *more)


def cost(runner: Runner, arguments: argparse.Namespace) -> None:
    """Measures how many operations a run loses to its Raft trace."""
    runner.out.mkdir(parents=True, exist_ok=True)
    for subject in arguments.subjects or ["raft-kv"]:
        counts: dict[str, list[int]] = {"off": [], "on": []}
        for trace in list(counts) * 3:
            with tempfile.TemporaryDirectory(dir=runner.out) as store:
                verdict = ask(runner, "run", subject, trace, "--faults=none", "--time=4s", "--store", store)
            if verdict["verdict"] != "valid":
                raise SystemExit(f"{subject}: {verdict['reason']}")
            counts[trace].append(verdict["operations"])
        plain, traced = (statistics.median(trials) for trials in counts.values())
        print(f"{subject}: {counts}, {1 - traced / plain:.0%} fewer operations", flush=True)


def find(runner: Runner, subject: str, trace: str) -> Json:
    """Gives the subject to a blind campaign. A miss counts as the whole time."""
    store = runner.out / re.sub(r"\W+", "-", f"{subject} {runner.arguments.time} {trace}").strip("-")

    def carry_out() -> Json:
        began = time.time()
        options = f"--time={runner.arguments.time} --seed=54 --rate=200 --jobs=1 --fail-fast --explain=0%"
        runs = ask(runner, "campaign", subject, trace, *options.split(), "--store", store)["runs"]
        result = {"seconds": round(time.time() - began, 1), "name": "missed"}
        for run in [run for run in runs if run["verdict"] == "invalid"][:1]:
            file = Path(run["folder"], "verdict.json")
            diagnosis = json.loads(file.read_text())["diagnosis"]
            found = diagnosis["invariant"]["name"] if diagnosis["invariant"] else diagnosis["symptom"]["kind"]
            result = {"seconds": round(file.stat().st_mtime - began, 1), "name": found, "reason": run["reason"]}
        return result

    return runner.once(store, carry_out)


def finds(runner: Runner, arguments: argparse.Namespace) -> None:
    """Looks for each bug with and without a Raft trace."""
    subjects = arguments.subjects or [f"{bug} {options}" for options, bugs in ZOO.items() for bug in bugs.split()]
    trials = [(subject, trace) for subject in subjects for trace in ("off", "on")]
    results = runner.each(lambda trial: find(runner, *trial), trials)
    plain, traced = results[::2], results[1::2]
    for subject, *both in zip(subjects, plain, traced, strict=True):
        print(subject, *(f"{result['seconds']} s, {result['name']}" for result in both), sep=" | ")
    for label, half in [("without a trace", plain), ("with it", traced)]:
        count = sum(result["name"] != "missed" for result in half)
        median = statistics.median(result["seconds"] for result in half)
        print(f"{label}: found {count} of {len(half)}, median {median:.1f} s")


def add_subjects(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("subjects", nargs="*", help="definitions, or bugs of raft-kv")


SUITES = [
    Suite("trace-finds", finds, add_subjects, time="90s", jobs=8),
    Suite("trace-cost", cost, add_subjects),
    Suite("trace-speed", speed, lambda parser: None),
]
