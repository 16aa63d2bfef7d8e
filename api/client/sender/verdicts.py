"""Classifies failures. The TypeScript package and the console share its vectors, `tests/api/client/failures.json`.

### After a failure

| verdict | when | what the sender does |
| --- | --- | --- |
| try again | no answer, a proxy's page, a refused token, overload, an outage | It retries, at the next gateway. |
| too early | the record, or a step before this one, is still to come | It retries for `patience_s`, then refuses. |
| sign again | the key is not valid, or the date is days off | It signs again, with the same `cti` and fields. |
| refused | any other refusal by the gateway itself | It keeps the statement and its files in `refused`. |

A device's key may expire or be revoked while statements are queued. They then wait until that key is valid again, or
until you put a new key into the key file. The outbox signs them again with the new key, except those that were not
signed with the device's current key when you queued them.

If the ledger refuses a statement's date, as after a wrong clock, an incident is signed again with the gateway's date. A
position, or a `reach_border` with a position, gets the time at which that position was measured. Any other statement
with such a date is refused.

The web console handles failures in the same way, and retries for an hour. But it cannot sign again without its user, so
a statement with a wrong date or an invalid key fails at once. Its page of signed statements keeps refused ones until
their signer discards them.

A connection needs an `outbox` folder to retry a step that came too early. Without one, a call that waits for its result
raises the rejection at once, and you must repeat the call later.
"""

from enum import StrEnum

from comity._api.client.errors import NON_GATEWAY_PROBLEM_TYPE, ProblemError, RejectedStatement
from comity._api.protocol.early import always_early
from comity._api.protocol.problems import TYPE_PREFIX

OTHER_LEDGER = "bound_to_other_ledger"
KEY_FAULTS = ("issuer_unknown", "key_unknown", "key_not_yet_valid", "key_suspended", "key_revoked", "key_expired")
DATE_FAULTS = ("iat_too_old", "iat_in_future")
_MISSING_FILES = ("envelope_missing", "goods_list_missing", "document_missing")
# These are about the request or this gateway, and say nothing against the statement.
_TEMPORARY_STATUSES = (401, 404, 405, 408, 415, 429)
_TEMPORARY_CODES = ("not_final", "not_further_cosigned", "too_many", OTHER_LEDGER)


class Handling(StrEnum):
    TRY_AGAIN = "try again"
    TOO_EARLY = "too early"
    SIGN_AGAIN = "sign again"
    REFUSED = "refused"


def is_from_gateway(error: BaseException) -> bool:
    """Return whether the error is a gateway's own problem document."""
    if not isinstance(error, ProblemError) or error.code == NON_GATEWAY_PROBLEM_TYPE:
        return False
    return str(error.document.get("type", TYPE_PREFIX)).startswith(TYPE_PREFIX)


def classify(error: BaseException) -> Handling:
    """Return what to do about a statement or a file whose sending has failed."""
    if not isinstance(error, ProblemError) or not is_from_gateway(error):
        return Handling.TRY_AGAIN
    if error.status >= 500 or error.status in _TEMPORARY_STATUSES or error.code in _TEMPORARY_CODES:
        return Handling.TRY_AGAIN
    if error.code in KEY_FAULTS or error.code in DATE_FAULTS:
        return Handling.SIGN_AGAIN
    if error.document.get("too_early") is True or error.code in _MISSING_FILES:
        return Handling.TOO_EARLY
    if isinstance(error, RejectedStatement) and error.outcome_code in always_early():
        return Handling.TOO_EARLY
    return Handling.REFUSED
