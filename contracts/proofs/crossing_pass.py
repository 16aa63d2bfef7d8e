"""The crossing pass that a truck shows at an offline gate, signed by a validator of each authority.

    98([ h'{3: "application/comity.pass.v1+cbor"}', {}, h'facts', [ [h'{1: alg, 4: kid}', {}, h'signature'], ... ] ])

This is COSE_Sign (RFC 9052 section 4.1): one payload, several signers. `PassFacts` lists the facts: the movement, its
vehicle, containers and seals; its declarations with their versions and status; the time and checkpoint at which this
was read; and the expiry time. Each validator reads these facts from its own final state. It signs only if the movement
may continue: everything is released, recognised in the planned version, and not suspended (`objections`).

Guarantees: each pass has one canonical encoding, small enough for one QR code. The policy file is enough to verify it.
No authority can issue a pass alone. `check_pass` reports the result for each fact, and names what it cannot check.

State proofs would not fit a QR code, and could not show that no suspension followed. No validator signs once it has
executed a stop, even one that is not final: otherwise one side could obtain passes by withholding its cosignatures.

A pass has the thumbprint of the truck's key, with which the truck can answer a challenge.

## At a gate

With a pass, a gate admits a truck without a connection. The gate needs a current trust file, and a clock that is
accurate to a minute. It gives `comity pass verify` its own reading of the plate, the containers and the customs seals,
so that a pass which was copied for another truck fails.

`comity verify` and the verification page see no truck, so they never say "may pass", and their `may_pass` is null.

Gateways issue no pass (409 `may_not_pass`) after a declaration is suspended, withdrawn or amended, or while the
movement has a breach and is not being sent back. An earlier pass stays valid until it expires, by default after 30
minutes. An offline gate cannot know whether a pass was used elsewhere.

The fullest kind of pass, [form 3](docs/reference/proof-formats.md#crossing-pass), also has the truck's mass, its
trailer and the tolerances, which [an offline lane](docs/reference/lanes.md#offline) needs to check the load.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from comity._contracts.kernel.identifiers import (
    IdentifierError,
    parse_container,
    parse_mrn,
    parse_participant_id,
    parse_seal,
    parse_ucr,
)
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.proofs.pass_baseline import Baseline, parse_baseline
from comity._ledger import cbor
from comity._ledger.algorithms import EDDSA, KID_BYTES
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE
from comity._ledger.tlog.attestation import (
    ALG,
    CONTENT_TYPE,
    KID,
    check_kids,
    check_log,
    check_quorum,
    decode_header,
    kid_of,
    period_of,
    witness_of,
)
from comity._ledger.tlog.note import NoteSigner, is_key_name
from comity._ledger.tlog.policy import Policy

MAX_PASS_BYTES = 16 * 1024
# Copied from `contracts.escort.payloads.fields`, `contracts.kernel.parameters`, `contracts.escort.record` and
# `contracts.declaration.record`, so that a gate starts quickly without importing them. A test keeps them equal.
MAX_DECLARATIONS, MAX_CONTAINERS, MAX_SEALS = 20, 10, 32
MAX_PASS_MINUTES = 1_440
RELEASED, RECOGNISED = "released", "recognised"
MAX_PASS_HEADER_BYTES = 128
MAX_TRUCK_KEYS = 4
MAX_DANGERS = 99
MAX_DANGER_CHARS = 4  # of a UN number, a class, a packing group
MAX_TEXT_CHARS = 128
SIGNATURE_BYTES = 64
PASS_TYPE = "application/comity.pass.v1+cbor"
# How every pass begins: tag 98, an array of four.
PASS_START = b"\xd8\x62\x84"
# How far a gate's clock may be behind the clocks of the validators that signed.
MAX_GATE_BEHIND_S = 60
MAX_TIME_S = 253_402_300_799
# In these states a movement is on its way, and may pass a gate.
PASSING = ("started", "at_border", "offered", "handed_over", "sent_back")
# Goods that are sent back need no release or recognition: losing those may be why they return.
GOING_BACK = "sent_back"

_BODY_HEADER = cbor.encode({CONTENT_TYPE: PASS_TYPE})
_NAMES = (
    "as_of_s",
    "containers",
    "custody",
    "declarations",
    "entry_post",
    "exit_post",
    "mrn",
    "origin",
    "root",
    "seals",
    "size",
    "state",
    "truck",
    "truck_keys",
    "until_s",
    "vehicle",
)
_DANGEROUS = "dangerous"
# From form 2 on, which must be asked for: released gates refuse a pass with a key that they do not know.
_TRUSTED = "trusted"
_BASELINE = "baseline"  # only in form 3
_OPTIONAL = (_DANGEROUS, _TRUSTED, _BASELINE)
_ANY_TYPE = re.compile(rb"application/comity\.pass\.v[1-9][0-9]{0,3}\+cbor")
NEWEST_FORM = 3


class SignedBytes(NamedTuple):
    """The bytes of a pass that its signatures cover."""

    header: bytes
    payload: bytes

    def message(self, kid: bytes) -> bytes:
        return cbor.encode(["Signature", self.header, _signer_header(kid), b"", self.payload])


@dataclass(frozen=True, slots=True)
class PassDeclaration:
    """The status of one declaration in a pass. `planned` is the version that the movement was planned with."""

    ucr: str
    planned: int
    version: int
    status: str
    recognition: str
    recognised: int  # the version that was recognised

    def objection(self) -> str | None:
        """Return why this declaration prevents the movement from passing, or None."""
        if self.status != RELEASED:
            return f"declaration {self.ucr} is {self.status}: expected {RELEASED}"
        if self.recognition != RECOGNISED:
            return f"recognition of declaration {self.ucr} is {self.recognition}: expected {RECOGNISED}"
        if self.recognised != self.version or self.planned != self.version:
            return (
                f"declaration {self.ucr} has version {self.version}: recognised is {self.recognised}, "
                f"planned with was {self.planned}"
            )
        return None


@dataclass(frozen=True, slots=True)
class PassFacts:
    """The signed content of a crossing pass: the movement, its vehicle and goods, and the validity period."""

    origin: str  # of the log
    size: int  # the final checkpoint: its size and root
    root: bytes
    as_of_s: int  # when the validators read the state, Unix seconds
    until_s: int
    mrn: str
    state: str
    custody: str  # the authority
    exit_post: str
    entry_post: str
    truck: str  # participant id of the vehicle's computer, or of its carrier if it has none
    truck_keys: tuple[bytes, ...]  # thumbprints of its keys in force
    vehicle: str
    containers: tuple[str, ...]
    seals: tuple[str, ...]  # in force
    declarations: tuple[PassDeclaration, ...]
    # UN number, class and packing group of the dangerous goods, each once. Omitted from the encoding if empty.
    dangerous: tuple[tuple[str, str, str], ...] = ()
    # The UCRs whose declarant is a trusted trader that both sides recognise. None in form 1, which does not say.
    trusted: tuple[str, ...] | None = None
    # Why the goods may not cross. It is never encoded, because no pass is signed while there is a reason.
    obstacles: tuple[str, ...] = ()
    baseline: Baseline | None = None

    @property
    def form(self) -> int:
        return 3 if self.baseline is not None else 1 if self.trusted is None else 2

    @property
    def is_trusted(self) -> bool:
        """Whether the pass says that all its goods are those of trusted traders."""
        return bool(self.trusted) and self.trusted == tuple(each.ucr for each in self.declarations)

    def encode(self) -> bytes:
        """Return the payload of a pass."""
        values: dict[str, Any] = {name: getattr(self, name) for name in _NAMES}
        values["declarations"] = [
            [each.ucr, each.planned, each.version, each.status, each.recognition, each.recognised]
            for each in self.declarations
        ]
        if self.dangerous:
            values[_DANGEROUS] = [list(each) for each in self.dangerous]
        if self.trusted is not None:
            values[_TRUSTED] = self.trusted
        if self.baseline is not None:
            values[_BASELINE] = tuple(self.baseline)
        return cbor.encode({name: list(v) if type(v) is tuple else v for name, v in values.items()})


@dataclass(frozen=True, slots=True)
class CrossingPass:
    """A parsed, unverified crossing pass. `signatures` are pairs of key thumbprint and signature."""

    facts: PassFacts
    signatures: tuple[tuple[bytes, bytes], ...]

    def encode(self) -> bytes:
        """Return the pass as a file. Raises Misuse if it breaks a rule of the format."""
        signers: list[cbor.Encodable] = [[_signer_header(kid), {}, signature] for kid, signature in self.signatures]
        raw = PASS_START[:2] + cbor.encode([_BODY_HEADER, {}, self.facts.encode(), signers])
        try:
            parse_pass(raw)
        except Malformed as error:
            raise Misuse(f"cannot build a valid pass: {error}") from error
        return raw


# --- making ----------------------------------------------------------------------------------------------------------


def objections(facts: PassFacts) -> list[str]:
    """Return the reasons why the movement may not pass; empty if it may."""
    found = []
    if facts.state not in PASSING:
        found.append(f"movement {facts.mrn} is {facts.state}: expected {', '.join(PASSING)}")
    if not facts.truck_keys:
        found.append(f"{facts.truck} has no key in force: it is suspended, or its keys have expired")
    return found + goods_objections(facts)


def goods_objections(facts: PassFacts) -> list[str]:
    """Return the reasons why the movement's declarations prevent it from passing."""
    if facts.state == GOING_BACK:
        return []
    return [why for each in facts.declarations if (why := each.objection()) is not None] or list(facts.obstacles)


