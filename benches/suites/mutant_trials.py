"""The two trials of a mutant: its own schedule, and a campaign that knows nothing of it."""

import json
import os
import re
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import StrEnum
from functools import partial
from pathlib import Path

from marks import has_run
from mutant import Failure, Mutant
from runner import Json, Runner
from servers import Server

# Faults race with the system, so one run may miss its moment.
TRIES = 3
# Other values bring out a library's own bugs, and the first failure ends a campaign.
WORKAROUNDS = {"hashicorp-raft": {"trailing-entries": "64", "fast-path": "false"}}
UNIT_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}
# A shorter campaign would end before its search has begun.
CAMPAIGN_SECONDS_MIN = 30


class Outcome(StrEnum):
    FOUND = "found"
    MISSED = "missed"
    NEEDS_NO_FAULT = "fails without a fault"
    NOT_REACHED = "mutated line never ran"
    ORIGINAL_FAILS = "original fails"
    ORIGINAL_UNDECIDED = "original undecided"


NOT_THE_MUTANTS = (Outcome.NOT_REACHED, Outcome.ORIGINAL_FAILS)


@dataclass(frozen=True)
class Result:
    outcome: Outcome
    seconds: int
    check: str = ""
    cause: str = ""
    reason: str = ""
    processor_seconds: float = 0  # of a campaign and its nodes; with several trials at once, also of others
    campaigns: int = 1


@dataclass(frozen=True)
class Trial:
    runner: Runner
    mutant: Mutant
    server: Server
    original: Server
    definition: str  # the name of a file in the folders of both servers
    seed: int
    store: Path

    def ask(self, *arguments: str | Path) -> Json:
        return self.runner.ask(*arguments, "--store", self.store)

    def prove(self) -> Result:
        schedule = self.store / "schedule.toml"
        schedule.write_text(self.mutant.schedule)

        def run(server: Server, seed: int, faults: tuple[str, str] = ("--schedule", str(schedule))) -> Json:
            system = server.folder / self.definition
            return self.ask("run", "--system", system, "--seed", str(seed), *faults, *self.mutant.options)

        calm = run(self.server, self.seed, ("--faults", "none"))
        if calm["verdict"] == "invalid":
            return Result(Outcome.NEEDS_NO_FAULT, 0, reason=calm["reason"])
        began = time.time()
        for seed in range(self.seed, self.seed + TRIES):
            verdict = run(self.server, seed)
            if verdict["verdict"] == "invalid":
                folder = Path(verdict["run"]["folder"])
                return confirm(folder, time.time() - began, partial(run, self.original, seed))
        return Result(Outcome.MISSED, round(time.time() - began), reason=verdict["reason"] or "")

    def search(self, length: str, options: list[str]) -> Result:
        """A bug of the library itself ends a campaign too. Another campaign then gets the time that is left."""
        limit = sum(int(count) * UNIT_SECONDS[unit] for count, unit in re.findall(r"(\d+)\s*(ms|s|m|h)", length))
        result = self.campaign(["--time", length, *options], self.seed)
        while result.outcome in NOT_THE_MUTANTS and (left := int(limit) - result.seconds) >= CAMPAIGN_SECONDS_MIN:
            later = self.campaign(["--time", f"{left}s", *options], self.seed + 1000 * result.campaigns)
            result = replace(
                later,
                seconds=result.seconds + later.seconds,
                processor_seconds=result.processor_seconds + later.processor_seconds,
                campaigns=result.campaigns + 1,
            )
        return result

    def campaign(self, options: list[str], seed: int) -> Result:
        began, before = time.time(), os.times()
        system = self.server.folder / self.definition
        for name, value in WORKAROUNDS.get(self.mutant.library, {}).items():
            if f"[options.{name}]" in system.read_text():
                options = [*options, f"--system-option={name}={value}"]
        campaign = self.ask("campaign", "--system", system, *options, "--fail-fast", "--seed", str(seed))
        after = os.times()
        spent = after.children_user + after.children_system - before.children_user - before.children_system
        return replace(self.judge(campaign, began), processor_seconds=round(spent, 1))

    def judge(self, campaign: Json, began: float) -> Result:
        if any(run["interrupted"] for run in campaign["runs"]):
            raise Failure("the campaign was stopped")
        files = [
            Path(run["folder"]) / "verdict.json"
            for run in campaign["runs"]
            if run["verdict"] == "invalid" and run["folder"]
        ]
        if not files:
            return Result(Outcome.MISSED, round(time.time() - began), reason=campaign["reason"] or "")
        first = min(files, key=lambda file: file.stat().st_mtime)
        # Releases without `replay --here` can be measured too.
        control = self.store / "control.toml"
        plan = (first.parent / "plan.toml").read_text()
        if str(self.server.folder) not in plan:
            raise Failure(f"the plan of {first.parent} does not name {self.server.folder}")
        control.write_text(plan.replace(str(self.server.folder), str(self.original.folder)))

        def replay() -> Json:
            run: Json = self.ask("replay", control, "--times", "1")["runs"][0]
            # As in a campaign, a run passes if all that it lacks is the effect of some kind of fault.
            return run | {"verdict": "valid"} if run["verdict"] == "unknown" and run.get("lacking") else run

        return confirm(first.parent, first.stat().st_mtime - began, replay)


def confirm(folder: Path, seconds: float, run_original: Callable[[], Json]) -> Result:
    """A violation is the mutant's only if a mutated line ran, and the unmodified server passes the same plan."""
    verdict = json.loads((folder / "verdict.json").read_text())
    failed = [check for check in verdict["checks"] if check["verdict"] == "invalid"]
    leading = [check["name"] for check in failed if check["reason"] == verdict["reason"]]
    check = ", ".join(dict.fromkeys(leading + [check["name"] for check in failed]))
    cause = verdict["causes"][0]["name"] if verdict.get("causes") else ""
    if not has_run(folder):
        return Result(Outcome.NOT_REACHED, round(seconds), check, cause, verdict["reason"])
    for _ in range(TRIES):
        original = run_original()
        if original["verdict"] == "valid":
            return Result(Outcome.FOUND, round(seconds), check, cause, verdict["reason"])
        if original["verdict"] == "invalid":
            return Result(Outcome.ORIGINAL_FAILS, round(seconds), check, cause, original["reason"])
    return Result(Outcome.ORIGINAL_UNDECIDED, round(seconds), check, cause, original["reason"] or "")
