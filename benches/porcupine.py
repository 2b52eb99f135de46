"""Times --model-program beside Porcupine (docs/models.md).

python3 benches/porcupine.py WHITEWATER PORCUPINE_CHECKOUT SCRATCH_FOLDER
"""

import json
import os
import random
import resource
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

SECONDS_MAX = 15
MEMORY_BYTES_MAX = 12 << 30
# One more test in Porcupine's package, which checks a file by the package's own model.
PEER = """package porcupine
import ("encoding/json"; "os"; "strings"; "testing")
func TestFile(t *testing.T) {
    path := os.Getenv("HISTORY")
    if strings.HasSuffix(path, ".txt") {
        if !CheckEvents(kvModel, parseKvLog(path)) { t.Fail() }
        return
    }
    file, _ := os.Open(path)
    var history []Operation
    for decoder := json.NewDecoder(file); decoder.More(); {
        var r struct { Call, Return int64; Input, Output struct { Op uint8; Key, Value string } }
        if err := decoder.Decode(&r); err != nil { panic(err) }
        in, out := kvInput{r.Input.Op, r.Input.Key, r.Input.Value}, kvOutput{r.Output.Value}
        history = append(history, Operation{Call: r.Call, Return: r.Return, Input: in, Output: out})
    }
    if !CheckOperations(kvModel, history) { t.Fail() }
}
"""


def build(checkout: Path, scratch: Path) -> None:
    shutil.copytree(checkout, scratch / "porcupine", dirs_exist_ok=True, ignore=shutil.ignore_patterns(".git"))
    shutil.copytree(Path(__file__).parent / "../examples/models/porcupine", scratch / "example", dirs_exist_ok=True)
    (scratch / "porcupine/file_test.go").write_text(PEER)
    for folder, command in [
        ("porcupine", "go test -vet=off -c -o ../peer"),
        ("example", "go mod edit -replace github.com/anishathalye/porcupine=../porcupine"),
        ("example", "go build -buildvcs=false -o ../model"),
    ]:
        subprocess.run(command.split(), cwd=scratch / folder, check=True)


def one_key(count: int, clients: int = 5) -> Iterator[str]:
    """Simulates gets, puts and appends. In each tick, a client calls, takes effect or returns."""
    chance, value, tick = random.Random(1), "", 0
    pending: dict[int, dict[str, Any]] = {}
    while count or pending:
        tick, client = tick + 1, chance.randrange(clients)
        record = pending.get(client)
        if record and "Output" in record:
            yield json.dumps(pending.pop(client) | {"Return": tick}) + "\n"
        elif record:
            op, argument = record["Input"]["Op"], record["Input"]["Value"]
            record["Output"] = {"Value": "" if op else value}
            value = argument if op == 1 else value + argument
        elif count:
            count, op = count - 1, chance.randrange(3)
            request = {"Op": op, "Key": "x", "Value": f"{tick}," if op else ""}
            pending[client] = {"ClientId": client, "Call": tick, "Input": request}


def histories(checkout: Path) -> Iterator[tuple[str, str, int]]:
    """Yields each file's name, its text and the exit code that it deserves."""
    for count in (10_000, 100_000):
        yield f"one-key-{count}.jsonl", "".join(one_key(count)), 0
    for name, code in (("c50-ok", 0), ("c50-bad", 1)):
        text = (checkout / f"test_data/kv/{name}.txt").read_text()
        yield f"{name}.txt", text, code
        yield f"{name}-x10.txt", "".join(text.replace(':key "', f':key "{copy}-') for copy in range(10)), code


def measure(command: list[str], history: Path, code: int) -> str:
    """Returns the best wall time of three runs, or of fewer if they are slow."""
    seconds: list[float] = []
    while len(seconds) < 3 and sum(seconds) < 3:
        begin, env = time.monotonic(), os.environ | {"HISTORY": str(history)}
        try:
            ended = subprocess.run(command, env=env, capture_output=True, timeout=SECONDS_MAX, check=False)
        except subprocess.TimeoutExpired:
            return f"over {SECONDS_MAX} s"
        if ended.returncode != code:
            return "out of memory" if b"out of memory" in ended.stderr else f"exit code {ended.returncode}"
        seconds.append(time.monotonic() - begin)
    return f"{min(seconds):.2f} s"


def main(whitewater: Path, checkout: Path, scratch: Path) -> None:
    build(checkout, scratch)
    resource.setrlimit(resource.RLIMIT_DATA, (MEMORY_BYTES_MAX, MEMORY_BYTES_MAX))
    print("| history | Porcupine | `--model-program` |\n|---|---|---|")
    for name, text, code in histories(checkout):
        history = scratch / name
        history.write_text(text)
        peer = measure([f"{scratch}/peer", "-test.run=^TestFile$"], history, code)
        ours = measure([str(whitewater), "check", str(history), "--model-program", f"{scratch}/model"], history, code)
        print(f"| `{history.stem}` | {peer} | {ours} |", flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*(Path(argument).resolve() for argument in sys.argv[1:]))
