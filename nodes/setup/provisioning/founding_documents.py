"""The documents that two authorities exchange to set up a network: a part from each, common terms, and fingerprints.

A *part* describes one authority: its CA, its keys, its validators, and its nodes' addresses. It is a C2SP signed note,
signed by every key in it and by the CA, so nobody can include a key that is not theirs. The *terms* are the settings
that both share. Neither file proves who sent it: people verify that by telephone.

From the same terms and parts, in any order, everyone computes the same genesis record and the same `Agreement.text`.
Each authority has its own fingerprint of that text. Hearing the right fingerprint shows that the other side has the
same text. An operator's screen never shows the fingerprint that they must hear: with one shared number, people would
copy their own screen. Shorter fingerprints would need another exchange.

Each file has one canonical form. This module uses no disk, and holds a private key only while signing.
"""

import re
import unicodedata
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from hashlib import scrypt, sha256
from itertools import combinations

from comity._api.runtime.proxies import is_loopback
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.parameters import PARAMETERS, IntegerParameter, check_parameter, find_contradiction
from comity._ledger.algorithms import EDDSA, PublicKey
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue
from comity._ledger.tlog.entry import MAX_CA_CERTIFICATE_BYTES, MAX_TIME_MS, Genesis, GenesisAuthority, GenesisValidator
from comity._ledger.tlog.membership import Member, add_step
from comity._ledger.tlog.note import (
    ED25519,
    Note,
    NoteSignature,
    VerifierKey,
    check_unaltered,
    decode_base64,
    encode_base64,
    format_note,
    format_vkey,
    is_key_name,
    parse_decimal,
    parse_note,
    parse_vkey,
)
from comity._nodes.config.founding_parameters import required_values_refusal
from comity._nodes.setup.provisioning.document_exchange import GATEWAY_URL
from comity._nodes.setup.provisioning.founding_corridor import corridor_refusal
from comity._nodes.setup.provisioning.rehearsal_network import MAX_NODES_PER_AUTHORITY
from comity._nodes.validator.transport.certificates import check_ca

PART_HEADER = "comity network part v1"
_MAJORITY = "cosigners majority"
_PRODUCTION = "gateways production"
_WRITE_AGAIN = "write the terms again with `comity network terms` of this release"
TERMS_HEADER = "comity network terms v1"
AGREEMENT_HEADER = "comity network agreement v1"
MAX_PART_BYTES = 32 * 1024
MAX_TERMS_BYTES = 32 * 1024

# An attacker who can alter files in transit may search for a matching fingerprint. Deceiving one side takes 2^50 scrypt
# runs (each a tenth of a second and 32 MiB), and deceiving both takes 2^100.
CODE_DIGITS = 30
CODE_GROUP = 5
_SCRYPT_N, _SCRYPT_R = 1 << 15, 8

_match_authority = re.compile(r"authority ([a-z0-9][a-z0-9-]{0,31}) ([A-Z]{2})", re.ASCII).fullmatch


def _bad_part(text: str) -> Malformed:
    return Malformed("bad_part", text)


def _bad_terms(text: str) -> Malformed:
    return Malformed("bad_terms", text)


def _check_layout(header: str, data: bytes, code: str) -> None:
    """Raise Malformed if an editor or a mail program has changed the line endings or whitespace of one of our files."""
    check_unaltered(code, data)
    if not data.lstrip().startswith(header.encode()):
        return
    lines = data.split(b"\n")
    empty = 1 if header == PART_HEADER else 0  # between text and signatures
    altered = None
    if lines.pop():
        altered = "the end of its last line is missing"
    elif any(line != line.strip() for line in lines) or lines.count(b"") != empty:
        altered = "there are blanks or empty lines that were not there"
    if altered is not None:
        advice = "take the file as it was handed out"
        raise Malformed(code, f"an editor or a mail program has changed the file: {altered}; {advice}")


