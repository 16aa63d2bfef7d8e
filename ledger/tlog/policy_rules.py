"""Policy files (C2SP tlog-policy): which keys to trust, and how many of them must have signed.

The whole grammar is supported (logs, witnesses, groups of `all`, `any` or k, `quorum none`), with every rule about
duplicates and the order of lines. A checkpoint is valid if a listed log has signed it, and the witnesses that cosigned
it satisfy the quorum. The result reports who signed, when, and who is missing. Names may be any bytes; those that are
not UTF-8 are kept as surrogates, so nothing is lost.

Logs may have key types 0x01 and 0x06, and witnesses 0x04, 0x06 and 0xff. The URLs in the file are never fetched, and
the times of cosignatures are not checked for plausibility.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING

from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.time_format import signed_text, time_text
from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.cosignature import SUBTREE_KEYS, verify_cosignature
from comity._ledger.tlog.note import (
    COSIGNATURE_V1,
    ED25519,
    SUBTREE_V1,
    Note,
    NoteSignature,
    VerifierKey,
    check_unaltered,
    format_vkey,
    parse_note,
    parse_vkey,
)

if TYPE_CHECKING:
    from comity._ledger.tlog.entry import Genesis

# How a trust file begins. No C2SP policy can begin so.
TRUST_MAGIC = b"comity trust "
MAX_POLICY_BYTES = 256 * 1024
# The highest value of the governed parameter `iat_skew_hard_s`; a test keeps them equal.
MAX_STATEMENT_AHEAD_S = 30 * 24 * 60 * 60
MAX_LOGS = 64
MAX_WITNESSES = 256
MAX_GROUPS = 256
NONE = "none"
OTHER_LEDGER_ADVICE = "this trust file is for another ledger"
LOG_KEYS = (ED25519, SUBTREE_V1)
WITNESS_KEYS = (COSIGNATURE_V1, *SUBTREE_KEYS)

_FORBIDDEN = re.compile(rb"[^\x09\x0a\x20-\x7e\x80-\xff]")
_SPACE = re.compile(rb"[ \t]+")
_match_threshold = re.compile(r"[1-9][0-9]{0,2}", re.ASCII).fullmatch


@dataclass(frozen=True, slots=True)
class Log:
    """A trusted log. The name of its key is its origin."""

    key: VerifierKey
    url: str | None = None


@dataclass(frozen=True, slots=True)
class Witness:
    """A cosigner, under the name that this policy gives it."""

    name: str
    key: VerifierKey
    url: str | None = None


@dataclass(frozen=True, slots=True)
class Group:
    """A named group of witnesses or other groups, which is satisfied when at least `threshold` members are."""

    name: str
    threshold: int
    members: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Pin:
    """The end of a period in a trust file: the last checkpoint that its keys may sign, and when they were retired."""

    subject: str  # voters/<change that retired them> or log_key/<authority>/<position>
    size: int
    root: bytes
    time_s: int

    @property
    def told(self) -> str:
        return f"these keys were retired at {self.size} entries, {time_text(self.time_s)}"

    def check_tree(self, what: str, size: int, root: bytes) -> None:
        """Raise Untrue if a tree that retired keys signed is larger than their last one, or differs at that size."""
        if size > self.size or (size == self.size and root != self.root):
            got = f"another tree of {size}" if size == self.size else f"a tree of {size}"
            raise Untrue("key_retired", f"{what} is of {got} entries, but {self.told}")

    def check_time(self, what: str, at_s: int, tolerance_s: int = 60) -> None:
        """Raise Untrue if something that retired validators signed is dated after their retirement."""
        if self.subject.startswith("voters/") and at_s > self.time_s + tolerance_s:
            raise Untrue("key_retired", f"{what} is dated {time_text(at_s)}, but {self.told}")

    def check_statement(self, iat_s: int) -> None:
        """Raise Untrue if the ledger cannot have accepted a statement of this date before the period ended."""
        self.check_time("the statement", iat_s, MAX_STATEMENT_AHEAD_S)


@dataclass(frozen=True, slots=True)
class QuorumResult:
    """The result of checking a checkpoint against a policy: who signed, when, and who is missing."""

    checkpoint: Checkpoint
    log: Log | None  # the listed log that signed, if any did
    signed: tuple[str, ...]  # witnesses with a valid cosignature, in the policy's order
    missing: tuple[str, ...]  # witnesses without one
    timestamps: Mapping[str, int]  # each signed witness's own time, Unix seconds
    groups_missing: tuple[str, ...]  # groups whose threshold is not reached
    quorum: str
    quorum_met: bool
    # Only from a trust file: where the period of these keys ends, if it has ended, and a hint for the reader.
    pin: Pin | None = None
    remark: str = ""

    @property
    def satisfied(self) -> bool:
        """Return whether the checkpoint is valid under the policy."""
        return self.log is not None and self.quorum_met

    @property
    def told(self) -> str:
        """A description of who cosigned and when, and of who is missing if the quorum is not met."""
        signed = ", ".join(signed_text(name, at_s) for name, at_s in self.timestamps.items()) or "nobody"
        told = f"{self.quorum}: cosigned by {signed}"
        if not self.quorum_met:
            told += f"; missing {', '.join((*self.groups_missing, *self.missing))}"
        return self._with_remark(told)

    @property
    def may_be_backdated(self) -> bool:
        """Return whether retired keys signed it, and it is not their pinned checkpoint: they could have signed it
        later.
        """
        tree = (self.checkpoint.size, self.checkpoint.root)
        return self.pin is not None and (self.pin.size, self.pin.root) != tree

    def _with_remark(self, text: str) -> str:
        return f"{text}; {self.remark}" if self.remark else text

    def check(self) -> None:
        """Raise Untrue unless the checkpoint is valid under the policy."""
        if self.log is None:
            message = f"no listed log signed the checkpoint of {self.checkpoint.origin}"
            raise Untrue("log_signature_missing", self._with_remark(message))
        if not self.quorum_met:
            signed = ", ".join(self.signed) or "none"
            lacking = [*(f"group {name}" for name in self.groups_missing), *self.missing]
            message = f"quorum {self.quorum} is not met: signed {signed}; missing {', '.join(lacking)}"
            raise Untrue("quorum_not_met", self._with_remark(message))


@dataclass(frozen=True)
class Policy:
    """The keys that a verifier trusts, and how many of them must have signed. Create one with `parse_policy`.

    Attributes:
        logs: The trusted logs. One of them must have signed a checkpoint.
        witnesses: The trusted cosigners.
        groups: Groups of cosigners with their thresholds, in order of definition.
        quorum: The name of the witness or group that must have cosigned, or `none`.
    """

    logs: tuple[Log, ...]
    witnesses: tuple[Witness, ...]
    groups: tuple[Group, ...]
    quorum: str
    # What to tell the user if the signatures are not enough.
    advice: str = field(default="", compare=False, repr=False)

    @property
    def told(self) -> str:
        """A short description of what the policy requires."""
        return f"{len(self.logs)} log, {len(self.witnesses)} witnesses, quorum {self.quorum}"

    # A plain policy has one period that never ends. `ledger.tlog.trust.TrustPolicy` overrides these six.

    @property
    def genesis(self) -> Genesis | None:
        """The genesis record of the ledger; None for a plain policy."""
        return None

    @property
    def pins(self) -> tuple[Pin, ...]:
        """The ends of all retired periods."""
        return ()

    def periods(self) -> tuple[Policy, ...]:
        """Return a plain policy for each period, newest first. They do not know where their periods end."""
        return (self,)

    def present(self) -> Policy:
        """Return the policy for answers about the present: retired keys count only for their very last checkpoint."""
        return self

    def for_note(self, note: Note) -> Policy:
        """Return the plain policy that applies to a checkpoint note. Raises Untrue if its keys were retired by then."""
        return self

    def for_signers(self, has_signed: Callable[[Witness], bool]) -> tuple[Policy, Pin | None]:
        """Return the plain policy of the period to which the signers of a receipt or pass belong, and its end."""
        return self, None

    @cached_property
    def _logs_by_line(self) -> dict[tuple[str, bytes], Log]:
        return {(log.key.name, log.key.key_id): log for log in self.logs}

    @cached_property
    def _witnesses_by_line(self) -> dict[tuple[str, bytes], Witness]:
        return {(witness.key.name, witness.key.key_id): witness for witness in self.witnesses}

    def check(self, note: Note) -> QuorumResult:
        """Verify the signatures on a checkpoint note, and report whether they satisfy the policy.

        Lines of unknown keys are ignored.

        Args:
            note: The parsed checkpoint note.

        Returns:
            Who signed and who is missing. Its `satisfied` is true if the checkpoint is valid under the policy.

        Raises:
            Untrue: A signature of a known key is invalid, so the note has been tampered with.
            Malformed: The note is not a checkpoint.
        """
        checkpoint = parse_checkpoint(note.text)
        log: Log | None = None
        timestamps: dict[str, int] = {}
        for signature in note.signatures:
            line = (signature.name, signature.key_id)
            known_log = self._logs_by_line.get(line)
            witness = self._witnesses_by_line.get(line)
            if known_log is not None and _verify_log(known_log, checkpoint, note.text, signature):
                log = log or known_log
            if witness is not None:
                timestamp_s = verify_cosignature(witness.key, note.text, signature)
                timestamps.setdefault(witness.name, timestamp_s)
        witnessed = self._witnessed(timestamps)
        quorum_met = self.quorum == NONE or self.quorum in witnessed
        return QuorumResult(
            checkpoint=checkpoint,
            log=log,
            signed=tuple(each.name for each in self.witnesses if each.name in timestamps),
            missing=tuple(each.name for each in self.witnesses if each.name not in timestamps),
            timestamps=timestamps,
            groups_missing=tuple(group.name for group in self.groups if group.name not in witnessed),
            quorum=self.quorum,
            quorum_met=quorum_met,
            remark="" if quorum_met and log is not None else self._advice_for(checkpoint.origin),
        )

    def _advice_for(self, origin: str) -> str:
        if self.advice and self.logs and all(log.key.name != origin for log in self.logs):
            return f"{OTHER_LEDGER_ADVICE}, {self.logs[0].key.name}"
        return self.advice

    def quorum_met_by(self, witnesses: Iterable[str]) -> bool:
        """Return whether cosignatures of these witnesses would satisfy the quorum."""
        return self.quorum == NONE or self.quorum in self._witnessed(witnesses)

    def _witnessed(self, signed: Iterable[str]) -> set[str]:
        """Return the names of the witnesses and groups that are satisfied when these witnesses have signed."""
        witnessed = set(signed)
        for group in self.groups:  # members precede the groups that they are in
            if sum(member in witnessed for member in group.members) >= group.threshold:
                witnessed.add(group.name)
        return witnessed


def _verify_log(log: Log, checkpoint: Checkpoint, text: str, signature: NoteSignature) -> bool:
    """Check a log's signature; it counts only for the log's own origin."""
    if log.key.algorithm == SUBTREE_V1:
        verify_cosignature(log.key, text, signature)
    else:
        log.key.verify(text.encode(), signature.signature)
    return checkpoint.origin == log.key.name


def verify_checkpoint(note_bytes: bytes, policy: Policy) -> Checkpoint:
    """Verify a checkpoint note under a policy and return the checkpoint. Raises Malformed or Untrue."""
    result = policy.check(parse_note(note_bytes))
    result.check()
    return result.checkpoint


class _Parser:
    """The state of the policy parser: the definitions read so far."""

    def __init__(self) -> None:
        self.logs: list[Log] = []
        self.witnesses: list[Witness] = []
        self.groups: list[Group] = []
        self.quorum: str | None = None
        self._names: set[str] = set()
        self._grouped: set[str] = set()

    def line(self, items: list[str]) -> None:
        keyword, *arguments = items
        if keyword == "log":
            self._log(arguments)
        elif keyword == "witness":
            self._witness(arguments)
        elif keyword == "group":
            self._group(arguments)
        elif keyword == "quorum":
            self._quorum(arguments)
        else:
            raise _bad(f"unknown keyword: expected log, witness, group or quorum, got {keyword[:40]!r}")

    def _log(self, arguments: list[str]) -> None:
        _count(arguments, "log <vkey> [<url>]", 1, 2)
        _limit("logs", self.logs, MAX_LOGS)
        key = _key(arguments[0], LOG_KEYS)
        if any(key.public_key == log.key.public_key for log in self.logs):
            raise _bad(f"log key is listed twice: {key.name}")
        self.logs.append(Log(key, arguments[1] if len(arguments) > 1 else None))

    def _witness(self, arguments: list[str]) -> None:
        _count(arguments, "witness <name> <vkey> [<url>]", 2, 3)
        _limit("witnesses", self.witnesses, MAX_WITNESSES)
        key = _key(arguments[1], WITNESS_KEYS)
        if any(key.public_key == witness.key.public_key for witness in self.witnesses):
            raise _bad(f"witness key is listed twice: {arguments[0]}")
        self._define(arguments[0])
        self.witnesses.append(Witness(arguments[0], key, arguments[2] if len(arguments) > 2 else None))

    def _group(self, arguments: list[str]) -> None:
        _count(arguments, "group <name> all|any|<k> <name>...", 3, None)
        _limit("groups", self.groups, MAX_GROUPS)
        name, threshold_word, *members = arguments
        for member in members:
            if member not in self._names:
                raise _bad(f"group {name} has an undefined member: {member}")
            if member in self._grouped:
                raise _bad(f"{member} is a member twice: of group {name} and before")
            self._grouped.add(member)
        if threshold_word in ("all", "any"):
            threshold = len(members) if threshold_word == "all" else 1
        elif _match_threshold(threshold_word) and int(threshold_word) <= len(members):
            threshold = int(threshold_word)
        else:
            expected = f"expected all, any or 1 to {len(members)}, got {threshold_word[:40]}"
            raise _bad(f"threshold of group {name} is wrong: {expected}")
        self._define(name)
        self.groups.append(Group(name, threshold, tuple(members)))

    def _quorum(self, arguments: list[str]) -> None:
        _count(arguments, "quorum <name>", 1, 1)
        if self.quorum is not None:
            raise _bad("quorum is defined twice")
        if arguments[0] != NONE and arguments[0] not in self._names:
            raise _bad(f"quorum is undefined: {arguments[0]}")
        self.quorum = arguments[0]

    def _define(self, name: str) -> None:
        if name == NONE:
            raise _bad("none is predefined")
        if name in self._names:
            raise _bad(f"name is defined twice: {name}")
        self._names.add(name)


def _bad(message: str) -> Malformed:
    return Malformed("bad_policy", message)


def _count(arguments: list[str], form: str, minimum: int, maximum: int | None) -> None:
    if len(arguments) < minimum or (maximum is not None and len(arguments) > maximum):
        raise _bad(f"line has the wrong number of items: expected {form}, got {len(arguments)} after the keyword")


def _limit(what: str, known: list[Log] | list[Witness] | list[Group], maximum: int) -> None:
    if len(known) >= maximum:
        raise _bad(f"too many {what}: expected at most {maximum}")


def _key(vkey: str, algorithms: tuple[int, ...]) -> VerifierKey:
    try:
        key = parse_vkey(vkey)
    except Malformed as error:
        raise _bad(error.args[0]) from error
    if key.algorithm not in algorithms:
        expected = " or ".join(f"{algorithm:#04x}" for algorithm in algorithms)
        raise _bad(f"key of {key.name} has the wrong type: expected {expected}, got {key.algorithm:#04x}")
    return key


def parse_plain_policy(data: bytes) -> Policy:
    """Parse a C2SP policy file. Raises Malformed, naming the line, if it is invalid."""
    if len(data) > MAX_POLICY_BYTES:
        raise Malformed("too_large", f"policy is too large: expected at most {MAX_POLICY_BYTES} bytes, got {len(data)}")
    check_unaltered("bad_policy", data)
    if data and not data.endswith(b"\n"):
        raise _bad("last line does not end in a newline: is the file truncated?")
    forbidden = _FORBIDDEN.search(data)
    if forbidden:
        raise _bad(f"octet is not allowed: got {forbidden[0][0]:#04x} at byte {forbidden.start()}")
    parser = _Parser()
    for number, line in enumerate(data.split(b"\n"), 1):
        items = _SPACE.split(line.strip(b" \t"))
        if not items[0] or items[0].startswith(b"#"):
            continue
        try:
            parser.line([item.decode("utf-8", "surrogateescape") for item in items])
        except Malformed as error:
            raise _bad(f"line {number}: {error.args[0]}") from error
    if parser.quorum is None:
        raise _bad("quorum line is missing")
    return Policy(tuple(parser.logs), tuple(parser.witnesses), tuple(parser.groups), parser.quorum)


def format_policy(policy: Policy) -> bytes:
    """Return the policy as a file, without comments. Raises Misuse if it breaks a rule of the format."""
    lines = [" ".join(["log", format_vkey(log.key), *([log.url] if log.url else [])]) for log in policy.logs]
    for witness in policy.witnesses:
        url = [witness.url] if witness.url else []
        lines.append(" ".join(["witness", witness.name, format_vkey(witness.key), *url]))
    for group in policy.groups:
        word = {len(group.members): "all", 1: "any"}.get(group.threshold, str(group.threshold))
        if len(group.members) == 1:
            word = "any"
        lines.append(" ".join(["group", group.name, word, *group.members]))
    lines.append(f"quorum {policy.quorum}")
    data = "".join(line + "\n" for line in lines).encode("utf-8", "surrogateescape")
    try:
        parsed = parse_plain_policy(data)
    except Malformed as error:
        raise Misuse(f"cannot build a valid policy: {error}") from error
    if parsed != policy:
        raise Misuse("policy cannot be written: a name or url would be read differently")
    return data
