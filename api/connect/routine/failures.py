"""Keeps a record on which the connector's code fails from stopping the routine steps of other records."""

import logging
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from comity._api.client.errors import ClientError
from comity._api.connect.errors import OF_ALL_MESSAGES, NotRoutineError, origin_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.equipment_history import equipment_of
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.containment import ContainedError, is_machine_error
from comity._ledger.cbor import encode
from comity._ledger.machine_errors import causes

_log = logging.getLogger("comity.api.connect._routine.failures")


class FailedRecordError(NotRoutineError):
    """A record is left to officers because of an unexpected error."""


class RecordFailures:
    """Logs each record that fails once, although it is tried again at every review."""

    def __init__(self) -> None:
        self._logged: set[str] = set()

    def report(self, key: str, cause: str) -> None:
        if key not in self._logged:
            self._logged.add(key)
            _log.error("routine: %s is left to officers after an error: %s", key, cause)

    @contextmanager
    def for_one_record(self, key: str) -> Iterator[None]:
        """Turn an error into FailedRecordError, unless it is the machine's, the store's, the key's or the gateway's."""
        try:
            yield
        except Exception as error:
            concerns_all = any(isinstance(each, (ClientError, *OF_ALL_MESSAGES)) for each in causes(error))
            if concerns_all or is_machine_error(error):
                raise
            contained = ContainedError.of(error)
            self.report(key, origin_of(error))
            raise FailedRecordError(f"the connector failed on it: {contained.name}") from error


def check_independent(record: Trip | Movement, unreadable: Mapping[str, bytes]) -> None:
    """Raise NotRoutineError if a plan or a start may depend on one of these stored trips or requests.

    Customs may have kept that truck back. Its record may not even decode, so its CBOR is searched for the identifiers.
    """
    if isinstance(record, Trip):
        identifiers = [record.vehicle]
    else:
        identifiers = [*equipment_of(record), *(ucr for ucr, _ in record.plan.declarations)]
    for key, raw in unreadable.items():
        if any(encode(identifier) in raw for identifier in identifiers):
            raise NotRoutineError(f"it shares a vehicle, a container or goods with {key}, which cannot be read")
