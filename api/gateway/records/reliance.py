"""Lists the crossings that relied on a signer, from the validators or from an archive.

It reads the signer's index rows of the period, and the movements that they lead to. `contracts.queries.reliance` has
the rules. Like `lookup`, this module works on the light install.
"""

from collections import defaultdict
from collections.abc import AsyncIterator, Iterable
from contextlib import nullcontext
from typing import Any, NamedTuple

from comity._api.gateway.records.lookup import ErrorGuard, FoundRecord, RecordSource, found_pages, replacement_chain
from comity._api.protocol.problems import Problem
from comity._contracts.equipment.record import is_container
from comity._contracts.equipment.subjects import plain_subject, unescape_plate
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.queries import reliance, reliance_rows
from comity._contracts.queries.lists import NUMBER_BYTES
from comity._contracts.queries.reliance import END_OF_TIME_MS, Ground, RegisterEvent
from comity._contracts.registry.record import Participant, decode_participant, participant_key
from comity._contracts.verdict.crossing import crossing_time_ms
from comity._contracts.verdict.remarks import document_row_keys
from comity._contracts.verdict.witnesses import equipment_at

PAGE_STATEMENTS = 400
# Other requests are served between batches.
_BATCH_RECORDS = 100


class RelianceQuery(NamedTuple):
    """`kid` is the beginning of a key's id in hexadecimal, or empty for all keys."""

    signer: str
    kid: str = ""
    from_ms: int = 0
    until_ms: int = END_OF_TIME_MS


async def reliance_page(
    source: RecordSource, query: RelianceQuery, after: bytes = b"", skipping: ErrorGuard = nullcontext
) -> tuple[list[dict[str, Any]], bytes | None]:
    """Return the crossings behind a page of the signer's statements, and where to continue. Raises Problem."""
    search = _Search(source, skipping)
    signer = await search.participant(query.signer)
    signed, following = await _signed_records(source, query, _kid_prefix(signer, query.kid), after)
    await search.load(signed)
    grounds: defaultdict[str, set[Ground]] = defaultdict(set)
    for key, events in signed.items():
        contract, _, subject = key.partition("/")
        with skipping(key):
            async for movement, event in search.relying_on(key, events):
                grounds[movement_key(movement.plan.mrn)].add(Ground(contract, plain_subject(contract, subject), event))
    rows = []
    for key, found in grounds.items():
        with skipping(key):
            movement = search.movements[key]
            row = reliance.crossing_row(movement)
            row["grounds"] = [ground._asdict() for ground in sorted(found)]
            readers = {each.by for each in timeline_of(movement).readings if each.authority != signer.authority}
            witnesses = {name: await search.participant(name) for name in readers if name}
            row["other_side"] = reliance.other_side_view(movement, signer.id, witnesses, found)
            rows.append(row | reliance.masses_by_side(movement, signer.id))
    return rows, following


def _kid_prefix(signer: Participant, typed: str) -> str:
    if not typed:
        return ""
    kids = {key.kid for key in signer.keys if key.kid.hex().startswith(typed)}
    if len(kids) != 1:
        raise Problem("bad_request", f"kid: expected one of the keys of {signer.id}, got {typed!r:.70}")
    return kids.pop()[: reliance_rows.KID_PREFIX_BYTES].hex()


async def _signed_records(
    source: RecordSource, query: RelianceQuery, kid: str, after: bytes
) -> tuple[dict[str, dict[int, str]], bytes | None]:
    """Return the events of a page, by record and entry."""
    start = after or query.until_ms.to_bytes(NUMBER_BYTES, "big")
    reply = await source.find(reliance_rows.SIGNER, query.signer, start, PAGE_STATEMENTS)
    earliest_ms = query.from_ms - query.from_ms % reliance_rows.POSITION_INTERVAL_MS
    signed: defaultdict[str, dict[int, str]] = defaultdict(dict)
    for match in reply.found:
        if _time_ms(match) < earliest_ms:
            return signed, None
        key, event, signed_with = match.key.split(" ")[:3]
        if kid in ("", signed_with) and (event == "position" or _time_ms(match) >= query.from_ms):
            signed[key][match.last_entry] = event
    return signed, reply.found[-1].position if reply.more else None


def _time_ms(match: FoundRecord) -> int:
    return int.from_bytes(match.position[:NUMBER_BYTES], "big")


def _last_change_ms(movement: Movement) -> int:
    return END_OF_TIME_MS if reliance.is_under_way(movement) else timeline_of(movement).moved_ms


