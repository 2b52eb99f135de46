"""What each sentence of a story claims, and what in a history would contradict it.

A sentence is read from its text, as a user would. One that no pattern here understands is rejected.
"""

import json
import re
from dataclasses import dataclass

from history import History, changes_state, kind_of, leads, seen_by, term_of, written_by

SENTENCES = []


class Untrue(Exception):
    pass


def require(condition, problem):
    if not condition:
        raise Untrue(problem)


def sentence(pattern):
    def register(verify):
        SENTENCES.append((re.compile(pattern, re.DOTALL), verify))
        return verify

    return register


@dataclass
class Claim:
    text: str
    at_ns: int
    cited: list
    history: History
    verdict: dict

    def notes(self, *names):
        found = [event for event in self.cited if kind_of(event) == "note" and event["f"] in names]
        require(found, f"it cites no {' or '.join(names)}")
        return found

    def note_of_its_time(self, *names):
        found = [event for event in self.notes(*names) if event["time"] == self.at_ns]
        require(found, "its time is not that of its event")
        return found[-1]


def cited_by(line, history):
    require(line.get("events"), "it cites no event")
    for citation in line["events"]:
        event = history.events.get(citation["index"])
        require(event, "it cites an event that does not exist")
        require(citation["kind"] in ("end", kind_of(event)), "it cites an event of another kind")
    return [history.events[citation["index"]] for citation in line["events"]]


def verify_line(line, history, verdict):
    claim = Claim(line["text"], line["at_ns"], cited_by(line, history), history, verdict)
    require(claim.at_ns <= history.last["time"], "it is later than the history")
    if line["events"][0]["kind"] == "note" and claim.cited[0]["f"] in BY_NOTE:
        return BY_NOTE[claim.cited[0]["f"]](claim)
    for pattern, verify in SENTENCES:
        if found := pattern.fullmatch(claim.text):
            return verify(claim, *found.groups())
    raise Untrue("the verifier does not know this sentence")


def is_time(seconds, time_ns):
    return abs(float(seconds) - time_ns / 1e9) <= 0.51 * 10 ** -len(seconds.partition(".")[2])


def number(digits):
    return None if digits is None else int(digits)


def shows(text, *values):
    """Compares letters and digits only, since stories write EDN. A long text has lost its middle, a value to a hash."""
    whole = " ".join(value if isinstance(value, str) else json.dumps(value, ensure_ascii=False) for value in values)
    kept = re.split("…(?:#[0-9a-f]{6}…)?", text)
    whole, *parts = (re.sub(r"\W", "", part).replace("null", "nil") for part in [whole, *kept])
    return re.fullmatch(".*".join(parts), whole)


# Operations


def operation_of(claim, words):
    require(claim.cited[0]["type"] == "invoke", "it cites no invocation")
    call, answer = claim.history.operations[claim.cited[0]["index"]]
    require(answer is None or answer in claim.cited, "it does not cite the completion")
    words, _, key = words.partition(" on key ")
    require(shows(key, call.get("key", "")), "the key differs")
    argument = call.get("value")
    said = [call["f"]] + ([] if argument is None else [argument])
    if call["f"] == "txn":
        said = ["transaction", call["index"]]
    elif call["f"] == "cas" and len(argument) == 2:
        said = ["cas", argument[0], "to", argument[1]]
    results = [answer.get("value")] if answer and answer["type"] == "ok" else []
    require(shows(words, *said, *results) or "→" not in words and shows(words, *said), "the operation differs")
    return call, answer


@sentence(r"a client sends (.*), and never learns the outcome")
def unanswered(claim, words):
    call, answer = operation_of(claim, words)
    require(answer is None or answer["type"] == "info", "the outcome is known")
    require(claim.at_ns == call["time"], "the time differs")


