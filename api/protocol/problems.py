"""The table of all gateway errors, as RFC 9457 problem documents.

The gateway's responses, the OpenAPI description and the clients' exceptions all use this table. A code is the name that
`ledger` and the validators use, and its type is the same words as a URN.

Guarantees: a type never changes, because programs match on it. New rows may be added. Hidden and missing data both give
`not_found` (404).
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from comity._api.messages import Message, message_json

TYPE_PREFIX = "urn:comity:problem:"
CONTENT_TYPE = "application/problem+json"


class ProblemType(NamedTuple):
    """The HTTP status, title and description of one problem code."""

    status: int
    title: str
    description: str = ""


PROBLEMS: dict[str, ProblemType] = {
    # The request itself.
    "bad_request": ProblemType(400, "The request is not valid for this operation"),
    "bad_identifier": ProblemType(400, "The identifier has the wrong form"),
    "bad_cursor": ProblemType(400, "The cursor does not come from an earlier answer to this query"),
    "bad_event_position": ProblemType(400, "The position to continue from is not the number of an entry"),
    "bad_tile_path": ProblemType(400, "The path is not a tile of a tlog-tiles log"),
    "bad_document": ProblemType(400, "The document cannot be imported", "`detail` says why and where."),
    "unsupported_media_type": ProblemType(415, "This operation does not accept a body of this type"),
    "method_not_allowed": ProblemType(405, "This path does not support this method"),
    "too_large": ProblemType(413, "The body or a statement in it is larger than allowed"),
    "body_too_slow": ProblemType(408, "The body did not arrive in time"),
    "too_many": ProblemType(413, "The sequence has more statements than allowed"),
    "not_found": ProblemType(404, "The resource does not exist, or you may not see it"),
    "no_decision_yet": ProblemType(404, "No authority has decided anything about it yet"),
    "not_final": ProblemType(
        409, "The statement is committed but not final yet", "A proof exists once both authorities have cosigned."
    ),
    "state_not_final": ProblemType(
        503,
        "The gateway has no proof of a final state at the moment",
        "Ask again in a moment. Both authorities must be reachable.",
    ),
    "may_not_pass": ProblemType(409, "This movement cannot get a pass now", "`detail` says why."),
    "recall_unsettled": ProblemType(409, "A recall holds this truck, and its crossing is not settled"),
    "not_further_cosigned": ProblemType(
        409, "The statement is final, but the extra cosigners have not yet cosigned a checkpoint that includes it"
    ),
    # The bytes of a statement.
    "malformed_statement": ProblemType(400, "The bytes are not a statement"),
    "malformed_cbor": ProblemType(400, "The bytes are not well-formed CBOR"),
    "non_canonical_cbor": ProblemType(400, "The bytes are CBOR, but not in canonical form"),
    "empty_body": ProblemType(400, "The body has no statement"),
    "wrong_tag": ProblemType(400, "The item is not a tagged COSE_Sign1"),
    "unknown_algorithm": ProblemType(400, "The ledger does not use this signature algorithm"),
    "bad_header": ProblemType(400, "The protected header is not that of a statement"),
    "bad_content_type": ProblemType(400, "The content type does not name a kind of statement"),
    "unprotected_not_empty": ProblemType(400, "The unprotected header is not empty"),
    "bad_payload": ProblemType(400, "The payload is not a CBOR map"),
    "unsupported_cbor": ProblemType(400, "The bytes have a CBOR type that the ledger does not use"),
    "bad_kid": ProblemType(400, "The kid is not a key thumbprint"),
    "bad_claims": ProblemType(400, "The CWT claims are not those of a statement"),
    "bad_signature_spelling": ProblemType(400, "The signature is not in its canonical form"),
    # Failed verification.
    "untrue_statement": ProblemType(422, "The statement claims something that is not true"),
    "bad_signature": ProblemType(422, "The signature does not verify"),
    # Rejections by the contracts. The fields `outcome` and `outcome_code` name the rule.
    "rejected": ProblemType(422, "The contracts rejected the statement", "Nothing was appended to the ledger."),
    "unknown_kind": ProblemType(422, "No contract accepts statements of this kind"),
    "payload_refused": ProblemType(422, "The payload is not valid for statements of this kind"),
    "issuer_unknown": ProblemType(403, "The issuer is not enrolled"),
    "key_unknown": ProblemType(403, "The key does not belong to the issuer"),
    "key_not_yet_valid": ProblemType(403, "The key is not valid yet"),
    "key_suspended": ProblemType(403, "The key is suspended"),
    "key_revoked": ProblemType(403, "The key has been revoked"),
    "key_expired": ProblemType(403, "The key has expired"),
    "role_not_allowed": ProblemType(403, "The issuer does not have a role that may send this statement"),
    "side_not_allowed": ProblemType(403, "The issuer belongs to the wrong authority, or does not take part"),
    "iat_in_future": ProblemType(422, "The time of signing is in the future"),
    "not_listed": ProblemType(
        422,
        "A code in the statement is not in the reference tables of this gateway",
        "`field` names it. The statement is well-formed: ask the operator whether the table is up to date.",
    ),
    "iat_too_old": ProblemType(422, "The statement was signed too long ago"),
    "cti_reused": ProblemType(409, "The issuer has used this cti for another statement"),
    "bound_to_other_ledger": ProblemType(422, "The statement was signed for another ledger"),
    "ledger_binding_required": ProblemType(422, "The issuer must bind its statements to this ledger"),
    # Authentication.
    "token_missing": ProblemType(401, "This request needs a bearer token"),
    "token_malformed": ProblemType(401, "The bearer token does not have the form that this ledger uses"),
    "token_expired": ProblemType(401, "The bearer token has expired, or is not valid yet"),
    "token_too_long": ProblemType(401, "The bearer token is valid for longer than five minutes"),
    "token_wrong_audience": ProblemType(401, "The bearer token was made for another ledger or another authority"),
    "token_binding_required": ProblemType(
        401,
        "The bearer token must be bound to this ledger",
        "Add the claim `genesis_sha256`, or upgrade the program that signs the token.",
    ),
    "token_untrusted": ProblemType(401, "The bearer token is not signed by a valid key"),
    # Temporary failures.
    "overloaded": ProblemType(429, "The gateway is overloaded: send it again later"),
    "too_many_streams": ProblemType(429, "Too many event streams are open"),
    "storage_unavailable": ProblemType(
        503,
        "The gateway's database or file store is unavailable",
        "Send the request again later. Statements that name no files, proofs and passes still work.",
    ),
    "authority_unreachable": ProblemType(
        503,
        "An authority cannot be reached, and nothing is recorded without both",
        "missing_authorities names it. Keep what you signed and send it again later: nothing is lost, and "
        "nothing happens twice.",
    ),
    "not_ordered_in_time": ProblemType(
        503, "The statement was not recorded in time", "It may still be recorded: send the same bytes again."
    ),
    "read_not_confirmed": ProblemType(
        503,
        "The newest state could not be confirmed",
        "No majority of the validators has confirmed the leader in time. Ask again, or without "
        "`consistency=linearizable`.",
    ),
    # Attachments.
    "bad_attachment": ProblemType(400, "The bytes are not an attachment of the type that the request names"),
    "attachment_differs": ProblemType(422, "The bytes do not have the hash in the request's path"),
    "envelope_missing": ProblemType(
        409,
        "The statement refers to an envelope that this gateway does not have",
        "Send the envelope first: PUT /v1/attachments/{sha256}. The statement can then be sent again as it is.",
    ),
    "goods_list_missing": ProblemType(
        409,
        "The statement refers to a goods list that this gateway does not have",
        "Send the list first: PUT /v1/attachments/{sha256}. The statement can then be sent again as it is.",
    ),
    "goods_list_differs": ProblemType(
        409,
        "The statement and its goods list contradict each other",
        "Make payload and list together (`comity goods split`), and sign that payload.",
    ),
    "envelope_of_other_subject": ProblemType(
        409,
        "The envelope belongs to another declaration than the statement",
        "Seal an envelope for this declaration, and sign a statement with the envelope's hash.",
    ),
    "envelope_not_sealed_to_all": ProblemType(
        422,
        "The envelope is not sealed to the key of each authority",
        "GET /v1/envelope-keys has the keys. Seal it again, and sign a statement with the new hash.",
    ),
    "not_yours_to_send": ProblemType(403, "The participant has no role that may send attachments of this type"),
    "attachments_full": ProblemType(
        507, "The gateway has no room for the attachment", "Keep it, and send it again later."
    ),
    "attachment_deleted": ProblemType(
        410,
        "The attachment was deleted at this gateway, and is not accepted again",
        "A deleted attachment stays deleted. If a new statement needs an envelope, seal a new one.",
    ),
    "document_missing": ProblemType(
        409,
        "The statement refers to a sealed document that this gateway does not have for this declaration",
        "Send the document first: PUT /v1/attachments/{sha256}. The statement can then be sent again as it is.",
    ),
    "attachment_not_copied": ProblemType(
        404,
        "The file is on record and you may read it, but it has not been copied to this gateway yet",
        "Ask again later, or ask the gateway to which it was uploaded.",
    ),
    "not_yours_to_open": ProblemType(403, "You may see the declaration, but this gateway does not open it for you"),
    "envelope_key_not_held": ProblemType(
        409,
        "This gateway does not have the envelope key that opens the file",
        "Fetch the sealed file and open it with the key, or add the key to `envelope_keys` in gateway.toml.",
    ),
    "attachment_does_not_open": ProblemType(
        409, "The sealed file does not contain what its statement says", "Ask the sender to seal it again."
    ),
    "range_not_satisfiable": ProblemType(416, "The range begins after the end of the file"),
    "bad_erasure": ProblemType(400, "The bytes are neither an erasure request nor a response to one"),
    "not_erased": ProblemType(
        409,
        "A file that is reported as erased has not been deleted",
        "Delete the file first. `comity erase` deletes the files and then reports it.",
    ),
    "bad_hold": ProblemType(400, "The bytes neither place nor lift a legal hold"),
    "held": ProblemType(
        409,
        "A legal hold is in force: nothing about the subject is deleted",
        "`comity hold --list` shows the holds. Lift this one first, if you may.",
    ),
    "holds_differ": ProblemType(
        409,
        "The lift does not name the holds that are in force on the subject",
        "List the current holds with `comity hold --list`, and try again.",
    ),
    "attachments_not_kept": ProblemType(404, "This gateway keeps no attachments"),
    "not_printed": ProblemType(
        404,
        "This gateway prints no certificates",
        "Use `comity crossing pdf`. To print at the gateway, set `policy` in gateway.toml and install "
        "the extra `certificate`.",
    ),
    # Changes of the membership.
    "change_refused": ProblemType(409, "The change of the membership was refused", "`detail` begins with the reason."),
    "validators_unreachable": ProblemType(503, "No validator of this authority answers"),
    "index_incomplete": ProblemType(
        503,
        "The look-up index is not complete yet",
        "This happens after an upgrade or a repair. You can already read records by their own number.",
    ),
    "holds_not_current": ProblemType(
        503, "This gateway is still reading the log, and does not know which trucks are held"
    ),
    "shutting_down": ProblemType(503, "This gateway is stopping"),
    "internal": ProblemType(500, "The gateway failed; the ledger is not affected"),
}

# Contract outcomes with their own problem type: those about the signer, the time or the form, not the content.
OUTCOME_PROBLEMS: dict[str, str] = {
    "cti_reused": "cti_reused",
    "bound_to_other_ledger": "bound_to_other_ledger",
    "ledger_binding_required": "ledger_binding_required",
    "kind_unknown": "unknown_kind",
    "payload_field_missing": "payload_refused",
    "payload_field_unknown": "payload_refused",
    "payload_field_wrong_type": "payload_refused",
    "payload_field_out_of_limits": "payload_refused",
    "payload_identifier_invalid": "payload_refused",
    "issuer_unknown": "issuer_unknown",
    "key_unknown": "key_unknown",
    "key_not_yet_valid": "key_not_yet_valid",
    "key_suspended": "key_suspended",
    "key_revoked": "key_revoked",
    "key_expired": "key_expired",
    "signature_invalid": "bad_signature",
    "role_not_allowed": "role_not_allowed",
    "side_not_allowed": "side_not_allowed",
    "iat_too_old": "iat_too_old",
    "iat_in_future": "iat_in_future",
}


def type_of(code: str) -> str:
    """Return the URN of a problem code."""
    return TYPE_PREFIX + code.replace("_", "-")


def code_of(type_uri: str) -> str:
    """Return the code of a problem URN. It does not have to be in the table."""
    return type_uri.removeprefix(TYPE_PREFIX).replace("-", "_")


def retry_after_s(retry_after_ms: int) -> int:
    """Return the value for `Retry-After`: whole seconds, rounded up, and at least one."""
    return max(1, -(-retry_after_ms // 1000))


@dataclass(slots=True, eq=False)
class Problem(Exception):
    """An error that the gateway returns to the caller as an RFC 9457 problem document."""

    code: str
    detail: str = ""
    retry_after_ms: int = 0
    missing_authorities: Sequence[str] = ()
    outcome_code: int | None = None
    outcome: str | None = None
    statement_id: str | None = None
    field: str | None = None
    too_early: bool = False

    def __str__(self) -> str:
        return f"{self.code}: {self.detail}" if self.detail else self.code

    @property
    def row(self) -> ProblemType:
        return PROBLEMS[self.code]

    @property
    def is_for_later(self) -> bool:
        """Whether the failure is temporary, so that the same request may succeed later."""
        return self.row.status == 429 or self.row.status >= 500

    def document(self, instance: str | None = None) -> dict[str, Any]:
        """Return the problem document. Extension members are included only if they have a value."""
        row = self.row
        document: dict[str, Any] = {"type": type_of(self.code), "title": row.title, "status": row.status}
        if self.detail:
            document["detail"] = self.detail
        if isinstance(self.detail, Message):
            document["detail_message"] = message_json(self.detail)
        if instance is not None:
            document["instance"] = instance
        if self.outcome_code is not None:
            document["outcome_code"] = self.outcome_code
            document["outcome"] = self.outcome
            document["help"] = f"/v1/outcomes/{self.outcome_code}"
        if self.statement_id is not None:
            document["id"] = self.statement_id
        if self.field is not None:
            document["field"] = self.field
        if self.too_early:
            document["too_early"] = True
        if self.missing_authorities:
            document["missing_authorities"] = list(self.missing_authorities)
        if self.retry_after_ms:
            document["retry_after_ms"] = self.retry_after_ms
        return document

    def headers(self) -> dict[str, str]:
        """Return the HTTP headers that the status requires: `Retry-After` or `WWW-Authenticate`."""
        headers = {}
        if self.retry_after_ms or self.row.status in (429, 503):
            headers["Retry-After"] = str(retry_after_s(self.retry_after_ms))
        if self.row.status == 401:
            error = "" if self.code == "token_missing" else ', error="invalid_token"'
            headers["WWW-Authenticate"] = f'Bearer realm="comity"{error}'
        return headers


def problem_from_malformed(code: str, detail: str) -> Problem:
    """Convert a `Malformed` error into a Problem. An unknown code becomes `malformed_statement`."""
    if code in PROBLEMS:
        return Problem(code, detail)
    return Problem("malformed_statement", f"{code}: {detail}")


def problem_from_untrue(code: str, detail: str) -> Problem:
    """Convert a verification failure (`Untrue`) into a Problem. An unknown code becomes `untrue_statement`."""
    if code in PROBLEMS:
        return Problem(code, detail)
    return Problem("untrue_statement", f"{code}: {detail}")


def problem_from_rejection(outcome_code: int, outcome: str, detail: str = "") -> Problem:
    """Convert a contract's rejection into a Problem. `detail` is the contract's explanation, if any."""
    code = OUTCOME_PROBLEMS.get(outcome, "rejected")
    return Problem(code, detail or outcome.replace("_", " "), outcome_code=outcome_code, outcome=outcome)
