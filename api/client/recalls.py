"""Makes, resumes and settles a recall, for the command and the SDK. `contracts.kernel.recall_notes` has its notes.

All progress is on the ledger and in the recall's file. Each step signs only what these still lack, so any officer of
the side can repeat it after an interruption. A crossing that is added later is on record only once it has its note.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

from comity._api.client.errors import ProblemError
from comity._api.documents.attachments.kinds import RECALL_LIST
from comity._api.documents.attachments.recall_list import RecallList, parse_recall_list
from comity._contracts.kernel.recall_notes import RECALL, citing_note, opening_note, recalling_note
from comity._contracts.queries.reliance import END_OF_TIME_MS, SAME, VOID, merge_crossings
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.statement import Statement

# The next batch waits until this one is final, so a lane's statement never queues behind more.
BATCH_NOTES = 100
_FILE_IS_ABSENT = ("not_found", "attachment_not_copied", "attachment_deleted", "attachments_not_kept")
_UNSETTLED = ("open", VOID)

Document = dict[str, Any]


def _all_pages(client: Any, path: str, query: Mapping[str, object]) -> Document:
    whole: Document = client._query(path, query)
    cursor = whole.pop("next")
    while cursor is not None:
        page = client._query(path, {**query, "cursor": cursor})
        whole["crossings"] += page["crossings"]
        whole["incomplete"] |= page["incomplete"]
        cursor = page["next"]
    return whole


def fetch_reliance(client: Any, signer: str, kid: str, from_ms: int | None, until_ms: int | None) -> Document:
    """Return the question, its `crossings`, and whether they may be `incomplete`."""
    query = {"signer": signer, "kid": kid, "from_ms": from_ms or 0, "until_ms": until_ms or END_OF_TIME_MS}
    whole = _all_pages(client, "/v1/reliance", {**query, "kid": kid or None})
    return {**query, "crossings": merge_crossings(whole["crossings"]), "incomplete": whole["incomplete"]}


def choose_crossings(reliance: Mapping[str, Any], mrns: Collection[str] | None) -> list[Document]:
    """Return the named rows, or by default those that the other side has not confirmed. Raises Misuse."""
    if mrns is None:
        return [row for row in reliance["crossings"] if row["other_side"] != SAME]
    return named_rows(reliance["crossings"], mrns, f"that relied on {reliance['signer']} in the period")


def named_rows(rows: Sequence[Document], mrns: Collection[str], description: str) -> list[Document]:
    if isinstance(mrns, str):
        raise Misuse(f"expected a list of MRNs, such as [{mrns!r:.40}], got text")
    by_mrn = {row["mrn"]: row for row in rows}
    if unknown := [mrn for mrn in mrns if mrn not in by_mrn]:
        raise Misuse(f"expected a crossing {description}, got {unknown[0]!r:.40}")
    return [by_mrn[mrn] for mrn in dict.fromkeys(mrns)]


def settled_rows(status: Document, mrns: Collection[str]) -> list[Document]:
    named = set(mrns)
    return [row for row in status["crossings"] if row["mrn"] in named and row["state"] not in _UNSETTLED]


def check_unsettled(status: Document, mrns: Collection[str]) -> None:
    """Raise Misuse if one of these crossings has its result, because the recall would give it no second note."""
    if settled := settled_rows(status, mrns):
        row = settled[0]
        raise Misuse(f"{row['mrn']} is {row['state']} already: start a recall with another reason for it")


def _check_result_fits(rows: Sequence[Document], wanted_state: str) -> None:
    for row in rows:
        if row["state"] == VOID:
            raise Misuse(f"{row['mrn']} was settled by the suspect: resume the recall first")
        if row["state"] not in ("open", wanted_state):
            raise Misuse(f"{row['mrn']} is {row['state']} already: add or retract a note on that movement instead")


class RecallProcedure:
    """`client` is a blocking client. The methods raise its errors, and Misuse before they have signed anything."""

    def __init__(self, client: Any, officer: str, sign: Callable[[str, str, Any], Statement]) -> None:
        self._client = client
        self._officer = officer
        self._sign = sign

    def status(self, recall: str) -> Document:
        """Return a recall. Its `list`, `unsigned` and `unreviewed` are None while the gateway lacks its file.

        `unreviewed` are the unconfirmed crossings that have come to rely on the signer since the review.
        """
        status = self._recorded_status(recall)
        if status["list"] is None:
            return status | {"unreviewed": None}
        known = {*status["unsigned"], *status["list"]["left_out"], *(row["mrn"] for row in status["crossings"])}
        try:
            relying = choose_crossings(self.reliance_of(status), None)
        except ProblemError as error:
            # A handwritten list may name no real key or period. Its recall must stay readable.
            if error.code != "bad_request":
                raise
            return status | {"unreviewed": None}
        return status | {"unreviewed": [row["mrn"] for row in relying if row["mrn"] not in known]}

    def _recorded_status(self, recall: str) -> Document:
        if len(recall) != 64 or recall.strip("0123456789abcdef"):
            raise Misuse(f"recall: expected an id of 64 hexadecimal digits, got {recall!r:.80}")
        status = _all_pages(self._client, f"/v1/recalls/{recall}", {})
        reviewed = self._reviewed(recall, status["list_sha256"])
        if reviewed is None:
            return status | {"list": None, "unsigned": None}
        signed = {row["mrn"] for row in status["crossings"]}
        unsigned = [mrn for mrn in reviewed.chosen if mrn not in signed]
        unsigned += [row["mrn"] for row in status["crossings"] if row["state"] == VOID]
        return status | {"list": reviewed._asdict(), "unsigned": unsigned}

    def start(self, reliance: Mapping[str, Any], reason: str, mrns: Collection[str] | None, hold: bool) -> Document:
        """Recall crossings. This side's open recall of the same signer, key, period and reason is continued."""
        rows = choose_crossings(reliance, mrns)
        if not rows:
            raise Misuse("no crossing is chosen; those that the other side has confirmed count only if you name them")
        if not reason.strip():
            raise Misuse("reason: expected why the crossings are recalled, got nothing")
        chosen = [row["mrn"] for row in rows]
        reviewed = RecallList(
            **{name: reliance[name] for name in ("signer", "from_ms", "until_ms", "incomplete")},
            kid=self._whole_kid(reliance["signer"], reliance["kid"]),
            hold=bool(hold),
            chosen=chosen,
            left_out=sorted({row["mrn"] for row in reliance["crossings"]}.difference(chosen)),
        )
        recall = self._open_recall_like(reviewed, reason)
        if recall is None:
            file = reviewed.encode()
            note = opening_note(reviewed.signer, reason, hashlib.sha256(file).digest())
            opening = self._sign("registry.note", reviewed.signer, note)
            self._client.put_attachment(RECALL_LIST.media_type, file)
            self._client.submit(opening.raw, wait="final")
            recall = opening.id_hex
        return self._hold_and_recall(recall, rows if hold else (), chosen)

    def _whole_kid(self, signer: str, typed: str) -> str:
        if not typed:
            return ""
        keys = self._client.participant(signer)["record"]["keys"]
        kids = {str(key["kid"]) for key in keys if key["kid"].startswith(typed.lower())}
        if len(kids) != 1:
            raise Misuse(f"kid: expected one of the keys of {signer}, got {typed!r:.70}")
        return kids.pop()

    def _hold_and_recall(self, recall: str, held: Sequence[Document], chosen: Sequence[str]) -> Document:
        try:
            self.hold_trucks(recall, held)
        finally:  # holds are the more urgent, but one that fails must not stop the recall
            status = self._recall_crossings(recall, chosen)
        return status

    def hold_trucks(self, recall: str, rows: Sequence[Document]) -> None:
        """Hold the trucks under way, except those that this recall holds already or has settled."""
        under_way = [row["mrn"] for row in rows if row["under_way"]]
        if not under_way:
            return
        reason = f"{RECALL} {recall}"
        trucks = self._client._query("/v1/lanes/holds", {})["trucks"]
        own_holds = (hold for truck in trucks for hold in truck["holds"] if hold["reason"] == reason)
        held = {name for hold in own_holds for name in hold["names"]}
        for batch, current in self._batches(recall, under_way):
            settled = {row["mrn"] for row in current if row["state"] not in _UNSETTLED}
            for mrn in batch:
                if mrn not in held and mrn not in settled:
                    self._client._set_truck_hold(mrn, held=True, reason=reason)

    def reliance_of(self, status: Document) -> Document:
        """Return what relies by now on the statements that a recall is about."""
        if status["list"] is None:
            raise Misuse("this gateway lacks the recall's list: use the gateway at which the recall was made")
        period = status["list"]
        return fetch_reliance(self._client, status["signer"], period["kid"], period["from_ms"], period["until_ms"])

    def resume(self, recall: str, add: Collection[str] = ()) -> Document:
        status = self._own_recall(recall)
        if not status["open"]:
            raise Misuse("this recall is closed: start a new one")
        reliance = self.reliance_of(status)
        choose_crossings(reliance, add)
        check_unsettled(status, add)
        # A truck that has its note is not held again, because an officer may have released it on purpose.
        due = set(add).difference(row["mrn"] for row in status["crossings"]).union(status["unsigned"])
        held = [row for row in reliance["crossings"] if row["mrn"] in due and status["list"]["hold"]]
        return self._hold_and_recall(recall, held, list(dict.fromkeys([*status["unsigned"], *add])))

    def settle(self, recall: str, mrns: Collection[str], findings: str | None = None) -> Document:
        """Clear crossings, or record the `findings` of one. Close the recall if that leaves nothing open."""
        status = self._own_recall(recall)
        rows = named_rows(status["crossings"], mrns, "of this recall")
        if status["signer"] == self._officer:
            raise Misuse("this recall is about your own statements: a colleague must settle it")
        if findings is not None and (len(rows) != 1 or not findings.strip()):
            raise Misuse("an adverse result needs exactly one crossing, and what was found")
        wanted = "cleared" if findings is None else "adverse"
        _check_result_fits(rows, wanted)
        result = {"result": "satisfactory"} if findings is None else {"result": "findings", "note": findings}
        errors = []
        for _, current in self._batches(recall, [row["mrn"] for row in rows if row["pending"]]):
            if findings is not None:  # a colleague may have cleared it a moment ago
                _check_result_fits(current, wanted)
            pending = [(row["mrn"], bytes.fromhex(note)) for row in current for note in row["pending"]]
            errors += self._send([(mrn, citing_note(recall, settles=note, **result)) for mrn, note in pending])
        status = self._finish(recall, errors)
        is_settled = status["unsigned"] == [] and not any(row["pending"] for row in status["crossings"])
        if status["open"] and is_settled and not status["incomplete"]:
            closing = {"settles": bytes.fromhex(recall)} if status["note_pending"] else {}
            self._note_on_signer(status, **closing)
            status |= {"open": False, "note_pending": False}
        return status

    def acknowledge(self, recall: str) -> Document:
        status = self.status(recall)
        if status["signer"] == self._officer:
            raise Misuse("this recall is about your own statements: a colleague must acknowledge it")
        if (authority := self._authority()) not in status["informed"]:
            self._note_on_signer(status)
            status["informed"] = sorted([*status["informed"], authority])
        return status

    def _authority(self) -> str:
        return str(self._client.participant(self._officer)["record"]["authority"])

    def _own_recall(self, recall: str) -> Document:
        status = self._recorded_status(recall)
        if status["authority"] != self._authority():
            raise Misuse(f"only an officer of {status['authority']} can continue or settle its recall")
        return status

    def _reviewed(self, recall: str, list_sha256: str) -> RecallList | None:
        try:
            return parse_recall_list(self._client.attachment(list_sha256, statement_id=recall))
        except Malformed as error:
            # A note may name any file, and the other side must still be able to acknowledge it.
            if error.code != "bad_recall_list":
                raise
            return None
        except ProblemError as error:
            if error.code not in _FILE_IS_ABSENT:
                raise
            return None

    def _open_recall_like(self, reviewed: RecallList, reason: str) -> str | None:
        wanted = {"authority": self._authority(), "note": reason}
        notes = self._client.participant(reviewed.signer)["record"].get("notes", ())
        settled_by_suspect = {note["settles"] for note in notes if note["by"] == reviewed.signer}
        for note in (note for note in notes if note["role"] == "recall"):
            is_open = note["pending"]
            if note["statement"] in settled_by_suspect:
                is_open = self._recorded_status(note["statement"])["open"]
            if is_open and wanted.items() <= note.items():
                earlier = self._reviewed(note["statement"], note["sha256"])
                scope = None if earlier is None else (earlier.kid, earlier.from_ms, earlier.until_ms)
                if scope == (reviewed.kid, reviewed.from_ms, reviewed.until_ms):
                    return str(note["statement"])
        return None

    def _batches(self, recall: str, mrns: Sequence[str]) -> Iterator[tuple[Sequence[str], list[Document]]]:
        """Yield each batch with its present rows, because a colleague may be at the same work."""
        for first in range(0, len(mrns), BATCH_NOTES):
            batch = mrns[first : first + BATCH_NOTES]
            yield batch, self._client._query(f"/v1/recalls/{recall}", {"among": ",".join(batch)})["crossings"]

    def _recall_crossings(self, recall: str, mrns: Sequence[str]) -> Document:
        errors = []
        for batch, current in self._batches(recall, mrns):
            signed = {row["mrn"] for row in current if row["state"] != VOID}
            errors += self._send([(mrn, recalling_note(recall, mrn)) for mrn in batch if mrn not in signed])
        return self._finish(recall, errors)

    def _send(self, notes: Sequence[tuple[str, Document]]) -> list[ProblemError]:
        raws = [self._sign("escort.note", mrn, payload).raw for mrn, payload in notes]
        answers = self._client.submit_many(raws, wait="final") if raws else []
        return [answer for answer in answers if isinstance(answer, ProblemError)]

    def _finish(self, recall: str, errors: Sequence[ProblemError]) -> Document:
        """An error is raised only now, so that one rejected note does not keep the others from being signed."""
        if errors:
            errors[0].add_note(f"{len(errors)} notes of recall {recall} are not final. Repeating this step is safe.")
            raise errors[0]
        return self.status(recall)

    def _note_on_signer(self, status: Document, **fields: object) -> None:
        note = self._sign("registry.note", status["signer"], citing_note(status["id"], **fields))
        self._client.submit(note.raw, wait="final")
