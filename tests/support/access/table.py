"""Builds the access table by sending every request as every participant to both authorities' gateways.

`python -m tests.tools.generated --write` writes it into docs/reference/access.md.
"""

import base64
import json
import re
import tempfile
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256
from io import BytesIO
from pathlib import Path
from typing import Any
from zipfile import ZipFile

import grpc

from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE, GOODS, TELEMETRY
from comity._ledger.algorithms import PrivateKey
from tests.support.access import outsiders
from tests.support.access import story as s
from tests.support.access.questions import (
    Call,
    Question,
    calls,
    questions,
    questions_of_outsiders,
    route_of,
    served,
    uncovered_handlers,
)
from tests.support.contracts import tales
from tests.support.harnesses.both_gateways import AUTHORITIES, GatewayProbe, ProbeAnswer, both_gateways
from tests.support.lanes.lane_status import JPEG, LANE_PHOTO, status_of

PAGE, NAME = "docs/reference/access.md", "access"
NOBODY = ""
OWN_SIDE, OTHER_SIDE = AUTHORITIES
# The labels in the table and their participants. All participants of one label must get the same result.
READERS: dict[str, tuple[str, ...]] = {
    "nobody": (NOBODY,),
    "another declarant": ("cn/declarant/mill",),
    "another truck": ("kz/truck/t-004",),
    "declarant": (s.DECLARANT,),
    "its successor": (s.SUCCESSOR,),
    "carrier": (s.CARRIER,),
    "carrier named before": (s.CARRIER_BEFORE,),
    "receiver": (s.RECEIVER,),
    "declarant of other goods on the truck": (s.FELLOW,),
    "truck": (s.TRUCK,),
    "truck before it": (s.TRUCK_BEFORE,),
    "electronic seal": (s.ESEAL,),
    "customs lane of departure that took part": (s.GATE,),
    "customs lane of destination that took part": (s.FAR_GATE,),
    "other customs lane of departure": (s.OTHER_GATE,),
    "other customs lane of destination": (s.OTHER_FAR_GATE,),
    "yard that weighed the held truck": (outsiders.OWN_YARD,),
    "other yard of departure": (outsiders.NEAR_YARD,),
    "yard at another post": (outsiders.REMOTE_YARD,),
    "yard of destination": (outsiders.FAR_YARD,),
    "carrier replaced before the start": (outsiders.MISTYPED_CARRIER,),
    "truck replaced before the start": (outsiders.MISTYPED_TRUCK,),
    "former officer who took part": (s.OFFICER_BEFORE,),
    "issuing agency": (s.AGENCY,),
    "other side's agency for that kind": (s.FAR_AGENCY,),
    "agency for other kinds": (s.OTHER_AGENCY,),
    "auditor": ("kz/auditor",),
    "officer": (f"{OWN_SIDE}/officer",),
    "system": (f"{OWN_SIDE}/system",),
    "registrar": (f"{OWN_SIDE}/registrar",),
    "other side's officer": (f"{OTHER_SIDE}/officer",),
    "other side's system": (f"{OTHER_SIDE}/system",),
    "other side's registrar": (f"{OTHER_SIDE}/registrar",),
}
_ALL = tuple(READERS)
_CUSTOMS = _ALL[-6:]
PARTIES = (
    "declarant",
    "its successor",
    "carrier",
    "receiver",
    "declarant of other goods on the truck",
    "truck",
    "truck before it",
    "electronic seal",
    "customs lane of departure that took part",
    "customs lane of destination that took part",
)
_TERMINALS_OF_DEPARTURE = tuple(each for each in _ALL if ("lane" in each or "yard" in each) and "destin" not in each)
# Abbreviations for groups of labels, the largest first.
TOGETHER: dict[str, tuple[str, ...]] = {
    "everybody": _ALL,
    "everybody with a key in force": _ALL[1:],
    "customs of both sides": _CUSTOMS,
    "everybody else with a key in force": _ALL[1:-7],
    "parties of the movement": PARTIES,
    "parties without a part in the declaration": PARTIES[3:],
    "officers and systems of both sides": tuple(each for each in _CUSTOMS if "registrar" not in each),
    "trucks": tuple(each for each in _ALL if each.startswith("truck") or each == "another truck"),
    "terminals": tuple(each for each in _ALL if "lane" in each or "yard" in each),
    "customs lanes": tuple(each for each in _ALL if "lane" in each),
    "terminals of departure": _TERMINALS_OF_DEPARTURE,
    "declarants": (
        "another declarant",
        "declarant",
        "its successor",
        "declarant of other goods on the truck",
        "former officer who took part",
    ),
}
# The states of an officer's key: the officer, and which key signs the token.
KEYS: dict[str, tuple[str, str]] = {
    "suspended": ("kz-kgd/suspended", ""),
    "revoked": ("kz-kgd/revoked", ""),
    "over (`valid_until_ms`)": ("kz-kgd/expired", ""),
    "not yet begun (`valid_from_ms`)": ("kz-kgd/not-yet", ""),
    "replaced, its overlap over": ("kz-kgd/rotated", ""),
    "replaced, in its overlap": ("kz-kgd/rotating", ""),
    "the one that replaced another": ("kz-kgd/rotated", ", the next"),
    "of somebody else": ("kz-kgd/officer", "another's"),
}
REFUSED = (401, 403, 404)
NOT_NOW = 409


