"""Valid and tampered files of every kind that the verification page supports, with the results of `comity verify`."""

import base64
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import cache, cached_property
from hashlib import sha256, sha512
from typing import Any

from comity._contracts.proofs.crossing_history import is_certificate_kind
from comity._contracts.proofs.crossing_pass import CrossingPass
from comity._contracts.proofs.file_verifier import Context, Verification, verify_file
from comity._contracts.proofs.pass_baseline import Baseline
from comity._contracts.proofs.pass_code import encode_pass_code
from comity._ledger.tlog.checkpoint import checkpoint_body
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import Note, NoteSigner, format_note, parse_note
from comity._ledger.tlog.proof import format_proof
from comity._ledger.tlog.receipt import format_transparent
from comity._ledger.tlog.trust import TrustFile
from tests.support.contracts import corridor as c
from tests.support.formats.epcis import TALES, TALES_3
from tests.support.harnesses.signed_chain import (
    DECLARED,
    OTHER,
    SignedChain,
    crossed,
    left_out,
    with_new_log_key,
    with_two_declarations,
)
from tests.support.ledger import corridor
from tests.support.ledger.cosignature_national import NATIONAL
from tests.support.ledger.formats_document import crossing as crossing_pass
from tests.support.ledger.formats_document import status
from tests.support.ledger.periods import Document
from tests.support.proofs.proving import SIGNERS, beside, signed, started

POLICY = corridor.policy_text("kz")
# By which the receipt of one validator is enough.
ONE_SIDE = POLICY.replace(b"quorum both", b"quorum kz")
NOW_S = corridor.TIME_S + 60
ED25519_ORDER = 2**252 + 27742317777372353535851937790883648493


@dataclass(frozen=True)
class Case:
    """One input file."""

    name: str
    file: bytes
    statement: bytes | None = None
    policy: bytes = POLICY
    now_s: int = NOW_S

    def expected(self) -> Verification:
        return self._verification

    @cached_property
    def _verification(self) -> Verification:
        return verify_file(self.file, self.name, Context(self.policy, self.now_s, self.statement))

    def as_json(self) -> dict[str, Any]:
        return {
            "name": self.name,
            "policy": _text(self.policy),
            "file": _text(self.file),
            "statement": None if self.statement is None else _text(self.statement),
            "now": self.now_s,
        }


def _text(data: bytes) -> str:
    return base64.b64encode(data).decode()


def under_trust(documents: list[Document], trust: TrustFile) -> list[Case]:
    return [Case(each.name, each.file, each.statement, trust.encode(), each.at_s) for each in documents]


def _of_form_3() -> CrossingPass:
    baseline = Baseline("cn-gacc", 1, b"", "KZ/41KLM16", 30_000_000, None, 0, 0, (5,) * 8, (1,), (), (), (), ())
    return signed(replace(crossing_pass().facts, trusted=(), baseline=baseline))


def _with_petrol() -> CrossingPass:
    facts = replace(crossing_pass().facts, dangerous=(("1203", "3", "II"), ("1999", "", "")))
    return signed(facts)


@cache
def good() -> tuple[Case, ...]:
    book = crossed()
    later, renewed = with_new_log_key(book)
    statement = corridor.STATEMENT.raw
    return (
        Case("a.tlog-proof", format_proof(corridor.PROOF), statement),
        Case("a.status-proof", status().encode()),
        Case("a.pass", crossing_pass().encode()),
        Case("petrol.pass", _with_petrol().encode()),
        Case("lane.pass", _of_form_3().encode()),
        Case("back.pass", signed(replace(crossing_pass().facts, state="sent_back")).encode()),
        Case("typed.pass", encode_pass_code(crossing_pass().encode()).encode() + b"\r\n"),
        Case("pasted.pass", b"\r\n" + encode_pass_code(crossing_pass().encode()).encode()),
        Case("saved.pass", encode_pass_code(crossing_pass().encode()).lower().encode("utf-8-sig")),
        Case("mailed.pass", re.sub(b"(.{76})", rb"\1\r\n", encode_pass_code(crossing_pass().encode()).encode())),
        Case("a.crossing", book.certificate(record=False)),
        Case("recorded.crossing", book.certificate()),
        Case("alone.crossing", book.certificate(ucrs=())),
        Case("incident.crossing", _with_incident().certificate()),
        Case("renewed.crossing", renewed, policy=later),
        Case("way.crossing", crossed("offer").certificate(record=False)),
        Case("twice.crossing", _with_a_seal_read_twice().certificate()),
        # Octets above ASCII mean nothing in a policy: somebody has written a note into it, as his editor spells it.
        Case("noted.tlog-proof", format_proof(corridor.PROOF), statement, "# 海关\n".encode("gb18030") + POLICY),
        Case("absent.status-proof", started().status("escort/26KZ000000000002J8").encode()),
        # U+FEFF is no space, and so may stand in the name of a cosigner whom the policy does not know.
        Case("stranger.tlog-proof", _with_a_stranger("w\ufeff1"), statement),
        # Keys whose algorithms the page does not have, in a policy that does not demand them.
        Case(
            "law.tlog-proof",
            format_proof(corridor.PROOF),
            statement,
            NATIONAL.replace(b"quorum everybody", b"quorum both"),
        ),
        Case("beside.tlog-proof", format_proof(corridor.PROOF), _transparent()),
        Case("receipts.cose", _transparent()),
        Case("among-others.cose", _beside_a_receipt_of_another_log()),
        Case("further.cose", _transparent("kz-kgd-1", "cn-gacc-1", "cn-gacc-2")),
        Case("alone.receipt", started().receipt("kz-kgd-1").encode(), statement, ONE_SIDE),
        Case("beside.receipt", started().receipt("kz-kgd-2").encode(), _transparent(), ONE_SIDE),
    )


