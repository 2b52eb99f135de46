#!/usr/bin/env python3
"""A node with the habits and mistakes of published solutions. Its one argument names the quirk.

It serves echo, unique-ids, broadcast and txn-rw-register. tests/it/maelstrom_solutions.rs says
which verdict each quirk gets.
"""

import json
import sys
import time

quirk = sys.argv[1]
me, others = None, []
known, registers, served = set(), {}, 0


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def reply(message, **fields):
    request = message["body"]
    body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"], **fields}
    if quirk == "null-ids":
        body["msg_id"] = None
    if quirk == "no-in-reply-to" and request["type"] != "init":
        del body["in_reply_to"]
    send(message["src"], body)


def ask_service(request):
    """Treats the next input line as the reply, so no other message may arrive first."""
    send("lin-kv", {**request, "msg_id": "a text"})
    answer = json.loads(sys.stdin.readline())["body"]
    assert answer["in_reply_to"] == "a text", answer
    return answer


def init(message):
    global me, others
    me = message["body"]["node_id"]
    others = [node for node in message["body"]["node_ids"] if node != me]
    if quirk == "busy-init":
        gossip()
        exact = [2**100 + 1, 1766630000.1234567]
        ask_service({"type": "cas", "key": me, "to": exact, "create_if_not_exists": True})
        assert ask_service({"type": "read", "key": me})["value"] == exact
    reply(message)


def gossip():
    for other in others:
        send(other, {"msg_id": None, "in_reply_to": None, "known": sorted(known)})


def step(f, key, value):
    if f == "w":
        registers[key] = value
    return [f, key, registers.get(key, 0 if quirk == "zero-default" else None)]


def serve(message):
    global served
    served += 1
    request = message["body"]
    if quirk == "crashes" and served == 20:
        raise RuntimeError("out of luck")
    if quirk == "late":
        time.sleep(0.3)
    kind = request["type"]
    if quirk == "gives-up" and served > 20:
        reply(message, type="error", code=11)
    elif quirk == "n1-refuses-reads" and me == "n1" and kind == "read":
        reply(message, type="error", code=11)
    elif kind == "echo":
        reply(message, echo=request["echo"])
    elif kind == "generate":
        reply(message, id=2**100 + served * 1000 + int(me[1:]))
    elif kind == "txn":
        if quirk == "forgets":
            registers.clear()
        reply(message, txn=[step(*one) for one in request["txn"]])
    elif kind == "read":
        reply(message, messages=sorted(known) or None)
    else:
        if kind == "broadcast":
            known.add(request["message"])
            gossip()
        reply(message)


for line in sys.stdin:
    received = json.loads(line)
    if received["body"].get("type") == "init":
        init(received)
    elif received["src"] in others:
        known.update(received["body"]["known"])
    else:
        serve(received)
if quirk == "says-goodbye":
    print("goodbye", file=sys.stderr)
