"""Works out how a recall stands, and what each of its steps still has to sign.

### How a recall stands

The gateway computes a recall's state from the ledger, the recall's list of crossings and its own holds. It stores
nothing else, so any officer of the side can continue after an interruption. Clients write [the notes](#recalls)
themselves, and sign no text from the gateway.

| `GET /v1/recalls/{id}` | has the crossings that |
| --- | --- |
| `crossings` | have their note, each with its result |
| `unsigned` | were chosen and lack their note. The queue says how many. |
| `unheld` | are meant to be held, but that this gateway has never held. A lifted hold is not missing. |
| `unreviewed` | rely on the signer and are not confirmed, but were neither recalled nor left out by an officer |
| `unacknowledged` | have an adverse result that the caller's side has yet to acknowledge |

The last four lists need every crossing, so they are missing if you read a large recall in pages.

A crossing becomes unreviewed if the signer goes on signing, or if the other side no longer confirms it. The last result
closes the recall only if no crossing is unsigned or unreviewed, and no record had to be skipped as unreadable. An
officer can add the unreviewed crossings to the recall, or expressly leave them out.
"""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from comity._api.documents.attachments.kinds import RECALL_LIST
from comity._api.documents.attachments.recall_list import RecallList, parse_recall_list
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import in_storage_thread
from comity._api.gateway.records.reliance import RelianceQuery, reliance_page
from comity._api.gateway.upstream.recalls import Recall
from comity._api.gateway.upstream.set_aside import may_lack_records
from comity._api.protocol.problems import Problem
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.notes import RETRACTED, notes_of
from comity._contracts.kernel.recall_notes import (
    RECALL,
    unacknowledged_results,
)
from comity._contracts.queries.lists import ALL, RECALLED, list_query
from comity._contracts.queries.reliance import (
    END_OF_TIME_MS,
    SAME,
    VOID,
    crossing_row,
    is_settled_row,
    is_under_way,
    merge_crossings,
    recalled_row,
)
from comity._contracts.registry.record import ACTIVE, Participant

PAGE_CROSSINGS = 200
_FIRST_SEARCH = 2
_FILE_IS_ABSENT = ("not_found", "attachment_not_copied", "attachment_deleted", "attachments_not_kept")


async def reviewed_list(gateway: Gateway, caller: Principal, recall: bytes, sha256: bytes | None) -> RecallList | None:
    """Return None if the file is absent or no list, because the other side must still be able to acknowledge it."""
    try:
        entry = await gateway.attaching.entry(caller, sha256 or b"", recall)
        return parse_recall_list(await gateway.attaching.read(entry)) if entry.kind is RECALL_LIST else None
    except Problem as problem:
        if problem.code not in _FILE_IS_ABSENT:
            raise
        return None


def active_keys(signer: Participant, kid: str, now_ms: int) -> list[str]:
    """Return the keys that begin with `kid` and can sign, now or later."""
    keys = (key.kid.hex() for key in signer.keys if key.state == ACTIVE and not key.expired(now_ms))
    return [each for each in keys if each.startswith(kid.lower())]


async def _recalled_keys(gateway: Gateway, recall: bytes) -> list[str]:
    keys: list[str] = []
    after = b""
    while True:
        reply = await gateway.pool.find(RECALL, recall.hex(), after, PAGE_CROSSINGS)
        keys += [match.key for match in reply.found]
        if not reply.more:
            return keys
        after = reply.found[-1].position


async def with_progress(gateway: Gateway, caller: Principal, task: Task, suspect: Any) -> Task:
    """Give an open recall's task the number of missing notes. It reads no movement, because queues are polled."""
    if task.code != "recall_open":
        return task
    note = next(note for note in notes_of(suspect.notes) if note.statement.hex() == task.about)
    with suppress(Problem, StorageUnavailable):  # the queue must open without the files
        if reviewed := await reviewed_list(gateway, caller, note.statement, note.sha256):
            missing = {*map(movement_key, reviewed.chosen)}.difference(await _recalled_keys(gateway, note.statement))
            if missing:
                count = str(len(missing))
                return Task.of(task.events, task.by, task.roles, "recall_interrupted", about=task.about, detail=count)
    return task