def _transparent(*names: str) -> bytes:
    return format_transparent(corridor.STATEMENT.raw, [started().receipt(name) for name in names or SIGNERS])


def _beside_a_receipt_of_another_log() -> bytes:
    other = replace(started().receipt("kz-kgd-2"), signer="notary", origin="other.example/log", kid=bytes(32))
    return format_transparent(corridor.STATEMENT.raw, [other, *(started().receipt(name) for name in SIGNERS)])


def _with_a_stranger(name: str) -> bytes:
    """A proof whose checkpoint has a line of a cosigner that nobody here knows."""
    return format_proof(corridor.PROOF) + f"\u2014 {name} {base64.b64encode(bytes(76)).decode()}\n".encode()


class _Careless(NoteSigner):
    """Signs with a nonce of 0, so that R is the identity. OpenSSL accepts that; libsodium does not."""

    def __init__(self, seed: bytes) -> None:
        super().__init__(seed)
        digest = sha512(seed).digest()
        self._scalar = int.from_bytes(digest[:32], "little") & (1 << 254) - 8 | 1 << 254

    def sign(self, message: bytes) -> bytes:
        identity = b"\1" + bytes(31)
        hashed = int.from_bytes(sha512(identity + self.public_key + message).digest(), "little")
        return identity + (hashed * self._scalar % ED25519_ORDER).to_bytes(32, "little")


def _with_a_careless_signer() -> bytes:
    lines = parse_note(corridor.PROOF.checkpoint_note).signatures
    careless = cosign(_Careless(corridor.seed("cn-gacc-2")), "cn-gacc-2", corridor.CHECKPOINT, corridor.TIME_S)
    note = Note(checkpoint_body(corridor.CHECKPOINT), (*(line for line in lines if line.name != "cn-gacc-2"), careless))
    return format_proof(replace(corridor.PROOF, checkpoint_note=format_note(note)))


def _with_a_witness_of_small_order() -> bytes:
    """A policy that names a key for which anybody can sign."""
    key, name = b"\4\1" + bytes(31), "nobody"
    key_id = sha256(name.encode() + b"\n" + key).digest()[:4].hex()
    line = f"witness {name} {name}+{key_id}+{base64.b64encode(key).decode()}\n"
    return POLICY.replace(b"group kz", line.encode() + b"group kz")


@cache
def on_the_way() -> tuple[Case, ...]:
    """Every tale after each of its statements, with the movement's record; and the same without the last statement."""
    cases = [Case("unloaded in part.crossing", _unloaded_in_part().certificate(ucrs=(c.UCR, OTHER)))]
    cases.append(Case("left behind.crossing", _left_behind().certificate(ucrs=(c.UCR, OTHER))))
    late = crossed("start")
    late.block([], step_ms=4_000_000)
    cases.append(Case("late.crossing", late.certificate()))
    known = set()
    for name, steps in TALES.items():
        book = SignedChain(3 if name in TALES_3 else 1)
        if steps[0][2]["declarations"]:
            book.send(*DECLARED)
        for number, (kind, iss, payload) in enumerate(steps, 1):
            book.send((kind, iss, c.MRN, payload))
            way = repr(steps[:number])
            if is_certificate_kind(kind) and way not in known:
                known.add(way)
                cases.append(Case(f"{name}, {kind}.crossing", book.certificate()))
                cases.append(Case(f"{name}, without {kind}.crossing", left_out(book, kind, last=True)))
    return tuple(cases)


@cache
def _with_incident() -> SignedChain:
    return crossed("start").send(("escort.incident", "kz/eseal/e-1", c.MRN, {"code": "05"}))


@cache
def _with_a_seal_read_twice() -> SignedChain:
    """Found broken, and then intact: it was not found intact, whatever was read last."""
    broken, intact = ({**c.readings()[0], "state": state} for state in ("broken", "intact"))
    reason = {"reason": "resealed at the border"}
    new = [{"id": "HS00000079", "class": "H"}]
    return crossed("offer").send(
        (
            "escort.accept_with_differences",
            "cn/terminal/baketu",
            c.MRN,
            {"seals": [broken, intact, *c.readings()[1:]], "mass_g": c.MASS},
        ),
        ("escort.resolve", "kz-kgd/officer", c.MRN, {"decision": "handed_over", "seals": new, **reason}),
        ("escort.resolve", "cn-gacc/officer", c.MRN, {"decision": "handed_over", **reason}),
    )


