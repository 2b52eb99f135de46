#!/usr/bin/env python3
"""A small Raft in its own simulator, which prints its trace. docs/tracing.md explains each call of `trace`."""

import argparse
import json
import random
import sys
from typing import Any

Json = dict[str, Any]
NAMES = ["n1", "n2", "n3"]
MAJORITY = len(NAMES) // 2 + 1


class Node:
    def __init__(self, name: str, disk: Json, network: list[tuple[str, Json]], options: argparse.Namespace) -> None:
        self.name, self.disk, self.network, self.options = name, disk, network, options
        self.peers = [peer for peer in NAMES if peer != name]
        self.term: int = disk.get("term", 0)
        self.vote: str | None = disk.get("vote")
        # An entry's command serves as its hash. The dummy entry lets every real one have a predecessor.
        self.log: list[Json] = list(disk.get("log", [{"index": 0, "term": 0}]))
        self.committed = 0
        self.trace(2, "boot", term=self.term, vote=self.vote, entries=self.log[1:], members={"voters": NAMES})
        self.become("follower")

    def trace(self, level: int, event: str, **fields: object) -> None:
        if level <= self.options.level:
            place = f"raft.py:{sys._getframe(1).f_lineno}"
            print(json.dumps({"node": self.name, "event": event, "at": place, **fields}))

    def become(self, role: str) -> None:
        self.role = role
        self.voters = {self.name}
        self.matched = dict.fromkeys(self.peers, 0)
        self.previous = dict.fromkeys(self.peers, len(self.log) - 1)
        self.trace(1, "role", role=role, term=self.term)

    def set_vote(self, term: int, vote: str | None) -> None:
        self.term, self.vote = term, vote
        self.trace(2, "write", term=term, vote=vote)
        self.sync()

    def append(self, entry: Json) -> None:
        self.log[entry["index"] :] = [entry]
        self.trace(2, "write", entries=[entry])
        if self.options.bug != "lazy-sync" or self.role == "leader":
            self.sync()

    def sync(self) -> None:
        self.disk.update(term=self.term, vote=self.vote, log=list(self.log))
        self.trace(4, "synced")

    def commit(self, index: int) -> None:
        for entry in self.log[self.committed + 1 : index + 1]:
            self.committed = entry["index"]
            self.trace(2, "commit", index=self.committed)
            self.trace(1, "apply", **entry)

    def send(self, peer: str, kind: str, **fields: object) -> None:
        self.trace(3, "send", peer=peer, kind=kind, term=self.term, **fields)
        self.network.append((peer, {"peer": self.name, "kind": kind, "term": self.term, **fields}))

    def time_out(self) -> None:
        self.set_vote(self.term + 1, self.name)
        self.become("candidate")
        for peer in self.peers:
            self.send(peer, "vote", last=self.log[-1])

    def propose(self, command: str) -> None:
        self.append({"index": len(self.log), "term": self.term, "hash": command})
        for peer, index in self.previous.items():
            self.send(peer, "append", previous=self.log[index], entries=self.log[index + 1 :], commit=self.committed)

    def receive(self, message: Json) -> None:
        self.trace(3, "receive", **message)
        kind, term = message.pop("kind"), message.pop("term")
        if term > self.term:
            self.set_vote(term, None)
            self.become("follower")
        if term == self.term:
            getattr(self, f"on_{kind}")(**message)

    def on_vote(self, peer: str, last: Json) -> None:
        fields = ["term"] if self.options.bug == "vote-by-term" else ["term", "index"]
        is_up_to_date = [last[field] for field in fields] >= [self.log[-1][field] for field in fields]
        if self.vote is None and is_up_to_date:
            self.set_vote(self.term, peer)
        self.send(peer, "vote_reply", granted=self.vote == peer)

    def on_vote_reply(self, peer: str, granted: bool) -> None:
        if self.role == "candidate" and granted:
            self.voters.add(peer)
            if len(self.voters) >= MAJORITY:
                self.become("leader")

    def has(self, entry: Json) -> bool:
        return bool(entry["index"] < len(self.log) and self.log[entry["index"]]["term"] == entry["term"])

    def on_append(self, peer: str, previous: Json, entries: list[Json], commit: int) -> None:
        if self.role != "follower":
            self.become("follower")
        matched = None
        if self.has(previous):
            for entry in entries:
                if not self.has(entry):
                    self.append(entry)
            matched = previous["index"] + len(entries)
            self.commit(min(commit, matched))
        self.send(peer, "append_reply", matched=matched)

    def on_append_reply(self, peer: str, matched: int | None) -> None:
        if self.role == "leader":
            self.previous[peer] = self.matched[peer] = max(self.matched[peer], matched or 0)
            stored = sorted([*self.matched.values(), len(self.log) - 1])[-MAJORITY]
            if self.log[stored]["term"] == self.term:
                self.commit(stored)


def simulate(options: argparse.Namespace) -> None:
    """Delivers messages in any order, loses a fifth of them, and restarts nodes."""
    chance = random.Random(options.seed)
    network: list[tuple[str, Json]] = []
    nodes = {name: Node(name, {}, network, options) for name in NAMES}
    for step in range(5000):
        node, draw = nodes[chance.choice(NAMES)], chance.random()
        if draw < 0.003:
            nodes[node.name] = Node(node.name, node.disk, network, options)
        elif draw < 0.02:
            node.time_out()
        elif draw < 0.3 and node.role == "leader":
            node.propose(f"put x {step}")
        elif network:
            receiver, message = network.pop(chance.randrange(len(network)))
            if chance.random() > 0.2:
                nodes[receiver].receive(message)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--level", type=int, default=4, help="how much to trace, from 1 to 4")
    parser.add_argument("--bug", choices=["vote-by-term", "lazy-sync"])
    parser.add_argument("--seed", type=int, default=1)
    simulate(parser.parse_args())
