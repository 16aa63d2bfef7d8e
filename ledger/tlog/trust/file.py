"""Reads, writes and updates a trust file. Works on bytes: no file, network or clock.

Promises: a `TrustFile` exists only if every step verifies by the step before it, from the genesis record on. `updated`
returns a new value, so a failed update changes nothing. It takes only signed steps from the other file, never the
genesis record or the verifier's own terms. It never alters what the file knows: a change, a decision or an end.

## The trust file

A trust file, such as `kz-kgd.trust`, contains the genesis record and every signed change of validators and keys. **Get
it from your own authority**, never from whoever shows you a proof. Every `--policy` option accepts it. A plain [policy
file](docs/reference/log-formats.md#policy) covers the keys of only one period.

Older proofs stay valid when validators are [replaced](docs/reference/security.md#retired-keys). If you fetch a new
proof of an old statement, it has the signatures and times of a recent checkpoint.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace

from comity._ledger.errors import Malformed, Untrue
from comity._ledger.time_format import time_text
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import MembershipRegister
from comity._ledger.tlog.note import check_unaltered, decode_base64, encode_base64, parse_note
from comity._ledger.tlog.policy_rules import TRUST_MAGIC, Pin
from comity._ledger.tlog.signed_changes import split_chain, verify_chain
from comity._ledger.tlog.trust.further import verify_further_kept
from comity._ledger.tlog.trust.history import HEADER as HISTORY_HEADER
from comity._ledger.tlog.trust.history import LOG_KEY, KeyHistory, verify_history
from comity._ledger.tlog.trust.signers import registrar_keys, verify_confirmed

MAX_TRUST_BYTES = 4 * 1024 * 1024
HEADER = TRUST_MAGIC + b"v1"

_match_head = re.compile(
    re.escape(HEADER) + rb"\nauthority ([a-z0-9._-]{1,64})\nquorum (any|majority)\nfurther (yes|no)\n"
    rb"genesis ([A-Za-z0-9+/=]+)\nsteps ([0-9]{1,9})\n"
).match
_SIGNATURE_LINES = re.compile("(?m)(?:^\N{EM DASH} .*\n)+".encode())


@dataclass(frozen=True)
class TrustFile:
    """A verified trust file. Constructing one raises Malformed or Untrue unless all its steps verify."""

    genesis: Genesis
    # The verifier's terms: whose log key must have signed, and how many cosignatures are required.
    authority: str
    majority: bool = False
    further: bool = False
    # The signed steps: membership changes, oldest first, and the key history. A first day's file has none.
    changes: tuple[bytes, ...] = ()
    history_note: bytes = b""
    registers: tuple[MembershipRegister, ...] = field(init=False, compare=False, repr=False)
    history: KeyHistory = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        names = [authority.name for authority in self.genesis.authorities]
        if self.authority not in names:
            raise _bad(f"authority: expected one of {', '.join(names)}, got {self.authority[:80]!r}")
        registers = tuple(verify_chain(self.genesis, self.changes))
        history = KeyHistory(0, registers[0].digest)
        if self.history_note:
            history = verify_history(self.history_note, self.genesis, registers, majority=self.majority)
        # The registrars may have signed a change that never took effect. Only the validators' history says that it did.
        if history.number != len(self.changes):
            raise Untrue(
                "steps_withheld",
                f"the key history confirms {history.number} membership changes, the file has {len(self.changes)}",
            )
        object.__setattr__(self, "registers", registers)
        object.__setattr__(self, "history", history)

    @property
    def network(self) -> bytes:
        """The SHA-256 of the genesis record."""
        return self.registers[0].network

    def log_keys(self, authority: str) -> list[bytes]:
        """Return all log keys that an authority has had, oldest first."""
        first = (each.log_key for each in self.genesis.authorities if each.name == authority)
        return [*first, *(each.value for each in self.history.about(f"{LOG_KEY}/{authority}"))]

    def authority_of(self, log_keys: Iterable[bytes]) -> str | None:
        """Return the authority that has or had one of these log keys."""
        keys = set(log_keys)
        return next((each.name for each in self.genesis.authorities if keys & set(self.log_keys(each.name))), None)

    def encode(self) -> bytes:
        """Return the file in its canonical form."""
        steps = [*self.changes, self.history_note] if self.history_note else []
        head = (
            f"\nauthority {self.authority}\nquorum {'majority' if self.majority else 'any'}\n"
            f"further {'yes' if self.further else 'no'}\ngenesis {encode_base64(self.genesis.encode())}\n"
            f"steps {len(steps)}\n"
        )
        return HEADER + head.encode() + b"".join(steps)

    def updated(self, offered: TrustFile, *, accept_further: str = "") -> TrustFile:
        """Return this file with the steps of another. Raises Untrue unless they continue the steps of this one.

        `accept_further` is the fingerprint of other further cosigners, if the verifier has confirmed them.
        """
        if offered.network != self.network:
            raise Untrue(
                "other_network",
                f"expected the network {self.network.hex()} of {self.genesis.origin}, "
                f"got {offered.network.hex()} of {offered.genesis.origin}",
            )
        if found := contradictions(self, offered):
            raise Untrue("trust_fork", f"the source contradicts the trust file, with valid signatures: {found[0]}")
        if offered.history.version < self.history.version:
            raise Untrue(
                "trust_rollback",
                f"the source is older than the trust file: expected at least {_counted(self.history)}, "
                f"got {_counted(offered.history)}",
            )
        if offered.history.version == self.history.version:
            return self
        known, signers = len(self.changes), history_signers(offered)
        for authority in self.registers[0].authorities:
            keys = registrar_keys(self.genesis, self.history.decisions, authority)
            registers, notes = offered.registers[known:], offered.changes[known:]
            verify_confirmed(authority, keys, registers, notes, signers, majority=self.majority)
        if self.further:
            verify_further_kept(self, offered, accept_further)
        return replace(self, changes=offered.changes, history_note=offered.history_note)


def history_signers(trust: TrustFile) -> list[str]:
    """Return the validators that signed a file's key history."""
    return [line.name for line in parse_note(trust.history_note).signatures] if trust.history_note else []


