"""Converts the options of `comity governance propose` into the changes of a proposal.

Each change names the value that it replaces, as the gateway currently reports it. The ledger rejects the proposal if
that value is wrong.
"""

from itertools import zip_longest
from pathlib import Path
from typing import Any

from comity._api.documents.key_files import read_public_key
from comity._api.runtime.failures import UsageError
from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.payload_files import json_payload
from comity._ledger import cbor
from comity._ledger.algorithms import EDDSA
from comity._ledger.errors import LedgerError
from comity._ledger.parsing.text import UnparsableInput, decode_pem, decode_text


def proposed_changes(client: Any, asked: dict[str, Any]) -> list[dict[str, Any]]:
    """Build the changes of a proposal from `asked`, the command's options by name."""
    if asked["ca"] and not asked["overlap"]:
        # The ledger would accept this, and the two sides could then no longer connect to agree on a fix.
        raise UsageError(
            "--ca: expected --overlap with it, such as 2592000 for 30 days: certificates of the old CA must "
            "stay valid until every machine has one from the new CA"
        )
    changes = _parameter_changes(client, asked["parameters"]) + _contract_changes(
        client, asked["contracts"], asked["release"]
    )
    if asked.get("corridor") is not None:
        changes.append(_corridor_change(client, asked["corridor"].text()))
    registrars, replaced = _values(asked["registrar_key"]), _values(asked["replaces"])
    if len(replaced) > len(registrars):
        raise UsageError("--replaces: expected one for each --registrar-key")
    changes += (_registrar_change(text, old, asked["overlap"]) for text, old in zip_longest(registrars, replaced))
    changes += _authority_changes(client, _values(asked["log_key"]), _values(asked["ca"]), asked["overlap"])
    changes += _legal_basis_changes(client, asked["bases"])
    if asked["further_cosigners"] is not None:
        changes.append({"further_cosigners": _further_change(client, asked["further_cosigners"])})
    if asked["membership"] is not None:
        changes.append({"membership": {"change": _membership_text(asked["membership"])}})
    if asked["changes"] is not None:
        more = json_payload(asked["changes"])
        if not isinstance(more, list):
            raise UsageError(f"{asked['changes']}: expected an array of changes, got {type(more).__name__}")
        changes += more
    if not changes:
        raise UsageError("nothing to change: expected --parameter, --contract, --registrar-key or another change")
    if asked["overlap"] and not any(asked[name] for name in ("registrar_key", "log_key", "ca")):
        raise UsageError("--overlap: expected --registrar-key, --log-key or --ca with it")
    return changes


def _values(given: str | tuple[str, ...] | None) -> tuple[str, ...]:
    """Return the values of a repeatable option. A program may also pass one value, or None."""
    return (given,) if isinstance(given, str) else given or ()


