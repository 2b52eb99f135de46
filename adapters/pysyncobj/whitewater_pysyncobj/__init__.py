"""Writes Whitewater's Raft trace for PySyncObj:

    SyncObj(address, peers, conf, transportClass=whitewater_pysyncobj.traced(TCPTransport))

Without WHITEWATER_RAFT_TRACE it does nothing. The public hooks show neither the log nor what is applied, so this
wraps private methods of that one object. There is no `synced`, because the library never syncs.
"""

import json
import os
import pickle
import zlib
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from pysyncobj.version import VERSION

__all__ = ["traced"]

Entry = tuple[bytes, int, int]  # command, index, term
Fields = dict[str, Any]
Method = Callable[..., Any]

# The versions whose private methods and messages are as this module expects.
KNOWN_VERSIONS = ("0.3.11", "0.3.12", "0.3.13", "0.3.14", "0.3.15", "0.3.16", "0.3.17")
ROLES = ("follower", "candidate", "leader")
MEMBERSHIP_COMMAND = b"\x02"

encode = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode


def traced(transport_class: Method, *, group: str | None = None) -> Method:
    """Returns what to pass as `transportClass`. Give each cluster a `group` if a process is in several.

    Raises RuntimeError if a trace is asked for and the library's version is not known.
    """
    path = os.environ.get("WHITEWATER_RAFT_TRACE")
    if not path:
        return transport_class
    if VERSION not in KNOWN_VERSIONS:
        raise RuntimeError(
            f"cannot trace PySyncObj {VERSION}: the adapter wraps private methods, and knows them only in "
            f"{KNOWN_VERSIONS[0]} to {KNOWN_VERSIONS[-1]} (hint: test one of those, or run without the adapter)"
        )

    # The library calls this once it has read its journal, and before its thread starts.
    def make_transport(raft: Any, node: Any, peers: Any) -> Any:
        transport = transport_class(raft, node, peers)
        if node is not None:  # A read-only node has no name.
            Tracer(path, raft, group).attach(transport)
        return transport

    return make_transport


def wrap(owner: object, name: str, wrapper: Method) -> None:
    setattr(owner, name, partial(wrapper, getattr(owner, name)))


def describe(entry: Entry) -> Fields:
    command, index, term = entry
    fields = {"index": index, "term": term}
    return fields | {"change": True} if command[:1] == MEMBERSHIP_COMMAND else fields


def outline(entries: Sequence[Entry]) -> list[Fields]:
    """The changes of members, and the first and last entry of each term."""
    ends = 0, len(entries) - 1
    return [
        describe(entry)
        for place, entry in enumerate(entries)
        if place in ends or entries[place - 1][2] != entries[place + 1][2] or entry[0][:1] == MEMBERSHIP_COMMAND
    ]


def describe_members(nodes: set[Any]) -> Fields:
    return {"voters": sorted(node.id for node in nodes)}


def describe_dump(dump: Sequence[Any]) -> Fields:
    _, (_, index, term), _, nodes = dump
    return {"index": index, "term": term, "members": describe_members(nodes)}


def describe_append(message: Fields) -> Fields | None:
    fields = {"kind": "append", "commit": message["commit_index"]}
    if "serialized" in message:
        # Until its last piece, a snapshot acts as a heartbeat: the receiver commits by it, and compares no entry.
        piece = message["serialized"]
        return None if piece and piece[2] else fields
    if message["prevLogIdx"] is None:  # always refused
        return None
    previous = {"index": message["prevLogIdx"], "term": message["prevLogTerm"]}
    return fields | {"previous": previous, "entries": outline(message.get("entries", ()))}


def describe_message(message: Fields) -> Fields | None:
    kind = message["type"]
    if kind == "append_entries":
        return describe_append(message)
    if kind == "next_node_idx":
        return {"kind": "append_reply", "matched": message["next_node_idx"] - 1 if message["success"] else None}
    if kind == "request_vote":
        return {"kind": "vote", "last": {"index": message["last_log_index"], "term": message["last_log_term"]}}
    if kind == "response_vote":
        return {"kind": "vote_reply", "granted": True}
    return None


