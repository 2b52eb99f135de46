#!/usr/bin/env python3
"""The client of NAME for Whitewater: one line of JSON in, one line out (`whitewater docs clients`).

Whitewater starts one of these for each client. The system-specific code is in `operate`. Try it by hand,
with a server on 127.0.0.1:PORT:

    $ python3 NAME-client.py
    {"type":"open","id":1,"client":0,"process":0,"workload":"register","timeout_ms":1000,"nodes":[{"name":"n1","address":"127.0.0.1:PORT"}]}
    {"type":"invoke","id":2,"f":"read","key":"a","value":null}
"""

import http.client
import json
import sys
import urllib.parse
from typing import Any


class Fail(Exception):
    """The operation had no effect and never will. When in doubt, raise Info."""


class Info(Exception):
    """The outcome is unknown. Not for a missing key. Do not retry: that would be a second operation."""


class Route:
    """Stays with a node while it serves, and then tries the next."""

    def __init__(self, opened: dict[str, Any]) -> None:
        self.nodes: list[dict[str, str]] = opened["nodes"]
        self.home: int = opened["client"] % len(self.nodes)
        self.current = self.home

    def choose(self, asked: dict[str, Any]) -> dict[str, str]:
        if asked.get("node"):
            return next(node for node in self.nodes if node["name"] == asked["node"])
        # Followers and isolated nodes must be asked too.
        return self.nodes[self.home if asked["id"] % 5 == 0 else self.current]

    def record(self, node: dict[str, str], has_served: bool) -> None:
        self.current = (self.nodes.index(node) + (not has_served)) % len(self.nodes)


class Client:
    def __init__(self, node, timeout_ms):
        self.node = node
        self.timeout_s = timeout_ms / 1000

    def probe(self, words: list[str]) -> Any:
        """Answers a probe of the definition, such as `ask = { client = ["/status"] }`."""
        status, answer = self.request("GET", words[0])
        self.expect(status, answer)
        return answer

    def operate(self, f, key, value):
        """Does one operation (`whitewater docs workloads`) and returns its result."""
        path = "/kv/" + urllib.parse.quote(key, safe="")
        if f == "read":
            status, answer = self.request("GET", path)
            if status == 404:
                return None  # A missing key is a successful read.
            return self.expect(status, answer, "value")
        if f == "write":
            status, answer = self.request("PUT", path, {"value": value})
            return self.expect(status, answer)
        if f == "cas":
            old, new = value
            status, answer = self.request("POST", path + "/cas", {"old": old, "new": new})
            # A mismatch is an observation: return False instead of raising Fail.
            return self.expect(status, answer, "swapped")
        # Ends the run: a client that cannot do its work says nothing about the system.
        sys.exit(f"NAME-client.py does no operation {f}: write it in `operate`")

    def expect(self, status, answer, field=None):
        """Returns a field of a successful answer. Any other answer leaves the outcome unknown."""
        # If some answers of your server promise that nothing was done, and never will be:
        # if status == 503: raise Fail(f"answer {status}")
        if status != 200 or not isinstance(answer, dict) or (field and field not in answer):
            raise Info(f"answer {status}: {answer}")
        return answer[field] if field else None

    def request(self, method, path, body=None):
        """Sends one request, once, on a connection of its own: no late answer is taken for another's."""
        host, port = self.node["address"].rsplit(":", 1)
        connection = http.client.HTTPConnection(host, int(port), timeout=self.timeout_s)
        try:
            connection.connect()
        except OSError as error:
            raise Fail(f"cannot connect: {error}")  # Nothing was sent.
        try:
            text = None if body is None else json.dumps(body)
            connection.request(method, path, text, {"content-type": "application/json"})
            response = connection.getresponse()
            content = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Info(f"no answer: {error!r}")  # It may have happened, or may yet.
        finally:
            connection.close()
        try:
            return response.status, json.loads(content)
        except ValueError:
            raise Info(f"answer {response.status}: {content[:200]}")


def main():
    route, timeout_ms = None, 0
    for line in sys.stdin:
        asked = json.loads(line)
        if asked["type"] == "close":
            return
        answer = {"type": "ok", "id": asked["id"]}
        if asked["type"] == "open":
            # Sent at the start and after each unknown outcome: drop any connection that you keep.
            route, timeout_ms = route or Route(asked), asked["timeout_ms"]
            answer["can"] = ["node", "probe"]
        else:
            client = Client(route.choose(asked), asked.get("timeout_ms", timeout_ms))
            try:
                if asked["type"] == "probe":
                    answer["value"] = client.probe(asked["ask"])
                else:
                    answer["value"] = client.operate(asked["f"], asked["key"], asked["value"])
            except Fail as fail:
                answer.update(type="fail", error=str(fail))
            except Info as info:
                answer.update(type="info", error=str(info))
            answer["node"] = client.node["name"]
            route.record(client.node, answer["type"] == "ok")
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    main()
