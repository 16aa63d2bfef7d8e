"""Signs and verifies membership changes, singly or as a chain from the genesis record.

A change needs one valid signature from every authority, by a key that may sign for it at that point of the chain. One
invalid signature line invalidates the whole document.

`ledger.tlog.membership` defines what a change does and whether it is allowed.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from comity._ledger.algorithms import EDDSA, PrivateKey, PublicKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import (
    HEADER,
    MAX_CHANGE_BYTES,
    MembershipChange,
    MembershipRegister,
    genesis_signers,
    parse_change,
)
from comity._ledger.tlog.note import (
    ED25519,
    Note,
    NoteSignature,
    VerifierKey,
    check_unaltered,
    format_note,
    parse_note,
)

MAX_CHAIN_BYTES = 64 * 1024 * 1024


@dataclass(frozen=True, slots=True)
class ChangeSignatures:
    """Which authorities have signed a change, and which have not."""

    signed: tuple[str, ...]
    missing: tuple[str, ...]

    def check(self) -> None:
        """Raise Untrue unless all authorities have signed."""
        if self.missing:
            signed = ", ".join(self.signed) or "nobody"
            raise Untrue(
                "signature_missing",
                f"expected the signatures of all authorities: signed {signed}; missing {', '.join(self.missing)}",
            )


def registrar_verifiers(by: Genesis | MembershipRegister) -> dict[str, tuple[VerifierKey, ...]]:
    """Return the keys that may sign changes, by authority, according to the genesis record or a membership.

    Raises Untrue if an authority has none, because its registrar's key is not Ed25519.
    """
    signers = genesis_signers(by) if isinstance(by, Genesis) else dict(by.signers)
    for name, keys in signers.items():
        if not keys:
            raise Untrue("registrar_key_unsuitable", f"registrar key of {name}: expected Ed25519")
    return signers


def signer_key(name: str, cose_key: bytes) -> VerifierKey:
    """Convert a registrar's COSE_Key to the verifier key used in changes. Raises Malformed or Untrue."""
    key = PublicKey.from_canonical_cose_key(cose_key)
    if key.alg != EDDSA:
        raise Untrue("registrar_key_unsuitable", f"key of {name}: expected Ed25519")
    return VerifierKey(name, ED25519, key.material)


def sign_change(data: bytes, key: PrivateKey, by: Genesis | MembershipRegister) -> bytes:
    """Add a signature to an unsigned or partly signed change. Raises Untrue unless the key is a registrar's."""
    change, signatures = split_change(data)
    signers = registrar_verifiers(by)
    for name, keys in signers.items():
        for verifier in keys:
            if key.public.alg == EDDSA and key.public.material == verifier.public_key:
                line = NoteSignature(verifier.name, verifier.key_id, key.sign(change.text().encode()))
                if name in _owners(signers, signatures):
                    raise Untrue("signed_already", f"{name} has signed this change already")
                return _format_signed(change, signers, [*signatures, line])
    raise Untrue(
        "not_a_registrar",
        "key does not belong to a registrar who may sign changes: expected a key of the current membership",
    )


def _owners(signers: Mapping[str, tuple[VerifierKey, ...]], lines: Iterable[NoteSignature]) -> list[str | None]:
    """Return the authority of each signature line, found by name and key id; None for an unknown key."""
    known = {(key.name, key.key_id): name for name, keys in signers.items() for key in keys}
    return [known.get((line.name, line.key_id)) for line in lines]


def _format_signed(
    change: MembershipChange, signers: Mapping[str, tuple[VerifierKey, ...]], lines: list[NoteSignature]
) -> bytes:
    """Format the signed note, with its signature lines in the order of the authorities."""
    order = {name: number for number, name in enumerate(signers)}
    owners = _owners(signers, lines)
    placed = sorted(zip(owners, lines, strict=True), key=lambda each: order.get(each[0] or "", len(order)))
    return format_note(Note(change.text(), tuple(line for _, line in placed)))


