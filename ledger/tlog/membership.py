"""The membership of a network, and the signed documents with which the authorities change it. Works without a node.

A change is a C2SP signed note with human-readable text. It names the log, the genesis record, the number of the change,
the hash of the membership that it applies to, and the steps. It is valid only with the signatures of the registrars of
*all* authorities; no node stores their keys. The number and hash chain each change to the previous one. So a change
cannot be replayed, reordered or used in another network, and everybody derives the same `MembershipRegister` from the
genesis record and the changes.

Guarantees: each change has one canonical form: it is parsed, formatted again and compared. A validator's name and
cosigner key are never reused: a validator that returned under its name with an empty disk could sign or vote twice. A
new validator begins as an observer; a later change promotes it. No change leaves an authority without a voter.

A *recovery* is the change for an authority that has lost all its validators. It names each of them as lost and appoints
new ones, which vote at once. It can do nothing else.

The Raft log decides when a change takes effect.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import Enum
from hashlib import sha256

from comity._ledger.algorithms import EDDSA, PublicKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.note import (
    COSIGNATURE_V1,
    ED25519,
    VerifierKey,
    decode_base64,
    encode_base64,
    format_vkey,
    is_key_name,
    parse_decimal,
    parse_vkey,
)

HEADER = "comity membership change v1"
REGISTER_HEADER = "comity membership v1"
MAX_CHANGE_BYTES = 32 * 1024
MAX_STEPS = 16
MAX_MEMBERS = 64
# Used names stay in the register for ever. This is far more than two authorities will ever replace.
MAX_RETIRED = 2048
MAX_NUMBER = MAX_RETIRED * 4
MAX_ADDRESS_CHARS = 255
MAX_CERTIFICATE_BYTES = 4096
# Keys per authority that may each sign changes: the registrar's, a deputy's, and those of a rotation.
MAX_SIGNERS = 4

_match_name = re.compile(r"[a-z0-9][a-z0-9._-]{0,63}", re.ASCII).fullmatch
_match_address = re.compile(r"(?:[A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\]):([1-9][0-9]{0,4})", re.ASCII).fullmatch
_match_digest = re.compile(r"[0-9a-f]{64}", re.ASCII).fullmatch
_CERTIFICATE = "ca:"
_NOTHING = "-"


class Role(Enum):
    """A member's role: an authority's voter, a neutral party's voting witness, or an observer without a vote."""

    VOTER = "voter"
    WITNESS = "witness"
    OBSERVER = "observer"


class StepAction(Enum):
    """The action of a step. `promote` makes an authority's observer a voter, and a neutral party's a witness."""

    ADD = "add"
    PROMOTE = "promote"
    DEMOTE = "demote"
    REMOVE = "remove"
    TRUST = "trust"
    DISTRUST = "distrust"
    # Only in a recovery: a member that is permanently lost, and a new member that votes at once.
    LOST = "lost"
    APPOINT = "appoint"


@dataclass(frozen=True, slots=True)
class Member:
    """A validator or Raft witness in the membership."""

    name: str
    # An authority of the genesis record, or a neutral party of any other name.
    party: str
    role: Role
    # Host and port; empty for a genesis member, whose address is in each operator's configuration.
    address: str
    # Ed25519; empty for a member of a neutral party, which cosigns nothing.
    cosigner_key: bytes = b""
    # DER of the CA of a neutral party; empty for an authority's member: genesis names the CA of an authority.
    ca_certificate: bytes = b""

    @property
    def credential(self) -> str:
        """The member's cosigner key or CA certificate, formatted as in an `add` line."""
        if self.cosigner_key:
            return format_vkey(VerifierKey(self.name, COSIGNATURE_V1, self.cosigner_key))
        return _CERTIFICATE + encode_base64(self.ca_certificate)

    def line(self) -> str:
        """Format the member's line of the register text."""
        return f"{self.role.value} {self.name} {self.party} {self.address or _NOTHING} {self.credential}\n"


@dataclass(frozen=True, slots=True)
class Step:
    """One line of a membership change, such as adding or promoting a member."""

    verb: StepAction
    name: str
    # The new member, for `add` and `appoint`. Other steps identify a member by name alone.
    member: Member | None = None
    # The change-signing key, for `trust` and `distrust`. `name` is then the authority's.
    signer: VerifierKey | None = None

    @property
    def about(self) -> str:
        """The member or key that the step changes. A change has at most one step for each."""
        return self.name if self.signer is None else format_vkey(self.signer)

    def line(self) -> str:
        if self.signer is not None:
            return f"{self.verb.value} {self.name} {format_vkey(self.signer)}\n"
        if self.member is None:
            return f"{self.verb.value} {self.name}\n"
        member = self.member
        return f"{self.verb.value} {self.name} {member.party} {member.address} {member.credential}\n"