# --- a part ----------------------------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class AuthorityPart:
    """One authority's public description of itself: its CA, keys and validators."""

    name: str
    country: str
    ca_certificate: bytes  # DER
    log_key: bytes  # Ed25519, like all keys here
    registrar_key: bytes
    validators: tuple[Member, ...]
    gateways: tuple[str, ...] = ()  # the URLs from which the others copy attachments

    @property
    def keys(self) -> tuple[VerifierKey, ...]:
        """All keys that the part names, in signing order. The log key has the authority's name: there is no origin
        yet.
        """
        return (
            VerifierKey(self.name, ED25519, self.log_key),
            VerifierKey(f"{self.name}/registrar", ED25519, self.registrar_key),
            *(VerifierKey(each.name, ED25519, each.cosigner_key) for each in self.validators),
        )

    def text(self) -> str:
        """Return the canonical text, which is what is signed."""
        log, registrar = self.keys[:2]
        lines = [
            PART_HEADER,
            f"authority {self.name} {self.country}",
            f"ca {encode_base64(self.ca_certificate)}",
            f"log {format_vkey(log)}",
            f"registrar {format_vkey(registrar)}",
            *(f"validator {each.name} {each.address} {each.credential}" for each in self.validators),
            *(f"gateway {url}" for url in self.gateways),
        ]
        return "\n".join(lines) + "\n"

    @property
    def genesis(self) -> GenesisAuthority:
        """The authority's entry in the genesis record."""
        return GenesisAuthority(
            name=self.name,
            country=self.country,
            log_key=self.log_key,
            ca_sha256=sha256(self.ca_certificate).digest(),
            registrar_id=f"{self.name}/registrar",
            registrar_key=PublicKey.from_material(EDDSA, self.registrar_key).cose_key,
            validators=tuple(GenesisValidator(each.name, each.cosigner_key) for each in self.validators),
        )


def sign_part(part: AuthorityPart, signers: Sequence[Callable[[bytes], bytes]]) -> bytes:
    """Sign a part and return the file to send. `signers` has one function per `AuthorityPart.keys`. Raises
    LedgerError.
    """
    text = part.text()
    lines = [
        NoteSignature(key.name, key.key_id, sign(text.encode())) for key, sign in zip(part.keys, signers, strict=True)
    ]
    data = format_note(Note(text, tuple(lines)))
    parse_part(data)
    return data


def parse_part(data: bytes) -> AuthorityPart:
    """Parse a part, and verify that every key it names has signed it. Raises Malformed or Untrue."""
    if len(data) > MAX_PART_BYTES:
        raise Malformed("too_large", f"part is too large: expected at most {MAX_PART_BYTES} bytes, got {len(data)}")
    _check_layout(PART_HEADER, data, "bad_part")
    if not data.startswith(f"{PART_HEADER}\n".encode()):
        raise _bad_part(f"is not a network part: expected the first line {PART_HEADER!r}, got {data[:40]!r}")
    note = parse_note(data)
    part = parse_part_text(note.text)
    expected = [(key.name, key.key_id) for key in part.keys]
    if [(line.name, line.key_id) for line in note.signatures] != expected:
        raise Untrue(
            "signature_missing",
            f"part of {part.name}: expected one signature of each key that it names, {_names(expected)}, "
            f"got {_names((line.name, line.key_id) for line in note.signatures)}",
        )
    for key, line in zip(part.keys, note.signatures, strict=True):
        try:
            key.verify(note.text.encode(), line.signature)
        except Untrue as error:
            raise Untrue(
                "bad_signature",
                f"part of {part.name}: the key of {key.name} has not signed this text: the file was altered, "
                "or its sender does not have that key: have it sent again",
            ) from error
    try:
        check_ca(part.ca_certificate)
    except ValueError as error:
        raise _bad_part(f"CA certificate of {part.name}: {error}") from error
    return part


def _names(lines: Iterable[tuple[str, bytes]]) -> str:
    return ", ".join(f"{name[:80]} ({id_.hex()})" for name, id_ in lines)