def signed_change(genesis: Genesis, notes: Sequence[bytes], text: str, signatures: Mapping[str, bytes]) -> bytes:
    """Build a signed change from its text and each authority's signature. `notes` are all earlier changes.

    Raises Malformed or Untrue if a signature is invalid, or the change does not follow those notes.
    """
    change = parse_change(text)
    register = verify_chain(genesis, notes)[-1]
    signers = registrar_verifiers(register)
    lines = []
    for name, keys in signers.items():
        if name in signatures:
            key = _signing_key(keys, text.encode(), signatures[name])
            lines.append(NoteSignature(key.name, key.key_id, signatures[name]))
    check_signatures(register, change, lines).check()
    register.after_new(change)
    return _format_signed(change, signers, lines)


def _signing_key(keys: Sequence[VerifierKey], message: bytes, signature: bytes) -> VerifierKey:
    for key in keys[:-1]:
        try:
            key.verify(message, signature)
        except Untrue:
            continue
        return key
    keys[-1].verify(message, signature)
    return keys[-1]


def split_change(data: bytes) -> tuple[MembershipChange, tuple[NoteSignature, ...]]:
    """Parse a signed or unsigned change into the change and its unverified signature lines. Raises Malformed."""
    if len(data) > MAX_CHANGE_BYTES:
        raise Malformed("too_large", f"change is too large: expected at most {MAX_CHANGE_BYTES} bytes, got {len(data)}")
    if b"\n\n" not in data:
        check_unaltered("bad_membership_change", data)
        try:
            return parse_change(data.decode()), ()
        except UnicodeDecodeError as error:
            raise Malformed("bad_membership_change", "change is not utf-8") from error
    note = parse_note(data)
    return parse_change(note.text), note.signatures


def check_signatures(
    by: Genesis | MembershipRegister, change: MembershipChange, lines: Sequence[NoteSignature]
) -> ChangeSignatures:
    """Verify a change's signature lines, and return who has signed. Raises Untrue for an unknown, repeated or invalid
    one.

    `by` is the membership that the change applies to, or the genesis record for the first change.
    """
    signers = registrar_verifiers(by)
    signed: list[str] = []
    message = change.text().encode()
    for line, owner in zip(lines, _owners(signers, lines), strict=True):
        if owner is None:
            raise Untrue("unknown_signer", f"{line.name} with key id {line.key_id.hex()} signs for no authority")
        if owner in signed:
            raise Untrue("signed_twice", f"{owner} has signed twice: expected one signature of each authority")
        key = next(each for each in signers[owner] if (each.name, each.key_id) == (line.name, line.key_id))
        key.verify(message, line.signature)
        signed.append(owner)
    order = list(signers)
    if signed != sorted(signed, key=order.index):
        raise Untrue("wrong_order", f"signatures: expected in the order {', '.join(order)}")
    return ChangeSignatures(tuple(signed), tuple(name for name in signers if name not in signed))


def verify_change(by: Genesis | MembershipRegister, data: bytes) -> MembershipChange:
    """Return the change if all authorities have signed it with the keys of `by`. Raises Malformed or Untrue."""
    change, lines = split_change(data)
    check_signatures(by, change, lines).check()
    return change


# --- one change after another ----------------------------------------------------------------------------------------


def split_chain(data: bytes) -> list[bytes]:
    """Split a file of concatenated changes into notes, without verifying them. Raises Malformed."""
    if len(data) > MAX_CHAIN_BYTES:
        raise Malformed("too_large", f"changes are too large: expected at most {MAX_CHAIN_BYTES} bytes")
    start = (HEADER + "\n").encode()
    if not data:
        return []
    if not data.startswith(start):
        check_unaltered("bad_membership_change", data)
        raise Malformed("bad_membership_change", f"expected the first line {HEADER!r}, got {data[:80]!r}")
    # No other line of a note can be that line, and every note ends in a newline.
    parts = (b"\n" + data).split(b"\n" + start)[1:]
    return [*(start + part + b"\n" for part in parts[:-1]), start + parts[-1]]


def verify_chain(genesis: Genesis, notes: Sequence[bytes]) -> list[MembershipRegister]:
    """Verify a chain of changes. Return the membership at genesis and after each change. Raises Malformed or Untrue."""
    registers = [MembershipRegister.of_genesis(genesis)]
    for number, note in enumerate(notes, 1):
        try:
            registers.append(registers[-1].after(verify_change(registers[-1], note)))
        except (Malformed, Untrue) as error:
            raise type(error)(error.code, f"change {number}: {error.args[0]}") from error
    return registers
