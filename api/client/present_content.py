"""Reads and opens a declaration's present content, from a gateway or an archive, to make a national draft of it."""

import hashlib
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from comity._api.client.declaration_content import content_statement, gateway_fetch
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import ENVELOPE, GOODS
from comity._api.documents.attachments.opening import open_sealed
from comity._api.documents.formats.exporting import present_content
from comity._api.documents.formats.lodging import differences
from comity._api.documents.history import History
from comity._api.runtime.failures import RefusedError, UnavailableError
from comity._api.runtime.input_files import read_small_file
from comity._contracts.declaration.private_fields import ENVELOPE as ENVELOPE_HASH
from comity._ledger.errors import Untrue
from comity._ledger.tlog.proof_check import check_proof

if TYPE_CHECKING:
    from comity._api.client.http import Client

# The gateway's reasons for not opening. The draft is then written without the sealed fields.
_STAYS_SEALED = ("not_yours_to_open", "envelope_key_not_held", "attachment_deleted")
_PROOF_WAIT_S = 10.0


def content_from_gateway(
    client: Client,
    ucr: str,
    keys: Sequence[EnvelopePrivateKey],
    policy: bytes | None,
    warn: Callable[[str], None] = lambda _: None,
) -> Mapping[str, Any]:
    """Return the present content, opened with the caller's keys, or else by the gateway if it will."""
    from comity._api.client.http import ProblemError
    from comity._api.protocol.payload_json import payload_from_json

    statement = content_statement(client, ucr, client.declaration(ucr)["record"])
    proof = b"" if policy is None else client.proof(statement.id_hex, wait_s=_PROOF_WAIT_S)
    if policy is not None and not check_proof(policy, proof, statement.raw).holds:
        raise Untrue("statement_not_proven", f"the content of {ucr} is not final under the policy")
    signed: Any = statement.payload["content"]
    content = open_sealed(ucr, signed, gateway_fetch(client, statement), keys)
    if keys or ENVELOPE_HASH not in signed:
        return content
    try:
        opened: Any = payload_from_json(client.open_content(ucr)["content"])
    except ProblemError as error:
        if error.code not in _STAYS_SEALED:
            raise
        warn(f"the gateway did not open the sealed fields ({error.detail}): give --envelope-key")
        return content
    if different := differences(opened, content):
        raise Untrue("content_differs", f"the gateway opened another content, in {different[0]}; try again")
    return dict(opened)


def content_from_archive(
    history: History, ucr: str, keys: Sequence[EnvelopePrivateKey], attachments: Sequence[Path]
) -> Mapping[str, Any]:
    """Return the present content. An archive has no envelopes or goods lists, so they come from files."""
    signed = present_content(history)
    if signed is None:
        raise RefusedError(f"no declaration {ucr} is among the {history.size} entries of the archive")
    read = (read_small_file(path, max(ENVELOPE.max_bytes, GOODS.max_bytes)) for path in attachments)
    files = {hashlib.sha256(data).digest(): data for data in read}

    def fetch(sha256: bytes) -> bytes:
        if sha256 not in files:
            what = "envelope" if sha256 == signed.get(ENVELOPE_HASH) else "goods list"
            raise UnavailableError(f"the {what} {sha256.hex()} is needed: give its file with --attachment")
        return files[sha256]

    return open_sealed(ucr, signed, fetch, keys)
