"""Makes the disclosures with which a certificate is printed with the names of seller and buyer."""

from collections.abc import Sequence

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.commitments import Opening, commitments_of, openings_of
from comity._contracts.declaration.private_fields import PARTIES
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.disclosure import Disclosure
from comity._ledger.cbor import decode
from comity._ledger.errors import Malformed

MAX_PARTY_OPENINGS_BYTES = 128 * 1024


def parse_party_openings(body: bytes) -> list[Opening]:
    """Read the openings of any number of declarations. Raises Problem."""
    try:
        rows = decode(body, max_bytes=MAX_PARTY_OPENINGS_BYTES)
        if not isinstance(rows, list):
            raise Problem("bad_request", "expected an array of openings")
        openings = [openings_of([row])[0] for row in rows]
    except Malformed as error:
        raise Problem("bad_request", str(error)) from error
    if any(opening.name not in PARTIES for opening in openings):
        raise Problem("bad_request", "expected only the openings of consignor and consignee")
    return openings


async def party_disclosures(gateway: Gateway, caller: Principal, raw: bytes, given: Sequence[Opening]) -> list[bytes]:
    """Disclose the parties of a certificate by the given openings, and by those that the gateway opens for the caller.

    Raises Problem if names are sealed and none can be opened.
    """
    sealed = []
    for _, statement in parse_certificate(raw).statements:
        commitments = commitments_of(statement.payload.get("content"))
        if hashes := [commitments[name] for name in sorted(PARTIES) if name in commitments]:
            sealed.append((statement, hashes))
    known = {opening.commitment: opening for opening in given}
    for ucr in sorted({statement.sub for statement, hashes in sealed if not known.keys() >= set(hashes)}):
        opened = await gateway.opener.declaration(caller, ucr, purpose="certificate", required=False)
        known |= {opening.commitment: opening for opening in opened.openings}
    disclosures = []
    for statement, hashes in sealed:
        if openings := tuple(known[commitment] for commitment in hashes if commitment in known):
            reply = await gateway.visible_proof(caller, statement.id)
            disclosures.append(Disclosure(statement.raw, reply.proof, openings).encode())
    if sealed and not disclosures:
        raise Problem("not_yours_to_open", "the names are sealed: send the openings of this movement's declarations")
    return disclosures