@dataclass(frozen=True, slots=True)
class MembershipChange:
    """A membership change, without its signatures."""

    origin: str
    network: bytes  # SHA-256 of the genesis record
    number: int  # 1 for the first change after genesis
    present: bytes  # digest of the register that it applies to
    steps: tuple[Step, ...]

    @property
    def recovery(self) -> bool:
        """True if the change recovers an authority that has lost all its validators."""
        return any(step.verb in (StepAction.LOST, StepAction.APPOINT) for step in self.steps)

    def text(self) -> str:
        """Return the canonical text, which the registrars sign."""
        head = (
            f"{HEADER}\norigin {self.origin}\nnetwork {self.network.hex()}\n"
            f"number {self.number}\npresent {self.present.hex()}\n"
        )
        return head + "".join(step.line() for step in self.steps)


# --- the register ----------------------------------------------------------------------------------------------------


@dataclass(frozen=True)
class MembershipRegister:
    """The members of the network after `number` changes, and every retired name and key."""

    origin: str
    network: bytes
    authorities: tuple[str, ...]
    number: int
    members: Mapping[str, Member]
    # The cosigner key (or CA) of each former member, by name, in order of removal.
    retired: Mapping[str, str]
    # The keys that may sign changes, by authority. Empty if the registrar has no Ed25519 key.
    signers: Mapping[str, tuple[VerifierKey, ...]]
    # True if the signers differ from those of the genesis record.
    signers_changed: bool = False
    # The log keys and CA hashes of the genesis record, each with a description. New members may not reuse them.
    founding: Mapping[bytes, str] = field(default_factory=dict, compare=False, repr=False)

    @classmethod
    def of_genesis(cls, genesis: Genesis) -> MembershipRegister:
        """Return the membership that the genesis record defines."""
        members = {
            validator.name: Member(validator.name, authority.name, Role.VOTER, "", validator.cosigner_key)
            for authority in genesis.authorities
            for validator in authority.validators
        }
        for witness in genesis.witnesses:
            members[witness.name] = Member(
                witness.name, witness.party, Role.WITNESS, "", ca_certificate=witness.ca_certificate
            )
        names = tuple(authority.name for authority in genesis.authorities)
        network = sha256(genesis.encode()).digest()
        founding = {each.log_key: f"the log key of {each.name}" for each in genesis.authorities}
        founding |= {each.ca_sha256: f"the CA of {each.name}" for each in genesis.authorities}
        return cls(genesis.origin, network, names, 0, members, {}, genesis_signers(genesis), founding=founding)

    def text(self) -> str:
        """Return the canonical text, which `digest` hashes."""
        head = f"{REGISTER_HEADER}\norigin {self.origin}\nnetwork {self.network.hex()}\nnumber {self.number}\n"
        members = "".join(self.members[name].line() for name in sorted(self.members))
        retired = "".join(f"retired {name} {key}\n" for name, key in sorted(self.retired.items()))
        if not self.signers_changed:
            return head + members + retired
        lines = [f"signer {name} {format_vkey(key)}\n" for name, keys in self.signers.items() for key in keys]
        return head + members + retired + "".join(sorted(lines))

    @property
    def digest(self) -> bytes:
        return sha256(self.text().encode()).digest()

    def of(self, role: Role, party: str | None = None) -> tuple[Member, ...]:
        """Return the members with a role, optionally of one party, in the order in which they joined."""
        return tuple(
            each for each in self.members.values() if each.role is role and (party is None or each.party == party)
        )

    def change(self, steps: Iterable[Step]) -> MembershipChange:
        """Build the change that applies these steps to this membership. Raises Untrue if it is not allowed."""
        change = MembershipChange(self.origin, self.network, self.number + 1, self.digest, tuple(steps))
        parse_change(change.text())
        self.after_new(change)
        return change

    def after_new(self, change: MembershipChange, since: Mapping[bytes, str] | None = None) -> MembershipRegister:
        """Return the membership after a newly created, signed or submitted change. Raises Untrue if it is not allowed.

        This is stricter than `after`, which must still accept the stored changes of earlier releases. `since` has the
        log keys and CAs added after genesis, in the form of `founding`, if the caller knows them.
        """
        after = self.after(change)
        used_keys = {
            **self.founding,
            **(since or {}),
            # Includes the members that this change removes.
            **{each.cosigner_key: f"the cosigner key of {each.name}" for each in self.members.values()},
        }
        signs = {
            key.public_key: f"a key that signs changes for {name}"
            for register in (self, after)
            for name, keys in register.signers.items()
            for key in keys
        }
        for step in change.steps:
            who, what, used = step.name, "key", None
            if step.verb is StepAction.TRUST and step.signer is not None:
                who, used = step.signer.name, used_keys.get(step.signer.public_key)
            elif step.member is not None and step.member.ca_certificate:
                what, used = "CA", used_keys.get(sha256(step.member.ca_certificate).digest())
            elif step.member is not None:
                used = (signs | used_keys).get(step.member.cosigner_key)
            if used is not None:
                text = f"its {what} is {used}: generate a new one for it"
                raise Untrue("key_used", f"{step.verb.value} {who}: {text}")
        return after

    def after(self, change: MembershipChange) -> MembershipRegister:
        """Return the membership after a change. Raises Untrue if it is not allowed. `verify_change` checks
        signatures.
        """
        self._check_sequence(change)
        members, retired = dict(self.members), dict(self.retired)
        signers = {name: list(keys) for name, keys in self.signers.items()}
        if change.recovery:
            self._check_recovery(change)
        for step in change.steps:
            if step.signer is not None:
                self._change_signer(step, step.signer, signers)
                continue
            if step.member is not None:
                self._check_newcomer(step.member, members)
                members[step.name] = step.member
                continue
            member = self.members.get(step.name)
            if member is None:
                raise Untrue("unknown_member", f"{step.verb.value} {step.name}: is not a member")
            if step.verb in (StepAction.REMOVE, StepAction.LOST):
                del members[step.name]
                retired[step.name] = member.credential
            else:
                members[step.name] = replace(member, role=self._new_role(step.verb, member))
        if len(members) > MAX_MEMBERS or len(retired) > MAX_RETIRED:
            raise Untrue("too_many_members", f"expected at most {MAX_MEMBERS} members and {MAX_RETIRED} retired ones")
        kept = {name: tuple(keys) for name, keys in signers.items()}
        after = replace(
            self,
            number=change.number,
            members=members,
            retired=retired,
            signers=kept,
            signers_changed=self.signers_changed or kept != self.signers,
        )
        for authority in self.authorities:
            if not after.of(Role.VOTER, authority):
                raise Untrue("authority_without_voter", f"would leave {authority} without a voter")
        return after

    def _check_recovery(self, change: MembershipChange) -> None:
        """Raise Untrue unless the recovery affects only authorities that have lost every voter.

        A voter of any other authority may have the only copy of a committed entry.
        """
        lost = {step.name for step in change.steps if step.verb is StepAction.LOST}
        sides = {
            name
            for name in self.authorities
            if lost and lost.issuperset(member.name for member in self.of(Role.VOTER, name))
        }
        if not sides:
            raise Untrue(
                "nothing_lost",
                "a recovery needs an authority that has lost every voter: otherwise replace the validator",
            )
        if len(sides) == len(self.authorities):
            raise Untrue(
                "nothing_left", "a recovery needs an authority that still has its validators: all are listed as lost"
            )
        used = {each.cosigner_key for each in self.members.values()}
        for step in change.steps:
            member = self.members.get(step.name) if step.member is None else step.member
            if step.verb not in (StepAction.LOST, StepAction.APPOINT):
                raise Untrue("not_of_a_recovery", f"{step.verb.value} {step.name}: expected lost and appoint only")
            neutral = step.verb is StepAction.LOST and member is not None and member.party not in self.authorities
            if member is not None and member.party not in sides and not neutral:
                raise Untrue("has_others", f"{step.verb.value} {step.name}: {member.party} has not lost all its voters")
            if step.member is not None and step.member.cosigner_key in used:
                raise Untrue("key_used", f"appoint {step.name}: its cosigner key is or was used by another member")

    def _check_sequence(self, change: MembershipChange) -> None:
        for code, what, expected, got in (
            ("other_network", "origin", self.origin, change.origin),
            ("other_network", "network", self.network.hex(), change.network.hex()),
            ("out_of_turn", "number", self.number + 1, change.number),
            ("out_of_turn", "hash of the present membership", self.digest.hex(), change.present.hex()),
        ):
            if expected != got:
                raise Untrue(code, f"{what}: expected {expected}, got {got}")

    def _change_signer(self, step: Step, key: VerifierKey, signers: dict[str, list[VerifierKey]]) -> None:
        """Add or remove a change-signing key. Every authority must keep at least one, and no key may be shared."""
        keys = signers.get(step.name)
        if keys is None:
            raise Untrue(
                "unknown_authority", f"{step.verb.value} {step.name}: is not an authority of the genesis record"
            )
        if step.verb is StepAction.DISTRUST:
            if key not in keys:
                raise Untrue("unknown_signer", f"distrust {key.name}: is not a signing key of {step.name}")
            if len(keys) == 1:
                raise Untrue("authority_without_signer", f"would leave {step.name} without a key that signs changes")
            keys.remove(key)
            return
        if any(key.public_key == other.public_key for others in signers.values() for other in others):
            raise Untrue("key_used", f"trust {key.name}: the key signs changes already")
        if len(keys) >= MAX_SIGNERS:
            raise Untrue("too_many_signers", f"trust {key.name}: expected at most {MAX_SIGNERS} keys of {step.name}")
        keys.append(key)

    def _check_newcomer(self, new: Member, members: Mapping[str, Member]) -> None:
        if new.name in members or new.name in self.retired:
            raise Untrue("name_used", f"add {new.name}: the name is or was a member's; a new member needs a new name")
        if new.cosigner_key and new.party not in self.authorities:
            raise Untrue("unknown_authority", f"add {new.name}: {new.party} is not an authority: expected its CA")
        if new.ca_certificate and new.party in self.authorities:
            raise Untrue("not_neutral", f"add {new.name}: {new.party} is an authority: expected a cosigner key")
        for other in members.values():
            if new.address == other.address:
                raise Untrue("address_used", f"add {new.name}: {new.address} is the address of {other.name}")
            if new.ca_certificate and other.party == new.party and other.ca_certificate != new.ca_certificate:
                raise Untrue("other_ca", f"add {new.name}: {new.party} has another CA, that of {other.name}")
            if new.ca_certificate and other.party != new.party and other.ca_certificate == new.ca_certificate:
                raise Untrue("key_used", f"add {new.name}: its CA is that of {other.party}")
            if new.cosigner_key and new.cosigner_key == other.cosigner_key:
                raise Untrue("key_used", f"add {new.name}: its cosigner key is that of {other.name}")
        if new.cosigner_key:
            # A vkey includes the name, so compare the raw keys.
            for name, credential in self.retired.items():
                if not credential.startswith(_CERTIFICATE) and parse_vkey(credential).public_key == new.cosigner_key:
                    raise Untrue("key_used", f"add {new.name}: its cosigner key was that of {name}")

    def _new_role(self, verb: StepAction, member: Member) -> Role:
        if verb is StepAction.PROMOTE:
            if member.role is not Role.OBSERVER:
                raise Untrue("nothing_changes", f"promote {member.name}: is a {member.role.value} already")
            return Role.VOTER if member.cosigner_key else Role.WITNESS
        if member.role is Role.OBSERVER:
            raise Untrue("nothing_changes", f"demote {member.name}: is an observer already")
        return Role.OBSERVER


