"""The suite `canaries`: how many real bugs a campaign triggers. benches/canaries/README.md explains them."""

import argparse
import json
import os
import shutil
import statistics
import subprocess
import tempfile
import time
import tomllib
from collections import Counter, defaultdict
from dataclasses import dataclass
from functools import cached_property
from itertools import product
from pathlib import Path

from mutant import Failure
from runner import ROOT, Json, Runner, Suite

CANARIES = ROOT / "benches/canaries"
# Keeps the line numbers of the release, which its panics and assertions print.
LINE_DIRECTIVES = {".c": "#line {line}", ".h": "#line {line}", ".go": "//line {name}:{line}"}


def call(folder: Path, *command: str | Path) -> str:
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        raise Failure(f"{' '.join(map(str, command))} failed in {folder}\n{done.stdout}")
    return done.stdout


def copy(source: Path, target: Path) -> Path:
    """Makes a writable copy, also of a folder in Go's read-only cache."""
    shutil.copytree(source, target, ignore=shutil.ignore_patterns("target", "*_test.go"), copy_function=shutil.copy)
    for path in [target, *target.rglob("*")]:
        path.chmod(path.stat().st_mode | 0o200)
    return target


@dataclass(frozen=True)
class System:
    name: str
    clone: Path
    out: Path

    @cached_property
    def table(self) -> Json:
        return tomllib.loads((CANARIES / self.name / "canaries.toml").read_text())

    @property
    def server(self) -> Path:
        return self.out / "server"

    @property
    def definition(self) -> Path:
        return self.out / str(self.table["example"]) / "system.toml"

    def insert_canaries(self, library: Path) -> None:
        added: dict[str, dict[int, list[str]]] = defaultdict(lambda: defaultdict(list))
        for owner in [self.table, *self.table["canary"]]:
            for insertion in owner.get("insert", []):
                added[insertion["file"]][insertion["after_line"]].append(insertion["code"].strip("\n"))
        for name, codes in added.items():
            path = library / name
            lines = path.read_text().split("\n")
            for after in sorted(codes, reverse=True):
                directive = LINE_DIRECTIVES[path.suffix].format(name=path.name, line=after + 1)
                lines[after:after] = [*codes[after], directive]
            head = [] if path.suffix == ".go" else ['#include "canary.h"', "#line 1"]
            path.write_text("\n".join(head + lines))
        for source in (CANARIES / self.name).glob("canary[._]*"):
            shutil.copy(source, library / self.table.get("package", "."))

    def build_go(self, example: Path) -> None:
        module, version = self.table["module"], self.table["version"]
        has_module = (example / "go.mod").exists()
        with tempfile.TemporaryDirectory() as work:
            release = json.loads(call(example, "go", "mod", "download", "-json", f"{module}@v{version}"))["Dir"]
            library = copy(Path(release), Path(work) / "library")
            self.insert_canaries(library)
            if has_module:
                call(example, "go", "mod", "edit", f"-replace={module}={library}")
            call(example if has_module else library, "go", "build", "-buildvcs=false", "-o", self.server, ".")
        if not has_module:
            # With a server in place, the example's script gets only the Python of its client.
            (example / "target/usr/sbin").mkdir(parents=True)
            (example / "target/usr/sbin/nats-server").symlink_to(self.server)
            call(example, "./build")

    def build_c(self, example: Path) -> None:
        version = self.table["version"]
        library = example / f"target/raft-{version}"
        call(example, "./build", version)
        self.insert_canaries(library)
        for objects in library.glob("objects-*"):
            shutil.rmtree(objects)
        call(example, "./build", version)
        shutil.copy(example / f"target/{version}/server", self.server)

    def build(self) -> Json:
        example = copy(self.clone / self.table["example"], self.definition.parent)
        copy(self.clone / "adapters", self.out / "adapters")
        (self.build_go if "module" in self.table else self.build_c)(example)
        return {}

    def run_campaign(self, runner: Runner, store: Path, seed: int) -> Json:
        log = store / "hits.tsv"
        log.touch()
        command = [str(runner.whitewater), "campaign", f"--system={self.definition}", f"--binary={self.server}"]
        command += [f"--time={runner.arguments.time}", f"--seed={seed}", f"--store={store}"]
        command += ["--explain=0%", "--replays=0"]
        environment = os.environ | {"CANARY_LOG": str(log)}
        minute_ms = 1000 * (time.time() + 60)
        with (store / "output.txt").open("w") as output:
            subprocess.run(command, stdout=output, stderr=output, env=environment, check=False)
        summary = store / f"campaign-{seed}/campaign.json"
        if not summary.exists() or json.loads(summary.read_text())["unfinished"]:
            raise Failure(f"the campaign has no result: see {output.name}")
        for data in store.glob("campaign-*/*/nodes/*/data"):
            shutil.rmtree(data)
        hits = [line.split("\t") for line in log.read_text().splitlines()]
        invalid = {run["folder"] for run in json.loads(summary.read_text())["runs"] if run["verdict"] == "invalid"}
        processes = {(canary, process) for canary, _, process, _ in hits}
        runs = {(canary, folder.rpartition("/nodes/")[0]) for canary, _, _, folder in hits}
        return {
            "hits": dict(Counter(canary for canary, _ in processes)),
            "early": sorted({canary for canary, time_ms, _, _ in hits if int(time_ms) < minute_ms}),
            "runs": dict(Counter(canary for canary, _ in runs)),
            "invalid": dict(Counter(canary for canary, run in runs if run in invalid)),
        }


