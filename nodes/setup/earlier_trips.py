"""Has the validators derive the standing rows of the trips that ended before the contract `standing` was activated."""

from collections.abc import Callable, Iterator
from itertools import batched

from comity._api.client.errors import ProblemError
from comity._api.client.http import Client
from comity._ledger.statement import Statement

# One block derives a whole batch, and the border's own statements wait for that.
_BATCH_TRIPS = 20


def underived_trips(client: Client) -> list[str]:
    return [each["mrn"] for each in client._listed("underived", {})]


def derive_trips(
    client: Client, mrns: list[str], sign: Callable[[str, str], Statement]
) -> Iterator[tuple[str, ProblemError | None]]:
    """Yield each trip as it is done, with the reason if it was refused. `sign` takes a kind and a subject."""
    for batch in batched(mrns, _BATCH_TRIPS, strict=False):
        results = client.submit_many([sign("standing.derive", mrn).raw for mrn in batch])
        for mrn, result in zip(batch, results, strict=True):
            yield mrn, result if isinstance(result, ProblemError) else None