@sentence(r"(a node|\S+) refuses (.*?)(?: \((.*)\))?(?:: if it took effect all the same, it may explain the answer)?")
def refused(claim, node, words, error):
    _, answer = operation_of(claim, words)
    require(answer and answer["type"] == "fail", "it did not fail")
    require((node, claim.at_ns) == (answer.get("node", "a node"), answer["time"]), "the node or the time differs")
    require(shows(error or "", answer.get("error", "")), "the error differs")


@sentence(
    r"(a node|\S+)(?: \(([^)]*)\))? (?:answers|acknowledges) (.*?)(?:: ([a-z ,']*write[a-z ,']*))?"
    r"(?:; log position (\d+))?(?:; state as of (\d+))?"
)
def answered(claim, node, role, words, comment, position, state):
    call, answer = operation_of(claim, words)
    require(answer and answer["type"] == "ok", "it did not succeed")
    require((node, claim.at_ns) == (answer.get("node", "a node"), answer["time"]), "the node or the time differs")
    require(number(position) in (None, answer.get("position")), "the log position differs")
    require(number(state) in (None, answer.get("as_of")), "the position of the state differs")
    if role:
        verify_role(claim, node, role)
    if comment:
        verify_comment(claim, call, answer, comment)


def verify_role(claim, node, words):
    roles = "leader|follower|not leading|seen to lead|seen to step down"
    found = re.fullmatch(rf"({roles})(?:,| from)?(?: term (\d+))?(.*)", words)
    require(found, "the verifier does not know this role")
    role, term, when = found[1], number(found[2]), found[3].strip(" ats")
    cited, reports = claim.notes("role", "logged"), claim.history.notes("role", "logged", node=node)
    first, last = cited[0], cited[-1]
    raft_groups = {report["value"].get("raft_group") for report in reports} - {None}
    require(len(raft_groups) < 2, "the node has a role in each of several Raft groups")
    require(first in reports and last in reports, "the role is that of another node")
    has_led = role not in ("follower", "not leading")
    require((leads(first), term_of(first)) == (has_led, term), "the node reported another role")
    named = first["value"].get("role") or first["value"].get("event")
    require(role != "follower" or named == "follower", "the node did not call itself a follower")
    require(not when or is_time(when, last["time"]), "the role was seen at another time")
    if role == "seen to lead":
        return
    require(first["time"] <= last["time"] <= claim.at_ns, "the role was not known yet")
    require(leads(last) == (role == "leader"), "the node did not step down")
    for report in reports:
        if last["time"] < report["time"] <= claim.at_ns and leads(report) is not None and not is_outdated(report, last):
            require(leads(report) == leads(last), f"event {report['index']} shows another role")
            require(when or term_of(report) in (None, term), f"event {report['index']} shows another term")
    meanwhile = [event for event in claim.history.nemesis if first["time"] < event["time"] < claim.at_ns]
    require(not any(exit in meanwhile for exit in claim.history.notes("node-exit", node=node)), "the node had exited")
    lapses = [poll for poll in reports if "silent" in poll["value"] and term_of(poll) and poll in meanwhile]
    require(when or not lapses, "the node has since answered without a role")
    kills = [event["value"] for event in meanwhile if event["f"] in ("kill", "power-loss")]
    phases = {(kill["id"], kill["phase"]) for kill in kills if node in kill.get("targets", [])}
    require(not any({(id, "begin"), (id, "heal")} <= phases for id, _ in phases), "the node had been restarted")


def is_outdated(report, known):
    """A log can be read after a poll that is more recent."""
    if report["value"].get("event") == "candidate" and leads(known):
        return (term_of(report) or 0) <= (term_of(known) or 0)
    return report["f"] == "logged" and term_of(report) is not None and term_of(report) < (term_of(known) or 0)