def genesis_signers(genesis: Genesis) -> dict[str, tuple[VerifierKey, ...]]:
    """Return each authority's registrar key from the genesis record; none for an authority whose key is not Ed25519."""
    keys: dict[str, tuple[VerifierKey, ...]] = {}
    for authority in genesis.authorities:
        key = PublicKey.from_cose_key(authority.registrar_key)
        known = key.alg == EDDSA
        keys[authority.name] = (VerifierKey(authority.registrar_id, ED25519, key.material),) if known else ()
    return keys


# --- the text of a change --------------------------------------------------------------------------------------------


def add_step(name: str, party: str, address: str, credential: str) -> Step:
    """Build the step that adds an observer. Raises Malformed."""
    return parse_step(f"{StepAction.ADD.value} {name} {party} {address} {credential}")


def appoint_step(added: Step) -> Step:
    """Convert an `add` step to the `appoint` step of a recovery, whose member votes at once."""
    return parse_step(added.line().rstrip("\n").replace(StepAction.ADD.value, StepAction.APPOINT.value, 1))


def ca_credential(der: bytes) -> str:
    """Format a neutral party's CA certificate as it appears in a change."""
    return _CERTIFICATE + encode_base64(der)


def _bad(text: str) -> Malformed:
    return Malformed("bad_membership_change", text)


