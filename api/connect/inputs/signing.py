"""Seals and signs the statement for an intent. A content that its author has sealed is signed as it is."""

import time
from collections.abc import Mapping
from dataclasses import dataclass, replace

from comity._api.connect.errors import BadMessageError, NotYetError
from comity._api.connect.followers.records import Intent, Records
from comity._api.connect.ledger import Ledger
from comity._api.connect.redaction import problems_text, without_values
from comity._api.documents.attachments import kinds
from comity._api.documents.attachments.sealing import proven_envelope_keys
from comity._api.documents.formats.lodging import Lodgement, Upload, seal_prepared
from comity._api.documents.formats.preparing import WCO, Draft, Source, prepare
from comity._api.documents.inbound.figures import has_values, seal_figures
from comity._api.protocol.freed_trucks import freeing_warning
from comity._contracts.declaration.freed_trucks import freed_by_assignment
from comity._contracts.declaration.private_fields import COMMITMENTS, unsealed_fields
from comity._contracts.declaration.views import declaration_view
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.kernel.trip_references import request_id
from comity._contracts.payloads import validate_payload, validate_signable
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.statement import Statement, sign_statement

_ENVELOPE_KEYS_S = 60.0


@dataclass(frozen=True, slots=True)
class SignedIntent:
    statement: Statement
    uploads: tuple[Upload, ...]
    openings: bytes
    warnings: tuple[str, ...] = ()  # about its content, without any value


def _has_open_content(intent: Intent) -> bool:
    content = intent.payload.get("content")
    return intent.kind.startswith("declaration.") and isinstance(content, dict) and COMMITMENTS not in content


def _refuse_partly_sealed(intent: Intent) -> None:
    """The connector cannot add to an author's envelope, so it would publish whatever the author has left open."""
    content = intent.payload.get("content") or intent.payload.get("figures")
    is_sealed_by_author = isinstance(content, dict) and COMMITMENTS in content
    if is_sealed_by_author and (names := unsealed_fields(intent.kind, intent.payload)):
        raise BadMessageError(
            f"{intent.kind}: is sealed only in part, so {', '.join(names)} would be published for ever: "
            "seal those too, or seal nothing and leave that to the connector"
        )


class Signer:
    def __init__(self, ledger: Ledger, records: Records, key: PrivateKey) -> None:
        self._ledger = ledger
        self._records = records
        self._key = key
        self._keys: Mapping[str, bytes] = {}
        self._keys_until_s = 0.0

    def _with_request_id(self, intent: Intent) -> Intent:
        """A national system knows a request only by its carrier's reference."""
        reference, carrier = intent.payload.get("request"), intent.payload.get("carrier")
        if intent.kind != "escort.plan" or not isinstance(reference, str):
            return intent
        prefixed = request_id(str(carrier), reference)
        is_known = self._records.get(Trip.key(prefixed)) is not None
        return replace(intent, payload={**intent.payload, "request": prefixed}) if is_known else intent

    def sign(self, intent: Intent, cti: bytes) -> SignedIntent:
        """Raises BadMessageError, and NotYetError while an authority has no envelope key."""
        _refuse_partly_sealed(intent)
        intent = self._with_request_id(intent)
        try:
            sealed, warnings = self._sealed_content(intent) if _has_open_content(intent) else (self._sealed(intent), ())
            validate_signable(intent.kind, intent.subject, sealed.payload)
        except (PayloadError, LedgerError) as error:
            has_private_values = "content" in intent.payload or "figures" in intent.payload
            reason = without_values(str(error)) if has_private_values else error
            raise BadMessageError(f"{intent.kind}: {reason}") from error
        statement = sign_statement(
            self._key,
            kind=intent.kind,
            iss=self._records.me.id,
            sub=intent.subject,
            iat_s=int(time.time()),
            cti=cti,
            payload=dict(sealed.payload.items()),
        )
        return SignedIntent(statement, sealed.uploads, sealed.openings, (*warnings, *self._freeing_warnings(intent)))

    def _freeing_warnings(self, intent: Intent) -> tuple[str, ...]:
        record = self._records.get(intent.key) if intent.kind == "declaration.assign_import" else None
        freed = [] if record is None or "frees" in intent.payload else freed_by_assignment(record, intent.payload)
        return (freeing_warning(intent.payload["number"], freed),) if freed else ()

    def _sealed_content(self, intent: Intent) -> tuple[Lodgement, tuple[str, ...]]:
        source, original = Source(), None
        if intent.imported is not None:
            source = intent.imported[0].source
            original = None if source.format == WCO else intent.imported[1]
        record = self._records.get(intent.key)
        present = None if record is None else declaration_view(record)
        prepared = prepare(Draft(intent.kind, intent.subject, intent.payload, source), present)
        # `validate_signable` judges the other fields.
        if prepared.content_problems:
            raise BadMessageError(f"{intent.kind}: {problems_text(prepared.content_problems)}")
        lodgement = seal_prepared(prepared, self._envelope_keys(), original=original)
        return lodgement, tuple(map(without_values, prepared.warnings))

    def _sealed(self, intent: Intent) -> Lodgement:
        payload = dict(intent.payload)
        figures = payload.get("figures")
        if intent.kind.startswith("declaration.") and figures is not None:
            validate_payload(intent.kind, payload)
            if COMMITMENTS not in figures and has_values(figures):
                payload["figures"], envelope = seal_figures(intent.subject, figures, self._envelope_keys())
                return Lodgement(payload, (Upload(kinds.ENVELOPE, envelope.encode()),))
        return Lodgement(payload)

    def _envelope_keys(self) -> Mapping[str, bytes]:
        ledger = self._ledger
        if time.monotonic() >= self._keys_until_s:
            known_size = ledger.known_size
            try:
                keys = ledger.verified(lambda: proven_envelope_keys(ledger.client, ledger.trust, known_size=known_size))
            except Untrue as error:
                raise NotYetError(f"it cannot be sealed: {error}") from error
            for name in sorted({each.name for each in ledger.genesis.authorities} - keys.keys()):
                raise NotYetError(f"it cannot be sealed: the gateway shows no envelope key of {name}")
            self._keys, self._keys_until_s = keys, time.monotonic() + _ENVELOPE_KEYS_S
        return self._keys