def _last_tare_check_ms(movement: Movement, number: str) -> int | None:
    """Return until when a trip may have looked up this equipment, or None if a statement merely mentions it."""
    amended_ms = [each.happened_ms for each in timeline_of(movement).amendments]
    if all(number != name for time_ms in (0, *amended_ms) for _, name in equipment_at(movement, time_ms)):
        return None
    return max([crossing_time_ms(movement) or _last_change_ms(movement), *amended_ms])


class _Search:
    """Follows signed records to their movements, and reads each movement once."""

    def __init__(self, source: RecordSource, skipping: ErrorGuard) -> None:
        self._source = source
        self._skipping = skipping
        self._participants: dict[str, Participant] = {}
        self.movements: dict[str, Movement] = {}

    async def participant(self, name: str) -> Participant:
        if name not in self._participants:
            key = participant_key(name)
            raw = (await self._source.records([key])).get(key)
            if raw is None:
                raise Problem("not_found", f"there is no participant {name!r:.80}")
            self._participants[name] = decode_participant(raw)
        return self._participants[name]

    async def load(self, keys: Iterable[str]) -> list[Movement]:
        wanted = [key for key in keys if key.startswith(movement_key(""))]
        missing = [key for key in wanted if key not in self.movements]
        for first in range(0, len(missing), _BATCH_RECORDS):
            for key, raw in (await self._source.records(missing[first : first + _BATCH_RECORDS])).items():
                with self._skipping(key):
                    self.movements[key] = decode_movement(raw)
        return [self.movements[key] for key in wanted if key in self.movements]

    async def relying_on(self, key: str, events: dict[int, str]) -> AsyncIterator[tuple[Movement, str]]:
        contract, _, subject = key.partition("/")
        if contract == "equipment":
            history = await self._register_history(subject)
            for entry, event in events.items():
                for movement in await self._using_tare(subject, [*reliance.tare_periods(history, entry)]):
                    yield movement, event
            return
        if contract == "declaration":
            movements = await self._carrying(subject)
        elif contract == "document":
            movements = await self._using_document(subject)
        else:
            movements = await self.load([key])
        for movement in movements:
            for event in set(events.values()):
                yield movement, event

    async def _mentioning(self, kind: str, identifier: str) -> list[Movement]:
        return await self.load(
            [match.key async for page in found_pages(self._source, kind, identifier) for match in page]
        )

    async def _carrying(self, ucr: str) -> list[Movement]:
        found = []
        for movement in await self._mentioning("ucr", ucr):
            with self._skipping(movement_key(movement.plan.mrn)):
                if ucr in movement.came_with():
                    found.append(movement)
        return found

    async def _using_document(self, name: str) -> list[Movement]:
        """A truck's write-offs move to a replacement, so it may list any document of the chain."""
        chain = await replacement_chain(self._source, name)
        document = next(each for each in chain if each.subject == name)
        replaced_ms = next((each.issued_ms for each in chain if each.replaces == name), END_OF_TIME_MS)
        names = {each.subject for each in chain}
        candidates = [trip for each in chain for trip in await self._mentioning(reliance_rows.USED, each.subject)]
        keys = sorted({key for trip in candidates for key in document_row_keys(trip.plan.mrn)})
        values = await self._source.records(keys) if keys else {}
        found = []
        for trip in candidates:
            with self._skipping(movement_key(trip.plan.mrn)):
                used = names.intersection(reliance_rows.documents_of(values, trip.plan.mrn))
                overlaps = trip.plan.planned_ms <= replaced_ms and _last_change_ms(trip) >= document.issued_ms
                if name in used or (used and overlaps):
                    found.append(trip)
        return found

    async def _register_history(self, subject: str) -> list[RegisterEvent]:
        history = []
        async for page in found_pages(self._source, reliance_rows.TARE, subject):
            for match in page:
                _, event, signer, _ = match.key.split(" ")
                authority = (await self.participant(signer)).authority
                history.append(RegisterEvent(match.last_entry, _time_ms(match), event, authority))
        return history

    async def _using_tare(self, subject: str, periods: list[tuple[str, int, int]]) -> list[Movement]:
        if not periods:
            return []
        number = unescape_plate(subject)
        found = []
        async for page in found_pages(self._source, "container" if is_container(subject) else "vehicle", number):
            trips = await self.load(match.key for match in page)
            for trip in trips:
                with self._skipping(movement_key(trip.plan.mrn)):
                    last_ms = _last_tare_check_ms(trip, number)
                    own = (period for side, *period in periods if side == trip.plan.departure)
                    if last_ms and any(start <= last_ms and trip.plan.planned_ms <= end for start, end in own):
                        found.append(trip)
            # Trips come newest first, so the rest of a shuttle's years need not be read.
            if trips and all(_last_change_ms(trip) < periods[0][1] for trip in trips):
                break
        return found
