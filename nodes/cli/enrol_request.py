"""`comity enrol --request`: enrols the key that a person has made in the console."""

import re
import unicodedata
from contextlib import suppress
from typing import Any

from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import LedgerError
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

_DIGITS = 25


def key_digits(key: PublicKey) -> str:
    """Return the digits that the console shows: the first 80 bits of the key's thumbprint."""
    return f"{int.from_bytes(key.kid[:10], 'big'):0{_DIGITS}}"


def requested_key(client: Any, typed: str, participant: str | None, roles: tuple[str, ...]) -> PublicKey:
    """Return the waiting key that has these digits.

    The digits vouch for the key alone. Anybody can send a request, so the registrar states the id and the roles.
    """
    digits = re.sub(r"[\s-]", "", unicodedata.normalize("NFKC", typed))
    if not re.fullmatch(f"[0-9]{{{_DIGITS}}}", digits):
        stop(f"--request: expected the {_DIGITS} digits that the console shows, got {typed!r:.60}", EXIT_USAGE)
    found = []
    for request in client._enrolment_requests():
        # The digits are computed here, so that a gateway cannot put another key under them.
        with suppress(LedgerError, ValueError):
            key = PublicKey.from_canonical_cose_key(bytes.fromhex(request["key"]))
            found += [(request, key)] if key_digits(key) == digits else []
    if not found:
        stop(
            "no request at this gateway has these digits: compare them again; a request is kept for an hour",
            EXIT_FAILED,
        )
    request, key = next((each for each in found if each[0]["participant"] == participant), found[0])
    if request["participant"] != participant or not roles:
        asked = " ".join((f"--participant {request['participant']}", *(f"--role {each}" for each in request["roles"])))
        stop(f"state whom you enrol, and in which roles; the request asks for {asked}", EXIT_USAGE)
    if request["enrolled"]:
        stop(f"{participant} is enrolled already, with another key: choose a new id in the console", EXIT_FAILED)
    return key
