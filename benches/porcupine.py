"""Measures the CPU time of `whitewater check` beside the released Porcupine module (docs/evidence.md).

python3 benches/porcupine.py WHITEWATER SCRATCH_FOLDER
"""

import json
import resource
import shutil
import statistics
import subprocess
import sys
from pathlib import Path

MODULE = "github.com/anishathalye/porcupine"
RUNS = 21
# Porcupine's histories, each with the test of its own that checks it, and the exit code that it deserves.
HISTORIES = [("c50-ok", "TestKv50ClientsOk", 0), ("c50-bad", "TestKv50ClientsBad", 1)]


def build(scratch: Path) -> Path:
    """Builds the example's model, and the tests of the release that it requires. Returns that release's folder."""
    example = scratch / "example"
    shutil.copytree(Path(__file__).parent / "../examples/models/porcupine", example, dirs_exist_ok=True)
    for command in ("go mod tidy", "go build -buildvcs=false -o ../model", f"go test -vet=off -c -o ../peer {MODULE}"):
        subprocess.run(command.split(), cwd=example, check=True)
    return Path(json.loads(subprocess.check_output(["go", "list", "-m", "-json", MODULE], cwd=example))["Dir"])


def cpu_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def seconds_of(command: list[str], code: int, folder: Path) -> float:
    begin = cpu_of_children()
    ended = subprocess.run(command, cwd=folder, capture_output=True, check=False)
    if ended.returncode != code or b"no tests to run" in ended.stderr:
        sys.exit(f"{' '.join(command)} did not give the right verdict: {ended.stderr.decode()}")
    return cpu_of_children() - begin


def main(whitewater: Path, scratch: Path) -> None:
    release = build(scratch)
    print("| history | Porcupine | `--model-program` | `--model kv` |\n|---|---|---|---|")
    for name, test, code in HISTORIES:
        check = [str(whitewater), "check", f"test_data/kv/{name}.txt"]
        columns = [
            ([f"{scratch}/peer", f"-test.run=^{test}$"], 0),
            ([*check, f"--model-program={scratch}/model"], code),
            ([*check, "--model=kv"], code),
        ]
        # In turns, so that a change in the machine's speed affects all alike.
        rounds = [[seconds_of(*column, release) for column in columns] for _ in range(RUNS)]
        medians = (f"{statistics.median(seconds):.3f} s" for seconds in zip(*rounds, strict=True))
        print(f"| `{name}` | {' | '.join(medians)} |", flush=True)


if __name__ == "__main__":
    # Earlier releases took a checkout as the second of three arguments.
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[-1]).resolve())
