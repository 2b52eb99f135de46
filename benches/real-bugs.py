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
SEALED = ROOT / "benches/held-out"
POLL_SECONDS = 5


@dataclass(frozen=True)
class Proof:
    """How a sealed bug is reproduced. Those who work on the search must not see `options` or `schedule`."""

    system: str
    affected: str
    fixed: str
    options: str
    schedule: str

    def release(self, version: str, clone: Path) -> tuple[str, ...]:
        examples = clone / "examples"
        definitions = {"nats": examples / "nats/system.toml", "jraft": examples / "rafts/jraft/system.toml"}
        binary = ROOT / f"target/held-out/{self.system}-{version}/server"
        return ("--system", str(definitions.get(self.system, self.system)), "--binary", str(binary))

    def build(self, version: str) -> None:
        if subprocess.run([SEALED / "build", self.system, version], check=False).returncode:
            sys.exit(f"cannot build {self.system} {version} (hint: {SEALED}/README.md says what is needed)")


@dataclass(frozen=True)
class Bug:
    name: str
    release: tuple[str, ...]  # the options that choose the system and its version
    verdict: str
    log: str = ""
    plan: str = ""
    held_out: bool = False
    proof: Proof | None = None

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


def read_sealed_bugs(clone: Path) -> dict[str, Bug]:
    bugs = {}
    for file in sorted(SEALED.glob("*.toml")):
        signs = tomllib.loads(file.read_text())
        proof = Proof(**signs.pop("proof"))
        release = (*proof.release(proof.affected, clone), *signs.pop("options", "").split())
        bugs[file.stem] = Bug(file.stem, release, held_out=True, proof=proof, **signs)
    return bugs


def run_proof(bug: Bug, proof: Proof, version: str, seed: int, arguments: argparse.Namespace) -> str:
    """Returns "shown" if the run shows the bug, and otherwise its verdict."""
    store = arguments.out / f"proofs/{bug.name}/{version}-{seed}"
    if not any(store.glob("*/verdict.json")):
        proof.build(version)
        store.mkdir(parents=True, exist_ok=True)
        (store / "schedule.toml").write_text(proof.schedule)
        options = [*proof.options.split(), "--schedule", store / "schedule.toml", "--seed", str(seed), "--store", store]
        command = [arguments.whitewater, "run", *proof.release(version, arguments.clone), *options]
        with (store / "output.txt").open("w") as output:
            subprocess.run(command, stdout=output, stderr=output, check=False)
    file = next(store.glob("*/verdict.json"), None)
    if file is None:
        return "not run"
    return "shown" if bug.is_shown_by(file.parent) else str(json.loads(file.read_text())["verdict"])


def prove(bug: Bug, proof: Proof, arguments: argparse.Namespace) -> bool:
    affected, fixed = (
        [run_proof(bug, proof, version, seed, arguments) for seed in arguments.seeds]
        for version in (proof.affected, proof.fixed)
    )
    print(f"{bug.name}: {proof.affected} {', '.join(affected)}; control {proof.fixed} {', '.join(fixed)}", flush=True)
    return "shown" in affected and "valid" in fixed and not {"shown", "invalid"} & set(fixed)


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
    add("bugs", nargs="*", help="rows of real-bugs.toml, or names of sealed bugs (default: all)")
    add("--sealed", action="store_true", help="measure the bugs of held-out/README.md instead")
    add("--prove", action="store_true", help="run the schedules and controls of the sealed bugs, and no campaign")
    add("--whitewater", default="whitewater", metavar="FILE")
    add("--clone", type=Path, default=ROOT, metavar="DIR", help="take the examples of this clone, as of a release")
    add("--time", default="10m", help="of each campaign")
    add("--seeds", type=int, nargs="+", default=[1, 2, 3], metavar="N")
    add("--jobs", type=int, default=1, help="campaigns at once, each on its share of the CPUs")
    arguments = parser.parse_args()
    known = (read_sealed_bugs if arguments.sealed or arguments.prove else read_bugs)(arguments.clone)
    if unknown := set(arguments.bugs) - set(known):
        parser.error(f"no such bug: {', '.join(sorted(unknown))} (hint: choose from {', '.join(known)})")
    bugs = []
    for name in arguments.bugs or known:
        if is_defined(known[name].release):
            bugs.append(known[name])
        else:
            print(f"{name}: not measured, because the definition lacks its version")
    proofs = {bug: bug.proof for bug in bugs if bug.proof}
    if arguments.prove:
        unproven = [bug.name for bug, proof in proofs.items() if not prove(bug, proof, arguments)]
        sys.exit(f"not proven: {', '.join(unproven)}" if unproven else 0)
    for proof in proofs.values():
        proof.build(proof.affected)
    trials = {(bug, seed): campaign_for(bug, bugs, seed, arguments) for seed in arguments.seeds for bug in bugs}
    with pinned_pool(arguments.jobs) as pool:
        campaigns = dict.fromkeys(trials.values())
        list(pool.map(lambda campaign: campaign.carry_out(arguments.whitewater, arguments.time), campaigns))
    for bug, seed in product(bugs, arguments.seeds):
        campaign = trials[bug, seed]
        missed = f"missed, with {len(campaign.invalid_runs())} other invalid runs"
        run = campaign.run_showing(bug)
        # The run would give a sealed bug's trigger away.
        print(f"{bug.name}, seed {seed}: {'found' if run and bug.proof else run or missed}")
    for seed, held_out in product(arguments.seeds, sorted({bug.held_out for bug in bugs})):
        found = [trials[bug, seed].run_showing(bug) is not None for bug in bugs if bug.held_out == held_out]
        print(f"seed {seed}, {'held out' if held_out else 'open to tuning'}: {sum(found)} of {len(found)}")


if __name__ == "__main__":
    main()
