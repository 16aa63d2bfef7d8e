"""The scenario behind the access table: a corridor with one participant of every kind.

Two declarants have goods on one truck. One of them was taken over by another company, and had first named another
carrier. The truck broke down, and its goods crossed on a second one. Another movement waits to be loaded. The default
contracts execute every statement, in memory or on a running network.
"""

from collections.abc import Iterable, Mapping
from hashlib import sha256
from typing import Any, Protocol

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from comity._api.documents.attachments.documents import Document, seal_document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey, seal_envelope
from comity._contracts.catalogue import default_versions
from comity._contracts.declaration.commitments import Opening
from comity._contracts.declaration.goods_list import fold
from comity._contracts.escort.telemetry import Fix, batch_payload, encode_telemetry
from comity._contracts.kernel.recall_notes import opening_note
from comity._ledger.statement import Statement
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.signed_chain import SignedChain, Step

UCR, FELLOW_UCR = c.UCR, c.make_ucr(2)
MRN, WAITING_MRN = c.MRN, c.make_mrn(2)
FELLOW_BOX = c.make_container(2)
DECLARANT, SUCCESSOR, FELLOW = "kz/declarant/agro", "kz/declarant/successor", "kz/declarant/other"
CARRIER, CARRIER_BEFORE, RECEIVER = "kz/carrier/steppe", "kz/carrier/before", "cn/carrier/silk"
TRUCK, TRUCK_BEFORE, ESEAL = "kz/truck/t-002", "kz/truck/t-001", "kz/eseal/e-1"
PROPOSAL = "kz-kgd/2026-014"
WAITING_TRUCK = "kz/truck/t-003"
GATE, FAR_GATE = "kz/terminal/bakhty", "cn/terminal/baketu"
OTHER_GATE, OTHER_FAR_GATE = "kz/terminal/other", "cn/terminal/other"
OFFICER_BEFORE = "kz-kgd/officer-before"
CERTIFICATE = "phytosanitary/KZ/1"
AGENCY, FAR_AGENCY, OTHER_AGENCY = "kz-kgd/plants", "cn-gacc/plants", "kz/agency/roads"
DOCUMENT_KINDS = {AGENCY: "phytosanitary", FAR_AGENCY: "phytosanitary", OTHER_AGENCY: "road_permit"}
# Participants in addition to those of the corridor.
MORE: dict[str, tuple[str, ...]] = {
    **dict.fromkeys(DOCUMENT_KINDS, ("agency",)),
    SUCCESSOR: ("declarant",),
    CARRIER_BEFORE: ("carrier",),
    OTHER_GATE: ("terminal",),
    OTHER_FAR_GATE: ("terminal",),
    OFFICER_BEFORE: ("customs.officer",),
    WAITING_TRUCK: ("truck",),
    "kz/truck/t-004": ("truck",),
    "kz-kgd/suspended": ("customs.officer",),
    "kz-kgd/revoked": ("customs.officer",),
    "kz-kgd/expired": ("customs.officer",),
    "kz-kgd/not-yet": ("customs.officer",),
    "kz-kgd/rotated": ("customs.officer",),
    "kz-kgd/rotating": ("customs.officer",),
}
DAY_MS = 86_400_000
TRACK = encode_telemetry([Fix(c.START_MS, 46_660_000, 82_750_000, 12_000)])
PICTURE = b"\xff\xd8\xff a picture"
BOXES = [c.BOX, FELLOW_BOX]
BECAUSE = {"reason": "because"}
# These keys are unpublished, so a gateway does not require any others.
ENVELOPE_KEYS = {
    name: EnvelopePrivateKey(X25519PrivateKey.from_private_bytes(sha256(name.encode()).digest()))
    for name in ("kz-kgd", "cn-gacc")
}
SEALED_TO = {name: key.public for name, key in ENVELOPE_KEYS.items()}
# Every sealed value has a marker, for which the table's test searches each reader's answers.
SEALED_BUYER = "Canary buyer"
SEALED_INVOICE = Document("canary-invoice.pdf", "application/pdf", b"%PDF-1.7 Canary price")
SEALED_ORIGINAL = Document("canary-original.xml", "application/xml", b"<a>Canary holder</a>")
MARKERS = (SEALED_BUYER, SEALED_INVOICE.name, "Canary price", SEALED_ORIGINAL.name, "Canary holder")


