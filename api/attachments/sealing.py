"""Hides private fields of a declaration, for the declarant: fetches the keys of both authorities, and verifies them.

Promises: `proven_envelope_keys` returns a key only if that authority's registrar has published it in a final statement,
by the policy file of the caller. So a gateway cannot put its own key in the place of another one. `seal_content` makes
content, envelope and openings together, or nothing.

Does not: know whether a key is the newest one. A gateway could show an older key. The authority can still open such an
envelope, as long as it keeps its old private keys.

Needs neither grpc nor fastapi.
"""

from __future__ import annotations

import secrets
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from comity.api.attachments.envelope import Envelope, seal_envelope
from comity.contracts.declaration.commitments import Opening, Salts
from comity.contracts.declaration.goods_list import GoodsList, check_full_content, fold_if_large, unfold
from comity.contracts.declaration.private_fields import ENVELOPE, conceal, private_fields_refusal, reveal
from comity.contracts.declaration.v3.payloads import IMPORT_FIGURES
from comity.contracts.kernel.schema import PayloadError
from comity.contracts.registry.envelope_keys import X25519_KEY_BYTES
from comity.ledger.errors import Misuse, Untrue
from comity.ledger.tlog.proof_check import check_proof

PUBLISHING_KIND = "registry.publish_envelope_key"


class StatementRecord(Protocol):
    @property
    def raw(self) -> bytes: ...


class KeySource(Protocol):
    """What of a client is needed: `api.client.http.Client` has it."""

    def envelope_keys(self) -> dict[str, Any]: ...
    def proof(self, statement_id: str) -> bytes: ...
    def statement(self, statement_id: str) -> StatementRecord: ...


@dataclass(frozen=True, slots=True)
class SealedContent:
    """What goes into the payload, what goes beside the statement, and what the declarant keeps."""

    content: dict[str, Any]
    envelope: Envelope
    openings: tuple[Opening, ...]
    goods: GoodsList | None = None  # of a large declaration: it goes beside the statement, too


def seal_content(
    subject: str,
    content: Mapping[str, Any],
    names: Collection[str],
    keys: Mapping[str, bytes],
    salts: Salts = secrets.token_bytes,
) -> SealedContent:
    """Conceal the named fields of a content about `subject`, and close what opens them for each authority of `keys`."""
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
    try:
        revealed = reveal(figures, openings)
        IMPORT_FIGURES.check("figures", revealed)
    except (PayloadError, IndexError) as error:
        raise Untrue("revealed_content_refused", f"a sealed value is not valid in the figures: {error}") from error
    return revealed


def envelope_key_of(policy: bytes, proof: bytes, statement: bytes) -> tuple[str, bytes]:
    """The authority and the key that a proven statement publishes; Untrue for anything less."""
    report = check_proof(policy, proof, statement)
    if not report.holds or report.statement is None:
        failed = next((f"{c.name}: {c.detail}" for c in report.checks if c.verdict.value != "holds"), "no statement")
        raise Untrue("envelope_key_not_proven", failed)
    if report.pin is not None and (report.checkpoint is None or report.checkpoint.root != report.pin.root):
        # Whoever has retired keys could prove a key of their own in an invented past.
        raise Untrue("envelope_key_not_proven", f"the proof is of an earlier period: {report.pin.told}")
    if report.statement.kind != PUBLISHING_KIND:
        raise Untrue("envelope_key_not_proven", f"expected {PUBLISHING_KIND}, got {report.statement.kind}")
    payload = report.statement.payload
    authority, public = payload.get("authority"), payload.get("key")
    if not isinstance(authority, str) or not isinstance(public, bytes) or len(public) != X25519_KEY_BYTES:
        raise Untrue("envelope_key_not_proven", "the statement names no authority and key")
    return authority, public


def proven_envelope_keys(client: KeySource, policy: bytes) -> dict[str, bytes]:
    """The current key of each authority, each proven; Untrue if the gateway shows one that is not."""
    keys = {}
    for shown in client.envelope_keys()["authorities"]:
        if not shown["keys"]:
            raise Untrue("envelope_key_missing", f"{shown['authority']} has published no envelope key yet")
        current = shown["keys"][-1]
        proof = client.proof(current["statement"])
        authority, public = envelope_key_of(policy, proof, client.statement(current["statement"]).raw)
        if (authority, public.hex()) != (shown["authority"], current["public"]):
            said = f"{current['public']} of {shown['authority']}"
            raise Untrue(
                "envelope_key_not_proven", f"the gateway shows {said}, its statement {public.hex()} of {authority}"
            )
        keys[authority] = public
    return keys
