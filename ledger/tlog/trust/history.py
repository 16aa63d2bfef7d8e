"""The key history: a C2SP signed note in which the newest validators state every key change of a ledger.

A membership change does not say where in the log it took effect, and key changes are decided on the log, which a
verifier does not have. The history states both. It names one membership by number and hash, and a quorum of that
membership's voters signs it, so nobody can drop or reorder a change before it.

Promises: a history has one canonical text. Every retired set of voters has exactly one pin.

Does not: say whether a newer history exists.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from comity._ledger.algorithms import eddsa
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE
from comity._ledger.tlog.agreed_cosigners import parse_agreed
from comity._ledger.tlog.cosignature import cosigner_verifier
from comity._ledger.tlog.entry import MAX_TIME_MS, Genesis
from comity._ledger.tlog.membership import MAX_NUMBER, Member, MembershipRegister, Role
from comity._ledger.tlog.note import (
    ED25519,
    NoteSignature,
    VerifierKey,
    decode_base64,
    encode_base64,
    parse_decimal,
    parse_note,
)
from comity._ledger.tlog.policy_rules import Group, Pin, Policy, Witness

HEADER = "comity key history v1"
FURTHER_COSIGNERS = "further_cosigners"
LOG_KEY = "log_key"
REGISTRAR_KEY = "registrar_key"

_EMPTY = "-"
_match_membership = re.compile(r"membership ([0-9]+) ([0-9a-f]{64})", re.ASCII).fullmatch


@dataclass(frozen=True, slots=True)
class Decision:
    """A governance decision about keys. It applies to checkpoints of more than `size` entries."""

    topic: str  # log_key/<authority>, registrar_key/<authority> or further_cosigners
    size: int
    proposal: str
    value: bytes  # an Ed25519 key, a COSE_Key, or policy lines (empty: no further cosigners)

    def line(self) -> str:
        return f"decision {self.topic} {self.size} {self.proposal} {encode_base64(self.value) or _EMPTY}\n"


@dataclass(frozen=True, slots=True)
class KeyHistory:
    """The decisions and pins of a ledger, as of one membership."""

    number: int
    digest: bytes  # of that membership; it covers the origin and the genesis record
    decisions: tuple[Decision, ...] = ()
    pins: tuple[Pin, ...] = ()

    def text(self) -> str:
        """Return the canonical text, which is what the validators sign."""
        decisions = sorted(self.decisions, key=lambda each: (each.size, each.topic))
        pins = sorted(self.pins, key=lambda each: (each.size, each.subject))
        return "".join(
            (
                f"{HEADER}\nmembership {self.number} {self.digest.hex()}\n",
                *(each.line() for each in decisions),
                *(f"end {each.subject} {each.size} {encode_base64(each.root)} {each.time_s}\n" for each in pins),
            )
        )

    @property
    def version(self) -> tuple[int, int]:
        """A sort key for the key histories of one ledger: a later one never has fewer changes or lines."""
        return self.number, len(self.decisions) + len(self.pins)

    def pin(self, subject: str) -> Pin | None:
        return next((each for each in self.pins if each.subject == subject), None)

    def about(self, topic: str) -> list[Decision]:
        """Return the decisions about a topic, oldest first."""
        return [each for each in self.decisions if each.topic == topic]


def voters_subject(number: int) -> str:
    """Name the voters that membership change `number` retired."""
    return f"voters/{number}"


def log_key_subject(authority: str, position: int) -> str:
    """Name an authority's log key by its position: 0 is the key of the genesis record."""
    return f"{LOG_KEY}/{authority}/{position}"


def voter_changes(registers: Sequence[MembershipRegister]) -> list[int]:
    """Return the numbers of the changes after which other validators cosign."""
    return [after.number for before, after in pairwise(registers) if _names(before) != _names(after)]


def _names(register: MembershipRegister) -> set[str]:
    return {member.name for member in register.of(Role.VOTER)}


def voters_policy(genesis: Genesis, register: MembershipRegister, *, majority: bool) -> Policy:
    """Return the quorum of a membership, without a log: one validator of each authority, or most of each."""
    witnesses: list[Witness] = []
    groups: list[Group] = []
    for authority in genesis.authorities:
        voters = register.of(Role.VOTER, authority.name)
        witnesses += (Witness(each.name, cosigner_verifier(each.name, each.cosigner_key)) for each in voters)
        threshold = len(voters) // 2 + 1 if majority else 1
        groups.append(Group(authority.country.lower(), threshold, tuple(each.name for each in voters)))
    both = Group("both", len(groups), tuple(group.name for group in groups))
    return Policy((), tuple(witnesses), (*groups, both), both.name)


def signature_line(member: Member, text: str, signature: bytes) -> NoteSignature:
    """Return a validator's line under a history. Raises Untrue unless the signature is valid."""
    key = _verifier(member)
    key.verify(text.encode(), signature)
    return NoteSignature(key.name, key.key_id, signature)