@dataclass(frozen=True)
class Line:
    """The result of one request: who got everything, and who got a part."""

    what: str
    whole: frozenset[str]
    part: frozenset[str]
    marked: frozenset[tuple[str, str]] = frozenset()  # each marker, with a label that received it


@dataclass(frozen=True)
class Table:
    lines: tuple[Line, ...]
    keys: Mapping[str, str]
    missing: tuple[str, ...]
    marked: frozenset[tuple[str, str]]


async def found_in(
    gateway: GatewayProbe, question: Question | Call, token: str, markers: set[str] | None = None
) -> frozenset[str] | None:
    """Return the items in the response, which are usually empty, or None if the request was refused.

    Add the markers that it has to `markers`.
    """
    markers = set() if markers is None else markers
    if isinstance(question, Call):
        code, written = await gateway.call(question.name, question.request, token)
        markers.update(_markers_in(b"".join(each.SerializeToString() for each in written)))
        if code is not grpc.StatusCode.OK or _is_unknown(written):
            return None
        return frozenset(question.found(written) if question.found else ())
    if question.path.endswith(LANE_PHOTO):  # it is there only while its lane reports it
        lane_token = gateway.token(s.GATE)
        await gateway.ask(
            "PUT", "/v1/lanes/status", lane_token, json.dumps(status_of(s.MRN)).encode(), "application/json"
        )
        await gateway.ask("PUT", question.path, lane_token, JPEG, "image/jpeg")
    answer: ProbeAnswer = await gateway.ask(question.method, question.path, token, question.body, question.media_type)
    markers.update(_markers_in(answer.body))
    if answer.status in REFUSED:
        return None
    # Write operations are sent an invalid body, so a validation error means that access was granted. So does the
    # refusal of a pass because of the movement's state.
    if answer.status >= 500 or (answer.status >= 400 and answer.status != NOT_NOW and question.method == "GET"):
        raise AssertionError(f"{question.method} {question.path}: {answer.status} {answer.body[:200]!r}")
    return frozenset(question.found(answer.body) if question.found else ())


def _markers_in(body: bytes) -> set[str]:
    """Also look into a ZIP file, and into the statements that JSON has in base64."""
    parts = [body, *(base64.b64decode(text) for text in re.findall(rb'"statement":"(0o[\w+/=]+)"', body))]
    if body.startswith(b"PK"):
        with ZipFile(BytesIO(body)) as bundle:
            parts += map(bundle.read, bundle.namelist())
    return {name for name, marker in outsiders.MARKERS.items() if any(marker in part for part in parts)}


def _is_unknown(written: Sequence[object]) -> bool:
    from comity._api.proto import gateway_pb2 as wire

    return any(isinstance(each, wire.StatementStatus) and each.state == wire.STATE_UNKNOWN for each in written)


def _seen_from(side: str, who: str) -> str:
    """Return the equivalent participant of the other authority."""
    if side == OWN_SIDE or who.partition("/")[0] not in AUTHORITIES or who == s.OFFICER_BEFORE:
        return who
    own, _, name = who.partition("/")
    return f"{OTHER_SIDE if own == OWN_SIDE else OWN_SIDE}/{name}"


async def _line(gateway: GatewayProbe, side: str, question: Question | Call, what: str) -> Line:
    markers: dict[str, set[str]] = defaultdict(set)

    def marked() -> frozenset[tuple[str, str]]:
        return frozenset((marker, name) for name, found in markers.items() for marker in found)

    if question.found is None and await found_in(gateway, question, "", markers["nobody"]) is not None:
        # A token never reduces access: what is public is also served with one.
        return Line(what, frozenset(READERS), frozenset(), marked())

    async def answered(name: str, person: str) -> frozenset[str] | None:
        who = _seen_from(side, person)
        return await found_in(gateway, question, gateway.token(who) if who else "", markers[name])

    got: dict[str, frozenset[str] | None] = {}
    for name, people in READERS.items():
        answers = [await answered(name, person) for person in people]
        some = [answer is not None and (question.found is None or bool(answer)) for answer in answers]
        if len(set(some)) > 1:
            raise AssertionError(f"{what}: {', '.join(people)} get different answers: give each a name of its own")
        got[name] = answers[0]
    everything = frozenset().union(*(answer for answer in got.values() if answer))
    whole = {name for name, answer in got.items() if answer is not None and answer == everything}
    part = {name for name, answer in got.items() if answer and answer != everything}
    if not whole:
        raise AssertionError(f"{what}: nobody was answered, so the question says nothing")
    return Line(what, frozenset(whole), frozenset(part), marked())