def verify_comment(claim, call, answer, comment):
    """A comment is about "the write", which another line of the story makes or reads."""
    citations = [cited for line in claim.verdict["diagnosis"]["story"] for cited in line["events"]]
    told = [claim.history.operations[cited["index"]] for cited in citations if cited["kind"] == "invocation"]
    told = [(other, end or {}) for other, end in told if other is not call]
    values = [value for other, end in told for value in written_by(other) or seen_by(other, end)]
    seen = seen_by(call, answer)
    if comment == "the write's log position is used again":
        earlier = [end.get("position", -1) for _, end in told if end.get("time", 0) <= call["time"]]
        require(answer.get("position", float("inf")) <= max(earlier, default=-1), "the position is a new one")
    elif comment == "the same leader's later write is still there":
        sources = [(one, end) for one, end in claim.history.acknowledged() if one.get("key") == call.get("key")]
        sources = [(one, end) for one, end in sources if any(value in seen for value in written_by(one))]
        later = [
            one["time"] >= old["time"] for one, end in sources for _, old in told if end["node"] == old.get("node")
        ]
        require(any(later), "it shows no later write of that node")
    elif re.search("has the write|is still there", comment):
        require(any(value in seen for value in values), "the answer has no write of the story")
    else:
        require(re.search("without the write|but not this one", comment), "the verifier does not know this comment")
        require(any(value not in seen for value in values), "the answer lacks no write of the story")
        require("builds on" not in comment or changes_state(call, answer), "it is no update")
        is_final = any(rest["index"] < call["index"] for rest in claim.history.notes("replicas"))
        require("final" not in comment or is_final, "it is no final read")


# Faults

FAULT_NAMES = {"member-change": "removal|demotion", "crash-point": "is armed"}
TEMPORARY = re.compile(r"\.(tmp|temp|new)(/|$)|^\(removed\)$")


@sentence(r"fault (\d+): (.*?)(?:; (\S+) loses (.*))?")
def fault(claim, id, words, loser, loss):
    own = [event for event in claim.history.nemesis if kind_of(event) == "fault" and event["value"]["id"] == int(id)]
    require(all(event in own for event in claim.cited), "it cites another fault")
    phases = {event["value"]["phase"]: event for event in claim.cited}
    require("inject" in phases, "the fault was never injected")
    require(claim.at_ns == own[0]["time"], "the fault began at another time")
    require(re.search(FAULT_NAMES.get(own[0]["f"], own[0]["f"]), words), "the fault is of another type")
    targets = {node for event in own for node in event["value"].get("targets", [])}
    if named := re.search(r" (?:of|on|only) (all nodes|[\w.-]+(?:, (?!until |and |restarted |at )[\w.-]+)*)", words):
        nodes = claim.history.nodes if named[1] == "all nodes" else named[1].split(", ")
        require(set(nodes) <= targets, "the fault hit other nodes")
    if healed := re.search(r"(?:until|restarted by|up to) (\S+) s", words):
        require("heal" in phases and is_time(healed[1], phases["heal"]["time"]), "it was not healed then")
    recorded = json.dumps([event["value"] for event in claim.cited], ensure_ascii=False)
    details = re.findall(r"`([^`]*)`", words) + re.findall(r"\((?:[^()]*, (?=\w+bound\)))?([\w-]+?)(?:bound)?\)", words)
    require(all(detail in recorded for detail in details), "a detail is not in the evidence")
    require("no success" not in words or not own[-1]["value"].get("effective"), "a success was reported")
    if loser:
        verify_loss(claim, loser, loss)


def verify_loss(claim, node, words):
    evidence = [(event["value"].get("evidence") or {}).get(node) for event in claim.cited]
    losses = [found.get("crash") or found for found in evidence if isinstance(found, dict)]
    if words.startswith("some unsynced changes: "):
        reordered = next((loss["reordered"] for loss in losses if "reordered" in loss), None)
        require(reordered, "nothing was reordered")
        return verify_reordering(reordered, words)
    for size, path in re.findall(r"(?:(\d+) bytes of )?`([^`]*)`", words):
        require(not TEMPORARY.search(path), "no node relies on a temporary or removed file")
        if size:
            require(any(dict(loss.get("files", {})).get(path) == int(size) for loss in losses), "other bytes were lost")
        else:
            changes = [change for loss in losses for change in loss.get("names", []) if f" {path} " in f"{change} "]
            require(changes, "that name was not lost")
            require(changes[-1].endswith((f"create {path}", f" to {path}")), "the node itself had dropped that name")


