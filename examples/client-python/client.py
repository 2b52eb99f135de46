#!/usr/bin/env python3
"""A client of a key-value server over HTTP, for Whitewater: JSON lines on standard input and output.

    GET  /kv/KEY                              -> {"value": TEXT or null}
    PUT  /kv/KEY      {"value": TEXT}         -> {}
    POST /kv/KEY/cas  {"old": TEXT or null, "new": TEXT} -> {"swapped": BOOL}

It needs only the standard library. To try it, run it and type these lines:
{"type":"open","id":1,"client":0,"process":0,"workload":"register","timeout_ms":1000,
 "nodes":[{"name":"n1","address":"127.0.0.1:8080"}]}   (on one line)
{"type":"invoke","id":2,"f":"read","key":"a","value":null}
"""

import http.client
import json
import sys
import urllib.parse


class Fail(Exception):
    """The operation did not and never will take effect."""


class Info(Exception):
    """The operation's outcome is unknown."""


class Client:
    def __init__(self, opened):
        nodes = opened["nodes"]
        # Clients spread over the nodes, and each stays with its own.
        self.node = nodes[opened["client"] % len(nodes)]
        self.timeout_s = opened["timeout_ms"] / 1000

    def request(self, method, path, body=None):
        """Sends a request once. It uses a new connection, so a late response cannot be mistaken for
        another."""
        host, port = self.node["address"].rsplit(":", 1)
        connection = http.client.HTTPConnection(host.strip("[]"), int(port), timeout=self.timeout_s)
        try:
            try:
                connection.connect()
            except OSError as error:
                # The connection failed, so nothing was sent.
                raise Fail(f"cannot connect: {error}")
            try:
                text = None if body is None else json.dumps(body)
                connection.request(method, path, text, {"content-type": "application/json"})
                response = connection.getresponse()
                content = response.read()
            except (OSError, http.client.HTTPException) as error:
                # The request may have been sent, so it may take effect now or later.
                raise Info(f"no answer: {error!r}")
            try:
                answer = json.loads(content)
            except ValueError:
                answer = content[:200]
            if response.status == 200 and isinstance(answer, dict):
                return answer
            # A missing key is an observation: it is how lost data looks.
            if response.status == 404 and method == "GET":
                return {"value": None}
            # Only the server knows whether an error is definite. This one reports it.
            if isinstance(answer, dict) and answer.get("definite") is True:
                raise Fail(str(answer.get("error")))
            raise Info(f"answer {response.status}: {answer}")
        finally:
            connection.close()

    def invoke(self, f, key, value):
        path = "/kv/" + urllib.parse.quote(key, safe="")
        if f == "read":
            text = self.request("GET", path)["value"]
            return None if text is None else int(text)
        if f == "write":
            self.request("PUT", path, {"value": str(value)})
            return None
        if f == "cas":
            old, new = value
            old = None if old is None else str(old)
            # A mismatch is an observation, not a failure.
            return self.request("POST", path + "/cas", {"old": old, "new": str(new)})["swapped"]
        raise Fail(f"there is no operation {f}")


def main():
    client = None
    for line in sys.stdin:
        asked = json.loads(line)
        if asked["type"] == "close":
            return
        answer = {"type": "ok", "id": asked["id"]}
        if asked["type"] == "open":
            client = Client(asked)
        else:
            try:
                answer["value"] = client.invoke(asked["f"], asked["key"], asked["value"])
            except Fail as fail:
                answer.update(type="fail", error=str(fail))
            except Info as info:
                answer.update(type="info", error=str(info))
            answer["node"] = client.node["name"]
        # Answer each input line with one line, unbuffered.
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    main()
