"""The requests that probe access to a gateway: at least one for each operation.

`uncovered_handlers` lists operations without a request, and a test fails if there are any.
"""

import json
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from hashlib import sha256
from io import BytesIO
from typing import Any
from zipfile import ZipFile

from fastapi import FastAPI
from starlette.routing import Match, Route

from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE, GOODS, PHOTO, TELEMETRY
from comity._api.proto import gateway_pb2 as wire
from comity._contracts.proofs.certificate import parse_certificate
from tests.support.access import outsiders
from tests.support.access import story as s
from tests.support.contracts import corridor as c
from tests.support.harnesses.both_gateways import EVIDENCE
from tests.support.harnesses.signed_chain import START_MS
from tests.support.lanes.lane_status import LANE_PHOTO

CALLS = wire.DESCRIPTOR.services_by_name["Gateway"].methods_by_name
COSE = "application/cose"
NOTHING = "0" * 64
# The day of the story in memory. By default the figures are of the present, and would be empty.
DAY = time.strftime("%Y-%m-%d", time.gmtime(START_MS // 1000))
Found = Callable[[Any], set[str]]


@dataclass(frozen=True)
class Question:
    """One HTTP request. `about` distinguishes requests to one operation; `found` extracts the response's items."""

    path: str
    about: str = ""
    method: str = "GET"
    body: bytes = b""
    media_type: str = ""
    found: Found | None = None
    sided: bool = False  # whether the result may depend on the gateway's authority


@dataclass(frozen=True)
class Call:
    """One gRPC request."""

    name: str
    request: Any
    about: str = ""
    found: Found | None = None
    sided: bool = False


def _listed(name: str, key: str) -> Found:
    return lambda body: {str(each[key]) for each in json.loads(body)[name]}


def _events(body: bytes, field: str = "id") -> set[str]:
    lines = (line.removeprefix(b"data: ") for line in body.splitlines() if line.startswith(b"data: "))
    return {json.loads(line)[field] for line in lines}


def _certified(body: bytes) -> set[str]:
    return {statement.sub for _, statement in parse_certificate(body).statements}


def _bundled(body: bytes) -> set[str]:
    with ZipFile(BytesIO(body)) as bundle:
        return {name.partition(".")[0] for name in bundle.namelist() if name != "missing.txt"}


def _numbers(body: bytes) -> set[str]:
    """Return the records found, and the national numbers shown with them."""
    found = json.loads(body)["found"]
    shown = {number for each in found for of in each["identifiers"].get("declarations", ()) for number in of["numbers"]}
    return {each["key"] for each in found} | {f"number {each}" for each in shown}


def _of_everybody() -> Iterator[Question]:
    for path in (
        "/v1/envelope-keys",
        "/v1/map",
        "/v1/reference/unlocode/CNBKT",
        "/v1/reference/hs/100199",
        "/v1/outcomes",
        "/v1/outcomes/0",
        "/v1/schemas/escort.plan",
        "/v1/parameters",
        "/v1/corridor",
        "/v1/formats",
        "/v1/document-kinds",
        "/v1/governance",
        f"/v1/governance/{s.PROPOSAL}",
        "/v1/checkpoint",
        "/log/checkpoint",
        "/log/trust",
        "/v1/further",
        "/log/further/checkpoint",
        "/v1/membership",
        "/v1/status",
        "/healthz",
        "/readyz",
        "/openapi.json",
        "/docs",
        "/docs/page.js",
        "/verify",
        "/verify/",
        "/",
        "/console",
        "/console/",
    ):
        yield Question(path)
    yield Question("/v1/freshness-proofs", "with a true file", "POST", b"", "application/octet-stream")


def _of_records() -> Iterator[Question]:
    for path in ("", "/status-proof", "/notifications", "/goods", "/comparison", "/citations"):
        yield Question(f"/v1/declarations/{s.UCR}{path}")
    for path in ("", "/status-proof", "/events", "/pass", "/pass/code"):
        yield Question(f"/v1/movements/{s.MRN}{path}")
    yield Question("/v1/citations")
    yield Question("/v1/alerts")
    yield Question(f"/v1/movements/{s.WAITING_MRN}", "that waits for a terminal of departure")
    yield Question(f"/v1/movements/{s.MRN}/certificate", found=_certified)
    yield Question(f"/v1/movements/{s.MRN}/certificate", "", "POST", b"\x00", "application/cbor")
    yield Question(f"/v1/participants/{s.DECLARANT}")
    yield Question(f"/v1/firms/{s.DECLARANT}")
    yield Question(f"/v1/participants/{s.DECLARANT}/status-proof")
    for contract, subject in (("declaration", s.UCR), ("escort", s.MRN), ("registry", s.DECLARANT)):
        yield Question(f"/v1/records/{contract}/{subject}", f"of `{contract}`")
        yield Question(f"/v1/view/{contract}/{subject}", f"of `{contract}`")
    yield Question(f"/v1/possible/declaration/{s.UCR}", "of `declaration`")


def _of_official_documents(story: s.AccessStory[Any]) -> Iterator[Question]:
    yield Question(f"/v1/records/document/{s.CERTIFICATE}", "of `document`")
    yield Question("/v1/records/document", "of `document`", found=_listed("records", "key"))
    yield Question(f"/v1/documents/{s.CERTIFICATE}/status-proof")
    yield Question(f"/v1/documents/{s.CERTIFICATE}/files/{sha256(story.original).hexdigest()}", sided=True)
    yield Question(f"/v1/declarations/{s.UCR}/required-documents")
    yield Question(f"/v1/declarations/{s.UCR}/objections")
    yield Question(f"/v1/movements/{s.MRN}/required-documents", found=_listed("kinds", "kind"))
    yield Question(f"/v1/movements/{s.MRN}/obstacles")
    yield Question("/v1/fleet/obstacles")
    yield Question(f"/v1/declarations/{s.UCR}/summary")
    yield Question("/v1/document-checks", "", "POST", b"{}", "application/json")


def _of_lists() -> Iterator[Question]:
    yield Question("/v1/declarations", found=_listed("declarations", "ucr"))
    yield Question("/v1/movements", found=_listed("movements", "mrn"))
    yield Question("/v1/participants", found=_listed("participants", "id"))
    for contract in ("escort", "governance"):
        yield Question(f"/v1/work?contract={contract}", f"of `{contract}`", found=_listed("work", "key"))
    yield Question("/v1/records/escort", "of `escort`", found=_listed("records", "key"))
    yield Question("/v1/counts")
    yield Question("/v1/counts/declaration")
    yield Question(f"/v1/lookup?q={s.MRN[-6:]}", "by a part of an MRN", found=_listed("found", "key"))
    yield Question("/v1/possible/escort", "of what may be begun", found=_listed("possible", "kind"))
    yield Question(f"/v1/lookup?ucr={s.UCR}", "by a UCR", found=_numbers)
    yield Question(f"/v1/lookup?number={c.make_kz_number(1)}", "by a national number", found=_numbers)
    yield Question("/v1/events", found=_events)
    yield Question("/v1/events?kind=escort.ended", "of ended trips", found=_events)
    # One such event may stand for several entries, so its id depends on how the log was paged.
    yield Question("/v1/events?kind=escort.verdict", "of verdicts", found=lambda body: _events(body, "mrn"))
    yield Question(f"/v1/events?kind=escort.ended&subject={s.MRN}", "of one trip's end", found=_events)
    of_truck = "vehicle=bkt-0002&from_ms=1"
    yield Question(f"/v1/movements?{of_truck}", "by a plate", found=_listed("movements", "mrn"))
    yield Question(f"/v1/trips?{of_truck}", "by a plate", found=_listed("trips", "mrn"))
    yield Question(f"/v1/certificates?{of_truck}", "by a plate", found=_bundled)
    yield Question(f"/v1/lookup?{of_truck}", "by a plate", found=_listed("found", "key"))
    yield Question("/v1/movements?from_ms=1", "of a period", found=_listed("movements", "mrn"))
    yield Question("/v1/statistics/now")
    yield Question("/v1/statistics/dwell")
    yield Question("/v1/statistics/dwell/passages?interval=border")
    yield Question(f"/v1/statistics/trade?from={DAY[:7]}&to={DAY[:7]}")
    yield Question(f"/v1/statistics/traffic?from={DAY}&to={DAY}")
    yield Question("/v1/statistics/mirror")
    yield Question("/v1/statistics/posts")
    yield Question("/v1/statistics/wait")
    yield Question(f"/v1/statistics/traffic/crossings?from={DAY}&to={DAY}")
    yield Question("/v1/statistics/vehicles")
    yield Question("/v1/fleet", found=_listed("trips", "mrn"))
    yield Question("/v1/trips", found=_listed("trips", "mrn"))
    yield Question(f"/v1/trips?ucr={s.UCR}", "of a declaration", found=_listed("trips", "mrn"))
    yield Question(f"/v1/verdicts?mrn={s.MRN}", found=lambda body: set(json.loads(body)["verdicts"]))
    yield Question("/v1/certificates", found=_bundled)


def _of_statements(story: s.AccessStory[Any]) -> Iterator[Question]:
    for kind, subject in (("declaration.lodge", s.UCR), ("escort.control", s.MRN)):
        statement = story.last(kind, subject).id_hex
        for what in ("", "/proof", "/receipt"):
            yield Question(f"/v1/statements/{statement}{what}", f"of `{kind}`")
    yield Question(f"/v1/statements/{story.last('registry.succeed', s.DECLARANT).id_hex}", "of `registry.succeed`")
    yield Question(f"/v1/recalls/{story.last('registry.note', s.DECLARANT).id_hex}")


def _of_the_log() -> Iterator[Question]:
    yield Question("/log/tile/0/000.p/5", "of hashes")
    yield Question("/log/tile/entries/000.p/5", "of entries")
    yield Question("/v1/entries")
    yield Question(f"/v1/reliance?signer={s.DECLARANT}")
    yield Question("/v1/fleet/recalled")
    yield Question("/v1/archive")
    yield Question("/v1/state")
    yield Question("/v1/states/states")
    yield Question("/v1/evidence")
    yield Question(f"/v1/evidence/{EVIDENCE.id}")


def _of_attachments(story: s.AccessStory[Any]) -> Iterator[Question]:
    track = story.last("escort.position", s.MRN).id_hex
    lodged = story.last("declaration.lodge", s.UCR).id_hex
    for what, data, statement in (
        ("of an envelope", story.envelope, lodged),
        ("of a goods list", story.goods, lodged),
        ("of a sealed document", story.document, story.last("declaration.attach", s.UCR).id_hex),
        ("of telemetry", s.TRACK, track),
    ):
        path = f"/v1/attachments/{sha256(data).hexdigest()}"
        yield Question(path, what, sided=True)
        yield Question(f"{path}?statement={statement}", what, sided=True)
    yield Question(f"{path}?statement={statement}", what, "HEAD")
    yield Question(f"/v1/attachments?about={s.UCR}")
    yield Question("/v1/deletions")
    yield Question("/v1/wanted-attachments")
    yield Question(f"/v1/declarations/{s.UCR}/documents", sided=True)
    yield Question(f"/v1/declarations/{s.UCR}/documents/{sha256(story.document).hexdigest()}", sided=True)
    yield Question(f"/v1/declarations/{s.UCR}/content", sided=True)
    yield Question(f"/v1/declarations/{s.UCR}/draft?format=eaeu-r055", sided=True)
    yield Question("/v1/openings", sided=True)
    yield Question("/v1/erasures")
    yield Question(f"/v1/erasures/plan?about={s.UCR}")
    yield Question("/v1/holds")


def _of_writers(story: s.AccessStory[Any]) -> Iterator[Question]:
    """Return the requests that upload or delete something. None of them changes any state."""
    yield Question("/v1/statements", "", "POST", story.last("escort.accept", s.MRN).raw, COSE)
    trial = {"statements": [{"kind": "escort.start", "subject": s.MRN, "payload": {}}]}
    yield Question("/v1/trials", "", "POST", json.dumps(trial).encode(), "application/json")
    yield Question("/v1/membership", "", "POST", b"good", "text/plain")
    yield Question("/v1/enrolments", "", "POST", b"{}", "application/json")
    yield Question("/v1/enrolments", sided=True)
    yield Question(f"/v1/enrolments/{NOTHING}", "", "DELETE", sided=True)
    yield Question("/v1/terminal-gaps")
    yield Question("/v1/underived")
    yield Question(f"/v1/lanes/holds/lift?movement={s.MRN}", sided=True)
    yield Question("/v1/lanes/holds/review?unreviewed_ms=1", "", "POST", sided=True)
    yield Question("/v1/erasures", "", "POST", b"no request", COSE)
    yield Question("/v1/erasures/carry-out", "", "POST", b'{"statements": [""]}', "application/json", sided=True)
    yield Question("/v1/holds", "", "POST", b"no hold", COSE, sided=True)
    need = b'{"since_ms": 1, "why": "incomplete"}'
    yield Question("/v1/gates/2", "", "PUT", need, "application/json", sided=True)
    yield Question("/v1/gates/2", "", "DELETE", sided=True)
    yield Question("/v1/gates", sided=True)
    yield Question("/v1/routine", "", "PUT", b"{}", "application/json", sided=True)
    yield Question("/v1/lanes/status", "", "PUT", b"{}", "application/json", sided=True)
    yield Question("/v1/lanes/status", sided=True)
    yield Question("/v1/lanes/holds", sided=True)
    yield Question("/v1/lanes/orders", "", "POST", b"{}", "application/json", sided=True)
    yield Question(f"/v1/lanes/photos/{'0' * 64}", "", "PUT", b"no photo", "image/jpeg", sided=True)
    yield Question(f"/v1/lanes/photos/{LANE_PHOTO}")
    yield Question(f"/v1/movements/{s.MRN}/instructions", sided=True)
    yield Question(f"/v1/movements/{s.MRN}/hold", "", "PUT", b"{}", "application/json", sided=True)
    yield Question("/v1/lanes/trucks")
    yield Question("/v1/lanes/plates")
    yield Question(f"/v1/lanes/keys/{s.GATE}")
    yield Question("/v1/import", "", "POST", b"<a/>", "application/xml")
    profile = b'format = "eaeu-r055"\n[importer]\nname = "A"'
    yield Question(
        f"/v1/declarations/{s.UCR}/draft?format=eaeu-r055", "", "POST", profile, "application/toml", sided=True
    )
    yield Question(f"/v1/declarations/{s.UCR}/profile", "", "POST", b"{}", "application/json", sided=True)
    yield Question("/v1/seal/declaration", "", "POST", b"{}", "application/json")
    yield Question(f"/v1/seal/document?subject={s.UCR}&name=empty.pdf", "", "POST", b"", "application/pdf")
    yield Question("/v1/tare-lists", "", "POST", b"plate,tare\n", "text/csv", sided=True)
    yield Question(f"/v1/movements/{s.MRN}/attested-tare")
    yield Question("/v1/enrolment-lists", "", "POST", b"id,key\n", "text/csv", sided=True)
    files = ((ENVELOPE, story.envelope), (GOODS, story.goods), (DOCUMENT, story.document))
    for kind, data in (*files, (TELEMETRY, s.TRACK), (PHOTO, s.PICTURE)):
        path = f"/v1/attachments/{sha256(data).hexdigest()}"
        yield Question(path, f"of kind `{kind.name}`", "PUT", data, kind.media_type)
    yield Question(f"{path}/parts?size_bytes={len(data)}", "", "PUT", data, kind.media_type)
    yield Question(f"/v1/wanted-attachments/{NOTHING}?size_bytes=1", "", "PUT", b"x", "application/octet-stream")
    yield Question(f"/v1/attachments/{NOTHING}?absent=true", "", "DELETE", sided=True)


def questions(story: s.AccessStory[Any]) -> tuple[Question, ...]:
    return (
        *_of_everybody(),
        *_of_records(),
        *_of_official_documents(story),
        *_of_lists(),
        *_of_statements(story),
        *_of_attachments(story),
        *_of_the_log(),
        *_of_writers(story),
    )


def questions_of_outsiders(story: s.AccessStory[Any]) -> Iterator[Question]:
    """Yield the requests about what `outsiders.extend` has added to the story."""
    mrn, about = outsiders.HELD_MRN, "of the held truck"
    for path in ("", "/status-proof", "/events", "/obstacles", "/certificate"):
        yield Question(f"/v1/movements/{mrn}{path}", about)
    yield Question(f"/v1/movements/{mrn}/pass?form=3", about)
    yield Question(f"/v1/view/escort/{mrn}", about)
    yield Question(f"/v1/statements/{story.last('escort.note', mrn).id_hex}", about)
    yield Question(f"/v1/lookup?vehicle={outsiders.HELD_PLATE}", about, found=_listed("found", "key"))
    for data, kind in ((outsiders.LATER_TRACK, "escort.position"), (outsiders.YARD_PHOTO, "escort.read")):
        yield Question(f"/v1/attachments/{sha256(data).hexdigest()}?statement={story.last(kind, mrn).id_hex}", about)
    yield Question("/v1/view/trip/OUTSIDER-1", "of a request for another firm's goods")
    recall = story.last("registry.note", s.GATE).id_hex
    yield Question(f"/v1/recalls/{recall}", "of a customs lane")
    yield Question(f"/v1/attachments/{sha256(outsiders.RECALLED).hexdigest()}?statement={recall}", "of a recall's list")
    report = json.dumps(outsiders.prying_report()).encode()
    yield Question("/v1/lanes/status", "that claims the held truck", "PUT", report, "application/json")


def calls(story: s.AccessStory[Any]) -> tuple[Call, ...]:
    accepted = story.last("escort.accept", s.MRN)
    lodged = story.last("declaration.lodge", s.UCR)
    return (
        Call("Submit", [wire.SubmitRequest(statements=[accepted.raw])]),
        Call("GetLedger", wire.LedgerRequest()),
        Call("GetStatus", wire.StatusRequest(id=lodged.id), "of `declaration.lodge`"),
        Call("GetStatus", wire.StatusRequest(id=accepted.id), "of `escort.accept`"),
        Call("Events", wire.EventsRequest(), found=lambda written: {each.id.hex() for each in written}),
    )


def served(app: FastAPI) -> list[Route]:
    """Return every route of a gateway, in matching order."""
    return [route for route in app.routes if isinstance(route, Route)]


def route_of(routes: Iterable[Route], question: Question) -> Route:
    """Return the route that handles a request."""
    scope = {"type": "http", "method": question.method, "path": question.path.partition("?")[0], "root_path": ""}
    return next(route for route in routes if route.matches(scope)[0] is Match.FULL)


def uncovered_handlers(routes: Iterable[Route], asked: Iterable[Question | Call]) -> list[str]:
    """Return the handlers that no request covers. Handlers are compared, because HEAD often shares GET's."""
    questions = [each for each in asked if isinstance(each, Question)]
    answering = {route_of(routes, question).endpoint for question in questions}
    missing = [f"{sorted(route.methods or ())} {route.path}" for route in routes if route.endpoint not in answering]
    called = {each.name for each in asked if isinstance(each, Call)}
    return missing + [f"gRPC {name}" for name in CALLS if name not in called]
