#!/usr/bin/env python3
"""Gives releases with real bugs to blind campaigns. docs/known.md has the method and the results.

Each campaign is a folder under OUT, so the same command resumes where it was stopped.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from itertools import pairwise, product
from pathlib import Path
from typing import Any

import tomllib

ROOT = Path(__file__).resolve().parent.parent
POLL_SECONDS = 5


@dataclass(frozen=True)
class Bug:
    name: str
    release: tuple[str, ...]  # the options that choose the system and its version
    verdict: str
    log: str = ""
    plan: str = ""
    held_out: bool = False

    @cache  # noqa: B019 - the bugs live as long as the script, and searching the logs again would load the campaigns
    def is_shown_by(self, run: Path) -> bool:
        checks = json.loads((run / "verdict.json").read_text())["checks"]
        failed = [
            f"{check['name']}: {check['reason']} {' '.join(check['details'])}"
            for check in checks
            if check["verdict"] == "invalid"
        ]
        logs = (log.read_text(errors="replace") for log in run.glob("nodes/*/*.log"))
        signs = [(self.verdict, failed), (self.plan, [(run / "plan.toml").read_text()]), (self.log, logs)]
        return all(any(re.search(pattern, text, re.MULTILINE) for text in texts) for pattern, texts in signs)


def read_bugs(clone: Path) -> dict[str, Bug]:
    rows = tomllib.loads((ROOT / "src/search/known/table.toml").read_text())["behaviours"]
    bugs = {}
    for name, signs in tomllib.loads((ROOT / "benches/real-bugs.toml").read_text()).items():
        (row,) = (row for row in rows if row["name"] == name)
        release = ["--system", str(clone / row["here"] / "system.toml") if "here" in row else row["system"]]
        for option, value in pairwise(row["options"].split()):
            if option in ("--binary", "--versions"):
                release += [option, str(Path(value).expanduser())]
        release += signs.pop("options", "").split()
        bugs[name] = Bug(name, tuple(release), **signs)
    return bugs


def is_defined(release: tuple[str, ...]) -> bool:
    """The definition in an earlier clone may lack a version."""
    options = dict(pairwise(release))
    version = options.get("--versions")
    return version is None or version in tomllib.loads(Path(options["--system"]).read_text()).get("versions", {})


@dataclass(frozen=True)
class Campaign:
    """One campaign, for all the bugs of a release."""

    bugs: tuple[Bug, ...]
    seed: int
    store: Path

    def summary(self) -> dict[str, Any]:
        file = self.store / f"campaign-{self.seed}/campaign.json"
        return json.loads(file.read_text()) if file.exists() else {"unfinished": True, "runs": []}

    def invalid_runs(self) -> list[Path]:
        runs = self.summary()["runs"]
        return [Path(run["folder"]) for run in runs if run["verdict"] == "invalid" and run["folder"]]

    def run_showing(self, bug: Bug) -> Path | None:
        return next(filter(bug.is_shown_by, self.invalid_runs()), None)

    def has_found_all(self) -> bool:
        return all(map(self.run_showing, self.bugs))

    def has_result(self) -> bool:
        summary = self.summary()
        has_decided = any(run["verdict"] in ("valid", "invalid") for run in summary["runs"])
        return (has_decided and not summary["unfinished"]) or self.has_found_all()

    def carry_out(self, whitewater: str, time: str) -> None:
        """Runs or resumes it, unless it has its result."""
        if self.has_result():
            return
        self.store.mkdir(parents=True, exist_ok=True)
        options = ["--time", time, "--seed", str(self.seed), "--replays", "0", "--store", str(self.store)]
        command = [whitewater, "campaign", *self.bugs[0].release, *options]
        with (self.store / "output.txt").open("a") as output:
            with subprocess.Popen(command, stdout=output, stderr=output) as process:
                # Once every bug has shown, the rest of the time cannot change the result.
                while process.poll() is None and not self.has_found_all():
                    with suppress(subprocess.TimeoutExpired):
                        process.wait(POLL_SECONDS)
                process.terminate()
        # Each run of etcd leaves hundreds of megabytes.
        for data in self.store.glob("campaign-*/*/nodes/*/data"):
            shutil.rmtree(data)
        if not self.has_result():
            sys.exit(f"the campaign has no result: see {self.store}/output.txt (hint: whitewater known --fetch --all)")


def campaign_for(bug: Bug, bugs: list[Bug], seed: int, arguments: argparse.Namespace) -> Campaign:
    name = " ".join([*bug.release, arguments.time, str(seed)]).replace(str(arguments.clone), "")
    store = arguments.out / re.sub(r"[^\w.]+", "-", name.replace(str(Path.home()), "")).strip("-")
    return Campaign(tuple(other for other in bugs if other.release == bug.release), seed, store)


def pinned_pool(jobs: int) -> ThreadPoolExecutor:
    """Gives each worker its own CPUs. Campaigns that share them overload each other, and decide few runs."""
    cpus = sorted(os.sched_getaffinity(0))
    if not 1 <= jobs <= len(cpus):
        sys.exit(f"--jobs must be 1 to {len(cpus)}, the number of CPUs")
    shares = [cpus[job::jobs] for job in range(jobs)]
    return ThreadPoolExecutor(jobs, initializer=lambda: os.sched_setaffinity(0, shares.pop()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("out", type=lambda text: Path(text).resolve(), metavar="OUT", help="one for each build of Whitewater")
    add("bugs", nargs="*", help="rows of real-bugs.toml (default: all)")
    add("--whitewater", default="whitewater", metavar="FILE")
    add("--clone", type=Path, default=ROOT, metavar="DIR", help="take the examples of this clone, as of a release")
    add("--time", default="10m", help="of each campaign")
    add("--seeds", type=int, nargs="+", default=[1, 2, 3], metavar="N")
    add("--jobs", type=int, default=1, help="campaigns at once, each on its share of the CPUs")
    arguments = parser.parse_args()
    known = read_bugs(arguments.clone)
    if unknown := set(arguments.bugs) - set(known):
        parser.error(f"real-bugs.toml has no {', '.join(sorted(unknown))}")
    bugs = []
    for name in arguments.bugs or known:
        if is_defined(known[name].release):
            bugs.append(known[name])
        else:
            print(f"{name}: not measured, because the definition lacks its version")
    trials = {(bug, seed): campaign_for(bug, bugs, seed, arguments) for seed in arguments.seeds for bug in bugs}
    with pinned_pool(arguments.jobs) as pool:
        campaigns = dict.fromkeys(trials.values())
        list(pool.map(lambda campaign: campaign.carry_out(arguments.whitewater, arguments.time), campaigns))
    for bug, seed in product(bugs, arguments.seeds):
        campaign = trials[bug, seed]
        missed = f"missed, with {len(campaign.invalid_runs())} other invalid runs"
        print(f"{bug.name}, seed {seed}: {campaign.run_showing(bug) or missed}")
    for seed, held_out in product(arguments.seeds, (False, True)):
        found = [trials[bug, seed].run_showing(bug) is not None for bug in bugs if bug.held_out == held_out]
        print(f"seed {seed}, {'held out' if held_out else 'open to tuning'}: {sum(found)} of {len(found)}")


if __name__ == "__main__":
    main()
