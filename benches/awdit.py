#!/usr/bin/env python3
"""Compares `whitewater check` with AWDIT: verdicts on random histories, and CPU times on long ones.

docs/evidence.md has the method and the results.
"""

import argparse
import random
import resource
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

LEVELS = ("read-committed", "read-atomic", "causal")
SESSIONS = 4
UNWRITTEN_KEY = 99


@dataclass
class Tools:
    whitewater: str
    awdit: str

    def ours(self, model: str, file: Path) -> bool:
        command = [self.whitewater, "check", str(file), "--check", "rw-register", "--consistency-model", model]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode not in (0, 1):
            sys.exit(f"no verdict on {file}:\n{done.stdout}{done.stderr}")
        return done.returncode == 0

    def theirs(self, level: str, file: Path) -> bool:
        # The default mode goes on after a cycle of reads, and may then panic.
        command = [self.awdit, "check", "--isolation", level, "--report-mode", "first", str(file)]
        return "Consistent." in subprocess.check_output(command, text=True)


def weak_history(chance: random.Random) -> Iterator[str]:
    """Yields the steps of a store whose reads are sometimes stale, and seldom arbitrary."""
    keys, staleness = chance.randint(2, 8), chance.choice((0.05, 0.2, 0.5))
    states, written = [[0] * keys], 0
    for txn in range(chance.randint(3, 30)):
        session, is_aborted = chance.randrange(SESSIONS), chance.random() < 0.05
        snapshot = chance.choice(states[-4:]) if chance.random() < staleness else states[-1]
        own: dict[int, int] = {}
        for key in chance.choices(range(keys), k=chance.randint(1, 5)):
            if chance.random() < staleness / 2:
                snapshot = chance.choice(states[-4:])
            kind, value = "r", own.get(key, snapshot[key])
            if chance.random() < 0.45:
                written += 1
                kind, value, own[key] = "w", written, written
            elif chance.random() < 0.01:
                value = chance.choice((snapshot[key], max(0, written + chance.randint(-3, 3))))
            yield f"{kind}({key},{value},{session},{-1 if is_aborted else txn})\n"
        if not is_aborted:
            states.append([own.get(key, value) for key, value in enumerate(states[-1])])
    # A history without a read has no verdict.
    yield f"r({UNWRITTEN_KEY},0,{SESSIONS},100)\n"


def compare_verdicts(tools: Tools, folder: Path, histories: int) -> None:
    # AWDIT does not put the initial values before a session that has read none of them.
    anchors = "".join(f"r({UNWRITTEN_KEY},0,{session},{200 + session})\n" for session in range(SESSIONS))
    plain, anchored = folder / "plain.txt", folder / "anchored.txt"
    counts: dict[str, Counter[str]] = {level: Counter() for level in LEVELS}
    for seed in range(histories):
        steps = "".join(weak_history(random.Random(seed)))
        plain.write_text(steps)
        anchored.write_text(anchors + steps)
        for level in LEVELS:
            is_valid = tools.ours(f"awdit-{level}", plain)
            if is_valid == tools.theirs(level, plain):
                counts[level]["both valid" if is_valid else "both invalid"] += 1
            elif is_valid == tools.theirs(level, anchored):
                counts[level]["invalid, and for AWDIT once anchored"] += 1
            else:
                counts[level]["only AWDIT invalid" if is_valid else "only Whitewater invalid"] += 1
                (folder / f"differs-{level}-{seed}.txt").write_text(steps)
    for level in LEVELS:
        print(level, dict(sorted(counts[level].items())))


def serial_history(transactions: int) -> Iterator[str]:
    chance, state, written = random.Random(0), [0] * 10_000, 0
    for txn in range(transactions):
        session = chance.randrange(50)
        for key in chance.choices(range(len(state)), k=8):
            kind = chance.choice("rw")
            if kind == "w":
                state[key] = written = written + 1
            yield f"{kind}({key},{state[key]},{session},{txn})\n"


def session_of(step: str) -> int:
    return int(step.split(",")[2])


def cpu_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def compare_times(tools: Tools, file: Path, level: str, repeats: int) -> None:
    columns = [("AWDIT", tools.theirs, level), *((name, tools.ours, name) for name in (level, f"awdit-{level}"))]
    seconds: dict[str, list[float]] = {name: [] for name, _, _ in columns}
    for name, check, model in columns * repeats:
        start = cpu_of_children()
        if not check(model, file):
            sys.exit(f"{name} blames the serial history {file}")
        seconds[name].append(cpu_of_children() - start)
    print(file.name, *(f"{name} {min(runs):.2f} s" for name, runs in seconds.items()), sep=" | ", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("what", choices=("verdicts", "times"))
    parser.add_argument("count", type=int, help="histories for verdicts, transactions for times")
    parser.add_argument("--whitewater", default="whitewater")
    parser.add_argument("--awdit", default="awdit")
    parser.add_argument("--folder", type=Path, default=Path("target/awdit"), help="keeps the histories")
    parser.add_argument("--levels", nargs="+", choices=LEVELS, default=LEVELS, help="the levels to time")
    parser.add_argument("--repeats", type=int, default=3, help="the best of this many times counts")
    parser.add_argument("--by-session", action="store_true", help="list the transactions session by session")
    args = parser.parse_args()
    args.folder.mkdir(parents=True, exist_ok=True)
    tools = Tools(args.whitewater, args.awdit)
    if args.what == "verdicts":
        compare_verdicts(tools, args.folder, args.count)
        return
    file = args.folder / f"{'sessions' if args.by_session else 'serial'}-{args.count}.txt"
    if not file.exists():
        steps = serial_history(args.count)
        file.write_text("".join(sorted(steps, key=session_of) if args.by_session else steps))
    for level in args.levels:
        compare_times(tools, file, level, args.repeats)


if __name__ == "__main__":
    main()