def pass_message(payload: bytes, kid: bytes) -> bytes:
    """Return what a validator signs: the Sig_structure of one signer of a COSE_Sign."""
    return SignedBytes(_BODY_HEADER, payload).message(kid)


def sign_pass(key: NoteSigner, facts: PassFacts) -> tuple[bytes, bytes]:
    """Return a validator's key thumbprint and signature of the facts. Raises Misuse if the movement may not pass."""
    refused = objections(facts)
    if refused:
        raise Misuse(f"no pass may be signed: {'; '.join(refused)}")
    kid = kid_of(key.public_key)
    return kid, key.sign(pass_message(facts.encode(), kid))


def _signer_header(kid: bytes) -> bytes:
    return cbor.encode({ALG: EDDSA, KID: kid})


# --- reading ---------------------------------------------------------------------------------------------------------


def _bad(message: str) -> Malformed:
    return Malformed("bad_pass", message)


def parse_pass(data: bytes) -> CrossingPass:
    """Parse a crossing pass, without verifying it. Raises Malformed unless it is canonical."""
    signed, signatures = _parse_envelope(data, allow_later=False)
    return CrossingPass(parse_facts(signed.payload), signatures)


def parse_known_part(data: bytes) -> tuple[CrossingPass, SignedBytes | None]:
    """Parse a pass without its unknown facts. If it is of a later format, also return what was signed."""
    signed, signatures = _parse_envelope(data, allow_later=True)
    known = signed.payload
    if type(values := cbor.decode(known, max_bytes=MAX_PASS_BYTES)) is dict:
        known = cbor.encode({name: values[name] for name in (*_NAMES, *_OPTIONAL) if name in values})
    return CrossingPass(parse_facts(known), signatures), None if signed == (_BODY_HEADER, known) else signed