def parse_step(line: str) -> Step:
    """Parse one step line, given without its newline. Raises Malformed."""
    verb, _, rest = line.partition(" ")
    items = rest.split(" ")
    try:
        kind = StepAction(verb)
    except ValueError as error:
        verbs = ", ".join(each.value for each in StepAction)
        raise _bad(f"expected one of {verbs}, got {line[:80]!r}") from error
    if kind in (StepAction.TRUST, StepAction.DISTRUST):
        return _signer_step(kind, items, line)
    adds_member = kind in (StepAction.ADD, StepAction.APPOINT)
    if len(items) != (4 if adds_member else 1):
        expected = f"{verb} NAME PARTY HOST:PORT KEY" if adds_member else f"{verb} NAME"
        raise _bad(f"expected {expected}, got {line[:80]!r}")
    name = items[0]
    if not _match_name(name):
        raise _bad(f"name: expected 1 to 64 of a-z0-9._-, got {name[:80]!r}")
    if not adds_member:
        return Step(kind, name)
    _, party, address, credential = items
    if not _match_name(party):
        raise _bad(f"party of {name}: expected 1 to 64 of a-z0-9._-, got {party[:80]!r}")
    port = _match_address(address)
    if port is None or len(address) > MAX_ADDRESS_CHARS or int(port[1]) > 65_535:
        raise _bad(f"address of {name}: expected host:port, got {address[:80]!r}")
    if credential.startswith(_CERTIFICATE) and kind is StepAction.ADD:
        der = decode_base64(credential.removeprefix(_CERTIFICATE), f"CA certificate of {party}")
        if not 0 < len(der) <= MAX_CERTIFICATE_BYTES:
            raise _bad(f"CA certificate of {party}: expected 1 to {MAX_CERTIFICATE_BYTES} bytes, got {len(der)}")
        return Step(kind, name, Member(name, party, Role.OBSERVER, address, b"", der))
    key = parse_vkey(credential)
    if key.name != name or key.algorithm != COSIGNATURE_V1:
        raise _bad(
            f"key of {name}: expected a cosigner key with that name, got that of {key.name} type {key.algorithm:#04x}"
        )
    role = Role.VOTER if kind is StepAction.APPOINT else Role.OBSERVER
    return Step(kind, name, Member(name, party, role, address, key.public_key))


