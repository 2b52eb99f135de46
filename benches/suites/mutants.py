"""Builds mutants of Raft libraries, proves them by their schedules, or gives each to a blind campaign."""

import argparse
import sys
from dataclasses import asdict, replace
from pathlib import Path

from mutant import Mutant, select
from mutant_trials import Outcome, Result, Trial
from runner import Json, Runner, Suite
from servers import GALLERY, Server, build, checksum


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("names", nargs="+", metavar="NAME", help="tuning, judging, tuning/NAME, or a pattern such as 'tuning/etcd-*'")
    add("--build", dest="step", action="store_const", const="build", help="only build, and print each definition")
    add("--prove", dest="step", action="store_const", const="prove", help="run each mutant's schedule, and no campaign")
    add("--definitions", type=Path, default=GALLERY, metavar="DIR", help="take DIR/LIBRARY/system.toml")
    add("--deterministic", action="store_true", help="give that option to each campaign")
    parser.set_defaults(step="campaign")


def campaign_options(arguments: argparse.Namespace) -> list[str]:
    return ["--deterministic"] if arguments.deterministic else []


def plan(runner: Runner, arguments: argparse.Namespace, built: list[tuple[Mutant, Server, Server]]) -> list[Trial]:
    trials = []
    for seed in arguments.seeds:
        for mutant, server, original in built:
            text = (arguments.definitions / mutant.library / "system.toml").read_bytes()
            definition = f"system-{checksum(text)}.toml"
            for folder in (server.folder, original.folder):
                if not (folder / definition).exists():
                    (folder / definition).write_bytes(text)
            # The store's name covers all that the result depends on, so no stale result is taken for a new one.
            searched = (arguments.time, campaign_options(arguments))
            asked = (mutant.options, mutant.schedule) if arguments.step == "prove" else searched
            inputs = checksum(repr((runner.build, server.checksum, definition, asked)).encode())
            store = runner.out / f"{arguments.step}-{mutant.name.replace('/', '-')}-{seed}-{inputs}"
            trials.append(Trial(runner, mutant, server, original, definition, seed, store))
    return trials


def print_table(trials: list[Trial], results: list[Result]) -> None:
    print("| mutant | seed | outcome | after | checks | cause |\n|---|---|---|---|---|---|")
    for trial, result in sorted(zip(trials, results, strict=True), key=lambda row: row[0].mutant.name):
        cells = [trial.mutant.name, trial.seed, result.outcome, f"{result.seconds} s", result.check, result.cause]
        print("|", " | ".join(map(str, cells)), "|")
    found = sum(result.outcome is Outcome.FOUND for result in results)
    print(f"\nfound {found} of {len(results)} ({found / len(results):.0%})")


def measure(runner: Runner, arguments: argparse.Namespace) -> None:
    """Gives Raft libraries with one mistake each to blind campaigns."""
    built = []
    for mutant in select(arguments.names):
        # The original first: its build installs the library.
        original = build(f"original/{mutant.library}", mutant.library, ())
        server = build(mutant.name, mutant.library, mutant.edits)
        built.append((mutant, server, original))
        if arguments.step == "build":
            print(server.folder / "system.toml", flush=True)
    if arguments.step == "build":
        return

    def carry_out(trial: Trial) -> Json:
        is_proof = arguments.step == "prove"
        result = trial.prove() if is_proof else trial.search(arguments.time, campaign_options(arguments))
        print(f"{trial.mutant.name}, seed {trial.seed}: {result.outcome}. {result.reason}", file=sys.stderr)
        return asdict(result)

    def result_of(trial: Trial) -> Result:
        stored = runner.once(trial.store, lambda: carry_out(trial), mutant=trial.mutant.name, seed=trial.seed)
        return replace(Result(**stored), outcome=Outcome(stored["outcome"]))

    trials = plan(runner, arguments, built)
    results = runner.each(result_of, trials)
    print_table(trials, results)
    if later := sum(result.outcome is Outcome.FOUND and result.campaigns > 1 for result in results):
        print(f"{later} of them only in a further campaign, after a bug of the library had ended the first")
    if arguments.step == "campaign" and arguments.jobs == 1:
        print(f"in {sum(result.processor_seconds for result in results) / 60:.1f} processor minutes")
    # A campaign's miss is a measurement. A proof that fails is a defect of the mutant.
    if arguments.step == "prove" and any(result.outcome is not Outcome.FOUND for result in results):
        sys.exit(1)


SUITES = [Suite("mutants", measure, add_options, time="5m", seeds=(1,))]
