#!/usr/bin/env python3
"""Measures how campaigns group, follow and explain bugs. docs/problems.md has the method and the results.

Each night is a folder under OUT, so the same command resumes where it was stopped.
"""

import argparse
import json
import random
import re
import shutil
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "examples/rafts/mutants"))
import mutant
import servers

Json = dict[str, Any]

LOT_SEED = 2
# What a campaign needs to exercise the code of a bug at all.
TOPICS = {
    "--workload kv": "apply-twice-on-retry replay-after-snapshot snapshot-forgets-sessions",
    "--workload set": "position-of-batch",
    "--profile clock --system-option reads=lease": "lease-by-wall-clock",
    "--profile clock": "last-write-wins-clock",
    "--profile disk": "fsync-after-reply rename-without-dir-sync skip-fsync",
    "--faults kill,partition,member-change": "non-voter-counted removed-leader-counts-itself",
}


@dataclass(frozen=True)
class Bug:
    name: str
    system: str
    with_bug: list[str]
    without_bug: list[str]


@dataclass(frozen=True)
class Bench:
    whitewater: str
    out: Path

    def night(self, bug: Bug, name: str, limits: str, options: list[str], against: Bug | None = None) -> Json:
        store = self.out / bug.name / name
        if not (summary := finished(store)):
            shutil.rmtree(store, ignore_errors=True)
            store.mkdir(parents=True)
            command = [self.whitewater, "campaign", "--jobs", "1", "--rate", "200", "--store", str(store)]
            earlier = ["--against", str(self.out / against.name / "first")] if against else []
            with (store / "output.txt").open("w") as output:
                subprocess.run(command + limits.split() + options + earlier, stdout=output, stderr=output, check=False)
            summary = finished(store)
        if not summary:
            sys.exit(f"the campaign did not end: see {store}/output.txt")
        return summary

    def first(self, bug: Bug) -> Json:
        return self.night(bug, "first", "--seed 1 --runs 10 --time 10m", bug.with_bug)

    def second(self, bug: Bug) -> Json:
        return self.night(bug, "second", "--seed 2000 --runs 6 --explain 0%", bug.with_bug, bug)

    def mended(self, bug: Bug) -> Json:
        return self.night(bug, "mended", "--seed 3000 --runs 1 --run-time 5s --explain 0%", bug.without_bug, bug)

    def swapped(self, pair: tuple[Bug, Bug]) -> Json:
        """Puts a new bug in place of the old one, and repeats the runs that found it."""
        old, new = pair
        runs = 1 + min(run["number"] for run in self.first(new)["runs"] if run["signature"])
        return self.night(new, "swapped", f"--seed 1 --runs {runs} --time 4m --explain 0%", new.with_bug, old)


def finished(store: Path) -> Json | None:
    summaries = (json.loads(file.read_text()) for file in store.glob("campaign-*/campaign.json"))
    return next((summary for summary in summaries if not summary["unfinished"]), None)