def add_options(parser: argparse.ArgumentParser) -> None:
    names = sorted(file.parent.name for file in CANARIES.glob("*/canaries.toml"))
    add = parser.add_argument
    add("--systems", nargs="+", choices=names, default=names, metavar="NAME", help="default: %(default)s")
    add("--clone", type=Path, default=ROOT, metavar="DIR", help="take the examples of this clone, as of a release")


def measure(runner: Runner, arguments: argparse.Namespace) -> None:
    """Counts the real bugs whose situation arises in a campaign, on releases that mark them."""
    servers = runner.out / "servers" / runner.build
    systems = [System(name, arguments.clone.resolve(), servers / name) for name in arguments.systems]
    for system in systems:
        runner.once(system.out, system.build)

    def result_of(trial: tuple[int, System]) -> Json:
        seed, system = trial
        store = runner.out / f"{system.name}-{arguments.time}-{seed}"
        return runner.once(store, lambda: system.run_campaign(runner, store, seed), seed=seed)

    trials = list(product(arguments.seeds, systems))
    results = dict(zip(trials, runner.each(result_of, trials), strict=True))

    def print_row(name: str, counts: list[int], remark: str) -> None:
        print(f"{name:<16}{''.join(f'{count:>6}' for count in counts)}  {remark}")

    def print_total(name: str, among: list[System]) -> None:
        canaries = sum(len(system.table["canary"]) for system in among)
        for field, remark in ("hits", f"of {canaries} triggered"), ("early", "of them in the first minute"):
            counts = [sum(len(results[seed, system][field]) for system in among) for seed in arguments.seeds]
            print_row(name, counts, f"{remark}, {statistics.mean(counts):.1f} on average")
        print()

    print_row("seed", list(arguments.seeds), "")
    for system in systems:
        for canary in system.table["canary"]:
            hits, runs, invalid = (
                [results[seed, system][field].get(canary["id"], 0) for seed in arguments.seeds]
                for field in ("hits", "runs", "invalid")
            )
            harm = f" (open: {sum(invalid)} of {sum(runs)} runs are invalid)" if canary.get("open") else ""
            print_row(canary["id"], hits, canary["trigger"] + harm)
        print_total(system.name, [system])
    print_total("all", systems)


SUITES = [Suite("canaries", measure, add_options, time="5m", seeds=(1, 2, 3))]
