"""The row beside an export that lists the trips which have left its goods at home. `escort` writes it since 11."""

from collections.abc import Mapping

from comity._contracts.kernel.working_set import WorkingSet


def given_up_trips_key(ucr: str) -> str:
    return f"given_up_trips/{ucr}"


def given_up_trips(working: WorkingSet, ucr: str) -> dict[str, int]:
    """Return their MRNs, oldest first. Each has the number of trucks that have loaded since, and still have goods."""
    row = working.row(given_up_trips_key(ucr)) or ()
    return {str(mrn): int(count) for mrn, count in zip(row[::2], row[1::2], strict=True)}


def store_given_up_trips(working: WorkingSet, ucr: str, trips: Mapping[str, int]) -> None:
    working.put(given_up_trips_key(ucr), tuple(field for entry in trips.items() for field in entry) or None)
