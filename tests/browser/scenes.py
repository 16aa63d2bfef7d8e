"""Puts a running corridor into the situations that officers meet."""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256
from typing import Any
from urllib.parse import quote

from comity._api.client.http import Client, TokenSigner
from comity._api.documents.attachments.documents import Document, seal_document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey, open_envelope, parse_envelope
from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE
from comity._api.documents.attachments.sealing import seal_content, unseal_figures
from comity._contracts.declaration.private_fields import default_sealed_fields
from comity._contracts.official_documents.ids import document_id
from comity._ledger.statement import parse_statement
from comity._nodes.demo.traffic import Trip
from tests.support.contracts.samples import import_figures, lodging, usd, wheat
from tests.support.harnesses.demo_network import CN, KZ, RunningDemo
from tests.support.waiting import wait_until

DECLARANT, GATE = "kz/abai-agro", "kz/bakhty/gate-1"
INVOICE = b"%PDF-1.4\n% an invoice\n"


def address(*parts: str) -> str:
    return "#/" + "/".join(quote(part, safe="") for part in parts)


def say(corridor: RunningDemo, who: str, kind: str, subject: str, payload: dict[str, Any]) -> str:
    """Sign a statement as a participant of the demonstration, and wait until it is final."""
    return corridor.do(corridor.running.traffic.submit(who, CN if who.startswith("cn") else KZ, kind, subject, payload))


@contextmanager
def client_of(corridor: RunningDemo, who: str, authority: str = KZ) -> Iterator[Client]:
    running = corridor.running
    signer = TokenSigner(running.keys[who], participant=who, origin=running.scenario.origin, authority=authority)
    with Client(running.running.url(authority), signer=signer) as client:
        yield client


def wait_for_file(client: Client, sha256: str) -> None:
    wait_until(lambda: client.has_attachment(sha256), "the file at the gateway")


def record_of(corridor: RunningDemo, collection: str, subject: str) -> dict[str, Any]:
    return corridor.do(corridor.running.traffic.record(KZ, collection, subject))


def opened_content(corridor: RunningDemo, ucr: str, statement: str | None = None) -> dict[str, Any]:
    """A declaration's present content, or that of a statement, as Kazakhstan's officers get it."""
    with client_of(corridor, f"{KZ}/officer") as client:
        content: dict[str, Any] = client.open_content(ucr, statement=statement)["content"]
        return content


def lodge_wheat(corridor: RunningDemo, ucr: str, invoice: Document | None = None) -> str:
    """Have a declaration of wheat accepted, so that it waits for release and for recognition.

    With an invoice, its commercial fields are sealed too.
    """
    content = {name: value for name, value in wheat().items() if name != "original"}
    if invoice is not None:
        with client_of(corridor, DECLARANT) as client:
            published = client.envelope_keys()["authorities"]
            keys = {each["authority"]: bytes.fromhex(each["keys"][-1]["public"]) for each in published}
            file = seal_document(ucr, invoice, keys)
            content["documents"][0]["sha256"] = sha256(invoice.data).digest()
            content["attachments"] = [file.sha256]
            sealed = seal_content(ucr, content, default_sealed_fields(content), keys)
            client.put_attachment(DOCUMENT.media_type, file.raw)
            client.put_attachment(ENVELOPE.media_type, sealed.envelope.encode())
        content = sealed.content
    say(corridor, DECLARANT, "declaration.lodge", ucr, lodging(content))
    say(corridor, f"{KZ}/officer", "declaration.register", ucr, {})
    say(corridor, f"{KZ}/officer", "declaration.accept", ucr, {"number": f"57608/011125/{corridor.serial():07}"})
    return ucr


def lodged(corridor: RunningDemo) -> str:
    """Return the reference of a declaration of wheat that customs has not touched yet."""
    ucr, content = (
        f"KZ26-WHEAT-{corridor.serial()}",
        {name: each for name, each in wheat().items() if name != "original"},
    )
    say(corridor, DECLARANT, "declaration.lodge", ucr, lodging(content))
    return ucr


def request_new_price(corridor: RunningDemo, ucr: str) -> None:
    """The declarant of the wheat asks to double the price of its item, and forgets the invoice total."""
    content = {name: value for name, value in wheat().items() if name != "original"}
    content["goods"][0]["value"]["amount"] *= 2
    say(corridor, DECLARANT, "declaration.request_amendment", ucr, {"content": content, "reason": "New contract"})


def issue_certificate(corridor: RunningDemo, number: str) -> str:
    """China issues a certificate of origin, which then waits for Kazakhstan's recognition."""
    subject = document_id("origin", "CN", number)
    goods = [{"hs": "0808", "description": "Apples, fresh", "scientific_name": "Malus domestica"}]
    payload = {"number": number, "partner": KZ, "mass_g": 120_000_000, "goods": goods}
    payload["holders"] = ["cn/junggar-trade"]
    say(corridor, f"{CN}/officer", "document.issue", subject, payload)
    return subject


def halt_lane(corridor: RunningDemo, lane: str, **halt: Any) -> None:
    """Report that a lane needs a person; without `halt`, that it no longer does."""
    with client_of(corridor, GATE) as client:
        client.ask_for_person(lane, {"since_ms": int(time.time() * 1000) - 95_000, **halt} if halt else None)


def declare_import(corridor: RunningDemo, ucr: str) -> str:
    """China links an import declaration with other figures to the wheat."""
    payload = {"number": f"94052025100{corridor.serial():07}", "figures": import_figures("25", value=usd(720_050))}
    say(corridor, f"{CN}/officer", "declaration.declare_import", ucr, payload)
    return ucr


def weighed_short(corridor: RunningDemo) -> str:
    """Return the number of a movement with an open finding about its mass."""
    trip = corridor.trip()
    corridor.on_the_road(trip)
    seals = [{"id": each["id"], "state": "intact"} for each in corridor.record(trip)["seals"]]
    say(corridor, f"{KZ}/officer", "escort.read", trip.mrn, {"seals": seals, "mass_g": trip.mass_g - 900_000})
    return trip.mrn


def request_trip(corridor: RunningDemo, trip: Trip) -> str:
    corridor.do(trip.declare())
    reference = f"KZ26-TRIP-{corridor.serial()}"
    terms = {"departure": KZ, "declarations": [trip.ucr], "vehicle": trip.truck.vehicle}
    say(corridor, trip.carrier, "trip.request", reference, {**terms, "truck": trip.truck.id})
    return reference


def propose_longer_passes(corridor: RunningDemo) -> str:
    proposal = f"{CN}/screens-{corridor.serial()}"
    change = {"parameter": {"name": "pass_minutes", "from": 30, "to": 45}}
    say(corridor, f"{CN}/registrar", "governance.propose", proposal, {"title": "Passes", "changes": [change]})
    return proposal


def opened_figures(corridor, export):
    """Return the figures of an export's import, opened with China's key. The ledger must have no value in the open."""
    (declared,) = export["imports"]
    assert "USD" not in str(declared)
    key = EnvelopePrivateKey.from_pem(next(corridor.folder.rglob(f"authorities/{CN}/envelope.key")).read_bytes())
    with client_of(corridor, f"{CN}/system", CN) as client:
        signed = parse_statement(client.statement(declared["figures_statement"]).raw).payload["figures"]
        envelope = parse_envelope(client.attachment(signed["envelope_sha256"].hex()))
    return unseal_figures(signed, open_envelope(envelope, key))
