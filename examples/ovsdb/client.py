#!/usr/bin/env python3
"""An OVSDB client for Whitewater that also answers its probes. A register is a row, and -1 stands for nil."""

import json
import socket
import sys
import uuid
from typing import Any

Json = dict[str, Any]
NIL = -1


class NoEffectError(Exception):
    """The operation has had no effect, and will have none."""


class UnknownError(Exception):
    """The transaction may take effect."""


def transact(address: str, timeout_s: float, database: str, *steps: Json) -> list[Json]:
    host, port = address.rsplit(":", 1)
    try:
        connection = socket.create_connection((host, int(port)), timeout_s)
    except OSError as error:
        raise NoEffectError(f"cannot connect: {error}") from error
    with connection:
        try:
            connection.sendall(json.dumps({"method": "transact", "params": [database, *steps], "id": 1}).encode())
            answer = json.loads(connection.recv(1 << 16))
        except (OSError, ValueError) as error:
            raise UnknownError(f"no answer: {error!r}") from error
    if answer.get("error") or any(result is None or "error" in result for result in answer["result"]):
        raise UnknownError(json.dumps(answer)[:300])
    return list(answer["result"])


def status(address: str, timeout_s: float) -> Json:
    select = {"op": "select", "table": "Database", "where": [["name", "==", "kv"]], "columns": ["leader", "index"]}
    rows: list[Json] = transact(address, timeout_s, "_Server", select)[0]["rows"]
    if not rows or rows[0]["index"] == ["set", []]:
        raise NoEffectError("it has not joined the cluster")
    return rows[0]


def operate(address: str, timeout_s: float, f: str, key: str, value: Any) -> Any:
    row = {"table": "KV", "where": [["key", "==", key]]}
    step: Json = {**row, "op": "select"} if f == "read" else {**row, "op": "update", "row": {"value": value}}
    if f == "cas":
        expected = ["value", "==", NIL if value[0] is None else value[0]]
        step |= {"where": [*step["where"], expected], "row": {"value": value[1]}}
    # A transaction that changes nothing is served from the node's own copy, which may be stale.
    touch = {**row, "op": "mutate", "mutations": [["touched", "+=", 1]]}
    for _ in range(2):
        # The server silently reruns a transaction whose commit takes long. This index then fails the rerun.
        once = [] if f == "read" else [{"op": "insert", "table": "Done", "row": {"request": uuid.uuid4().hex}}]
        touched, done, *_ = transact(address, timeout_s, "kv", touch, step, *once)
        if touched["count"] and f == "read":
            return None if (found := done["rows"][0]["value"]) == NIL else found
        if touched["count"]:
            return done["count"] == 1 if f == "cas" else None
        try:
            transact(address, timeout_s, "kv", {"op": "insert", "table": "KV", "row": {"key": key, "value": NIL}})
        except UnknownError as error:
            if "constraint violation" not in str(error):
                raise NoEffectError(f"the key has no row: {error}") from error
    raise NoEffectError("the key has no row")


for line in sys.stdin:
    request = json.loads(line)
    if request["type"] == "close":
        break
    if request["type"] == "open":
        nodes = {node["name"]: node["address"] for node in request["nodes"]}
        turn, limit_ms = request["process"] + request["process"] // len(nodes), request["timeout_ms"]
        answer: Json = {"can": ["node", "probe"]}
    else:
        name = request.get("node") or list(nodes)[turn % len(nodes)]
        # An operation may need a second transaction.
        target = nodes[name], request.get("timeout_ms", limit_ms * 0.45) / 1000
        answer = {"node": name}
        try:
            if request["type"] == "probe":
                answer["value"] = status(*target)
            else:
                answer["value"] = operate(*target, request["f"], request["key"], request["value"])
        except (NoEffectError, UnknownError) as error:
            turn += 1
            answer |= {"type": "fail" if isinstance(error, NoEffectError) else "info", "error": str(error)}
    print(json.dumps({"type": "ok", "id": request["id"], **answer}), flush=True)