def _verifier(member: Member) -> VerifierKey:
    # The cosigner key signs the text itself. Nothing else that this key signs begins with HEADER.
    return VerifierKey(member.name, ED25519, member.cosigner_key)


def parse_history(text: str) -> KeyHistory:
    """Return the history that a text states. Raises Malformed unless the text is canonical."""
    header, _, rest = text.partition("\n")
    if header != HEADER:
        raise _bad(f"expected the first line {HEADER!r}, got {header[:80]!r}")
    first, *lines = rest.removesuffix("\n").split("\n")
    membership = _match_membership(first)
    if membership is None:
        raise _bad(f"expected `membership NUMBER HASH`, got {first[:80]!r}")
    decisions, pins = [], []
    for line in lines:
        match line.split(" "):
            case ["decision", topic, size, proposal, value]:
                raw = b"" if value == _EMPTY else decode_base64(value, f"value of {topic[:80]}")
                decisions.append(Decision(topic, parse_decimal(size, "size", MAX_TREE_SIZE), proposal, raw))
            case ["end", subject, size, root, time_s]:
                pins.append(_parse_pin(subject, size, root, time_s))
            case _:
                raise _bad(f"expected a `decision` or `end` line, got {line[:80]!r}")
    number = parse_decimal(membership[1], "membership number", MAX_NUMBER)
    history = KeyHistory(number, bytes.fromhex(membership[2]), tuple(decisions), tuple(pins))
    if history.text() != text:
        raise _bad("it is not in its canonical form")
    if len({each.subject for each in pins}) != len(pins):
        raise _bad("a period ends twice")
    return history


def _parse_pin(subject: str, size: str, root: str, time_s: str) -> Pin:
    digest = decode_base64(root, f"root of {subject[:80]}")
    if len(digest) != HASH_BYTES:
        raise _bad(f"root of {subject[:80]}: expected {HASH_BYTES} bytes, got {len(digest)}")
    at_s = parse_decimal(time_s, "time", MAX_TIME_MS // 1000)
    return Pin(subject, parse_decimal(size, "size", MAX_TREE_SIZE), digest, at_s)


def verify_history(
    note: bytes, genesis: Genesis, registers: Sequence[MembershipRegister], *, majority: bool
) -> KeyHistory:
    """Return the history of a signed note. Raises Malformed, Untrue.

    `registers`: the verified memberships from genesis on. The history must name one of them.
    """
    parsed = parse_note(note)
    history = parse_history(parsed.text)
    if history.number >= len(registers):
        have = len(registers) - 1
        raise Untrue("steps_withheld", f"the key history follows {history.number} membership changes, got {have}")
    register = registers[history.number]
    if history.digest != register.digest:
        raise Untrue("trust_fork", f"the key history is of another membership {history.number}, or another network")
    voters = {member.name: member for member in register.of(Role.VOTER)}
    signed = [line.name for line in parsed.signatures]
    if signed != sorted(set(signed)):
        raise _bad("expected one signature of each signer, sorted by name")
    for line in parsed.signatures:
        if line.name not in voters or signature_line(voters[line.name], parsed.text, line.signature) != line:
            raise Untrue("unknown_signer", f"key history: {line.name} is no voter of membership {history.number}")
    if not voters_policy(genesis, register, majority=majority).quorum_met_by(signed):
        wanted = "most validators" if majority else "a validator"
        raise Untrue("history_unsigned", f"key history: expected {wanted} of each authority, got {', '.join(signed)}")
    _check_contents(history, genesis, registers[: history.number + 1])
    return history


def _check_contents(history: KeyHistory, genesis: Genesis, registers: Sequence[MembershipRegister]) -> None:
    names = [authority.name for authority in genesis.authorities]
    for decision in history.decisions:
        kind, _, authority = decision.topic.partition("/")
        if decision.topic == FURTHER_COSIGNERS:
            if decision.value:
                parse_agreed(decision.value.decode(errors="replace"))
        elif kind not in (LOG_KEY, REGISTRAR_KEY) or authority not in names:
            raise _bad(f"unknown topic {decision.topic[:80]!r}")
        elif kind == LOG_KEY:
            eddsa.check_key(decision.value)
    required = {voters_subject(number) for number in voter_changes(registers)}
    # A replaced log key has no pin until its overlap is over.
    optional = {log_key_subject(name, at) for name in names for at in range(len(history.about(f"{LOG_KEY}/{name}")))}
    wrong = ({each.subject for each in history.pins} - optional) ^ required
    if wrong:
        raise _bad(f"expected one `end` line for each retired period: missing or unknown is {min(wrong)[:80]}")


def _bad(message: str) -> Malformed:
    return Malformed("bad_key_history", f"key history: {message}")
