"""The suite `problems`: how failures are grouped, and followed from one campaign to the next."""

import argparse
import json
import random
import re
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from runner import Json, Runner, Suite

LOT_SEED = 3
BUGS_PER_SERVER = 4
ROUNDS_MAX = 7
# How often a problem's plan is run with each single bug, at most.
ATTRIBUTIONS_MAX = 4
OPEN = ("NEW", "KNOWN", "REGRESSED")
# What a campaign needs to exercise the code of a bug at all.
CELLS = {
    'workload = "kv"': "apply-twice-on-retry replay-after-snapshot snapshot-forgets-sessions"
    " session-expiry-by-local-clock",
    'workload = "set"': "position-of-batch snapshot-before-apply",
    'workload = "list-append"': "write-skew fractured-read aborted-read stale-snapshot",
    'workload = "rw-register"': "lost-update",
    'faults = "kill,partition,bit-flip"': "ignore-crc truncate-on-bad-crc",
}


@dataclass
class Round:
    present: list[str]
    verdict: str
    # The status of each problem, and each bug that the author takes that status to be about.
    statuses: list[tuple[str, str]]

    def behind(self, *statuses: str) -> set[str]:
        return {bug for status, bug in self.statuses if status in statuses}


@dataclass
class Server:
    """The campaigns on one server, each with the bugs that it had."""

    runner: Runner
    folder: Path
    bugs: list[str]
    rounds: list[Round] = field(default_factory=list)
    # The bugs that were found behind each problem, by its id. One that outlives a fix gets another.
    culprits: dict[str, list[str]] = field(default_factory=dict)

    def campaign(self, present: list[str], time: str) -> Json:
        number = len(self.rounds) + 1
        store = self.folder / str(number)

        def carry_out() -> Json:
            needed = [cell for cell, bugs in CELLS.items() if set(bugs.split()) & set(self.bugs)]
            file = self.folder / "campaign.toml"
            # The default disk makes a rename durable with the next fsync, so that this bug does no harm.
            disk = '\ndisk = "strict"' if "rename-without-dir-sync" in self.bugs else ""
            file.write_text("".join(f"[[cell]]\n{cell}\n" for cell in [f"weight = 2{disk}", *needed]))
            options = [f"--time={time}", f"--seed={number}", f"--store={store}", "--undecided=10%"]
            options += [f"--against={self.folder / str(number - 1)}", *(f"--bug={bug}" for bug in present)]
            summary = self.runner.ask("campaign", file, *options)
            if summary["unfinished"]:
                sys.exit(f"the campaign in {store} did not end")
            return {"verdict": summary["verdict"], "groups": summary["groups"]}

        return self.runner.once(store, carry_out, bugs=present)

    def culprit(self, problem: Json, present: list[str]) -> str | None:
        """Stands in for the author's debugging: finds the single bug with which the problem's plan fails alike."""
        if len(present) == 1:
            return present[0]

        def attribute() -> Json:
            explanation = problem["explanation"]
            plan = explanation["plan"] if explanation else Path(problem["folder"], "plan.toml").read_text()
            kinds = [found["kind"] for found in problem["fingerprints"]]
            scores = dict.fromkeys(present, 0)
            for _ in range(ATTRIBUTIONS_MAX):
                with ThreadPoolExecutor(len(present)) as pool:
                    for bug, kind in zip(present, pool.map(lambda bug: self.symptom(plan, bug), present), strict=True):
                        scores[bug] += 2 * (kind == kinds[0]) + (kind in [*kinds, "missed-write", "inconsistent"])
                second, best = sorted(scores.values())[-2:]
                if best >= second + 2:
                    break
            return scores

        stored: dict[str, int] = self.runner.once(self.folder / f"{len(self.rounds) + 1}-{problem['id']}", attribute)
        return max(stored, key=stored.__getitem__) if any(stored.values()) else None

    def symptom(self, plan: str, bug: str) -> str | None:
        with tempfile.TemporaryDirectory(dir=self.folder) as store:
            Path(store, "plan.toml").write_text(re.sub(r"(?ms)^bugs = \[.*?\]", f'bugs = ["{bug}"]', plan))
            command = [str(self.runner.whitewater), "run", f"--plan={store}/plan.toml", f"--store={store}", "--json"]
            diagnosis = json.loads(output_of(*command)).get("diagnosis")
        return str(diagnosis["symptom"]["kind"]) if diagnosis else None

    def fix(self, time: str, rounds_max: int) -> None:
        present = self.bugs
        while len(self.rounds) < rounds_max:
            summary = self.campaign(present, time)
            statuses: list[tuple[str, str]] = []
            to_fix: list[str] = []
            for problem in summary["groups"]:
                status, culprits = problem["status"], self.culprits.setdefault(problem["id"], [])
                if status not in OPEN:
                    statuses += [(status, bug) for bug in culprits]
                    continue
                earlier = culprits[-1:] if status != "NEW" else []
                if present and not set(culprits) & set(present) and (found := self.culprit(problem, present)):
                    culprits.append(found)
                current = [bug for bug in culprits if bug in present]
                statuses += [(status, bug) for bug in earlier or current]
                to_fix += current
            self.rounds.append(Round(present, summary["verdict"], statuses))
            listed = ", ".join(map(" ".join, statuses))
            print(f"{self.folder.name}, with {present}: {summary['verdict']}; {listed}", flush=True)
            if summary["verdict"] != "invalid" or not present:
                return
            present = [bug for bug in present if bug not in to_fix[:1]]