def _pair(text: str, option: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals or not name or not value:
        raise UsageError(f"--{option}: expected NAME=VALUE, got {text!r}")
    return name, value


def _parameter_changes(client: Any, asked: tuple[str, ...]) -> list[dict[str, Any]]:
    if not asked:
        return []
    present = {each["name"]: each["value"] for each in client.parameters()["parameters"]}
    changes = []
    for text in asked:
        name, value = _pair(text, "parameter")
        if name not in present:
            raise UsageError(f"--parameter: expected one of {', '.join(present)}, got {name}")
        to: int | str = value
        if isinstance(present[name], int):
            try:
                to = int(value)
            except ValueError:
                raise UsageError(f"--parameter {name}: expected an integer, got {value!r}") from None
        changes.append({"parameter": {"name": name, "from": present[name], "to": to}})
    return changes


def _corridor_change(client: Any, text: str) -> dict[str, Any]:
    versions = {each["name"]: each["version"] for each in client.governance()["contracts"]}
    if versions.get("governance", 0) < 5:
        raise UsageError("--corridor needs version 5 of `governance`: first propose --contract governance=5")
    present = next(each["value"] for each in client.parameters()["parameters"] if each["name"] == "corridor")
    return {"parameter": {"name": "corridor", "from": present, "to": text}}


def _contract_changes(client: Any, asked: tuple[str, ...], release: str | None) -> list[dict[str, Any]]:
    if not asked:
        return []
    from comity._contracts.release_history import first_release

    wanted = []
    for text in asked:
        name, version = _pair(text, "contract")
        if not version.isascii() or not version.isdigit():
            raise UsageError(f"--contract {name}: expected a version, got {version!r}")
        first = first_release(name, int(version)) if release is None else release
        if first is None:
            raise UsageError(
                f"--contract {text}: this program does not have it: expected --release, the first that does"
            )
        wanted.append((name, int(version), first))
    present = {each["name"]: each["version"] for each in client.governance()["contracts"]}
    return [
        {"contract": {"name": name, "from": present.get(name, 0), "to": to, "release": first}}
        for name, to, first in wanted
    ]


def _registrar_change(text: str, replaces: str | None, overlap_s: int) -> dict[str, Any]:
    authority, file = _pair(text, "registrar-key")
    try:
        old = bytes.fromhex(replaces or "")
    except ValueError:
        old = b""
    if len(old) != 32:
        raise UsageError("--replaces: expected the thumbprint of the registrar's old key, 64 hex digits")
    key = read_public_key(Path(file))
    return {"registrar_key": {"authority": authority, "from": old, "key": key.cose_key, "overlap_s": overlap_s}}


def _authority_changes(
    client: Any, log_keys: tuple[str, ...], cas: tuple[str, ...], overlap_s: int
) -> list[dict[str, Any]]:
    """Build the changes of log keys and CAs. The old values come from the gateway; the ledger rejects wrong ones."""
    changes = []
    for kind, text in (*(("log_key", text) for text in log_keys), *(("ca", text) for text in cas)):
        authority, file = _pair(text, kind.replace("_", "-"))
        present = [
            each["value"]
            for each in client.governance()["keys"]
            if (each["authority"], each["kind"]) == (authority, kind) and not each["waiting"]
        ]
        if not present:
            raise UsageError(f"--{kind.replace('_', '-')}: {authority} is not an authority of this network")
        to = _log_key(Path(file)) if kind == "log_key" else _ca_sha256(Path(file))
        old = bytes.fromhex(present[-1])
        changes.append({kind: {"authority": authority, "from": old, "to": to, "overlap_s": overlap_s}})
    return changes


def _log_key(path: Path) -> bytes:
    key = read_public_key(path)
    if key.alg != EDDSA:
        raise UsageError(f"{path}: a log key has to be Ed25519: make one with comity keys new --alg eddsa")
    return key.material


def _ca_sha256(path: Path) -> bytes:
    from comity._nodes.validator.transport.certificates import certificates_by_sha256

    try:
        found = list(certificates_by_sha256(decode_pem(read_small_file(path))))
    except ValueError as error:
        raise UsageError(f"{path}: is not a certificate: {error}") from error
    if len(found) != 1:
        raise UsageError(f"{path}: expected only the new CA certificate, got {len(found)}")
    return found[0]


def _legal_basis_changes(client: Any, asked: tuple[str, ...]) -> list[dict[str, Any]]:
    if not asked:
        return []
    from comity._contracts.kernel.canonical import canonical_text

    present = {(each["agreement"], each["article"]): each["effective"] for each in client.governance()["legal_basis"]}
    changes = []
    for text in asked:
        parts = [part.strip() for part in text.split(";")]
        if len(parts) != 3 or not parts[0] or not parts[1]:
            raise UsageError(f"--legal-basis: expected AGREEMENT;ARTICLE;DATE, got {text!r}")
        agreement, article = parts[:2]
        if (agreement, article) not in present:
            agreement, article = canonical_text(agreement), canonical_text(article)
        fields = {"agreement": agreement, "article": article}
        before = present.get((agreement, article))
        changes.append(
            {"legal_basis": fields | ({"from": before} if before else {}) | ({"to": parts[2]} if parts[2] else {})}
        )
    return changes


def _further_change(client: Any, path: Path) -> dict[str, Any]:
    """Build the change of extra cosigners. Unless the file sets a quorum, a checkpoint needs all of them."""
    from comity._contracts.governance.extra_cosigners import fingerprint
    from comity._ledger.tlog.agreed_cosigners import agreed_lines, parse_agreed

    try:
        text = agreed_lines(decode_text(read_small_file(path)).encode())
    except (LedgerError, UnparsableInput) as error:
        raise UsageError(f"{path}: {error}") from error
    validators = {} if text is None else _validators_by_key(client.membership()["text"])
    for witness in () if text is None else parse_agreed(text).witnesses:
        if witness.key.public_key in validators:
            validator = validators[witness.key.public_key]
            raise UsageError(
                f"{path}: witness {witness.name}: {validator} cosigns every checkpoint with this key as a validator, "
                "and one key counts once: leave the line out, or name another key"
            )
    present = client.governance().get("further_cosigners")
    change: dict[str, Any] = {} if present is None else {"from": fingerprint(present["text"])}
    return change if text is None else change | {"to": text}


def _validators_by_key(register: str) -> dict[bytes, str]:
    """Map cosigner keys to validator names, from the text of the membership register."""
    from comity._ledger.tlog.membership import Role
    from comity._ledger.tlog.note import parse_vkey

    lines = [line.split(" ") for line in register.splitlines()]
    members = [line for line in lines if line[0] in {role.value for role in Role} and not line[-1].startswith("ca:")]
    return {parse_vkey(line[-1]).public_key: line[1] for line in members}


def _membership_text(path: Path) -> str:
    from comity._ledger.tlog.signed_changes import split_change

    try:
        change, _ = split_change(read_small_file(path))
    except LedgerError as error:
        raise UsageError(f"{path}: {error}") from error
    return change.text()


def membership_signature(key: Any, changes: list[dict[str, Any]]) -> dict[str | int, cbor.Value]:
    """Return the payload field with the registrar's signature on a proposal's membership change, or {} if it has
    none.
    """
    text = next(filter(None, map(_text_in, changes)), None)
    return {} if text is None else {"membership_signature": key.sign(text.encode())}


def _text_in(change: Any) -> str | None:
    """Return the text of a membership change, or None. Malformed changes from a file fail the schema check later."""
    named = change.get("membership") if isinstance(change, dict) else None
    text = named.get("change") if isinstance(named, dict) else None
    return text if isinstance(text, str) else None
