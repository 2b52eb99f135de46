"""The suite `real-bugs`: releases with known bugs, open or sealed."""

import argparse
import json
import re
import shutil
import subprocess
import sys
import tomllib
import zlib
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache
from itertools import pairwise, product
from pathlib import Path

from mutant import Failure
from runner import ROOT, Json, Runner, Suite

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
        definitions = {file.parent.name: file for file in clone.glob("examples/rafts/*/system.toml")}
        definitions["nats"] = clone / "examples/nats/system.toml"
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
    window: str = ""
    held_out: bool = False
    proof: Proof | None = None

    @property
    def is_sealed(self) -> bool:
        return self.held_out and self.proof is not None

    @cache  # noqa: B019 - the bugs live as long as the script, and searching the logs again would load the campaigns
    def is_shown_by(self, run: Path) -> bool:
        checks = json.loads((run / "verdict.json").read_text())["checks"]
        failed = [
            f"{check['name']}: {check['reason']} {' '.join(check['details'])}"
            for check in checks
            if check["verdict"] == "invalid"
        ]
        logs = (log.read_text(errors="replace") for log in run.glob("nodes/*/*.log"))
        plan = [(run / "plan.toml").read_text()]
        # The logs of a crash image begin after its crash.
        trigger = (self.window, plan) if self.window and (run / "images").exists() else (self.log, logs)
        signs = [(self.verdict, failed), (self.plan, plan), trigger]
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


def read_bugs_with_proofs(clone: Path) -> dict[str, Bug]:
    bugs = {}
    for file in sorted(SEALED.glob("*.toml")):
        signs = tomllib.loads(file.read_text())
        signs.setdefault("held_out", True)
        proof = Proof(**signs.pop("proof"))
        release = (*proof.release(proof.affected, clone), *signs.pop("options", "").split())
        bugs[file.stem] = Bug(file.stem, release, proof=proof, **signs)
    return bugs


def run_proof(runner: Runner, bug: Bug, proof: Proof, version: str, seed: int) -> str:
    """Returns "shown" if the run shows the bug, and otherwise its verdict."""
    store = runner.out / f"proofs/{bug.name}/{version}-{seed}"

    def run() -> Json:
        proof.build(version)
        (store / "schedule.toml").write_text(proof.schedule)
        options = [*proof.options.split(), f"--schedule={store}/schedule.toml", f"--seed={seed}", f"--store={store}"]
        command = [str(runner.whitewater), "run", *proof.release(version, runner.arguments.clone), *options]
        # An error message would give the trigger away.
        with (store / "output.txt").open("w") as output:
            subprocess.run(command, stdout=output, stderr=output, check=False)
        file = next(store.glob("*/verdict.json"), None) or sys.exit(f"{bug.name} did not run: see {output.name}")
        return {"outcome": "shown" if bug.is_shown_by(file.parent) else json.loads(file.read_text())["verdict"]}

    return str(runner.once(store, run)["outcome"])


def prove(runner: Runner, bug: Bug, proof: Proof) -> bool:
    affected, fixed = (
        [run_proof(runner, bug, proof, version, seed) for seed in runner.arguments.seeds]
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

    def summary(self) -> Json:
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

    def carry_out(self, runner: Runner) -> Json:
        options = [f"--time={runner.arguments.time}", f"--seed={self.seed}", f"--store={self.store}"]
        # Unlike `--explain 0%`, this works with every release.
        command = [str(runner.whitewater), "campaign", *self.bugs[0].release, *options, "--replays=0"]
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
        found = {bug.name: str(run) for bug in self.bugs if (run := self.run_showing(bug))}
        return {"found": found, "invalid": len(self.invalid_runs())}


def campaign_for(runner: Runner, bug: Bug, bugs: list[Bug], seed: int) -> Campaign:
    alike = tuple(other for other in bugs if other.release == bug.release)
    inputs = zlib.crc32(repr(alike).encode())
    return Campaign(alike, seed, runner.out / f"{alike[0].name}-{runner.arguments.time}-{seed}-{inputs:08x}")


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("bugs", nargs="*", help="rows of real-bugs.toml, or files of held-out/ (default: all open bugs)")
    add("--sealed", action="store_true", help="measure the sealed bugs of held-out/README.md instead")
    add("--prove", action="store_true", help="run the schedules and controls of held-out/, and no campaign")
    add("--scenarios", metavar="NAMES", help="give the campaigns only these, such as crash-images")
    add("--clone", type=Path, default=ROOT, metavar="DIR", help="take the examples of this clone, as of a release")


def measure(runner: Runner, arguments: argparse.Namespace) -> None:
    """Gives releases with real bugs to blind campaigns."""
    known = read_bugs_with_proofs(arguments.clone)
    if not (arguments.sealed or arguments.prove):
        known = read_bugs(arguments.clone) | {name: bug for name, bug in known.items() if not bug.is_sealed}
    if unknown := set(arguments.bugs) - set(known):
        raise Failure(f"no such bug: {', '.join(sorted(unknown))} (hint: choose from {', '.join(known)})")
    bugs, scenarios = [], ["--scenarios", arguments.scenarios] if arguments.scenarios else []
    for name in arguments.bugs or [name for name, bug in known.items() if bug.is_sealed or not arguments.sealed]:
        if is_defined(known[name].release):
            bugs.append(replace(known[name], release=(*known[name].release, *scenarios)))
        else:
            print(f"{name}: not measured, because the definition lacks its version")
    proofs = {bug: bug.proof for bug in bugs if bug.proof}
    if arguments.prove:
        unproven = [bug.name for bug, proof in proofs.items() if not prove(runner, bug, proof)]
        sys.exit(f"not proven: {', '.join(unproven)}" if unproven else 0)
    for proof in proofs.values():
        proof.build(proof.affected)
    trials = {(bug, seed): campaign_for(runner, bug, bugs, seed) for seed in arguments.seeds for bug in bugs}

    def result_of(campaign: Campaign) -> Json:
        return runner.once(campaign.store, lambda: campaign.carry_out(runner), seed=campaign.seed)

    runner.each(result_of, dict.fromkeys(trials.values()))
    for bug, seed in product(bugs, arguments.seeds):
        result = result_of(trials[bug, seed])
        run, missed = result["found"].get(bug.name), f"missed, with {result['invalid']} other invalid runs"
        # The run would give a sealed bug's trigger away.
        print(f"{bug.name}, seed {seed}: {'found' if run and bug.is_sealed else run or missed}")
    for seed, held_out in product(arguments.seeds, sorted({bug.held_out for bug in bugs})):
        found = [bug.name in result_of(trials[bug, seed])["found"] for bug in bugs if bug.held_out == held_out]
        print(f"seed {seed}, {'held out' if held_out else 'open to tuning'}: {sum(found)} of {len(found)}")


SUITES = [Suite("real-bugs", measure, add_options, time="10m", seeds=(1, 2, 3))]