@cache
def _unloaded_in_part() -> SignedChain:
    """Every seal is found broken where the first of two declarations is unloaded; the other goes on under a new one."""
    new = [{"id": "HS00000083", "class": "H"}]
    found = {"as_declared": False, "seals": c.readings(state="broken"), "declarations": [c.UCR], "new_seals": new}
    return with_two_declarations("arrive").send(("escort.unload", "cn-gacc/officer", c.MRN, found))


def _left_behind() -> SignedChain:
    """The sealed container of the first declaration is lifted off at the line; the other one's goods are bulk."""
    rest = {"taken_off": [c.UCR], "containers": [], "unsealed": "bulk"}
    offer = {"seals": [], "not_weighed": "scale in repair", "photo_sha256": c.PHOTO}
    return with_two_declarations("offer").send(
        ("escort.incident", "kz-kgd/officer", c.MRN, {"code": "customs_hold"}),
        ("escort.resume", "kz-kgd/officer", c.MRN, rest),
        ("escort.offer", "kz/terminal/bakhty", c.MRN, offer),
    )


def flipped(data: bytes, at: int) -> bytes:
    return data[:at] + bytes((data[at] ^ 1 << at % 8,)) + data[at + 1 :]


def _mutations(case: Case) -> Iterator[Case]:
    def but(change: Callable[[bytes], bytes]) -> Case:
        return Case(case.name, change(case.file), case.statement, case.policy, case.now_s)

    count = 4
    for n in range(count):
        at = (len(case.file) * (2 * n + 1)) // (2 * count)
        yield but(lambda data, at=at: flipped(data, at))  # type: ignore[misc]
        yield but(lambda data, at=at: data[:at])  # type: ignore[misc]
    yield but(lambda data: data + b"\x00")
    yield but(lambda data: data.replace(b"kz/truck/t-001", b"kz/truck/t-002"))
    yield but(lambda data: data.replace(b"kz-kgd-1", b"kz-kgd-2"))
    one_side = POLICY.replace(b"group cn any cn-gacc-1 cn-gacc-2", b"group cn all cn-gacc-1 cn-gacc-2")
    yield Case(case.name, case.file, case.statement, one_side)
    yield Case(case.name, case.file, case.statement, corridor.policy_text("cn"))
    yield Case(case.name, case.file, case.statement, POLICY[:-1])
    yield Case(case.name, case.file, case.statement, POLICY.replace(b"comity.example", b"comity.elsewhere"))


def spoilt() -> Case:
    """A certificate whose liable party is an escape sequence, an order to write backwards, and a verdict of its own."""
    evil = "\x1b[2J\u202e\n  9 holds".encode()
    file = crossed("start").certificate()
    if len(evil) != len(b"kz/carrier/steppe") or b"kz/carrier/steppe" not in file:
        raise AssertionError("the text that takes the place of another has to be as long")
    return Case("spoilt.crossing", file.replace(b"kz/carrier/steppe", evil))


@cache
def tampered() -> tuple[Case, ...]:
    cases = [mutated for case in good() for mutated in _mutations(case)]
    proof, a_status, a_pass, *_ = good()
    cases += [
        Case(proof.name, proof.file, flipped(proof.statement or b"", 200)),
        Case(proof.name, proof.file),
        Case(a_pass.name, a_pass.file, now_s=corridor.TIME_S + 1_801),
        Case(a_pass.name, a_pass.file, now_s=corridor.TIME_S - 61),
        Case(a_status.name, beside(status(), "declaration/KZ-2026-000123", "\u200b\u200c\u200d").encode()),
        Case(a_status.name, beside(status(), "Declaration/", "0123456789").encode()),
        Case(a_status.name, beside(status(), "escort/", "0123456789").encode()),
        # The movement's own number but for its last digit, which no movement can have.
        Case(a_status.name, started().status(f"escort/{c.MRN[:-1]}8").encode()),
        Case(a_status.name, started().status("escort/ZZZZ000000000001J8").encode()),
        Case(proof.name, proof.file.replace(b"index ", b"extra \nindex ", 1), proof.statement),
        Case(proof.name, _with_a_stranger("w\u00851"), proof.statement),
        Case(proof.name, _with_a_stranger("w\u20281"), proof.statement),
        Case(proof.name, _with_a_careless_signer(), proof.statement),
        Case(proof.name, proof.file, proof.statement, _with_a_witness_of_small_order()),
        Case("bare.cose", corridor.STATEMENT.raw),
        Case("one-side.cose", _transparent("kz-kgd-1", "kz-kgd-2")),
        Case("one-side.receipt", started().receipt("kz-kgd-1").encode(), proof.statement),
        Case("other.receipt", started().receipt("kz-kgd-1").encode(), flipped(proof.statement or b"", 200), ONE_SIDE),
        Case("without.receipt", started().receipt("kz-kgd-1").encode(), policy=ONE_SIDE),
        Case("kept-back.crossing", left_out(_with_incident(), "escort.incident")),
        Case("holiday.jpg", b"\x89PNG"),
        Case("empty", b""),
    ]
    return tuple(cases)