def verify_reordering(reordered, words):
    kept, _, lost = words.rpartition(" reached the disk; ")
    require(bool(kept) == ("kept" in reordered), "no later change was kept")
    for said, facts in (kept, reordered.get("kept")), (lost, [reordered["lost"], reordered["others"]]):
        recorded = json.dumps(facts, ensure_ascii=False)
        require(all(path in recorded for path in re.findall(r"`([^`]*)`", said)), "it was another file")
        numbers = re.findall(r"\d+", re.sub(r"`[^`]*`|,", "", said))
        require(set(numbers) <= set(re.findall(r"\d+", recorded)), "it was another change")
    require("no sync lay" not in lost or not reordered["has_later_sync"], "something was synced")


# What the nodes reported


def reports_of(claim, node, term, raft_group=None):
    reports = [note for note in claim.notes("role", "logged") if raft_group in (None, note["value"].get("raft_group"))]
    return [report for report in reports if (report["value"]["node"], term_of(report)) == (node, number(term))]


@sentence(r"(\S+) is seen to lead(?: term (\d+))?")
def election(claim, node, term):
    wins = [report["time"] for report in reports_of(claim, node, term) if leads(report)]
    require(claim.at_ns in wins, "the node did not say so then")


@sentence(r"2 leaders in term (\d+)(?: of Raft group (\S+))?: (\S+), (\S+)")
def two_leaders(claim, term, raft_group, one, other):
    claim.note_of_its_time("role", "logged")
    leaders = {node for node in (one, other) if any(map(leads, reports_of(claim, node, term, raft_group)))}
    require(len(leaders) == 2, "one led")


@sentence(r"(\S+) forgot its term: it was in term (\d+), and in term (\d+) at (\S+) s")
def forgotten_term(claim, node, old, new, when):
    require(int(old) > int(new) and is_time(when, claim.at_ns), "the term did not go back then")
    require(any(report["time"] < claim.at_ns for report in reports_of(claim, node, old)), "it was never in that term")
    require(claim.note_of_its_time("role") in reports_of(claim, node, new), "it reported another term")


@sentence(r"the terms went back: (\S+) \(term (\d+)\) led at \S+ s, and (\S+) \(term (\d+)\) in the end")
def terms_went_back(claim, first, old, last, new):
    require(int(old) > int(new) and any(map(leads, reports_of(claim, first, old))), "no higher term had that leader")
    final = claim.history.notes("role", node=last)[-1:]
    require(any(leads(poll) and poll in reports_of(claim, last, new) for poll in final), "it did not lead in the end")


@sentence(r"(\S+) voted twice in term (\d+)(?: of Raft group (\S+))?: for (.+) at (\S+) s, and for (.+) at (\S+) s")
def second_vote(claim, node, term, raft_group, one, first, other, second):
    votes = [report for report in reports_of(claim, node, term, raft_group) if report["f"] == "logged"]
    for choice, when in (one, first), (other, second):
        cast = [vote["value"] for vote in votes if is_time(when, vote["time"])]
        require(choice in [vote.get("candidate", f"itself as {vote['event']}") for vote in cast], "no such vote")
    require(one != other, "the votes agree")


@sentence(r"(\S+) (installs|takes|logs the start of) a snapshot(?: transfer)?(?:, the last of (\d+) since (\S+) s)?")
def snapshots(claim, node, verb, count, since):
    event = {"installs": "snapshot_installed", "takes": "snapshot_taken"}.get(verb, "snapshot_begun")
    first_ns, last_ns = claim.cited[0]["time"], claim.note_of_its_time("logged")["time"]
    logged = [note for note in claim.history.notes("logged", node=node) if note["value"]["event"] == event]
    require(claim.cited == [note for note in logged if first_ns <= note["time"] <= last_ns], "it logged other events")
    require(len(claim.cited) == int(count or 1) and (not since or is_time(since, first_ns)), "they are miscounted")


