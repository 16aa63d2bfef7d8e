"""A national system that decides on three versions of a declaration, over links that repeat, reorder and re-encode."""

import json
import random
from collections import Counter
from dataclasses import dataclass

from tests.api.connect.inputs.office_support import TRANSPORTS, Killed, export_file, reference

VERSIONS = 3
_EVENTS = {"C": "control", "RESULT": "control_result", "AMENDED": "accept_amendment", "RELEASE": "release"}


@dataclass(frozen=True)
class Sent:
    """It is about `version`, which it names by number or `by_reference`. `carrier` says where its id travels."""

    id: str
    code: str
    version: int
    carrier: str = "body"
    by_reference: bool = True

    def encoded(self, rng, attempt):
        """Return the body, the transport, its id and the headers. Each attempt looks different."""
        transport, own_id = rng.choice(TRANSPORTS), f"{self.id}.{attempt}"
        if self.code == "FILE":
            return _saved_again(export_file(self.version).decode(), rng, attempt), transport, own_id, {}
        members = {"result": self.code, "document": reference(self.version)}
        if not self.by_reference:
            members |= {"document": reference(1), "version": self.version}
        if self.carrier == "transport":  # the first attempts of two such messages may have equal bytes
            counter = {"attempt": attempt} if attempt else {}
            return json.dumps(members | counter).encode(), rng.choice(TRANSPORTS[1:]), self.id, {}
        members["attempt"] = attempt
        if self.carrier == "event" and transport != "folder" and rng.random() < 0.5:
            return json.dumps(members).encode(), transport, own_id, {"ce-source": "customs", "ce-id": self.id}
        if self.carrier == "event":
            members = {"specversion": "1.0", "source": "customs", "id": self.id, "time": attempt, "data": members}
        else:
            members["serial"] = self.id
        if self.carrier == "body" and rng.random() < 0.5:
            elements = "".join(f"\n<{name}>{value}</{name}>" for name, value in members.items())
            text = f'<?xml version="1.0" encoding="UTF-8"?><Decision>{elements}</Decision>'
        else:
            text = json.dumps(dict(rng.sample(list(members.items()), len(members))), indent=1)
        return _saved_again(text, rng, attempt), transport, own_id, {}


def _saved_again(text, rng, attempt):
    if attempt and rng.random() < 0.3 and text.startswith("<"):
        return text.replace('encoding="UTF-8"', 'encoding="UTF-16"').encode("utf-16")
    return text.replace("\n", "\r\n" if attempt % 2 else "\n").encode(rng.choice(("utf-8", "utf-8-sig")))


def _story(rng):
    found = []

    def add(code, version, carrier=None):
        carrier = carrier or rng.choice(("body", "event", "transport"))
        by_reference = code == "AMENDED" or carrier == "transport" or rng.random() < 0.5
        found.append(Sent(f"m{len(found)}", code, version, carrier, by_reference))

    for version in range(1, VERSIONS + 1):
        if version > 1:
            add("FILE", version)
            add("AMENDED", version)
        for carrier in rng.choice(([None], ["transport", "transport"])):
            add("C", version, carrier)
            add("RESULT", version, carrier)
        if version == VERSIONS or rng.random() < 0.3:
            add("RELEASE", version)
    return found


def _officer_steps_in(ledger):
    """Undo or answer the last decision, so that a repeat of it would be accepted."""
    if ledger.record.status == "under_control":
        ledger.says("control_result", result="satisfactory")
    elif ledger.record.status == "released":
        ledger.says("reopen", reason="released by mistake")


def play(office, seed, disorder):
    """Send the story, in which messages move by up to `disorder` places. Return it with those that ended as dead."""
    rng, ledger = random.Random(seed), office.ledger
    office.accepted()
    story, first = _story(rng), len(ledger.effects)
    plan = [(place + rng.uniform(0, disorder), 0, each) for place, each in enumerate(story)]
    for place, _, each in [*plan, (0, 0, Sent("first", "FILE", 1))]:
        plan += [(place + rng.uniform(0.1, 8), attempt, each) for attempt in range(1, rng.randint(1, 3))]

    def interrupt():
        if rng.random() < 0.1:
            raise Killed

    office.interrupt = interrupt
    for _, attempt, each in sorted(plan, key=lambda step: step[0]):
        office.deliver(*each.encoded(rng, attempt))
        if not disorder or rng.random() < 0.7:
            office.work()
            if (disorder and rng.random() < 0.3) or ledger.record.status == "released":
                _officer_steps_in(ledger)
    office.work()
    office.give_up()
    assert not office.waiting
    assert all(office.dead.values())
    dead = {name.partition(".")[0] for name in office.dead}
    _check(story, dead, ledger.effects[first:], office)
    return story, dead


def _check(story, dead, effects, office):
    """The model: a message has one effect, on its version. Only a dead letter may have none."""
    expected, certain = Counter(), Counter()
    for each in story:
        before = each.version - (each.code in ("FILE", "AMENDED"))
        key = _EVENTS.get(each.code, "request_amendment"), before
        expected[key] += 1
        certain[key] += each.id not in dead
    found = Counter((each.event, each.version) for each in effects)
    assert not found - expected, "decided twice, or on another version"
    assert not certain - found, "lost without a dead letter"
    assert not any(reason.startswith(("conflict", "the connector failed")) for reason in office.dead.values()), (
        office.dead
    )
    record = office.ledger.record
    opened = office.judge.planner._exports._opener.open(record.ucr, record.content.payload(), record.content_statement)
    assert opened.content["value"]["amount"] == (9000 + record.version) * 100
