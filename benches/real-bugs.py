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
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

import tomllib

ROOT = Path(__file__).resolve().parent.parent


@dataclass(frozen=True)
class Bug:
    name: str
    release: tuple[str, ...]  # the options that choose the system and its version
    verdict: str
    log: str = ""
    plan: str = ""
    held_out: bool = False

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


def invalid_runs(arguments: argparse.Namespace, release: tuple[str, ...], seed: int) -> list[Path]:
    """Makes one campaign for all bugs of a release, unless it has been made."""
    name = " ".join([*release, arguments.time, str(seed)]).replace(str(arguments.clone), "")
    store = arguments.out / re.sub(r"[^\w.]+", "-", name.replace(str(Path.home()), "")).strip("-")
    summary = store / f"campaign-{seed}/campaign.json"

    def has_ended() -> bool:
        return summary.exists() and not json.loads(summary.read_text())["unfinished"]

    if not has_ended():
        store.mkdir(parents=True, exist_ok=True)
        options = ["--time", arguments.time, "--seed", str(seed), "--replays", "0", "--store", str(store)]
        with (store / "output.txt").open("w") as output:
            subprocess.run([arguments.whitewater, "campaign", *release, *options], stdout=output, stderr=output)
        # Each run of etcd leaves hundreds of megabytes.
        for data in store.glob("campaign-*/*/nodes/*/data"):
            shutil.rmtree(data)
    runs = json.loads(summary.read_text())["runs"] if has_ended() else []
    if all(run["verdict"] not in ("valid", "invalid") for run in runs):
        sys.exit(f"the campaign decided nothing: see {store}/output.txt (hint: whitewater known --fetch --all)")
    return [Path(run["folder"]) for run in runs if run["verdict"] == "invalid" and run["folder"]]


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
    campaigns = list(dict.fromkeys((bug.release, seed) for seed in arguments.seeds for bug in bugs))
    with pinned_pool(arguments.jobs) as pool:
        runs = dict(zip(campaigns, pool.map(lambda asked: invalid_runs(arguments, *asked), campaigns), strict=True))
    finds: dict[bool, list[bool]] = {False: [], True: []}
    for bug in bugs:
        for seed in arguments.seeds:
            invalid = runs[bug.release, seed]
            shown = next(filter(bug.is_shown_by, invalid), None)
            finds[bug.held_out].append(shown is not None)
            print(f"{bug.name}, seed {seed}: {shown or f'missed, with {len(invalid)} other invalid runs'}")
    for held_out, found in finds.items():
        print(f"{'held out' if held_out else 'open to tuning'}: {sum(found)} of {len(found)}")


if __name__ == "__main__":
    main()