@sentence(r"(\S+) stops reporting a role for good")
def silence(claim, node):
    polls = [poll for poll in claim.history.notes("role", node=node) if poll["time"] >= claim.at_ns]
    require(claim.note_of_its_time("role") in polls, "the poll is that of another node")
    require(all("silent" in poll["value"] for poll in polls), "it answered again")


@sentence(r"(\S+) still does not serve, though no fault is left: (.*)")
def node_down(claim, node, why):
    require(claim.note_of_its_time("nodes")["value"]["problems"].get(node) == why, "the note says otherwise")
    faults = [event for event in claim.history.nemesis if kind_of(event) == "fault" and event["time"] < claim.at_ns]
    require("inject" not in {one["value"]["id"]: one["value"]["phase"] for one in faults}.values(), "a fault is left")


@sentence(
    r"(\S+) (?:reports a second, different state|and (\S+) have reported different states) for log position (\d+)"
)
def digests(claim, one, other, position):
    conflict = claim.notes("digests")[0]["value"]["conflict"]
    first, second = conflict["first"], conflict["second"]
    require((first["node"], second["node"], conflict["position"]) == (one, other or one, int(position)), "others did")
    require(first["digest"] != second["digest"], "the states are equal")
    require(claim.at_ns // 10**6 == max(first["at_ms"], second["at_ms"]), "the time differs")


@sentence(r"no update has succeeded for (\S+) (m?s)")
def outage(claim, length, unit):
    claim.note_of_its_time("outage", "recovery")
    # The length is rounded.
    from_ns = claim.at_ns - ((float(length) - 0.06) * 1e9 if unit == "s" else (float(length) - 2) * 1e6)
    require(from_ns >= 0, "the run is shorter")
    for call, answer in claim.history.acknowledged():
        is_within = from_ns < answer["time"] < claim.at_ns
        require(not (is_within and changes_state(call, answer)), f"operation {call['index']} succeeded")


@sentence(r"updates succeeded again, but no read has for \S+ m?s")
def unread(claim):
    require(claim.note_of_its_time("read-back")["value"]["answers"] == 0, "a read was answered")


@sentence(r"the cluster did not form after faults in its first start: (.*)")
def unformed(claim, why):
    require(claim.note_of_its_time("unformed")["value"]["why"] == why, "the note says otherwise")
    require(not claim.history.acknowledged(), "it served")


@sentence(r"on the crash images of (.*), no update succeeded in (\d+) ms")
def unserved(claim, nodes, waited):
    note = claim.note_of_its_time("unserved")["value"]
    require(note["nodes"] == nodes.split(", ") and note["waited_ms"] == int(waited), "the note says otherwise")


@sentence(r"(\S+) never joined the cluster again, although the cluster served and was asked for (\d+) ms(?:: .*)?")
def unjoined(claim, node, waited):
    note = claim.note_of_its_time("unjoined")["value"]
    require(node in note["nodes"] and note["waited_ms"] == int(waited), "the note says otherwise")


@sentence(
    r"(?:.*: )?(\S+) stays behind in an idle cluster: after (\d+) ms without a fault or an operation, "
    r"it was still at (\d+), and its leader (\S+) at (\d+)"
)
def idle_follower(claim, node, waited, position, leader, goal):
    lag = claim.note_of_its_time("idle")["value"]["lag"]
    said = (int(position), leader, int(goal))
    require((lag["behind"].get(node), lag["leader"], lag["position"]) == said, "the note says otherwise")
    from_ns = claim.at_ns - int(waited) * 10**6
    require(not any(from_ns < call["time"] < claim.at_ns for call, _ in claim.history.acknowledged()), "it was busy")


@sentence(r"(\S+) exceeded the bound of (\d+|.+B) on (.+) at (\S+) s, and reached (\d+|.+B)")
def excess(claim, node, bound, measure, when, peak):
    usage = claim.notes("usage")[-1]["value"]
    series = next(it for it in usage["series"] if (it["node"], it["measure"]) == (node, measure))
    highs = [(at_ms, point[1]) for at_ms, point in zip(usage["times_ms"], series["points"], strict=True) if point]
    first_ms = next((at_ms for at_ms, high in highs if high > series["bound"]), None)
    require(first_ms is not None and first_ms * 10**6 == claim.at_ns, "it was first above its bound at another time")
    require(is_time(when, claim.at_ns), "it names another time")
    # Sizes are rounded.
    counts = (str(series["bound"]), str(max(high for _, high in highs)))
    require(bound.endswith("B") or (bound, peak) == counts, "the note says otherwise")


@sentence(
    r"(\S+) deposed a healthy leader: it began term (\d+) at (\S+) s, although (\S+) \(term (\d+)\) had taken updates "
    r"without a pause since \S+ s; the next leader was (\S+) \(term (\d+)\)"
)
def deposal(claim, node, term, when, leader, old, successor, new):
    require(claim.note_of_its_time("role", "logged") in reports_of(claim, node, term), "it was in another term")
    require(is_time(when, claim.at_ns) and int(old) + 1 == int(term) < int(new), "the terms do not follow each other")
    wins = [note for note in claim.history.notes("role", "logged") if leads(note)]
    leaders = {(note["value"]["node"], term_of(note)) for note in wins}
    require({(leader, int(old)), (successor, int(new))} <= leaders, "others led")
    require(all(term_of(note) != int(term) for note in wins), "the term had a leader")


@sentence(
    r"([a-z -]+): after fault (\d+), the wait from (\S+) s took (?:more than )?(\d+) ms, and `(\w+)` allows (\d+)"
)
def long_wait(claim, what, fault, start, took, field, limit):
    require(claim.cited[0]["value"]["id"] == int(fault), "it cites another fault")
    require(claim.history.notes("timed")[-1]["value"]["limits"][field] == int(limit), "the limit is another")
    # The time is rounded to 10 ms.
    from_ns = float(start) * 1e9 + 5e6
    require(int(limit) - 10 < (claim.at_ns - from_ns) / 1e6 <= int(took) + 1, "the wait had another length")
    if not what.startswith("catch-up"):
        updates = [(call, answer) for call, answer in claim.history.acknowledged() if changes_state(call, answer)]
        is_served = any(from_ns < call["time"] and answer["time"] < claim.at_ns for call, answer in updates)
        require(not is_served, "an update succeeded in that time")


@sentence(r'"(.*)" failed in (\S+) at (\S+) s(?: \((.*)\))?')
def failed_assertion(claim, message, who, when, place):
    note = claim.note_of_its_time("failed-assertion")["value"]
    require((note["message"], note["who"], note["place"]) == (message, who, place or ""), "another one failed")
    require(is_time(when, claim.at_ns), "the time differs")


@sentence(r"the test (.+) ended with exit status (\d+) at (\S+) s")
def failed_test(claim, name, status, when):
    note = claim.note_of_its_time("test-ended")["value"]
    require((note["name"], note["end"]["failed"]["status"]) == (name, int(status)), "it ended otherwise")
    require(is_time(when, claim.at_ns), "the time differs")


@sentence(r"by the end of the run, a log has (.*)")
def logged_failure(claim, text):
    lines = claim.notes("log-failures")[-1]["value"]["lines"]
    require(any(line["text"] == text and "under" not in line for line in lines), "no such line is unexcused")


@sentence(r"the run ends: (.*)")
def ending(claim, text):
    """It repeats the result of a check, for which that check's own tests answer."""
    require(claim.cited == [claim.history.last], "the run went on")
    failed = [check for check in claim.verdict["checks"] if check["verdict"] == "invalid"]
    require(json.dumps(text) in json.dumps(failed), "no check says so")


def traced(claim):
    evidence = claim.cited[0]["value"]["violation"]["evidence"]
    steps = [step for step in evidence if (step.get("time_ns") or 0) == claim.at_ns]
    texts = [step["text"] + (f" [{step['location']}]" if step.get("location") else "") for step in steps]
    require(claim.text in texts, "the broken rule rests on no such step")


def exited(claim):
    first = claim.cited[0]
    at_ns = first["time"] if first["f"] == "node-exit" else first["value"]["at_ms"] * 10**6
    require(claim.at_ns == at_ns, "the time differs")
    if first["value"].get("text", "").startswith(claim.text) or claim.text == first["value"].get("summary"):
        return
    found = re.fullmatch(r"(\S+) (crashed:|reported) (.*)", claim.text, re.DOTALL)
    require(found and found[1] == first["value"]["node"], "it is not what happened to that node")
    require(found[2] == "reported" or first["f"] == "node-exit", "the node did not exit")
    crashes = [note["value"]["crash"] for note in claim.cited if "crash" in note["value"]]
    reports = [crash["message"] + (f", at {crash['frame']}" if "frame" in crash else "") for crash in crashes]
    require(found[3] in reports, "it reported something else")


def compared(claim):
    claim.note_of_its_time("replicas")
    digests, positions = {}, {}
    for note in claim.notes("replicas"):
        digests.update(note["value"].get("digests", {}))
        positions.update(note["value"].get("positions", {}))
    require(set(re.findall(r"\bn\d+\b", claim.text)) <= set(claim.history.nodes), "there is no such node")
    if found := re.search(r"state of ([\w-]+).*? differs from that of ([\w-]+)(?: at position (\d+))?", claim.text):
        one, other, position = found.groups()
        require(digests.get(one) != digests.get(other), "the states are equal")
        require(not position or positions.get(one) == positions.get(other) == int(position), "the positions differ")
    elif "behind and stuck" in claim.text:
        places = [
            place for place in re.findall(r"([\w-]+) at (?:position )?(\d+)", claim.text) if place[0] in positions
        ]
        require(all(positions[node] == int(place) for node, place in places), "a position differs")
        require(len({place for _, place in places}) > 1, "no node is behind")
    else:
        answers = [event for event in claim.cited if event["type"] == "ok" and event["node"] in claim.text]
        # The update that a node lacks may be cited too.
        reads = sorted(answers, key=lambda event: event["index"])[-2:]
        require(len(reads) == 2 and reads[0].get("value") != reads[1].get("value"), "no two final reads differ")


# Sentences of a free form, which the note that they cite identifies.
BY_NOTE = {"broken-rule": traced, "node-exit": exited, "logged-crash": exited, "replicas": compared}


def verify_quote(line, history):
    found = re.fullmatch(r"(.+?):(\d+)(?:, the first of (\d+) like it)?: (.*)", line["text"], re.DOTALL)
    require(found, "the verifier does not know this quote")
    log, place, count, text = found[1], int(found[2]), int(found[3] or 1), found[4]
    said = {"log": log, "line": place, "count": count, "text": text, "at_ms": line["at_ns"] // 10**6}
    require(any(said.items() <= error.items() for error in cited_by(line, history)[0]["value"]), "it was not noted")
    file = history.run / "nodes" / log
    # A system may rotate its own files, and a long stream loses its middle.
    if file.name in ("stdout.log", "stderr.log") and file.is_file():
        logged = re.sub(r"\x1b\[[\d;]*m", "", file.read_bytes().decode(errors="replace"))
        original = "".join(logged.split("\n")[place - 1 : place])
        # Stars hide a secret.
        is_there = all(part in original for part in text.split("***"))
        require(is_there or "bytes dropped here]" in logged, "the log has another line there")