def parse_part_text(text: str) -> AuthorityPart:
    """Parse a part without its signatures. Raises Malformed."""
    lines = text.removesuffix("\n").split("\n")
    gateways = tuple(line.removeprefix("gateway ") for line in lines if line.startswith("gateway "))
    lines = lines[: len(lines) - len(gateways)]
    for url in gateways:
        if not (url.isprintable() and re.fullmatch(GATEWAY_URL, url)):
            raise _bad_part(f"expected a gateway's URL, such as https://host:port, got {url[:80]!r}")
    if not 6 <= len(lines) <= 5 + MAX_NODES_PER_AUTHORITY:
        raise _bad_part(f"expected 1 to {MAX_NODES_PER_AUTHORITY} validators, got {max(len(lines) - 5, 0)}")
    authority = _match_authority(lines[1])
    if authority is None:
        raise _bad_part(f"expected 'authority NAME COUNTRY', got {lines[1][:80]!r}")
    name, country = authority[1], authority[2]
    ca = decode_base64(_field(lines[2], "ca", _bad_part), f"CA certificate of {name}")
    if not 0 < len(ca) <= MAX_CA_CERTIFICATE_BYTES:
        raise _bad_part(f"CA certificate of {name}: expected 1 to {MAX_CA_CERTIFICATE_BYTES} bytes, got {len(ca)}")
    log = parse_vkey(_field(lines[3], "log", _bad_part))
    registrar = parse_vkey(_field(lines[4], "registrar", _bad_part))
    validators = []
    for number, line in enumerate(lines[5:], start=1):
        items = _field(line, "validator", _bad_part).split(" ")
        if len(items) != 3 or items[0] != f"{name}-{number}":
            raise _bad_part(f"expected 'validator {name}-{number} HOST:PORT KEY', got {line[:80]!r}")
        try:
            member = add_step(items[0], name, items[1], items[2]).member
        except Malformed as error:
            raise _bad_part(error.args[0]) from error
        if member is None or not member.cosigner_key:
            raise _bad_part(f"expected the cosigner key of {items[0]}, got {items[2][:80]!r}")
        validators.append(member)
    part = AuthorityPart(name, country, ca, log.public_key, registrar.public_key, tuple(validators), gateways)
    # This checks the names and types of the keys, and everything not checked above.
    if part.text() != text:
        raise _bad_part(f"part of {name} is not in its canonical form")
    return part


def _field(line: str, name: str, bad: Callable[[str], Malformed]) -> str:
    key, space, value = line.partition(" ")
    if key != name or not space:
        raise bad(f"expected a line that begins with {name!r}, got {line[:80]!r}")
    return value


# --- the terms -------------------------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class NetworkTerms:
    """The settings that all founding authorities share. One of them proposes these."""

    origin: str
    time_ms: int
    contracts: dict[str, int]
    parameters: dict[str, int | str]  # only those that differ from their defaults
    production: bool = False  # for real goods, so `agree` also makes the checks that a rehearsal may skip

    def text(self) -> str:
        """Return the canonical text."""
        lines = [
            TERMS_HEADER,
            f"origin {self.origin}",
            f"time {self.time_ms}",
            _MAJORITY,
            *([_PRODUCTION] if self.production else []),
            *(f"contract {name} {version}" for name, version in sorted(self.contracts.items())),
            *(f"parameter {name} {value}" for name, value in sorted(self.parameters.items())),
        ]
        return "\n".join(lines) + "\n"