def envelope(ucr: str = UCR) -> bytes:
    """Return the envelope that opens the consignee field."""
    return seal_envelope(ucr, (Opening("consignee", bytes(16), SEALED_BUYER),), SEALED_TO).encode()


class Book(Protocol):
    """The ledger on which the scenario runs, with all participants of the corridor enrolled."""

    @property
    def time_ms(self) -> int: ...

    def sign(self, kind: str, iss: str, sub: str, payload: Mapping[str, Any], /) -> Statement: ...

    def block(self, statements: Iterable[Statement], /) -> None: ...


class AccessStory[B: Book]:
    """The access scenario and its statements. `envelope` and `goods` are files that the statements name."""

    def __init__(self, book: B, soon_ms: int) -> None:
        """Run the scenario. `soon_ms` is the lifetime of a key that must have expired before the requests."""
        self.book, self._soon_ms = book, soon_ms
        self._last: dict[tuple[str, str], Statement] = {}
        self.envelope = envelope()
        self.document = seal_document(UCR, SEALED_INVOICE, SEALED_TO).raw
        self.original = seal_document(CERTIFICATE, SEALED_ORIGINAL, SEALED_TO).raw
        content, goods = fold(UCR, c.content(), lambda size: bytes(size))
        self.goods = goods.encode()
        content = {name: value for name, value in content.items() if name != "consignee"}
        opening = Opening("consignee", bytes(16), SEALED_BUYER)
        content["commitments"] = [{"name": "consignee", "sha256": opening.commitment}]
        content["envelope_sha256"] = sha256(self.envelope).digest()
        self._people()
        self._declarations(content)
        self._certificate()
        self._movement()
        self._proposal()
        self._what_changed_since()

    def say(self, *steps: Step) -> None:
        for step in steps:
            statement = self.book.sign(*step)
            self.book.block([statement])
            self._last[statement.kind, statement.sub] = statement

    def _people(self) -> None:
        now_ms = self.book.time_ms
        validity = {
            "kz-kgd/expired": {"valid_until_ms": now_ms + self._soon_ms},
            "kz-kgd/not-yet": {"valid_from_ms": now_ms + 30 * DAY_MS},
        }
        for name, roles in MORE.items():
            registrar = "kz-kgd/registrar" if name.startswith("kz") else "cn-gacc/registrar"
            key = tales.key_of(name).public.cose_key
            self.say(("registry.enrol", registrar, name, {"key": key, "roles": list(roles), **validity.get(name, {})}))

    def _declarations(self, content: dict[str, Any]) -> None:
        lodge = {"home": "kz-kgd", "partner": "cn-gacc", "carrier": CARRIER_BEFORE, "content": content}
        self.say(("declaration.lodge", DECLARANT, UCR, lodge))
        fellow = {**lodge, "carrier": CARRIER, "content": c.content(containers=[FELLOW_BOX])}
        self.say(("declaration.lodge", FELLOW, FELLOW_UCR, fellow))
        for number, ucr in enumerate((UCR, FELLOW_UCR), 1):
            self.say(
                ("declaration.register", "kz-kgd/system", ucr, {}),
                ("declaration.accept", "kz-kgd/system", ucr, {"number": c.make_kz_number(number)}),
                ("declaration.release", "kz-kgd/officer", ucr, {}),
                ("declaration.recognise", "cn-gacc/officer", ucr, c.decision(number=c.make_cn_number(number))),
            )
        self.say(
            ("declaration.attach", DECLARANT, UCR, {"attachments": [sha256(self.document).digest()]}),
            ("declaration.name_carrier", DECLARANT, UCR, {"carrier": CARRIER, **BECAUSE}),
            (
                "registry.note",
                "kz-kgd/officer",
                DECLARANT,
                opening_note(DECLARANT, "its key was stolen", bytes(range(32))),
            ),
            ("registry.succeed", "kz-kgd/registrar", DECLARANT, {"successor": SUCCESSOR, **BECAUSE}),
        )

    def _certificate(self) -> None:
        for name, kind in DOCUMENT_KINDS.items():
            registrar = "kz-kgd/registrar" if name.startswith("kz") else "cn-gacc/registrar"
            self.say(("registry.assign_kinds", registrar, name, {"document_kinds": [kind], **BECAUSE}))
        issue = {"number": "1", "partner": "cn-gacc", "ucr": UCR, "mass_g": 100 * c.MASS}
        self.say(
            ("document.issue", AGENCY, CERTIFICATE, {**issue, "attachments": [sha256(self.original).digest()]}),
            ("document.recognise", FAR_AGENCY, CERTIFICATE, {}),
        )

    def _movement(self) -> None:
        seals = [{"id": c.SEAL, "class": "H", "container": c.BOX}]
        seals.append({"id": c.ESEAL_ID, "class": "S", "container": FELLOW_BOX, "device": ESEAL})
        read = {"seals": c.readings(), "mass_g": c.MASS}
        moves: tuple[tuple[str, str, dict[str, Any]], ...] = (
            ("plan", "kz-kgd/system", c.plan(declarations=[UCR, FELLOW_UCR], containers=BOXES)),
            ("load", GATE, {"containers": BOXES, "mass_g": c.MASS}),
            ("seal", GATE, {"seals": seals, "photo_sha256": c.PHOTO}),
            ("start", OFFICER_BEFORE, {}),
            ("position", TRUCK_BEFORE, {"batch": batch_payload(TRACK)}),
            ("incident", TRUCK_BEFORE, {"code": "vehicle_changed", "vehicle": "fleet/BKT-0002"}),
            ("resume", "kz-kgd/officer", {"vehicle": "fleet/BKT-0002", "truck": TRUCK, "mass_g": c.MASS}),
            ("reach_border", TRUCK, {"fix": c.FIX}),
            ("reach_border", GATE, {}),
            ("control", OFFICER_BEFORE, {"control": "scan", "result": "satisfactory"}),
            ("offer", GATE, {**read, "photo_sha256": c.PHOTO}),
            ("accept", FAR_GATE, read),
            ("arrive", FAR_GATE, {}),
            ("unload", "cn-gacc/officer", {"as_declared": True, **read}),
            # Until it is weighed out, the exit scales' access depends on the time.
            ("read", FAR_GATE, {"tare_g": 15_000_000, "passage": {"step": "weigh_out", "ticket": 1}}),
        )
        self.say(*((f"escort.{event}", who, MRN, payload) for event, who, payload in moves))
        empty = c.plan(declarations=[], containers=[], empty=True, partner="cn-gacc", truck=WAITING_TRUCK)
        self.say(("escort.plan", "kz-kgd/system", WAITING_MRN, empty))

    def _proposal(self) -> None:
        change = {"parameter": {"name": "offer_lapse_s", "from": 1800, "to": 3600}}
        self.say(("governance.propose", "kz-kgd/registrar", PROPOSAL, {"title": "longer offers", "changes": [change]}))

    def _what_changed_since(self) -> None:
        registrar = "kz-kgd/registrar"
        self.say(
            ("registry.change_roles", registrar, OFFICER_BEFORE, {"roles": ["declarant"], **BECAUSE}),
            ("registry.suspend_all", registrar, "kz-kgd/suspended", BECAUSE),
            ("registry.revoke_all", registrar, "kz-kgd/revoked", BECAUSE),
        )
        for name, overlap_s in (("kz-kgd/rotated", 0), ("kz-kgd/rotating", 30 * 86_400)):
            new, old = tales.key_of(f"{name}, the next").public, tales.key_of(name).public
            self.say(
                (
                    "registry.rotate",
                    registrar,
                    name,
                    {"key": new.cose_key, "replaces": old.kid, "overlap_s": overlap_s},
                )
            )

    def last(self, kind: str, subject: str) -> Statement:
        """Return the newest statement of a kind about a subject."""
        return self._last[kind, subject]


def in_memory(**versions: int) -> AccessStory[SignedChain]:
    return AccessStory(SignedChain(contracts={**default_versions(), **versions}), DAY_MS)
