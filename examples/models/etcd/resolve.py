"""Turns a report of etcd's robustness tests into one history (docs/models.md).

    python3 resolve.py REPORT > history.jsonl

A report has hundreds of requests that timed out, too many for any search. Its watches show which of them took effect.
"""

import json
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

Json = dict[str, Any]
PUT, DELETE = "put-operation", "delete-operation"
BRANCHES = ("OperationsOnSuccess", "OperationsOnFailure")


class Change(NamedTuple):
    """What a write and its event have in common."""

    kind: str
    key: str
    value: str
    hash: int


def change(kind: str, fields: Json) -> Change:
    value = fields.get("Value", {}) if kind == PUT else {}
    return Change(kind, fields.get("Key", ""), value.get("Value", ""), value.get("Hash", 0))


def read(report: Path, name: str) -> Iterator[Json]:
    """Yields the objects in every client's file, each of which may span lines."""
    decoder = json.JSONDecoder()
    for file in sorted(report.glob(f"client-*/{name}")):
        text, offset = file.read_text(encoding="utf-8"), 0
        while offset < len(text):
            if text[offset].isspace():
                offset += 1
                continue
            try:
                found, offset = decoder.raw_decode(text, offset)
            except ValueError as why:
                sys.exit(f"{file} cannot be read: {why}")
            yield found


def writes(record: Json, branches: tuple[str, ...] = BRANCHES) -> set[Change]:
    txn, fields = record["Input"].get("Txn") or {}, {PUT: "Put", DELETE: "Delete"}
    steps = [step for branch in branches for step in txn.get(branch) or []]
    return {change(step["Type"], step[fields[step["Type"]]]) for step in steps if step["Type"] in fields}


def made_revision(record: Json) -> bool:
    """Returns whether the response shows that the request changed something."""
    txn = record["Output"].get("Txn")
    if not txn:
        return False
    done = writes(record, (BRANCHES[txn["Failure"]],))
    return any(write.kind == PUT for write in done) or any(result["Deleted"] for result in txn["Results"] or [])


class Evidence:
    """The revisions that no response accounts for, and what the watches saw of them."""

    def __init__(self, records: list[Json], watches: Iterator[Json]) -> None:
        answered = {record["Output"]["Revision"] for record in records if made_revision(record)}
        self.writers = Counter(write for record in records for write in writes(record))
        self.revisions: dict[Change, set[int]] = {}
        self.first_seen: dict[int, int] = {}
        for response in (response for watch in watches for response in watch.get("Responses") or []):
            for event in response.get("Events") or []:
                revision, time = event["Revision"], response["Time"]
                if revision not in answered:
                    self.revisions.setdefault(change(event["Type"], event), set()).add(revision)
                    self.first_seen[revision] = min(time, self.first_seen.get(revision, time))
        last = max(record["Output"].get("Revision", 0) for record in records)
        self.unseen = set(range(2, last + 1)) - answered - self.first_seen.keys()

    def revision_of(self, record: Json) -> int | None:
        """Returns the revision that only this request can have made. A delete can also come from a lease."""
        own = (write for write in writes(record) if write.kind == PUT and self.writers[write] == 1)
        revisions = (revision for write in own for revision in self.revisions.get(write, ()))
        return min((revision for revision in revisions if self.first_seen[revision] >= record["Call"]), default=None)

    def may_matter(self, record: Json) -> bool:
        if record["Input"]["Type"] not in ("range", "txn"):
            return True
        return any(self.unseen or write in self.revisions for write in writes(record))


def resolve(record: Json, evidence: Evidence) -> tuple[str, Json | None]:
    """Returns what became of a request, and its record if it bears on the verdict."""
    kept = {name: record[name] for name in ("ClientId", "Input", "Call")}
    if record["Input"]["Type"] == "defragment":
        return "without effect", None
    if not record["Output"].get("Error"):
        return "answered", kept | {"Output": record["Output"], "Return": record["Return"]}
    if revision := evidence.revision_of(record):
        is_old = "PartialResponse" in record["Output"]
        flag, number = ("PartialResponse", "Revision") if is_old else ("Persisted", "PersistedRevision")
        output = {flag: True, number: revision}
        return "seen by a watch", kept | {"Output": output, "Return": evidence.first_seen[revision]}
    return ("unknown", kept) if evidence.may_matter(record) else ("without effect", None)


def main(report: Path) -> None:
    records = list(read(report, "operations.json"))
    if not records:
        sys.exit(f"{report} has no requests in client-*/operations.json: name the folder of one report")
    evidence = Evidence(records, read(report, "watch.json"))
    resolved = [resolve(record, evidence) for record in records]
    sys.stdout.writelines(json.dumps(record) + "\n" for _, record in resolved if record)
    fates = Counter(fate for fate, _ in resolved)
    print("requests:", ", ".join(f"{count} {fate}" for fate, count in sorted(fates.items())), file=sys.stderr)
    if evidence.unseen:
        print(f"no watch saw revision {min(evidence.unseen)}, so no write is ruled out", file=sys.stderr)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]))