def parse_terms(data: bytes) -> NetworkTerms:
    """Parse the terms. Raises Malformed, or Untrue for a contract or parameter that this release does not know."""
    if len(data) > MAX_TERMS_BYTES:
        raise Malformed("too_large", f"terms are too large: expected at most {MAX_TERMS_BYTES} bytes, got {len(data)}")
    _check_layout(TERMS_HEADER, data, "bad_terms")
    if not data.startswith(f"{TERMS_HEADER}\n".encode()):
        raise _bad_terms(f"are not network terms: expected the first line {TERMS_HEADER!r}, got {data[:40]!r}")
    try:
        text = data.decode()
    except UnicodeDecodeError as error:
        raise _bad_terms("terms are not utf-8") from error
    lines = text.removesuffix("\n").split("\n")
    if len(lines) < 4:
        raise _bad_terms("terms are truncated")
    origin = _field(lines[1], "origin", _bad_terms)
    if not is_key_name(origin):
        raise _bad_terms(f"origin: expected a name without spaces or plus signs, got {origin[:80]!r}")
    if lines[3] != _MAJORITY:
        raise _bad_terms(f"expected the line {_MAJORITY!r}, got {lines[3][:80]!r}: {_WRITE_AGAIN}")
    contracts: dict[str, int] = {}
    parameters: dict[str, int | str] = {}
    for line in lines[4:]:
        what, _, rest = line.partition(" ")
        name, _, value = rest.partition(" ")
        if what == "contract":
            contracts[name] = _version(name, value)
        elif what == "parameter":
            parameters[name] = _parameter(name, value)
        elif line != _PRODUCTION:
            raise _bad_terms(f"expected 'contract NAME VERSION' or 'parameter NAME VALUE', got {line[:80]!r}")
    terms = NetworkTerms(
        origin,
        parse_decimal(_field(lines[2], "time", _bad_terms), "time of the terms", MAX_TIME_MS),
        contracts,
        parameters,
        _PRODUCTION in lines,
    )
    if terms.text() != text:
        raise _bad_terms("terms are not in their canonical form")
    wrong = find_contradiction(lambda name: parameters.get(name, PARAMETERS[name].default))
    wrong = wrong or corridor_refusal(parameters, contracts)
    if wrong is not None:
        raise _bad_terms(wrong)
    if (wrong := required_values_refusal(parameters)) is not None:
        raise _bad_terms(f"{wrong}: {_WRITE_AGAIN}, and do not set it")
    return terms


def _version(name: str, value: str) -> int:
    version = parse_decimal(value, "version of a contract", 0xFFFF)
    if (name, version) not in CONTRACTS:
        known = ", ".join(f"{other} {number}" for other, number in CONTRACTS)
        raise Untrue(
            "unknown_contract",
            f"contract {name[:80]!r} {version}: this release has {known}: both sides need a release that has it",
        )
    return version


def _parameter(name: str, value: str) -> int | str:
    rule = PARAMETERS.get(name)
    if rule is None:
        raise Untrue("unknown_parameter", f"parameter {name[:80]!r}: this release knows {', '.join(PARAMETERS)}")
    number = parse_decimal(value, f"parameter {name}", rule.highest) if isinstance(rule, IntegerParameter) else value
    try:
        check_parameter(name, number)
    except Misuse as error:
        raise _bad_terms(str(error)) from error
    return number


# --- the agreement ----------------------------------------------------------------------------------------------------


