"""Statements on which every validator meets the same planted error."""

from comity._ledger.statement import sign_statement
from tests.simulation.corridor import COUNTRIES, START_MS, participant_key


def odd_statement(corridor, authority, number, place):
    """Return an enrolment that meets the error in this place (`tests.support.contracts.planted_errors`)."""
    subject = f"{COUNTRIES[authority].lower()}/truck/{place}-{number}"
    return sign_statement(
        corridor.registrars[authority],
        kind="registry.enrol",
        iss=f"{authority}/registrar",
        sub=subject,
        iat_s=START_MS // 1000,
        cti=corridor.cti(f"{authority} {number}", subject),
        payload={"key": participant_key(f"truck {authority} {number}").public.cose_key, "roles": ["truck"]},
    )
