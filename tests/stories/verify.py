#!/usr/bin/env python3
"""Verifies each line of the stories of failed runs against their histories.

Every test that expects a run to fail applies it. A new kind of sentence needs a pattern in sentences.py.
"""

import argparse
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from history import History
from sentences import Untrue, require, verify_line, verify_quote


def verify_blame(verdict):
    """The headline, the markers and the explanation name the same operations."""
    found = verdict.get("counterexample")
    headlines = [check.get("reason") or "" for check in verdict["checks"] if check["name"] == "linearizability"]
    if not found or "no order of the operations explains" not in "".join(headlines):
        return
    marked = [found["operations"][place] for place in [found["culprit"], *found.get("other_suspects", [])]]
    processes = [str(operation["process"]) for operation in marked]
    headline, why = headlines[0], " ".join(found["explanation"])
    named, explained = (re.findall(r"by process (\d+)", text) for text in (headline, why))
    require(named in ([], processes), "the headline names other operations than the marked ones")
    require(all(f"on {one['node']}" in headline for one in marked if one["node"]), "the headline names another node")
    require(("may be at fault" in headline) == (len(marked) > 1), "the headline miscounts the suspects")
    require(set(processes) <= set(explained), "the explanation leaves a marked operation out")
    require(found["pattern"] != "stale read" or explained[0] == processes[0], "the explanation blames another read")


def objection(verify, *arguments):
    try:
        verify(*arguments)
    except Untrue as untrue:
        return str(untrue)
    return None


def forgeries(line):
    """Yields false variants of a true line, to show that the verifier can fail."""
    yield {**line, "events": []}
    yield {**line, "events": [{**cited, "index": 0} for cited in line["events"]]}
    yield {**line, "at_ns": line["at_ns"] + 10**13}
    for true, false in [
        (r"\bn\d+\b", "n99"),
        (r"\bterm \d+", "term 987654"),
        (r"\bposition \d+", "position 987654"),
        (r"\(leader", "(follower"),
        (r"\((follower|not leading)", "(leader"),
        (r"\(not leading", "(follower"),
        (r"\(seen to step down from (term \d+) at \S+ s", r"(leader, \1"),
        (r" acknowledges ", " refuses "),
        (r"(answers \w+ → )", r"\g<1>9"),
        (r"^fault \d+", "fault 9876"),
        (r"(until|restarted by|succeeded for) (?=\d)", r"\1 99"),
        (r"(loses [^`]*`[^`]+)", r"\1.tmp"),
    ]:
        text = re.sub(true, false, line["text"], count=1)
        if text != line["text"]:
            yield {**line, "text": text}


def objections(verdict, history, is_forging):
    """Yields each sentence, with what is wrong with it or None."""
    yield verdict["reason"], objection(verify_blame, verdict)
    for line in verdict["diagnosis"]["story"]:
        yield line["text"], objection(verify_line, line, history, verdict)
        for forged in forgeries(line) if is_forging else []:
            if not objection(verify_line, forged, history, verdict):
                yield forged, "this forgery passes"
    for line in verdict["diagnosis"].get("log_errors", []):
        yield line["text"], objection(verify_quote, line, history)


def read_verdict(run, options):
    if options.stored:
        return json.loads((run / "verdict.json").read_text())
    checked = subprocess.run([options.whitewater, "check", "--json", run], capture_output=True, text=True, check=False)
    if checked.returncode not in (0, 1, 3):
        sys.exit(f"{run}: {checked.stderr}")
    return json.loads(checked.stdout)


def read_history(run, options):
    if (run / "history.jsonl").is_file():
        return History(run / "history.jsonl", run)
    with tempfile.TemporaryDirectory() as folder:
        converted = Path(folder, "history.jsonl")
        subprocess.run([options.whitewater, "convert", run, converted], capture_output=True, check=True)
        return History(converted, run)


def runs_in(path):
    return [path] if path.is_file() else sorted(verdict.parent for verdict in path.rglob("verdict.json"))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("paths", nargs="+", type=Path, help="histories of runs, or directories with runs at any depth")
    parser.add_argument("--whitewater", default="whitewater", help="the executable that tells the stories")
    parser.add_argument("--stored", action="store_true", help="verify each verdict.json, and do not check again")
    parser.add_argument("--forge", action="store_true", help="also require that falsified lines are rejected")
    options = parser.parse_args()
    runs = [run for path in options.paths for run in runs_in(path)]
    if not runs:
        parser.error("no run was found")
    stories = sentences = failures = 0
    for run in runs:
        verdict = read_verdict(run, options)
        if not verdict.get("diagnosis"):
            continue
        stories += 1
        for sentence, problem in objections(verdict, read_history(run, options), options.forge):
            sentences += 1
            if problem:
                failures += 1
                print(f"{run}: {problem}:\n  {sentence!r}", flush=True)
    print(f"{len(runs)} runs, {stories} stories, {sentences} sentences, {failures} objections")
    return 1 if failures or not (stories or options.stored) else 0


if __name__ == "__main__":
    sys.exit(main())