def contradictions(first: TrustFile, second: TrustFile) -> list[str]:
    """Describe what two files of one network cannot both be right about. The later one must keep all of the earlier."""
    for ours, theirs in zip(first.registers, second.registers, strict=False):
        if ours.digest != theirs.digest:
            return [f"they differ in membership change {ours.number}"]
    old, new = sorted((first.history, second.history), key=lambda history: history.version)
    found = []
    for topic in dict.fromkeys(decision.topic for decision in old.decisions):
        known = old.about(topic)
        if new.about(topic)[: len(known)] != known:
            found.append(f"they differ in the decisions about {topic}")
    for pin in old.pins:
        if new.pin(pin.subject) != pin:
            ends = (_end_text(each.history.pin(pin.subject)) for each in (first, second))
            found.append(f"{pin.subject} ends {', but then '.join(ends)}")
    return found


def _end_text(pin: Pin | None) -> str:
    return "never" if pin is None else f"at {pin.size} entries (root {pin.root.hex()[:16]}, {time_text(pin.time_s)})"


def _counted(history: KeyHistory) -> str:
    return f"{history.version[0]} membership changes and {history.version[1]} lines of key history"


def parse_trust_file(data: bytes) -> TrustFile:
    """Return the trust file that the bytes are, with every step verified. Raises Malformed, Untrue."""
    if len(data) > MAX_TRUST_BYTES:
        raise Malformed("too_large", f"trust file is too large: expected at most {MAX_TRUST_BYTES} bytes")
    check_unaltered("bad_trust_file", data)
    try:
        return _parse(data)
    except (Malformed, Untrue) as error:
        if _differs_only_in_spacing(data):
            altered = "it has added or removed blank lines or spaces; use the original file"
            raise _bad(f"an editor or a mail program has changed the file: {altered}") from error
        raise


def _differs_only_in_spacing(data: bytes) -> bool:
    """Return whether an invalid file would be valid with its original spacing. This only chooses the message."""
    text = b"".join(line + b"\n" for line in map(bytes.strip, data.split(b"\n")) if line)
    # The only blank lines of a trust file are those before the signatures of each note.
    restored = _SIGNATURE_LINES.sub(rb"\n\g<0>", text)
    if restored == data:
        return False
    try:
        _parse(restored)
    except Malformed, Untrue:
        return False
    return True


def _parse(data: bytes) -> TrustFile:
    first = data[:80].partition(b"\n")[0]
    if first != HEADER:
        advice = ": upgrade comity to read this version" if first.startswith(TRUST_MAGIC) else ""
        raise _bad(f"expected the first line {HEADER.decode()!r}, got {first.decode(errors='replace')!r}{advice}")
    head = _match_head(data)
    if head is None:
        raise _bad("expected the lines authority, quorum, further, genesis and steps: is the file cut short?")
    authority, quorum, further, genesis, count = (each.decode() for each in head.groups())
    start = f"{HISTORY_HEADER}\n".encode()
    changes, found, history = data[head.end() :].partition(start)
    notes = split_chain(changes)
    if len(notes) + bool(found) != int(count):
        raise _bad(f"expected {count} steps, got {len(notes) + bool(found)}: is the file cut short?")
    record = Genesis.decode(decode_base64(genesis, "genesis record"))
    trust = TrustFile(record, authority, quorum == "majority", further == "yes", tuple(notes), found + history)
    if trust.encode() != data:
        raise _bad("the trust file is not in its canonical form")
    return trust


def signed_changes_of(data: bytes) -> list[bytes]:
    """Return the membership changes in a trust file, or in a file that has only them. Raises Malformed, Untrue."""
    return list(parse_trust_file(data).changes) if data.startswith(TRUST_MAGIC) else split_chain(data)


def _bad(message: str) -> Malformed:
    return Malformed("bad_trust_file", message)