def _parse_envelope(data: bytes, *, allow_later: bool) -> tuple[SignedBytes, tuple[tuple[bytes, bytes], ...]]:
    if len(data) > MAX_PASS_BYTES:
        raise Malformed("too_large", f"pass is too large: expected at most {MAX_PASS_BYTES} bytes, got {len(data)}")
    if data[:2] != PASS_START[:2]:
        raise Malformed("wrong_tag", f"pass must start with tag 98 (cose_sign): got {data[:2].hex() or 'nothing'}")
    items = cbor.decode(data[2:], max_bytes=MAX_PASS_BYTES)
    if type(items) is not list or len(items) != 4:
        raise _bad("pass: expected a COSE_Sign array of 4 items")
    body, unprotected, payload, signers = items
    header = _BODY_HEADER
    if allow_later and type(body) is bytes and (claimed := _ANY_TYPE.search(body)):
        header = cbor.encode({CONTENT_TYPE: claimed[0].decode()})
    if body != header or unprotected != {}:
        raise _bad(f"pass must have the content type {PASS_TYPE}, and nothing else, in its header")
    if type(payload) is not bytes or type(signers) is not list:
        raise _bad("pass must have a payload and an array of signatures")
    signatures = tuple(_parse_signer(each) for each in signers)
    check_kids("bad_pass", [kid for kid, _ in signatures])
    return SignedBytes(header, payload), signatures


def _parse_signer(value: cbor.Value) -> tuple[bytes, bytes]:
    if type(value) is not list or len(value) != 3 or type(value[0]) is not bytes or value[1] != {}:
        raise _bad("signature of a pass must be an array of header, empty map and signature")
    header = decode_header("bad_pass", "header of a signature", value[0], {ALG, KID}, MAX_PASS_HEADER_BYTES)
    kid, signature = header[KID], value[2]
    if header[ALG] != EDDSA or type(kid) is not bytes:
        raise _bad(f"signature of a pass must use algorithm {EDDSA} and name a kid")
    if type(signature) is not bytes or len(signature) != SIGNATURE_BYTES:
        raise _bad(f"signature of a pass must be {SIGNATURE_BYTES} bytes")
    return kid, signature


