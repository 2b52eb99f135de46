"""What all suites share: their options, calls of Whitewater, parallel trials, and the file of results."""

import argparse
import hashlib
import json
import os
import shutil
import subprocess
import threading
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

from mutant import Failure

Json = dict[str, Any]
Case = TypeVar("Case")
Outcome = TypeVar("Outcome")

ROOT = Path(__file__).resolve().parents[2]
TRIAL_MARK = ".trial"


class Runner:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.out: Path = arguments.out.resolve()
        self.results: Path = arguments.results or self.out / "results.jsonl"
        self.lock = threading.Lock()
        lines = map(json.loads, self.results.read_text().splitlines() if self.results.exists() else [])
        self.known: dict[tuple[str, str], Json] = {(line.get("build"), line["store"]): line["result"] for line in lines}

    @cached_property
    def whitewater(self) -> Path:
        found = shutil.which(self.arguments.whitewater)
        if found is None:
            raise Failure(f"there is no program {self.arguments.whitewater} (hint: name it with --whitewater)")
        return Path(found).resolve()

    @cached_property
    def build(self) -> str:
        with self.whitewater.open("rb") as file:
            return hashlib.file_digest(file, "sha256").hexdigest()[:12]

    def ask(self, *words: str | Path) -> Json:
        command = [self.whitewater, *words, "--json", "--quiet"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        answer: Json = json.loads(done.stdout) if done.stdout else {"error": done.stderr}
        if "error" in answer:
            raise Failure(f"{' '.join(map(str, command))} failed: {answer['error']}")
        return answer

    def renew(self, store: Path) -> None:
        """Makes an empty folder for a trial. OUT is the user's, so only an earlier trial's folder is removed."""
        if (store / TRIAL_MARK).exists():
            shutil.rmtree(store)
        elif store.exists():
            raise Failure(f"{store} exists, but is not marked as a trial's (hint: move it away, or name another OUT)")
        store.mkdir(parents=True)
        (store / TRIAL_MARK).touch()

    def once(self, store: Path, trial: Callable[[], Json], **labels: object) -> Json:
        """Returns this build's result of a trial in `store`, whose path must cover all else that it depends on."""
        key = (self.build, str(store.relative_to(self.out)))
        if key not in self.known:
            # A campaign would resume what a stopped one left, and its time would be wrong.
            self.renew(store)
            self.known[key] = trial()
            line = {"suite": self.arguments.suite, "build": key[0], "store": key[1], **labels}
            with self.lock, self.results.open("a") as file:
                print(json.dumps(line | {"result": self.known[key]}), file=file)
        return self.known[key]

    def each(self, work: Callable[[Case], Outcome], cases: Iterable[Case]) -> list[Outcome]:
        """Gives each job its own CPUs if there are enough. Campaigns that share them decide fewer runs."""
        cpus, jobs = sorted(os.sched_getaffinity(0)), self.arguments.jobs
        if jobs < 1:
            raise Failure("--jobs must be at least 1")
        shares = [cpus[job::jobs] if jobs <= len(cpus) else cpus for job in range(jobs)]
        with ThreadPoolExecutor(jobs, initializer=lambda: os.sched_setaffinity(0, shares.pop())) as pool:
            return list(pool.map(work, cases))


@dataclass(frozen=True)
class Suite:
    name: str
    measure: Callable[[Runner, argparse.Namespace], None]
    add_options: Callable[[argparse.ArgumentParser], None]
    # The defaults of the shared options. A suite lacks those that have none.
    time: str | None = None
    seeds: tuple[int, ...] = ()
    jobs: int = 1

    def describe(self, parser: argparse.ArgumentParser) -> None:
        add = parser.add_argument
        add("out", type=Path, metavar="OUT", help="the folder for the trials and their results")
        add("--whitewater", default="whitewater", metavar="FILE", help="the program to measure (default: from PATH)")
        add("--results", type=Path, help=argparse.SUPPRESS)
        if self.time:
            add("--time", default=self.time, help="of each campaign (default: %(default)s)")
            add("--jobs", type=int, default=self.jobs, metavar="N", help="trials at once (default: %(default)s)")
        if self.seeds:
            add("--seeds", type=int, nargs="+", default=self.seeds, metavar="N", help="default: %(default)s")
        self.add_options(parser)
        parser.set_defaults(measure=self.measure)