class RecallState:
    """A recall as one caller sees it. `read` loads it. The methods raise Problem."""

    def __init__(self, gateway: Gateway, caller: Principal, recall: Recall) -> None:
        self._gateway = gateway
        self._caller = caller
        self._recall = recall
        self._facts = recall.facts
        self._reviewed: RecallList | None = None
        self._trips: dict[str, Movement] = {}
        self._rows: dict[str, dict[str, Any]] = {}
        self._unacknowledged: set[str] = set()

    async def read(self, mrns: Sequence[str] | None) -> dict[str, Any]:
        """Return its `RecallPage`. That of some crossings lacks what depends on all of them."""
        if mrns is not None:
            await self._read_trips([*map(movement_key, mrns)])
            return self._page()
        await self._read_list()
        # The index follows the log with a delay, so the chosen ones are read too.
        chosen = map(movement_key, self._reviewed.chosen if self._reviewed else ())
        await self._read_trips([*dict.fromkeys((*await _recalled_keys(self._gateway, self._recall.id), *chosen))])
        summary = await self._summary()
        return self._page() | summary

    async def read_page(self, after: bytes, limit: int) -> tuple[dict[str, Any], bytes | None]:
        """Return a `RecallPage`, and the position of the next. A recall that fits on one page is read whole."""
        reply = await self._gateway.pool.find(RECALL, self._recall.id.hex(), after, limit)
        if not (after or reply.more):
            return await self.read(None), None
        await self._read_trips([match.key for match in reply.found])
        return self._page(), reply.found[-1].position if reply.more else None

    def _page(self) -> dict[str, Any]:
        return self._facts | {"crossings": [*self._rows.values()], "next": None, "incomplete": may_lack_records()}

    async def _read_list(self) -> None:
        sha256 = bytes.fromhex(self._facts["list_sha256"])
        self._reviewed = await reviewed_list(self._gateway, self._caller, self._recall.id, sha256)

    async def _read_trips(self, keys: Sequence[str]) -> None:
        for first in range(0, len(keys), PAGE_CROSSINGS):
            stored = await self._gateway.pool.records(keys[first : first + PAGE_CROSSINGS])
            self._gateway.unreadable.map(stored, self._add_trip)

    async def _finds_open_crossing(self) -> bool:
        """Search its own crossings and the open ones of all recalls in step, because either list may be long."""
        pool = self._gateway.pool
        own_after, open_after, limit = b"", b"", _FIRST_SEARCH
        while True:
            own = await pool.find(RECALL, self._recall.id.hex(), own_after, limit)
            pending = await pool.listed(*list_query(RECALLED, viewer=ALL), after=open_after, limit=limit)
            await self._read_trips([*{*(each.key for each in own.found), *(each.key for each in pending.records)}])
            if any(row["pending"] for row in self._rows.values()):
                return True
            if not (own.more and pending.more):
                return False
            own_after, open_after = own.found[-1].position, pending.records[-1].position
            limit = min(2 * limit, PAGE_CROSSINGS)

    def _add_trip(self, raw: bytes) -> None:
        trip = decode_movement(raw)
        row = recalled_row(trip, self._recall.id, self._facts["authority"], self._facts["signer"])
        mrn = trip.plan.mrn
        if row and self._recall.id in unacknowledged_results(timeline_of(trip).notes, mrn, self._caller.authority):
            self._unacknowledged.add(mrn)
        self._trips[mrn] = trip
        if row:
            self._rows[mrn] = row | {"findings": self._findings(trip) if row["state"] == "adverse" else None}

    def _findings(self, trip: Movement) -> str:
        notes = [note for note in timeline_of(trip).notes if note.authority == self._facts["authority"]]
        recalling = {note.statement for note in notes if note.sha256 == self._recall.id}
        results = (note for note in notes if note.settles in recalling and note.status != RETRACTED)
        return "; ".join(note.text for note in results if note.result == "findings")

    async def _summary(self) -> dict[str, Any]:
        reviewed = self._reviewed
        now_ms = int(self._gateway.access.now_s * 1000)
        summary: dict[str, Any] = dict.fromkeys(("list", "scope", "unsigned", "unreviewed"))
        summary["active_keys"] = active_keys(self._recall.suspect, reviewed.kid if reviewed else "", now_ms)
        summary["unacknowledged"] = sorted(self._unacknowledged)
        summary["unheld"] = await self._unheld() if self._facts["open"] and self._sees_holds() else []
        if reviewed:
            summary["list"] = reviewed._asdict()
            summary["scope"] = self._scope(reviewed)._asdict()
            summary["unsigned"] = self._without_note([*dict.fromkeys((*reviewed.chosen, *self._rows))])
            unreviewed = await self._unreviewed(reviewed)
            summary["unreviewed"] = None if unreviewed is None else [row["mrn"] for row in unreviewed]
            unnoted = [self._trips[mrn] for mrn in reviewed.chosen if mrn in self._trips and mrn not in self._rows]
            rows = (*map(crossing_row, unnoted), *(unreviewed or ()))
            summary["vehicles"] = {row["mrn"]: row["vehicle"] for row in rows}
        is_settled = summary["unsigned"] == [] and not any(row["pending"] for row in self._rows.values())
        return summary | {"all_settled": is_settled and not may_lack_records()}

    def _state(self, mrn: str) -> str:
        return str(self._rows[mrn]["state"]) if mrn in self._rows else ""

    def _without_note(self, mrns: Sequence[str]) -> list[str]:
        return [mrn for mrn in mrns if self._state(mrn) in ("", VOID)]

    def _is_settled(self, mrn: str) -> bool:
        return is_settled_row(self._rows.get(mrn))

    def _scope(self, reviewed: RecallList) -> RelianceQuery:
        goes_on = self._facts["open"] and reviewed.until_ms > self._recall.opened_ms
        until_ms = END_OF_TIME_MS if goes_on else reviewed.until_ms
        return RelianceQuery(self._facts["signer"], reviewed.kid.lower(), reviewed.from_ms, until_ms)

    async def _relying(self, reviewed: RecallList) -> list[dict[str, Any]]:
        gateway = self._gateway
        rows = []
        after: bytes | None = b""
        while after is not None:
            page, after = await reliance_page(gateway.pool, self._scope(reviewed), after, gateway.unreadable.skipping)
            rows += page
        return merge_crossings(rows)

    async def _unreviewed(self, reviewed: RecallList) -> list[dict[str, Any]] | None:
        try:
            relying = await self._relying(reviewed)
        except Problem as problem:
            # A handwritten list may name no real key. Its recall must stay readable.
            if problem.code != "bad_request":
                raise
            return None
        known = {*reviewed.chosen, *reviewed.left_out, *self._rows}
        return [row for row in relying if row["other_side"] != SAME and row["mrn"] not in known]

    def _sees_holds(self) -> bool:
        is_own_side = self._caller.authority == self._facts["authority"] == self._gateway.config.authority
        return is_own_side and OFFICER in self._caller.roles

    def _to_hold(self) -> list[str]:
        return [mrn for mrn, trip in self._trips.items() if is_under_way(trip) and not self._is_settled(mrn)]

    async def _unheld(self) -> list[str]:
        if not (self._reviewed and self._reviewed.hold):
            return []
        held: set[str] = set()
        if self._sees_holds():
            holds = self._gateway.lane_board.holds
            held = await in_storage_thread(holds.ever_held_for, self._facts["id"], self._recall.opened_ms / 1000)
        return [mrn for mrn in self._to_hold() if mrn not in held]

    async def due(self, step: str, mrns: Sequence[str], hold: bool, leave_out: int, brief: bool) -> dict[str, Any]:
        """Return the `RecallPage` with what a step lacks for these crossings, or refuse the step."""
        self._check_officer(step)
        if step == "close" and brief and await self._finds_open_crossing():
            nothing_due: dict[str, Any] = {"all_settled": False, "unreviewed": None, "due": {"holds": [], "notes": []}}
            return self._facts | {"incomplete": may_lack_records(), "next": None} | nothing_due
        self._trips.clear()  # the search has also read the trips of other recalls
        page = await self.read(None if step == "close" else mrns)
        holds: list[str] = []
        notes: list[tuple[str, str | None]] = []
        if step in ("start", "resume"):
            await self._read_list()
            await self._check_recallable(step, mrns)
            notes = [(mrn, None) for mrn in self._without_note(mrns)]
            if hold:
                holds = self._to_hold()
            elif step == "resume":
                holds = await self._unheld()
        elif step in ("clear", "adverse"):
            self._check_result("cleared" if step == "clear" else step, mrns)
            notes = [(mrn, pending) for mrn in mrns for pending in self._rows[mrn]["pending"]]
        elif step == "acknowledge":
            notes = [(mrn, None) for mrn in sorted(self._unacknowledged)]
            if self._caller.authority not in page["informed"]:
                notes.append(("", None))
        elif page["open"] and page["all_settled"] and len(page["unreviewed"] or ()) <= leave_out:
            notes = [("", page["id"] if page["note_pending"] else None)]
        return page | {"due": {"holds": holds, "notes": [{"mrn": mrn, "settles": each} for mrn, each in notes]}}

    def _check_officer(self, step: str) -> None:
        authority = self._facts["authority"]
        if step != "acknowledge" and self._caller.authority != authority:
            raise Problem("bad_request", f"only an officer of {authority} can continue or settle its recall")
        if step not in ("start", "resume") and self._caller.id == self._facts["signer"]:
            raise Problem("bad_request", "this recall is about your own statements: a colleague must do this")

    async def _check_recallable(self, step: str, mrns: Sequence[str]) -> None:
        reviewed = self._reviewed
        if not self._facts["open"]:
            raise Problem("bad_request", "this recall is closed: start a new one")
        if reviewed is None:
            raise Problem("bad_request", "this gateway lacks the recall's list: use the gateway at which it was made")
        added = set(mrns).difference(reviewed.chosen, self._rows)
        if added and (unknown := added.difference(row["mrn"] for row in await self._relying(reviewed))):
            expected = f"a crossing that relied on {self._facts['signer']} in the period"
            raise Problem("bad_request", f"expected {expected}, got {min(unknown)!r:.40}")
        # Repeating a start must stay safe, so only adding a settled crossing is an error.
        if step == "resume" and (mrn := next(filter(self._is_settled, mrns), None)):
            remedy = "start a recall with another reason for it"
            raise Problem("bad_request", f"{mrn} is {self._state(mrn)} already: {remedy}")

    def _check_result(self, wanted_state: str, mrns: Sequence[str]) -> None:
        for mrn in mrns:
            state = self._state(mrn)
            if not state:
                raise Problem("bad_request", f"expected a crossing of this recall, got {mrn!r:.40}")
            if state == VOID:
                raise Problem("bad_request", f"{mrn} was settled by the suspect: resume the recall first")
            if state not in ("open", wanted_state):
                remedy = "add or retract a note on that movement instead"
                raise Problem("bad_request", f"{mrn} is {state} already: {remedy}")
