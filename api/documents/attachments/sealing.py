"""Encrypts a declaration's private fields for both authorities, after fetching and verifying their keys.

Guarantees: `proven_envelope_keys` returns a key only if the authority's registrar published it in a statement that is
final under the caller's policy, so a gateway cannot substitute its own key. `seal_content` returns the content,
envelope and openings together.

A gateway could present an older key. The authority can still open such an envelope, as long as it keeps its old private
keys.

Needs neither grpc nor fastapi.

## How it is done

For each sealed field, the ledger has only a *commitment*. That is the SHA-256 of the deterministic CBOR array
`[salt, name, value]`, as in SD-JWT (RFC 9901). The salt has 16 fresh random bytes, and the name ties the commitment to
one field. The values and salts are in a file beside the ledger, the *envelope*. It has a libsodium sealed box (X25519,
XSalsa20-Poly1305) for each authority, padded to a multiple of 512 bytes.

A gateway refuses a declaration without its envelope. `comity envelope open` and `comity envelope show` exit with 1 if
the values do not match the commitments, or are invalid in a declaration.
"""

from __future__ import annotations

import secrets
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from comity._api.documents.attachments.envelope import Envelope, seal_envelope
from comity._contracts.declaration.commitments import Opening, Salts
from comity._contracts.declaration.goods_list import GoodsList, check_full_content, fold_if_large, unfold
from comity._contracts.declaration.private_fields import ENVELOPE, conceal, private_fields_refusal, reveal
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.registry.envelope_keys import X25519_KEY_BYTES
from comity._ledger.errors import Misuse, Untrue
from comity._ledger.tlog.proof_check import check_proof

PUBLISHING_KIND = "registry.publish_envelope_key"


class StatementRecord(Protocol):
    @property
    def raw(self) -> bytes: ...


class KeySource(Protocol):
    """The client methods needed to fetch envelope keys. `api.client.http.Client` implements them."""

    def envelope_keys(self) -> dict[str, Any]: ...
    def proof(self, statement_id: str) -> bytes: ...
    def statement(self, statement_id: str) -> StatementRecord: ...


@dataclass(frozen=True, slots=True)
class SealedContent:
    """A sealed declaration: `content` to sign, an `envelope` to upload, and `openings` for the declarant to keep."""

    content: dict[str, Any]
    envelope: Envelope
    openings: tuple[Opening, ...]
    goods: GoodsList | None = None  # only for a large declaration; uploaded like the envelope


def seal_content(
    subject: str,
    content: Mapping[str, Any],
    names: Collection[str],
    keys: Mapping[str, bytes],
    salts: Salts = secrets.token_bytes,
) -> SealedContent:
    """Replace the named fields with commitments, and encrypt their openings for each authority in `keys`."""
    if not names:
        raise Misuse("expected at least one field to conceal, got none")
    concealed, openings = conceal(content, names, salts)
    envelope = seal_envelope(subject, openings, keys)
    concealed[ENVELOPE] = envelope.sha256
    folded, goods = fold_if_large(subject, concealed, salts)
    return SealedContent(folded, envelope, openings, goods)


def unseal_content(
    subject: str, content: Mapping[str, Any], openings: Collection[Opening], goods_list: bytes | None = None
) -> dict[str, Any]:
    """Return a signed content with its goods items and its sealed fields in place: the inverse of `seal_content`.

    Raises Untrue unless the openings match the commitments and the result could have been lodged openly.
    """
    try:
        check_full_content(content)
        unfolded = unfold(subject, content, goods_list)
    except PayloadError as error:
        raise Untrue("content_refused", str(error)) from error
    refusal = private_fields_refusal(unfolded)
    if refusal is not None:
        raise Untrue("content_refused", refusal.fact.replace("_", " "))
    revealed = reveal(unfolded, openings)
    try:
        check_full_content(revealed)
    except PayloadError as error:
        raise Untrue("revealed_content_refused", f"a sealed value is not valid in a declaration: {error}") from error
    return revealed


def unseal_figures(figures: Mapping[str, Any], openings: Collection[Opening]) -> dict[str, Any]:
    """Return the figures of an import declaration with their sealed values in place. Raises Untrue."""
    # Every client imports this module, and few need the versions of the contract.
    from comity._contracts.declaration.newest import IMPORT_FIGURES

    try:
        revealed = reveal(figures, openings)
        IMPORT_FIGURES.check("figures", revealed)
    except (PayloadError, IndexError) as error:
        raise Untrue("revealed_content_refused", f"a sealed value is not valid in the figures: {error}") from error
    return revealed


def envelope_key_of(policy: bytes, proof: bytes, statement: bytes) -> tuple[str, bytes]:
    """Verify a key publication and return its authority and key. Raises Untrue if it is not proven."""
    report = check_proof(policy, proof, statement)
    if not report.holds or report.statement is None:
        failed = next((f"{c.name}: {c.detail}" for c in report.checks if c.verdict.value != "holds"), "no statement")
        raise Untrue("envelope_key_not_proven", failed)
    if report.pin is not None and (report.checkpoint is None or report.checkpoint.root != report.pin.root):
        # Someone with retired keys could prove their own key in a forged history.
        raise Untrue("envelope_key_not_proven", f"the proof is from an earlier period of keys: {report.pin.told}")
    if report.statement.kind != PUBLISHING_KIND:
        raise Untrue("envelope_key_not_proven", f"expected {PUBLISHING_KIND}, got {report.statement.kind}")
    payload = report.statement.payload
    authority, public = payload.get("authority"), payload.get("key")
    if not isinstance(authority, str) or not isinstance(public, bytes) or len(public) != X25519_KEY_BYTES:
        raise Untrue("envelope_key_not_proven", "the statement names no authority and key")
    return authority, public


def proven_envelope_keys(client: KeySource, policy: bytes) -> dict[str, bytes]:
    """Fetch each authority's envelope key through `client`, and verify its publication under `policy`.

    `policy` is the content of your policy or trust file. Returns the raw X25519 public keys by authority name. Raises
    `Untrue` if a key is missing or not proven, and `ClientError` if a request fails.
    """
    keys = {}
    for shown in client.envelope_keys()["authorities"]:
        if not shown["keys"]:
            raise Untrue("envelope_key_missing", f"{shown['authority']} has published no envelope key yet")
        current = shown["keys"][-1]
        proof = client.proof(current["statement"])
        authority, public = envelope_key_of(policy, proof, client.statement(current["statement"]).raw)
        if (authority, public.hex()) != (shown["authority"], current["public"]):
            claimed = f"{current['public']} of {shown['authority']}"
            raise Untrue(
                "envelope_key_not_proven", f"the gateway shows {claimed}, its statement {public.hex()} of {authority}"
            )
        keys[authority] = public
    return keys
