"""Measures `whitewater check` on every format, model and check, to find the shapes that are slow."""

import argparse
import multiprocessing
import os
import re
import subprocess
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

import shape_files as files
import shape_systems as systems
from mutant import Failure
from runner import Json, Runner, Suite
from shape_systems import System, World

# The goals: for ten times the input, for a format against standard JSON lines, and for an output against none.
GROWTH_MAX = 15
FORMAT_MAX = 10
OUTPUT_MAX = 3
OUTPUT_SECONDS_MAX = 1

MODELS: dict[str, System] = {
    "register": systems.registers,
    "register/many-keys": lambda world: systems.registers(world, keys=world.size // 100),
    "cas-register": partial(systems.registers, names="read write cas"),
    "cas-register/few-values": systems.few_values,
    "multi-register": partial(systems.transactions, count=10),
    "multi-register/many": lambda world: systems.transactions(world, world.size // 10),
    "kv": partial(systems.registers, names="get put cas", keys=10),
    "kv-all": systems.scans,
    "append-list": systems.lists,
    "versioned-register": systems.versions,
    "fifo-queue": partial(systems.container, kind="queue"),
    "stack": partial(systems.container, kind="stack"),
    "priority-queue": partial(systems.container, kind="priority"),
    "set": systems.elements,
    "counter": systems.counter,
    "mutex": systems.lock,
    "reentrant-mutex": systems.lock,
    "fenced-lock": partial(systems.lock, has_tokens=True),
    "bank": partial(systems.bank, count=8),
    "bank/many": lambda world: systems.bank(world, world.size // 10, has_few_reads=True),
}
CHECKS: dict[str, System] = {
    **dict.fromkeys(("set", "eventual-set", "set-full", "final-set"), systems.elements),
    **dict.fromkeys(("queue", "unordered-queue", "total-queue", "at-most-once"), MODELS["fifo-queue"]),
    **dict.fromkeys(("final-counter", "pn-counter"), systems.final_counter),
    **dict.fromkeys(("bank", "bank-totals"), MODELS["bank"]),
    **dict.fromkeys(("echo", "every-echo"), systems.echoes),
    "bank/many": MODELS["bank/many"],
    "log": partial(systems.elements, add="append"),
    "causal-reverse": partial(systems.elements, add="write"),
    "lock": MODELS["fenced-lock"],
    "leader-election": systems.elections,
    "counter": systems.counter,
    "unique-ids": systems.ids,
    "watch": partial(systems.log, is_watched=True),
    "kafka": partial(systems.log, is_watched=False),
    "positions": systems.positions,
    "list-append": partial(systems.lists, in_transactions=True),
    "list-append/wide": systems.wide_transactions,
    "rw-register": partial(systems.transactions, count=100, names="r w"),
    "long-fork": systems.long_fork,
    "adya-g2": systems.inserts,
}


@dataclass(frozen=True)
class Shape:
    """A history at any size, and how it is checked."""

    name: str
    options: tuple[str, ...]
    system: System = partial(systems.registers, keys=100)
    format: str = "standard"
    values: str = "uuids"
    # How many wrong results the history has, at its smaller size.
    bugs: int = 0
    output: str | None = None
    baseline: Shape | None = None

    @property
    def title(self) -> str:
        verdict = "invalid" if self.bugs else "valid"
        return " ".join(filter(None, (self.name, self.values, verdict, self.output)))


def all_shapes() -> Iterator[Shape]:
    for values in "uuids", "words":
        standard = Shape("format/standard", ("--model=register",), values=values)
        yield standard
        for name in *files.FORMATS, "binary", "raft-trace", "logged-raft-trace":
            options = ("--raft-trace",) if "raft" in name else standard.options
            yield replace(standard, name=f"format/{name}", options=options, format=name, baseline=standard)
        for kind, table in ("model", MODELS), ("check", CHECKS):
            for name, system in table.items():
                options = f"--{kind}={name.split('/')[0]}", *["--total-amount=8000"] * (name == "bank-totals")
                valid = Shape(f"{kind}/{name}", options, system, values=values)
                yield from with_outputs(valid, "report", *["certificate"] * (kind == "model"))
                yield from with_outputs(replace(valid, bugs=1), "report")
        every_key = ("--model=register", "--all")
        yield from with_outputs(
            Shape("all/register", every_key, MODELS["register/many-keys"], bugs=200, values=values), "report"
        )


def with_outputs(shape: Shape, *outputs: str) -> Iterator[Shape]:
    yield shape
    yield from (replace(shape, output=output, baseline=shape) for output in outputs)


def write(runner: Runner, shape: Shape, size: int, file: Path) -> None:
    world = World(size, shape.values, shape.bugs if shape.bugs < 2 else shape.bugs * size // runner.arguments.size)
    lines: Iterable[str]
    if "raft" in shape.format:
        lines = files.trace(world, is_logged=shape.format.startswith("logged"))
    else:
        lines = files.FORMATS.get(shape.format, files.standard)(files.events(shape.system(world)))
    draft = file.with_suffix(".draft")
    with draft.open("w") as text:
        text.writelines(line + "\n" for line in lines)
    if shape.format == "binary":
        subprocess.run([runner.whitewater, "convert", draft, file, "--to=binary"], capture_output=True, check=True)
        draft.unlink()
    else:
        draft.rename(file)


def history(runner: Runner, shape: Shape, size: int) -> Path:
    file = runner.out / "histories" / f"{shape.name}-{shape.values}-{shape.bugs}-{size}.log"
    if not file.exists():
        file.parent.mkdir(parents=True, exist_ok=True)
        # A program's peak memory includes that of the process that starts it, so this one must stay small.
        writer = multiprocessing.get_context("fork").Process(target=write, args=(runner, shape, size, file))
        writer.start()
        writer.join()
        if writer.exitcode:
            raise Failure(f"failed to write {file}")
    return file


def cost(runner: Runner, shape: Shape, size: int) -> Json:
    """Returns the exit code, CPU seconds and peak MiB of the fastest run."""
    store = runner.out / "trials" / f"{shape.title} {size} {runner.arguments.repeats}".replace(" ", "-")

    def run() -> Json:
        output = [f"--{shape.output}={store / shape.output}"] if shape.output else []
        command: list[str | Path] = [runner.whitewater, "check", history(runner, shape, size), *shape.options, *output]
        with (store / "verdict.txt").open("w") as verdict:
            _, status, usage = os.wait4(subprocess.Popen(command, stdout=verdict, stderr=verdict).pid, 0)
        if shape.output:
            (store / shape.output).unlink(missing_ok=True)
        seconds = usage.ru_utime + usage.ru_stime
        return {"code": os.waitstatus_to_exitcode(status), "seconds": seconds, "mib": usage.ru_maxrss / 1_024}

    return runner.once(
        store, lambda: min((run() for _ in range(runner.arguments.repeats)), key=lambda it: it["seconds"])
    )


def row(runner: Runner, shape: Shape) -> tuple[list[str], list[str]]:
    """Returns the figures of a shape, and the goals that it misses."""
    sizes = runner.arguments.size, 10 * runner.arguments.size
    small, large = costs = [cost(runner, shape, size) for size in sizes]
    growth = {unit: large[unit] / small[unit] for unit in ("seconds", "mib")}
    cells = [f"{small['seconds']:.2f}, {large['seconds']:.2f}", f"{small['mib']:.0f}, {large['mib']:.0f}"]
    cells.append(f"{growth['seconds']:.1f}, {growth['mib']:.1f}")
    missed = {f"exit code {it['code']}" for it in costs if it["code"] != bool(shape.bugs)}
    missed |= {"growth"} if max(growth.values()) > GROWTH_MAX else set()
    if not shape.baseline:
        return [*cells, ""], sorted(missed)
    both = [
        (own["seconds"], cost(runner, shape.baseline, size)["seconds"]) for own, size in zip(costs, sizes, strict=True)
    ]
    for own, base in both:
        if own > (max(OUTPUT_MAX * base, base + OUTPUT_SECONDS_MAX) if shape.output else FORMAT_MAX * base):
            missed.add(shape.output or "format")
    return [*cells, ", ".join(f"{own / base:.1f}" for own, base in both)], sorted(missed)


def measure(runner: Runner, arguments: argparse.Namespace) -> None:
    """Measures the CPU time and memory of `check` on every format, model and check, at two sizes."""
    shapes = [shape for shape in all_shapes() if all(re.search(it, shape.title) for it in arguments.only)]
    if not shapes or arguments.size < 1_000 or arguments.size % 1_000 or arguments.repeats < 1:
        raise Failure("--only must match a shape, --size be a multiple of 1000, and --repeats be at least 1")
    print("| shape | CPU seconds | MiB | growth of both | times the baseline | misses |\n|---|---|---|---|---|---|")
    misses = 0
    for shape in shapes:
        cells, missed = row(runner, shape)
        misses += bool(missed)
        print(f"| {' | '.join([shape.title, *cells, ', '.join(missed)])} |", flush=True)
    print(f"\n{misses} of {len(shapes)} shapes miss a goal")


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    example = "such as 'format/', or 'model/bank' 'words invalid'"
    add("--only", nargs="+", default=[], metavar="REGEX", help=f"the shapes whose title matches each, {example}")
    add(
        "--size", type=int, default=10_000, metavar="N", help="operations in the smaller history (default: %(default)s)"
    )
    add(
        "--repeats",
        type=int,
        default=3,
        metavar="N",
        help="the fastest of this many runs counts (default: %(default)s)",
    )


SUITES = [Suite("shapes", measure, add_options)]