def _signer_step(kind: StepAction, items: list[str], line: str) -> Step:
    if len(items) != 2 or not _match_name(items[0]):
        raise _bad(f"expected {kind.value} AUTHORITY KEY, got {line[:80]!r}")
    key = parse_vkey(items[1])
    if key.algorithm != ED25519:
        raise _bad(f"key of {key.name}: expected one that signs notes, type {ED25519:#04x}, got {key.algorithm:#04x}")
    return Step(kind, items[0], signer=key)


def _field(line: str, name: str) -> str:
    key, space, value = line.partition(" ")
    if key != name or not space:
        raise _bad(f"expected a line that begins with {name!r}, got {line[:80]!r}")
    return value


def _digest(line: str, name: str) -> bytes:
    value = _field(line, name)
    if not _match_digest(value):
        raise _bad(f"{name}: expected a SHA-256 in lower-case hex, got {value[:80]!r}")
    return bytes.fromhex(value)


def parse_change(text: str) -> MembershipChange:
    """Parse the text of a membership change. Raises Malformed."""
    if len(text.encode("utf-8", "surrogatepass")) > MAX_CHANGE_BYTES:
        raise Malformed("too_large", f"change is too large: expected at most {MAX_CHANGE_BYTES} bytes")
    lines = text.removesuffix("\n").split("\n")
    if lines[0] != HEADER:
        raise _bad(f"expected the first line {HEADER!r}, got {lines[0][:80]!r}")
    if not 6 <= len(lines) <= 5 + MAX_STEPS:
        raise _bad(f"expected 1 to {MAX_STEPS} steps, got {max(len(lines) - 5, 0)}")
    origin = _field(lines[1], "origin")
    if not is_key_name(origin):
        raise _bad(f"origin: expected text usable as a key name, got {origin[:80]!r}")
    change = MembershipChange(
        origin,
        _digest(lines[2], "network"),
        parse_decimal(_field(lines[3], "number"), "number of the change", MAX_NUMBER),
        _digest(lines[4], "present"),
        tuple(map(parse_step, lines[5:])),
    )
    if len({step.about for step in change.steps}) != len(change.steps):
        raise _bad("a member is in two steps: expected one change of a member at a time")
    if change.text() != text:
        raise _bad("change is not in its canonical form")
    return change