@dataclass(frozen=True)
class Agreement:
    """The terms and all authorities' parts, sorted by name. Everyone with the same files gets the same agreement."""

    terms: NetworkTerms
    parts: tuple[AuthorityPart, ...]

    @classmethod
    def of(cls, terms: NetworkTerms, parts: Iterable[AuthorityPart]) -> Agreement:
        """Combine terms and parts. Raises Untrue if they do not form a valid network."""
        found: dict[str, AuthorityPart] = {}
        for part in parts:
            if found.setdefault(part.name, part) != part:
                raise Untrue(
                    "two_parts",
                    f"two different parts of {part.name}: expected one: ask which of them is right, and leave out the "
                    "other",
                )
        if len(found) < 2:
            raise Untrue("part_missing", f"expected the parts of at least two authorities, got {', '.join(found)}")
        for one, other in combinations(found.values(), 2):
            _check_independent(one, other)
        _check_reachable([each for part in found.values() for each in part.validators])
        refusal = corridor_refusal(terms.parameters, terms.contracts, [part.country for part in found.values()])
        if refusal is not None:
            raise Untrue("no_network", refusal)
        agreement = cls(terms, tuple(found[name] for name in sorted(found)))
        try:
            Genesis.decode(agreement.genesis.encode())
        except LedgerError as error:
            raise Untrue("no_network", f"these parts do not form a valid network: {error}") from error
        return agreement

    @cached_property
    def genesis(self) -> Genesis:
        return Genesis(
            origin=self.terms.origin,
            time_ms=self.terms.time_ms,
            authorities=tuple(part.genesis for part in self.parts),
            parameters=self.terms.parameters,
            contracts=self.terms.contracts,
        )

    def text(self) -> str:
        """Return the text to fingerprint: the terms, the parts, and the hash of the resulting genesis record."""
        texts = [self.terms.text(), *(part.text() for part in self.parts)]
        return f"{AGREEMENT_HEADER}\n{''.join(texts)}genesis {sha256(self.genesis.encode()).hexdigest()}\n"

    @cached_property
    def codes(self) -> dict[str, str]:
        """The fingerprint that each authority reads out to the others, by the authority's name."""
        return {part.name: fingerprint(self.text(), part.name) for part in self.parts}

    def check_received_codes(self, own: str, received_codes: Iterable[str]) -> None:
        """Check that the codes are the fingerprints of all authorities except `own`. Raises Untrue or Malformed."""
        by_fingerprint = {code: name for name, code in self.codes.items()}
        others = sorted(set(self.codes) - {own})
        missing = set(others)
        for text in received_codes:
            name = by_fingerprint.get(_grouped(_digits(text)))
            if name == own:
                raise Untrue(
                    "own_fingerprint",
                    f"{text[:80]} is what {own} reads out itself: expected what the other side has read to you",
                )
            if name is None:
                raise Untrue(
                    "other_fingerprint",
                    f"{text[:80]} is not what {' or '.join(others)} reads out if it has the same files. Have "
                    "it read once more. If it stays so, both sides run the command without --fingerprint, and read to "
                    "each other what it shows: the line that differs says which file to send again, by another way",
                )
            missing.discard(name)
        if missing:
            raise Untrue("fingerprint_missing", f"expected what {', '.join(sorted(missing))} reads out, too")


def _check_reachable(validators: Sequence[Member]) -> None:
    """Refuse a loopback address unless all validators have one, as in a rehearsal."""
    here = [each for each in validators if is_loopback(each.address)]
    if here and len(here) < len(validators):
        raise Untrue(
            "not_reachable",
            f"{here[0].name} is listed at {here[0].address}, which is every machine's own address: the others "
            f"do not find it there; {here[0].party} makes its part again, with --validator HOST:PORT as "
            "others reach it",
        )


def _check_independent(one: AuthorityPart, other: AuthorityPart) -> None:
    """Check that two authorities share no country, key, CA or address."""
    if one.country == other.country:
        raise Untrue("not_apart", f"{one.name} and {other.name} are both from {one.country}: expected two countries")
    shared = {key.public_key: key.name for key in one.keys}
    for key in other.keys:
        if key.public_key in shared:
            raise Untrue("not_apart", f"{shared[key.public_key]} and {key.name} have the same key")
    if one.ca_certificate == other.ca_certificate:
        raise Untrue("not_apart", f"{one.name} and {other.name} have the same CA")
    places = {each.address: each.name for each in one.validators}
    for each in other.validators:
        if each.address in places:
            raise Untrue("not_apart", f"{places[each.address]} and {each.name} are both at {each.address}")


def fingerprint(text: str, name: str) -> str:
    """Return an authority's fingerprint of an agreement's text, as groups of digits."""
    digest = scrypt(text.encode(), salt=name.encode(), n=_SCRYPT_N, r=_SCRYPT_R, p=1, maxmem=1 << 26, dklen=32)
    return _grouped(f"{int.from_bytes(digest, 'big') % 10**CODE_DIGITS:0{CODE_DIGITS}}")


def _grouped(digits: str) -> str:
    return "-".join(digits[at : at + CODE_GROUP] for at in range(0, CODE_DIGITS, CODE_GROUP))


def _digits(received_codes: str) -> str:
    """Normalise a typed fingerprint to ASCII digits, ignoring spaces and hyphens."""
    digits = re.sub(r"[\s-]", "", unicodedata.normalize("NFKC", received_codes[:400]))
    if len(digits) != CODE_DIGITS or not digits.isascii() or not digits.isdigit():
        raise Malformed("bad_fingerprint", f"fingerprint: expected {CODE_DIGITS} digits, got {received_codes[:80]!r}")
    return digits