def _name_of(question: Question | Call, gateway: GatewayProbe) -> str:
    if isinstance(question, Call):
        name = f"gRPC `{question.name}`"
    else:
        path = route_of(served(gateway.app), question).path_format
        query = question.path.partition("?")[2].partition("=")[0]
        name = f"`{question.method} {path}{f'?{query}' if query in ('about', 'statement') else ''}`"
    return f"{name} {question.about}".strip()


async def leave(gateways: Mapping[str, GatewayProbe], story: s.AccessStory[Any]) -> None:
    """Upload the files that statements name: by their owners at home, and as an officer's copies at the other side."""
    for kind, data, who, statement in (
        (DOCUMENT, story.original, s.AGENCY, story.last("document.issue", s.CERTIFICATE)),
        (ENVELOPE, story.envelope, s.DECLARANT, story.last("declaration.lodge", s.UCR)),
        (GOODS, story.goods, s.DECLARANT, story.last("declaration.lodge", s.UCR)),
        (DOCUMENT, story.document, s.DECLARANT, story.last("declaration.attach", s.UCR)),
        (TELEMETRY, s.TRACK, s.TRUCK_BEFORE, story.last("escort.position", s.MRN)),
    ):
        path = f"/v1/attachments/{sha256(data).hexdigest()}"
        for side, sender, query in ((OWN_SIDE, who, ""), (OTHER_SIDE, f"{OTHER_SIDE}/officer", statement.id_hex)):
            gateway = gateways[side]
            whole = f"{path}?statement={query}" if query else path
            answer = await gateway.ask("PUT", whole, gateway.token(sender), data, kind.media_type)
            if answer.status != 201:
                raise AssertionError((whole, answer))
    await outsiders.leave(gateways[OWN_SIDE], story)


async def _keys(gateway: GatewayProbe, asked: Iterable[Question]) -> dict[str, str]:
    """Return the access that each key state gives, compared with an officer and with an anonymous caller."""
    guarded = [each for each in asked if each.method == "GET" and not each.sided]
    guarded = [each for each in guarded if await found_in(gateway, each, "") is None]

    async def opened(token: str) -> list[bool]:
        return [await found_in(gateway, question, token) is not None for question in guarded]

    officer, nobody = await opened(gateway.token(f"{OWN_SIDE}/officer")), [False] * len(guarded)
    found = {}
    for state, (who, which) in KEYS.items():
        key: PrivateKey = tales.key_of(f"{who}{which}")
        got = await opened(gateway.token(who, key))
        if got not in (officer, nobody):
            raise AssertionError(f"a key that is {state} opens something else than an officer's and than none")
        found[state] = "all that an officer reads" if got == officer else "what everybody reads, and no more"
    return found


async def make_table() -> Table:
    """Send every request as every participant, in this process."""
    story = s.in_memory()
    outsiders.extend(story)
    with tempfile.TemporaryDirectory() as directory:
        async with both_gateways(story, Path(directory)) as gateways:
            await leave(gateways, story)
            return await table_of(gateways, story)


async def table_of(gateways: Mapping[str, GatewayProbe], story: s.AccessStory[Any]) -> Table:
    """Return the results of every request by every participant at both gateways."""
    home, asked = gateways[OWN_SIDE], (*questions(story), *questions_of_outsiders(story))
    lines = []
    marked: set[tuple[str, str]] = set()
    for question in (*asked, *calls(story)):
        what = _name_of(question, home)
        line = await _line(home, OWN_SIDE, question, what)
        lines.append(line)
        marked |= line.marked
        if question.sided:
            elsewhere = "a copy" if "attachments/{sha256}" in what else "at the gateway of destination"
            other = await _line(gateways[OTHER_SIDE], OTHER_SIDE, question, f"{what}, {elsewhere}")
            marked |= other.marked
            if (other.whole, other.part) != (line.whole, line.part):
                lines.append(other)
    missing = uncovered_handlers(served(home.app), (*asked, *calls(story)))
    return Table(tuple(lines), await _keys(home, asked), tuple(missing), frozenset(marked))


def _in_words(names: frozenset[str]) -> str:
    left, words = set(names), []
    for together, members in TOGETHER.items():
        if left.issuperset(members):
            words.append(together)
            left -= set(members)
    return ", ".join([*words, *(name for name in READERS if name in left)])


def rendered(table: Table) -> list[str]:
    """Return the table as lines of Markdown. Operations with the same access share a row."""
    rows: dict[tuple[frozenset[str], frozenset[str]], list[str]] = defaultdict(list)
    for line in table.lines:
        rows[line.whole, line.part].append(line.what)
    text = ["| operation | who is answered | who is shown their own part |", "| --- | --- | --- |"]
    for (whole, part), what in rows.items():
        text.append(f"| {'<br>'.join(what)} | {_in_words(whole)} | {_in_words(part)} |")
    text += [
        "",
        f"Parties of the movement: {', '.join(PARTIES)}.",
        "",
        "| the key of an officer is | it opens |",
        "| --- | --- |",
    ]
    text += [f"| {state} | {opens} |" for state, opens in table.keys.items()]
    return text