def output_of(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def lot(whitewater: str) -> list[str]:
    draw = random.Random(LOT_SEED)
    zoo = sorted(re.findall(r"^[a-z-]+$", output_of(whitewater, "raft-kv", "--list-bugs"), re.MULTILINE))
    mutants = sorted(found.name for found in mutant.select(["judging", "tuning"]))
    return draw.sample(zoo, 20) + draw.sample(mutants, 10)


def prepare(name: str) -> Bug:
    if "/" not in name:
        topic = next((options.split() for options, bugs in TOPICS.items() if name in bugs.split()), [])
        return Bug(name, "raft-kv", [*topic, "--bug", name], topic)
    (found,) = mutant.select([name])
    built = (
        servers.build(name, found.library, found.edits),
        servers.build(f"original/{found.library}", found.library, ()),
    )
    return Bug(name, found.library, *(["--system", str(server.folder / "system.toml")] for server in built))


def pairs(bugs: list[Bug]) -> list[tuple[Bug, Bug]]:
    """Pairs each bug with the next of its system, in the order of the lot."""
    rings = [[bug for bug in bugs if bug.system == system] for system in sorted({bug.system for bug in bugs})]
    return [(ring[place - 1], bug) for ring in rings if len(ring) > 1 for place, bug in enumerate(ring)]


def statuses(night: Json) -> list[str]:
    return [problem["status"] for problem in night["groups"]]


def has_failed(night: Json) -> bool:
    return bool(night["verdict"] == "invalid")


def share(results: Iterable[bool]) -> str:
    listed = list(results)
    return f"{sum(listed)} of {len(listed)}"


def report_grouping(bench: Bench, bugs: list[Bug], entries: Callable[[Json], set[str]]) -> None:
    """`entries` names what a night has seen. A night that saw nothing is left out, since it would pass for nothing."""
    first = {bug.name: entries(bench.first(bug)) for bug in bugs}
    counts = [len(seen) for seen in first.values()]
    second = [(entries(bench.second(bug)), first[bug.name]) for bug in bugs]
    swapped = [(entries(bench.swapped(pair)), first[pair[0].name]) for pair in pairs(bugs)]
    print(f"  entries for one bug: median {statistics.median(counts)}, at most {max(counts)}")
    print("  at most 2 entries:", share(count <= 2 for count in counts))
    print("  nothing NEW on the second night:", share(seen <= known for seen, known in second if seen))
    print("  a different bug is NEW:", share(not seen <= known for seen, known in swapped if seen))
    print("  and none of it is KNOWN:", share(not seen & known for seen, known in swapped if seen))


def problems(night: Json) -> set[str]:
    return {problem["id"] for problem in night["groups"] if problem["rate"]["failed"]}


def signatures(night: Json, baseline: str) -> set[str]:
    """Lets an earlier build name the causes of the same runs, without those of the known problems' plans."""
    found = set()
    for run in night["runs"]:
        if run["signature"] and run["number"]:
            (history,) = Path(run["folder"]).glob("history.*")
            causes = json.loads(output_of(baseline, "check", str(history), "--json"))["causes"]
            found.add(str(run["signature"] | {"cause": causes[0]["name"]}))
    return found


def plans(night: Json) -> dict[str, Json]:
    return {problem["id"]: problem["explanation"] for problem in night["groups"] if problem["explanation"]}


def report_plans(bench: Bench, bugs: list[Bug]) -> None:
    planned = [bug for bug in bugs if plans(bench.first(bug))]
    for title, night in ("without", bench.mended), ("with", bench.second):
        followed = [problem for bug in planned for problem in night(bug)["groups"] if problem["explanation"]]
        print(f"  FIXED {title} the bug:", share(problem["status"] == "FIXED" for problem in followed))
    sizes = [[len(plan["faults"]) for plan in plans(bench.first(bug)).values()] for bug in bugs]
    print("  explained with at most 3 faults:", share(min(faults, default=4) <= 3 for faults in sizes))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path, metavar="OUT")
    parser.add_argument("bugs", nargs="*", help="bugs of the zoo and mutants (default: 20 and 10, drawn by lot)")
    parser.add_argument("--whitewater", default="whitewater", metavar="FILE")
    parser.add_argument("--baseline", metavar="FILE", help="an earlier build, whose signatures are counted too")
    parser.add_argument("--jobs", type=int, default=6, help="campaigns at once")
    args = parser.parse_args()
    bench = Bench(args.whitewater, args.out.resolve())
    drawn = [prepare(name) for name in args.bugs or lot(args.whitewater)]

    def follow(bug: Bug) -> bool:
        nights = [first := bench.first(bug)]
        nights += [bench.second(bug)] if has_failed(first) else []
        nights += [bench.mended(bug)] if plans(first) else []
        print(f"{bug.name}:", ", then ".join(" ".join(statuses(night)) for night in nights) or "not found", flush=True)
        return has_failed(first)

    with ThreadPoolExecutor(args.jobs) as pool:
        bugs = [bug for bug, is_found in zip(drawn, pool.map(follow, drawn), strict=True) if is_found]
        list(pool.map(bench.swapped, pairs(bugs)))
    print(f"found: {len(bugs)} of {len(drawn)}")
    if bugs:
        report_grouping(bench, bugs, problems)
        report_plans(bench, bugs)
    if bugs and args.baseline:
        print("baseline:")
        report_grouping(bench, bugs, lambda night: signatures(night, args.baseline))


if __name__ == "__main__":
    main()
