"""Opens the sealed fields of a verified certificate with disclosures. `api/verify/disclosures.js` does the same.

The certificate proves each disclosure's statement, so the disclosure's own proof is not needed.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from hashlib import sha256
from typing import NamedTuple

from comity._contracts.declaration.commitments import Opening, check_opening, commitments_of
from comity._contracts.declaration.private_fields import PARTIES
from comity._contracts.proofs.certificate import Certificate
from comity._contracts.proofs.certificate_check import CertificateReport
from comity._contracts.proofs.disclosure import Disclosure, commitments_in, parse_disclosure
from comity._ledger.errors import Untrue


class DisclosedField(NamedTuple):
    ucr: str
    opening: Opening
    is_in_force: bool  # False if it is of a superseded version, or of an amendment that was only requested


def disclosures_by_certificate(certificates: Sequence[Certificate], raws: Iterable[bytes]) -> list[list[Disclosure]]:
    """Return the disclosures of each certificate. Raises Malformed, or Untrue if one belongs to none."""
    disclosures = [parse_disclosure(raw) for raw in dict.fromkeys(raws)]
    entries = [{statement.raw for _, statement in certificate.statements} for certificate in certificates]
    if not all(any(shown.statement in own for own in entries) for shown in disclosures):
        what = "certificate" if len(certificates) == 1 else "journey"
        advice = "if customs have corrected the declaration, fetch the certificate with --with-records"
        raise Untrue("disclosure_of_another", f"the disclosure is not for any statement in this {what}; {advice}")
    return [[shown for shown in disclosures if shown.statement in own] for own in entries]


def disclosed_fields(report: CertificateReport, disclosures: Iterable[Disclosure]) -> list[DisclosedField]:
    """Return the fields in force, and the parties of other versions in place of sealed ones. Raises Untrue."""
    if report.certificate is None or report.history is None:
        return []
    statements = {statement.raw: statement for _, statement in report.certificate.statements}
    declarations = report.history.carried()
    fields: dict[tuple[str, str], DisclosedField] = {}
    for disclosure in disclosures:
        statement = statements[disclosure.statement]
        commitments = commitments_in(statement, disclosure.goods_list)
        ucr = statement.sub
        content = declarations[ucr].content if ucr in declarations else {}
        in_force = commitments_of(content)
        is_listed = sha256(disclosure.goods_list or b"").digest() == content.get("goods_list", {}).get("sha256")
        for opening in disclosure.openings:
            check_opening(opening, commitments)
            if in_force.get(opening.name) == opening.commitment or (is_listed and opening.name.startswith("goods/")):
                fields[ucr, opening.name] = DisclosedField(ucr, opening, is_in_force=True)
            elif opening.name in PARTIES and opening.name in in_force:
                fields.setdefault((ucr, opening.name), DisclosedField(ucr, opening, is_in_force=False))
    return list(fields.values())


def reduced_disclosures(disclosures: Iterable[Disclosure], fields: Collection[DisclosedField]) -> list[bytes]:
    """Return the disclosures with nothing but these fields."""
    kept = {field.opening.commitment for field in fields}
    reduced = []
    for disclosure in disclosures:
        if openings := tuple(opening for opening in disclosure.openings if opening.commitment in kept):
            needs_list = any(opening.name.startswith("goods/") for opening in openings)
            goods_list = disclosure.goods_list if needs_list else None
            reduced.append(replace(disclosure, openings=openings, goods_list=goods_list).encode())
    return reduced
