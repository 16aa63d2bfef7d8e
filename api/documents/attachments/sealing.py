"""Encrypts a declaration's private fields for both authorities, after fetching and verifying their keys.

Guarantees: `proven_envelope_keys` returns a key only if a recent state, which is final under the caller's policy, has
it as the authority's current one. So a gateway can substitute neither its own key nor one that was retired before that
state. `seal_content` returns the content, envelope and openings together.

Needs neither grpc nor fastapi.

## How it is done

[Privacy](docs/explanations/privacy.md#how-it-is-done) explains commitments and envelopes, and
[Formats](docs/reference/formats.md#commitments-envelopes-disclosures) has their bytes.

Before a program seals, it demands a proof that each authority's envelope key is the current one. That proof may be up
to 14 days old, because a closed border's ledger makes no blocks. The connector and a Python connection also refuse a
proof that is older than anything they have verified before.

A gateway refuses a declaration without its envelope. `comity envelope open` and `comity envelope show` exit with 1 if
the values do not match the commitments, or are invalid in a declaration.
"""

import base64
import secrets
import time
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from comity._api.documents.attachments.envelope import Envelope, seal_envelope
from comity._contracts.declaration.commitments import Opening, Salts
from comity._contracts.declaration.goods_list import GoodsList, check_full_content, fold_if_large, unfold
from comity._contracts.declaration.private_fields import ENVELOPE, conceal, private_fields_refusal, reveal
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.registry.envelope_keys import decode_envelope_keys, envelope_keys_key
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.state.status_proof import parse_status_proof, verify_status_proof
from comity._ledger.tlog.policy import parse_policy

MAX_KEY_PROOF_AGE_DAYS = 14

_PUBLISHING = "its registrar runs `comity envelope new-key FILE`, and then `comity envelope publish-key`"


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


def proven_envelope_keys(client: KeySource, policy: bytes, *, known_size: int = 0) -> dict[str, bytes]:
    """Fetch each authority's envelope key through `client`, and verify under `policy` that it is the current one.

    `policy` is the content of your policy or trust file. `known_size` is the largest size of the log that you have
    verified. Returns the raw X25519 public keys by authority name. Raises `Untrue` if a key is missing or not proven,
    and `ClientError` if a request fails.
    """
    keys = {}
    for shown in client.envelope_keys()["authorities"]:
        authority = shown["authority"]
        if not shown["keys"]:
            raise Untrue("envelope_key_missing", f"{authority} has published no envelope key yet: {_PUBLISHING}")
        if not shown.get("status_proof"):
            raise _not_proven(f"the gateway gave no proof that the key of {authority} is current")
        try:
            public = _current_key(authority, base64.b64decode(shown["status_proof"]), policy, known_size)
        except (Malformed, ValueError, TypeError) as error:
            raise _not_proven(f"the proof of the key of {authority} cannot be read: {error}") from error
        if public.hex() != shown["keys"][-1]["public"]:
            claimed = f"{shown['keys'][-1]['public']} of {authority}"
            raise _not_proven(f"the gateway shows {claimed}, but the current key is {public.hex()}")
        keys[authority] = public
    return keys


def _current_key(authority: str, raw_proof: bytes, policy: bytes, known_size: int) -> bytes:
    """Return the key that a recent proof of an authority's record shows as current. Raises Untrue or Malformed."""
    proof = parse_status_proof(raw_proof)
    # Someone with retired keys could prove their own key in a forged history.
    present = parse_policy(policy).present()
    try:
        checkpoint = verify_status_proof(proof, present)
    except Untrue as error:
        raise _not_proven(str(error)) from error
    is_own_record = proof.key == envelope_keys_key(authority)
    current = decode_envelope_keys(proof.value).current if is_own_record and proof.value else None
    if current is None:
        raise _not_proven(f"expected the proof of a key of {authority}, got that of {proof.key!r:.80}")
    if checkpoint.size < known_size:
        raise _not_proven(f"the gateway is behind: expected {known_size} entries, got {checkpoint.size}")
    age_days = (time.time() - proof.block.time_ms / 1000) / 86_400
    if age_days > MAX_KEY_PROOF_AGE_DAYS:
        raise _not_proven(
            f"the gateway's newest block is {age_days:.0f} days old, so the key of {authority} may have been replaced: "
            "use another gateway, or try again once anybody has recorded a statement"
        )
    return current.public


def _not_proven(detail: str) -> Untrue:
    return Untrue("envelope_key_not_proven", detail)