def parse_facts(payload: bytes) -> PassFacts:
    """Parse the payload of a pass. Raises Malformed unless it is canonical."""
    values = cbor.decode(payload, max_bytes=MAX_PASS_BYTES)
    if type(values) is not dict or values.keys() - set(_OPTIONAL) != set(_NAMES):
        raise _bad(f"facts of a pass must be a map of {', '.join(_NAMES)}, and optionally {', '.join(_OPTIONAL)}")
    as_of_s = _number(values, "as_of_s", MAX_TIME_S)
    until_s = _number(values, "until_s", MAX_TIME_S)
    if not as_of_s < until_s <= as_of_s + 60 * MAX_PASS_MINUTES:
        raise _bad(f"pass must be valid for 1 to {60 * MAX_PASS_MINUTES} s: got {until_s - as_of_s}")
    origin = _text(values, "origin")
    if not is_key_name(origin):
        raise _bad(f"origin must be usable as a key name: got {origin[:80]!r}")
    declarations = tuple(_declaration(each) for each in _array(values, "declarations", MAX_DECLARATIONS))
    trusted = _identifiers(parse_ucr, values, _TRUSTED, MAX_DECLARATIONS) if _TRUSTED in values else None
    if trusted and trusted != tuple(each.ucr for each in declarations if each.ucr in trusted):
        raise _bad(f"{_TRUSTED} must name declarations of the pass, in their order")
    return PassFacts(
        origin=origin,
        size=_number(values, "size", MAX_TREE_SIZE),
        root=_octets(values["root"], HASH_BYTES, "root"),
        as_of_s=as_of_s,
        until_s=until_s,
        mrn=_identifier(parse_mrn, values, "mrn"),
        state=_text(values, "state"),
        custody=_text(values, "custody"),
        exit_post=_text(values, "exit_post"),
        entry_post=_text(values, "entry_post"),
        truck=_identifier(parse_participant_id, values, "truck"),
        truck_keys=tuple(
            _octets(each, KID_BYTES, "truck_keys") for each in _array(values, "truck_keys", MAX_TRUCK_KEYS)
        ),
        vehicle=_identifier(parse_any_vehicle, values, "vehicle"),
        containers=_identifiers(parse_container, values, "containers", MAX_CONTAINERS),
        seals=_identifiers(parse_seal, values, "seals", MAX_SEALS),
        declarations=declarations,
        trusted=trusted,
        baseline=parse_baseline(values[_BASELINE]) if _BASELINE in values else None,
        dangerous=_dangers(values) if _DANGEROUS in values else (),
    )


def _number(values: dict[str | int, cbor.Value], name: str, highest: int) -> int:
    value = values[name]
    if type(value) is not int or not 1 <= value <= highest:
        raise _bad(f"{name} must be 1 to {highest}: got {value!r:.40}")
    return value


def _text(values: dict[str | int, cbor.Value], name: str) -> str:
    value = values[name]
    if type(value) is not str or not 1 <= len(value) <= MAX_TEXT_CHARS or not value.isprintable():
        raise _bad(f"{name} must be 1 to {MAX_TEXT_CHARS} printable characters")
    return value


def _octets(value: cbor.Value, length: int, name: str) -> bytes:
    if type(value) is not bytes or len(value) != length:
        raise _bad(f"{name} must be {length} bytes")
    return value


def _array(values: dict[str | int, cbor.Value], name: str, most: int) -> list[cbor.Value]:
    value = values[name]
    if type(value) is not list or len(value) > most:
        raise _bad(f"{name} must be an array of at most {most}")
    return value


def _parsed(parse: Callable[[str], object], value: cbor.Value, name: str) -> str:
    try:
        if type(value) is str and len(value) <= MAX_TEXT_CHARS:
            parse(value)
            return value
    except IdentifierError as error:
        raise _bad(f"{name}: {error}") from error
    raise _bad(f"{name} must be text of at most {MAX_TEXT_CHARS} characters")


def _identifier(parse: Callable[[str], object], values: dict[str | int, cbor.Value], name: str) -> str:
    return _parsed(parse, values[name], name)


