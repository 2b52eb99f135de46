#!/usr/bin/env python3
"""A MongoDB client for Whitewater that also answers its probes. Usage: client.py WRITE_CONCERN READ_CONCERN"""

import json
import sys
from functools import cache
from typing import Any

import pymongo
from pymongo.collection import Collection
from pymongo.errors import DuplicateKeyError, PyMongoError
from pymongo.read_concern import ReadConcern
from pymongo.write_concern import WriteConcern

Json = dict[str, Any]
WRITE = WriteConcern(int(sys.argv[1]) if sys.argv[1].isdigit() else sys.argv[1])
READ = ReadConcern(sys.argv[2])


class NoEffectError(Exception):
    """The operation has had no effect, and will have none."""


@cache
def connect(address: str) -> pymongo.MongoClient[Json]:
    """Talks to this node only, and never sends a request twice."""
    return pymongo.MongoClient(
        address, directConnection=True, retryReads=False, retryWrites=False, serverMonitoringMode="poll"
    )


def transact(data: Collection[Json], steps: list[list[Any]]) -> list[list[Any]]:
    with data.database.client.start_session() as session:
        session.start_transaction(ReadConcern("snapshot"), WRITE)
        try:
            for step in steps:
                if step[0] == "r":
                    step[2] = (data.find_one(step[1], session=session) or {}).get("value")
                else:
                    data.update_one({"_id": step[1]}, {"$push": {"value": step[2]}}, upsert=True, session=session)
        except PyMongoError as error:
            raise NoEffectError(f"never committed: {type(error).__name__}") from error
        session.commit_transaction()
    return steps


def perform(data: Collection[Json], f: str, key: str, value: Any, empty: Any) -> Any:
    if f == "txn":
        return transact(data, value)
    if f == "read":
        return (data.find_one({"_id": key}) or {}).get("value", empty)
    if f != "cas":
        data.update_one({"_id": key}, {"$push" if f == "add" else "$set": {"value": value}}, upsert=True)
        return None
    # An update that matches nothing may have looked at a deposed primary, so it observes nothing.
    old, new = value
    try:
        done = data.update_one({"_id": key, "value": old}, {"$set": {"value": new}}, upsert=old is None)
    except DuplicateKeyError as error:
        raise NoEffectError("no match") from error
    if not done.matched_count and done.upserted_id is None:
        raise NoEffectError("no match")
    return True


class Client:
    """Stays with a node that has called itself the primary, until a request to it goes wrong."""

    def __init__(self, opened: Json) -> None:
        self.opened, self.at, self.is_primary = opened, opened["process"], False
        self.addresses = {node["name"]: node["address"] for node in opened["nodes"]}

    def probe(self, request: Json) -> Json:
        database, *commands = request["ask"]
        node = connect(self.addresses[request["node"]])[database]
        try:
            with pymongo.timeout(request["timeout_ms"] / 1000):
                return {"value": {k: v for command in commands for k, v in node.command(json.loads(command)).items()}}
        except PyMongoError as error:
            return {"type": "fail", "error": str(error)[:200]}

    def invoke(self, request: Json) -> Json:
        name = list(self.addresses)[self.at % len(self.addresses)]
        node = connect(self.addresses[name])
        data = node.test.data.with_options(write_concern=WRITE, read_concern=READ)
        empty: list[int] | None = [] if self.opened["workload"] == "set" else None
        try:
            with pymongo.timeout(self.opened["timeout_ms"] / 1000):
                self.is_primary = self.is_primary or node.admin.command("hello")["isWritablePrimary"]
                if self.is_primary:
                    return {"node": name, "value": perform(data, request["f"], request["key"], request["value"], empty)}
            outcome, why = "fail", "not the primary"
        except NoEffectError as error:
            self.is_primary = str(error) == "no match"
            return {"node": name, "type": "fail", "error": str(error)}
        except PyMongoError as error:
            # Even "not primary" can follow a write that survives.
            outcome, why = "info" if self.is_primary and request["f"] != "read" else "fail", type(error).__name__
        self.at, self.is_primary = self.at + 1, False
        return {"node": name, "type": outcome, "error": why}


for line in sys.stdin:
    request = json.loads(line)
    if request["type"] == "close":
        break
    if request["type"] == "open":
        client = Client(request)
        answer: Json = {"can": ["probe"]}
    else:
        answer = client.probe(request) if request["type"] == "probe" else client.invoke(request)
    print(json.dumps({"type": "ok", "id": request["id"], **answer}, default=str), flush=True)
