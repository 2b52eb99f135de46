"""Registers with read, write and compare-and-set, as a model program (docs/models.md)."""

import json
import sys
from typing import Any


def answer(q: dict[str, Any]) -> dict[str, Any]:
    if q["type"] == "init":
        return {"state": None}
    if q["type"] == "describe":  # {} would do, but these make the check much faster
        return {"key": q["key"], "read_only": q["f"] == "read" or q.get("output") is False}
    if q["f"] == "read":
        return {"ok": q["unknown"] or q["output"] == q["state"], "state": q["state"]}
    if q["f"] == "write":
        return {"ok": True, "state": q["input"]}
    if q["f"] == "cas":  # its output is false if it found another value
        swaps = q["state"] == q["input"][0]
        ok = q["unknown"] or swaps == (q["output"] is not False)
        return {"ok": ok, "state": q["input"][1] if swaps else q["state"]}
    return {"error": "expected read, write or cas (for records, add --whole=false)"}


for line in sys.stdin:
    print(json.dumps(answer(json.loads(line))), flush=True)