def _identifiers(
    parse: Callable[[str], object], values: dict[str | int, cbor.Value], name: str, most: int
) -> tuple[str, ...]:
    found = tuple(_parsed(parse, each, name) for each in _array(values, name, most))
    if len(set(found)) != len(found):
        raise _bad(f"{name}: one occurs twice")
    return found


def _dangers(values: dict[str | int, cbor.Value]) -> tuple[tuple[str, str, str], ...]:
    found = []
    for each in _array(values, _DANGEROUS, MAX_DANGERS):
        if type(each) is not list or len(each) != 3:
            raise _bad(f"{_DANGEROUS} must be arrays of three")
        number, danger_class, group = (part if type(part) is str else "?" * 5 for part in each)
        short = all(len(part) <= MAX_DANGER_CHARS and part.isascii() for part in (number, danger_class, group))
        if not short or not (len(number) == MAX_DANGER_CHARS and number.isdigit()):
            raise _bad(f"{_DANGEROUS} must name a UN number, a class and a packing group")
        found.append((number, danger_class, group))
    if not found or found != sorted(set(found)):
        raise _bad(f"{_DANGEROUS} must be in ascending order, each once, and at least one")
    return tuple(found)


def _declaration(value: cbor.Value) -> PassDeclaration:
    if type(value) is not list or len(value) != 6:
        raise _bad("a declaration of a pass must be an array of six")
    ucr, planned, version, status, recognition, recognised = value
    named: dict[str | int, cbor.Value] = {"status": status, "recognition": recognition}
    numbers = []
    for name, number in (("planned", planned), ("version", version), ("recognised", recognised)):
        if type(number) is not int or not 0 <= number <= MAX_TREE_SIZE:
            raise _bad(f"{name} version of a declaration must be a number: got {number!r:.40}")
        numbers.append(number)
    return PassDeclaration(
        _parsed(parse_ucr, ucr, "ucr"),
        numbers[0],
        numbers[1],
        _text(named, "status"),
        _text(named, "recognition"),
        numbers[2],
    )


# --- verifying -------------------------------------------------------------------------------------------------------


def verify_signatures(crossing: CrossingPass, policy: Policy) -> tuple[str, ...]:
    """Return the policy's witnesses that signed. Raises Untrue if a known key's signature is invalid, or there are too
    few.
    """
    return verify_pass_signatures(crossing, policy, None)


def verify_pass_signatures(crossing: CrossingPass, policy: Policy, later: SignedBytes | None) -> tuple[str, ...]:
    policy, end = period_of(policy, [kid for kid, _ in crossing.signatures])
    check_log(policy, crossing.facts.origin)
    signed = later or SignedBytes(_BODY_HEADER, crossing.facts.encode())
    names = []
    for kid, signature in crossing.signatures:
        witness = witness_of(policy, kid)
        if witness is not None:
            witness.key.verify(signed.message(kid), signature)
            names.append(witness.name)
    check_quorum(policy, names)
    if end is not None:
        end.check_tree("the pass", crossing.facts.size, crossing.facts.root)
        end.check_time("the pass", crossing.facts.as_of_s)
    return tuple(names)


def verify_pass(crossing: CrossingPass, policy: Policy, at_s: int) -> tuple[str, ...]:
    """Verify a pass at a given time and return its signers. Raises Untrue, whose code gives the reason."""
    names = verify_signatures(crossing, policy)
    check_time(crossing.facts, at_s)
    refused = objections(crossing.facts)
    if refused:
        raise Untrue("may_not_pass", "; ".join(refused))
    return names


def check_time(facts: PassFacts, at_s: int) -> None:
    """Raise Untrue unless the pass is valid at this time."""
    if at_s > facts.until_s:
        raise Untrue("pass_expired", f"pass expired {at_s - facts.until_s} s ago")
    if at_s < facts.as_of_s - MAX_GATE_BEHIND_S:
        raise Untrue(
            "pass_not_yet_valid", f"pass is not valid for another {facts.as_of_s - at_s} s: is the clock right?"
        )


def check_seen(what: str, stated: Sequence[str], seen: Sequence[str]) -> None:
    """Raise Untrue unless what the gate observed is exactly what the pass lists."""
    if sorted(stated) != sorted(seen):
        expected, got = (", ".join(sorted(each)) or "none" for each in (stated, seen))
        raise Untrue("other_" + what, f"pass is for other {what}: expected {expected}, got {got}")