def output_of(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def share(results: list[bool]) -> str:
    return f"{sum(results)} of {len(results)}"


def report(servers: list[Server]) -> None:
    listed = [len(server.rounds[0].behind(*OPEN)) for server in servers]
    wrongly_known, wrongly_fixed = 0, 0
    fixed, known, green = list[bool](), list[bool](), list[bool]()
    for server in servers:
        seen: set[str] = set()
        for played in server.rounds:
            present, as_known = set(played.present), played.behind("KNOWN", "REGRESSED")
            wrongly_known += len(as_known - present)
            wrongly_fixed += len(played.behind("FIXED") & present)
            known += [bug in as_known for bug in seen & played.behind(*OPEN) & present]
            seen |= played.behind(*OPEN)
        last = server.rounds[-1]
        fixed += [bug in last.behind("FIXED") for bug in server.bugs if bug not in last.present]
        green.append(not last.present and last.verdict == "valid")
    print(f"bugs with a problem of their own in the first campaign: median {statistics.median(listed)} of {listed}")
    print(f"removed but KNOWN: {wrongly_known}; present but FIXED: {wrongly_fixed}")
    print(f"removed and FIXED in the end: {share(fixed)}; seen again and KNOWN: {share(known)}")
    print(f"green with no bug left: {share(green)}")


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--servers", type=int, nargs="+", default=range(1, 11), metavar="N", help="their numbers in the lot")
    add("--rounds", type=int, default=ROUNDS_MAX, help="the most campaigns for one server")


def measure(runner: Runner, arguments: argparse.Namespace) -> None:
    """Fixes servers with four bugs each, one campaign at a time."""
    zoo = sorted(re.findall(r"^[a-z-]+$", output_of(str(runner.whitewater), "raft-kv", "--list-bugs"), re.MULTILINE))
    servers = []
    for number in arguments.servers:
        bugs = random.Random(f"{LOT_SEED} {number}").sample(zoo, BUGS_PER_SERVER)
        servers.append(Server(runner, runner.out / arguments.time / f"server-{number}", bugs))
    runner.each(lambda server: server.fix(arguments.time, arguments.rounds), servers)
    report(servers)


SUITES = [Suite("problems", measure, add_options, time="5m")]
