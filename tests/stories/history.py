"""Reads a history as docs/history-format.md describes it."""

import json


class History:
    def __init__(self, file, run):
        # What follows the last newline is a torn line, or nothing.
        header, *events = (json.loads(line) for line in file.read_bytes().split(b"\n")[:-1])
        self.run = run
        self.nodes = header["run"]["nodes"]
        self.events = {event["index"]: event for event in events}
        self.last = events[-1]
        self.nemesis = [event for event in events if event["process"] == "nemesis"]
        # Each pair of an invocation and its completion, by the index of the former.
        self.operations = {}
        pending = {}
        for event in events:
            if event["type"] == "invoke":
                pending[event["process"]] = self.operations[event["index"]] = [event, None]
            elif event["process"] in pending:
                pending.pop(event["process"])[1] = event

    def notes(self, *names, node=None):
        named = [event for event in self.nemesis if event["f"] in names]
        return [event for event in named if node is None or event["value"].get("node") == node]

    def acknowledged(self):
        return [(call, answer) for call, answer in self.operations.values() if answer and answer["type"] == "ok"]


def kind_of(event):
    if event["process"] != "nemesis":
        return "invocation" if event["type"] == "invoke" else "completion"
    return "fault" if isinstance(event.get("value"), dict) and "phase" in event["value"] else "note"


def leads(event):
    """Returns whether a poll or a logged event shows a leader, or None if it shows no role."""
    if event["f"] == "role":
        return event["value"].get("leads")
    return {"leader": True, "follower": False, "candidate": False}.get(event["value"].get("event"))


def term_of(event):
    return event["value"].get("term")


def changes_state(call, answer):
    if call["f"] == "txn":
        return any(step[0] != "r" for step in call["value"])
    return call["f"] not in ("read", "get", "contains") and (call["f"], answer.get("value")) != ("cas", False)


def elements(value):
    if isinstance(value, str):
        return value.split()
    return value if isinstance(value, list) else [] if value is None else [value]


def written_by(call):
    return elements(call["value"][1] if call["f"] == "cas" else call.get("value"))


def seen_by(call, answer):
    if call["f"] == "cas":
        return elements(call["value"][0]) if answer.get("value") else []
    return elements(answer.get("value")) if call["f"] in ("read", "get") else []
