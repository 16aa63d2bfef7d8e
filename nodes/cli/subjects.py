"""Finds the record that a user means. A number plate may stand for a movement."""

import re
from collections.abc import Callable
from itertools import islice
from typing import TYPE_CHECKING, Any, Literal

import click

from comity._api.documents.formats.names import plain_key
from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.typed_plates import plate_spellings, typed_equipment
from comity._contracts.official_documents.ids import ID_PATTERN, document_id, parse_document_id
from comity._nodes.cli.offline import canonical_identifier, stop
from comity._nodes.cli.text import local_time
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client

NOUNS = {
    "declaration": "UCR",
    "escort": "MRN|PLATE",
    "registry": "ID",
    "document": "DOCUMENT",
    "trip": "REQUEST",
    "equipment": "PLATE|CONTAINER",
    "weather": "REFERENCE",
}
# A shuttle has thousands of trips, and only its latest ones can be meant.
MAX_TRIPS_COMPARED = 100
_NOT_STARTED = ("planned", "loaded", "sealed", "refused")
_resembles_mrn = re.compile(r"\d\d[A-Z]{2}[A-Z0-9]{10,}").fullmatch
Purpose = Literal["question", "decision", "certificate"]


def subject_of(client: Client, contract: str, typed: str, purpose: Purpose = "question") -> str:
    return mrn_of(client, typed, purpose) if contract == "escort" else exact_subject(contract, typed)


def exact_subject(contract: str, typed: str) -> str:
    """Return a subject in its canonical spelling, without a search."""
    if contract == "escort":
        return canonical_identifier(parse_mrn, typed, "MRN")
    if contract == "equipment":
        try:
            return typed_equipment(typed)
        except IdentifierError as error:
            stop(f"{NOUNS[contract]}: {error}", EXIT_USAGE)
    if contract == "document":
        return typed_id(typed)
    return canonical_identifier(CONTRACTS[contract, newest_versions()[contract]].subject.parse, typed, NOUNS[contract])


def _compact(text: str) -> str:
    return "".join(char for char in text.upper() if char.isalnum())


def is_plate(typed: str) -> bool:
    return bool(_compact(typed)) and not _resembles_mrn(_compact(typed))


def mrn_of(client: Client, typed: str, purpose: Purpose, advise: Callable[[], str] = str) -> str:
    """Return the movement of an MRN or of a whole plate.

    A decision needs the vehicle's only open trip. A question prefers an open trip, and a certificate an ended one.
    These two also take the plate of a trailer or of a replaced tractor.
    `advise` may say what to do with a plate that has no open trip.
    """
    if not is_plate(typed):
        return exact_subject("escort", typed)
    found = list(islice(client.find(typed), MAX_TRIPS_COMPARED))
    trips = [each for each in found if _has_plate(each, typed)]
    others = [] if purpose == "decision" else _with_other_plate(client, found, typed)
    tractors = {each["identifiers"]["vehicle"] for each in trips}
    vehicles = sorted(tractors.union(each["found_by"]["identifier"] for each in others))
    trips += others
    if not trips:
        unknown = f"{typed!r:.60} is neither an MRN nor the plate of a movement that you may see"
        advice = advise() or "`comity find` also searches for parts, containers and seals"
        stop(f"{unknown}; {advice}", EXIT_USAGE)
    if len(vehicles) > 1:
        stop(f"{typed} may mean {' or '.join(vehicles)}: add the country, and any province", EXIT_USAGE)
    trips.sort(key=lambda each: -each["first_entry"])
    fitting = [each for each in trips if is_in_final_state(each) == (purpose == "certificate")]
    if purpose == "decision" and len(fitting) != 1:
        listed = "".join(f"\n  {_trip_text(each)}" for each in (fitting or trips)[:5])
        if not fitting and (advice := advise()):
            listed += f"\n{advice}"
        stop(f"{vehicles[0]} has {len(fitting) or 'no'} open trips: name one by its MRN{listed}", EXIT_FAILED)
    if purpose == "certificate":
        # A cancelled plan has ended too, but it must not hide a crossing, even one that is still open.
        fitting = [each for each in fitting + trips if each["state"] not in _NOT_STARTED] or fitting
    chosen = (fitting or trips)[0]
    if chosen is not trips[0] and purpose != "decision":
        later = f"its latest is {_trip_text(trips[0])}"
        click.echo(f"warning: {chosen['subject']} is an earlier trip of {vehicles[0]}; {later}", err=True)
    elif len(trips) > 1 and purpose != "decision":
        click.echo(f"{vehicles[0]} has other trips too, which `comity find` lists", err=True)
    return str(chosen["subject"])


def _has_plate(found: dict[str, Any], typed: str) -> bool:
    """The search also finds parts of plates and former vehicles, and neither names a truck for certain."""
    vehicle = found["identifiers"]["vehicle"] if found["contract"] == "escort" else ""
    return plain_key(typed) in map(plain_key, plate_spellings(vehicle))


def _with_other_plate(client: Client, found: list[dict[str, Any]], typed: str) -> list[dict[str, Any]]:
    """Return the trips on which it was the trailer or a replaced tractor, and not merely a camera's misreading."""
    mentioning = (each for each in found if (each["contract"], each["found_by"]["kind"]) == ("escort", "vehicle"))
    candidates = [each for each in mentioning if not _has_plate(each, typed)]
    if not candidates:
        return []
    listed = client._query("/v1/trips", {"vehicle": typed, "limit": MAX_TRIPS_COMPARED})["trips"]
    plates = {trip["mrn"]: trip.get("plates", ()) for trip in listed}
    return [each for each in candidates if each["found_by"]["identifier"] in plates.get(each["subject"], ())]


def _trip_text(found: dict[str, Any]) -> str:
    return f"{found['subject']}: {found['state']} since {local_time(found['since_ms'])}"


def is_in_final_state(each: dict[str, Any]) -> bool:
    # Every version counts: a movement shows the states of `escort` 3, while the machine of version 4 has phases.
    versions = (contract for (name, _), contract in CONTRACTS.items() if name == each["contract"])
    return any(each["state"] in machine.ends for contract in versions for machine in contract.machines)


def typed_id(text: str) -> str:
    """Return the id of a document that is given as kind, country and printed number."""
    parts = text.strip().split("/", 2)
    # An underscore in an id stands for a character outside ASCII, so such a text is an id already.
    if len(parts) == 3 and not ("_" in parts[2] and re.fullmatch(ID_PATTERN, text)):
        text = document_id(parts[0].lower(), parts[1].upper(), parts[2])
    return canonical_identifier(parse_document_id, text, "DOCUMENT")


def id_argument(command: Callable[..., None]) -> Callable[..., None]:
    return click.argument("document", callback=lambda _context, _parameter, text: typed_id(text))(command)