class Tracer:
    """Runs on the library's thread. Lines are flushed before a message of Raft leaves, and at each tick."""

    def __init__(self, path: str, raft: Any, group: str | None) -> None:
        self.file = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        self.raft = raft
        self.journal = raft._SyncObj__raftLog
        self.origin = encode({"node": raft.selfNode.id} | ({} if group is None else {"group": group}))[1:-1]
        self.seq = 0
        self.lines: list[str] = []
        self.added: list[Entry] = []  # Entries in a row share one line.
        self.is_rewriting = False  # The journal drops its front by adding the rest anew.
        self.loaded: Fields | None = None
        self.sender: Fields = {}
        self.role: tuple[int, int] | None = None
        self.commit = 0
        self.peers: set[Any] = set()

    def attach(self, transport: object) -> None:
        wrap(transport, "send", self.send)
        wrap(self.raft, "_SyncObj__onMessageReceived", self.receive)
        wrap(self.raft, "_SyncObj__doApplyCommand", self.apply)
        wrap(self.raft, "_SyncObj__loadDumpFile", self.restore)
        wrap(self.raft._SyncObj__serializer, "serialize", self.write_dump)
        wrap(self.raft._SyncObj__serializer, "deserialize", self.read_dump)
        wrap(self.journal, "add", self.add)
        wrap(self.journal, "deleteEntriesFrom", self.truncate)
        wrap(self.journal, "deleteEntriesTo", self.compact)
        if hasattr(self.journal, "setCurrentTerm"):  # Before 0.3.16, no term is stored.
            wrap(self.journal, "setCurrentTerm", self.write_term)
        self.raft.addOnTickCallback(self.tick)

    def emit(self, event: str, **fields: object) -> None:
        self.emit_encoded(event, encode(fields)[1:-1])

    def emit_encoded(self, event: str, fields: str) -> None:
        self.emit_added()
        self.seq += 1
        self.lines.append(f'{{{self.origin},"seq":{self.seq},"event":"{event}",{fields}}}\n')

    def emit_added(self) -> None:
        if self.added:
            entries, self.added = self.added, []
            self.emit("write", entries=outline(entries))

    def flush(self) -> None:
        self.emit_added()
        unwritten = "".join(self.lines).encode()
        self.lines.clear()
        while unwritten:
            unwritten = unwritten[os.write(self.file, unwritten) :]

    def boot(self) -> None:
        """Waits for the node's first act, because the library loads its snapshot only in the first tick."""
        if self.seq == 0:
            self.emit(
                "boot",
                term=self.raft.raftCurrentTerm,
                vote=self.raft._SyncObj__votedForNodeId,
                snapshot=self.loaded,
                entries=outline(self.journal[:]),
                members=describe_members(self.raft.otherNodes | {self.raft.selfNode}),
                commit=self.raft.raftCommitIndex,
            )

    def observe_role_and_commit(self) -> None:
        self.boot()
        raft = self.raft
        role = raft._SyncObj__raftState, raft.raftCurrentTerm
        if role != self.role:
            self.role = role
            self.emit("role", role=ROLES[role[0]], term=role[1])
        if raft.raftCommitIndex > self.commit:
            self.commit = raft.raftCommitIndex
            self.emit("commit", index=self.commit)

    def observe(self) -> None:
        """Traces what the library changes by mere assignments."""
        self.observe_role_and_commit()
        raft = self.raft
        if raft._SyncObj__otherNodes != self.peers:
            self.peers = raft.otherNodes
            self.emit("members", members=describe_members(self.peers | {raft.selfNode}))

    def tick(self) -> None:
        self.observe()
        self.flush()

    def envelope(self, peer: Any, message: Fields) -> Fields:
        # A reply to an append has no term. Each side takes it for one of its own term.
        return {"peer": peer.id, "term": message.get("term", self.raft.raftCurrentTerm)}

    def send(self, send: Method, peer: Any, message: Fields) -> Any:
        if fields := describe_message(message):
            self.observe()
            self.emit("send", **self.envelope(peer, message), **fields)
            self.flush()
        return send(peer, message)

    def receive(self, receive: Method, peer: Any, message: Fields) -> None:
        self.sender = self.envelope(peer, message)
        if fields := describe_message(message):
            if message.get("transmission") == "finish" and message["term"] >= self.raft.raftCurrentTerm:
                # A large entry comes in pieces, which the library is about to unpickle too.
                fields["entries"] = outline([pickle.loads(self.raft._SyncObj__recvTransmission + message["data"])])
            self.observe()
            self.emit("receive", **self.sender, **fields)
        receive(peer, message)

    def write_term(self, write: Method, term: int, vote: str | None) -> None:
        self.boot()
        self.emit("write", term=term, vote=vote)
        self.flush()
        write(term, vote)

    def add(self, add: Method, command: bytes, index: int, term: int) -> None:
        if not self.is_rewriting:
            self.observe_role_and_commit()  # New members count only from their entry on.
            self.added.append((command, index, term))
        add(command, index, term)

    def truncate(self, truncate: Method, place: int) -> None:
        self.observe()
        self.emit("write", truncate=self.journal[0][1] + place)
        self.flush()
        truncate(place)

    def rewrite(self, change: Method, argument: object) -> None:
        self.flush()
        self.is_rewriting = True
        try:
            change(argument)
        finally:
            self.is_rewriting = False

    def compact(self, compact: Method, place: int) -> None:
        self.emit("write", compact=self.journal[0][1] + place - 1)
        self.rewrite(compact, place)

    def apply(self, apply: Method, command: bytes) -> Any:
        self.observe()
        self.emit_encoded("apply", f'"index":{self.raft.raftLastApplied + 1},"hash":{zlib.crc32(command)}')
        return apply(command)

    def write_dump(self, write: Method, dump: Sequence[Any], dump_id: int) -> None:
        self.observe()
        self.emit("write", snapshot=describe_dump(dump))
        self.flush()
        write(dump, dump_id)

    def read_dump(self, read: Method) -> Any:
        dump = read()
        self.loaded = describe_dump(dump)
        return dump

    def restore(self, restore: Method, clearJournal: bool) -> None:  # The library passes it by this name.
        self.loaded = None
        self.rewrite(restore, clearJournal)
        self.boot()
        if self.loaded is None:  # The library only logs that it cannot read a dump.
            return
        if clearJournal:
            # Only now is it known where the received snapshot ends.
            self.emit("receive", **self.sender, kind="snapshot", last=self.loaded)
        self.emit("restore", snapshot=self.loaded)
        if clearJournal:
            self.emit("write", snapshot=self.loaded, truncate=self.journal[-1][1] + 1)
