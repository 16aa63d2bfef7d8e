"""Signs what the gateway says that a recall lacks, for the command and the SDK.

`api.gateway.records.recalls` has the rules, and `contracts.kernel.recall_notes` the forms of the notes.
"""

import hashlib
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from comity._api.client.errors import ClientError, NotFound, ProblemError, UnexpectedAnswer
from comity._api.documents.attachments.kinds import RECALL_LIST
from comity._api.documents.attachments.recall_list import RecallList
from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from comity._contracts.queries.reliance import END_OF_TIME_MS, SAME, merge_crossings
from comity._ledger.errors import Misuse
from comity._ledger.statement import Statement

if TYPE_CHECKING:
    from comity._api.client.http import Client

# The next batch waits until this one is final, so a lane's statement never queues behind more.
BATCH_NOTES = 100
REPEAT = "Repeat the command or call: it signs only what is still missing."
SCOPE = ("signer", "kid", "from_ms", "until_ms")

Document = dict[str, Any]


def fetch_reliance(client: Client, signer: str, kid: str, from_ms: int | None, until_ms: int | None) -> Document:
    """Return the question, its `crossings`, and whether they may be `incomplete`."""
    query = {"signer": signer, "kid": kid, "from_ms": from_ms or 0, "until_ms": until_ms or END_OF_TIME_MS}
    pages: list[Document] = []
    while not pages or pages[-1]["next"] is not None:
        cursor = pages[-1]["next"] if pages else None
        pages.append(client._query("/v1/reliance", {**query, "kid": kid or None, "cursor": cursor}))
    crossings = merge_crossings(row for page in pages for row in page["crossings"])
    return {**query, "crossings": crossings, "incomplete": any(page["incomplete"] for page in pages)}


def choose_crossings(reliance: Mapping[str, Any], mrns: Collection[str] | None) -> list[Document]:
    """Return the named rows, or by default those that the other side has not confirmed. Raises Misuse."""
    if mrns is None:
        return [row for row in reliance["crossings"] if row["other_side"] != SAME]
    return named_rows(reliance["crossings"], mrns, f"that relied on {reliance['signer']} in the period")


def named_rows(rows: Sequence[Document], mrns: Collection[str], description: str) -> list[Document]:
    by_mrn = {row["mrn"]: row for row in rows}
    if unknown := [mrn for mrn in _listed(mrns) if mrn not in by_mrn]:
        raise Misuse(f"expected a crossing {description}, got {unknown[0]!r:.40}")
    return [by_mrn[mrn] for mrn in _listed(mrns)]


def _listed(mrns: Collection[str]) -> list[str]:
    if isinstance(mrns, str):
        raise Misuse(f"expected a list of MRNs, such as [{mrns!r:.40}], got text")
    return list(dict.fromkeys(mrns))


def _batches(mrns: Collection[str]) -> list[list[str]]:
    """There is always one, because a step may concern only the signer."""
    listed = _listed(mrns)
    if odd := [mrn for mrn in listed if not mrn.isalnum()]:
        raise Misuse(f"expected an MRN, got {odd[0]!r:.40}")
    return [listed[first : first + BATCH_NOTES] for first in range(0, len(listed) or 1, BATCH_NOTES)]


@contextmanager
def repeatable() -> Iterator[None]:
    """Add to a client's error that the interrupted step can be taken again."""
    try:
        yield
    except ClientError as error:
        if not isinstance(error, NotFound) and REPEAT not in getattr(error, "__notes__", ()):
            error.add_note(REPEAT)
        raise


class RecallSigner:
    """The methods raise the client's errors, and Misuse if the gateway refuses a step."""

    def __init__(self, client: Client, sign: Callable[[str, str, Any], Statement]) -> None:
        self._client = client
        self._sign = sign

    def status(self, recall: str) -> Document:
        return self._ask(recall, "unsigned")

    def starting(self, scope: Mapping[str, Any]) -> Document:
        """Return what a new recall of a signer's period would continue, and whether it can suspend the signer."""
        query = {name: scope[name] or None for name in SCOPE} | {"for_recall": "true"}
        return dict(self._query("/v1/reliance", query, "starting")["starting"])

    @repeatable()
    def start(
        self, reliance: Mapping[str, Any], reason: str, mrns: Collection[str] | None, hold: bool, suspend: bool = False
    ) -> Document:
        """Recall crossings. This side's open recall of the same signer, key, period and reason is continued."""
        chosen = [row["mrn"] for row in choose_crossings(reliance, mrns)]
        if not chosen:
            raise Misuse("no crossing is chosen; those that the other side has confirmed count only if you name them")
        if not reason.strip():
            raise Misuse("reason: expected why the crossings are recalled, got nothing")
        signer = reliance["signer"]
        starting = self.starting(reliance)
        if suspend and starting["active_keys"] and starting["suspension"] == "impossible":
            raise Misuse(f"you cannot suspend {signer}: ask its registrar, or recall without suspending")
        for kid in starting["active_keys"] if suspend else ():
            suspension = self._sign("registry.suspend", signer, {"kid": bytes.fromhex(kid), "reason": reason})
            self._client.submit(suspension.raw, wait="final")
        recall = starting["open_recalls"].get(reason)
        if recall is None:
            left_out = sorted({row["mrn"] for row in choose_crossings(reliance, None)}.difference(chosen))
            period = (reliance["from_ms"], reliance["until_ms"])
            reviewed = RecallList(
                signer, starting["kid"], *period, chosen, left_out, reliance["incomplete"], bool(hold)
            )
            file = reviewed.encode()
            opening = self._sign("registry.note", signer, opening_note(signer, reason, hashlib.sha256(file).digest()))
            self._client.put_attachment(RECALL_LIST.media_type, file)
            self._client.submit(opening.raw, wait="final")
            recall = opening.id_hex
        self._take(recall, "start", chosen, hold=hold)
        return self.status(recall)

    @repeatable()
    def resume(self, recall: str, add: Collection[str] = (), hold: bool = False) -> Document:
        status = self.status(recall)
        self._take(recall, "resume", [*(status["unsigned"] or ()), *status["unheld"], *_listed(add)], hold=hold)
        return self.status(recall)

    @repeatable()
    def settle(
        self, recall: str, mrns: Collection[str], findings: str | None = None, leave_out: Collection[str] = ()
    ) -> Document:
        """Clear crossings, or record the `findings` of one. Close the recall if the gateway says that it is due.

        While a crossing is open, the result lacks `crossings` and the other lists that need all of them.
        """
        left_out = set(_listed(leave_out))
        if findings is None:
            self._take(recall, "clear", mrns, result="satisfactory")
        elif len(_listed(mrns)) == 1 and findings.strip():
            self._take(recall, "adverse", mrns, result="findings", note=findings)
        else:
            raise Misuse("an adverse result needs exactly one crossing, and what was found")
        status = self._ask(recall, "due", step="close", leave_out=len(left_out), brief="true")
        if not left_out.issuperset(status["unreviewed"] or ()):  # the gateway has only compared their number
            status["due"]["notes"] = []
        is_closing = bool(status["due"]["notes"])
        self._raise_first(recall, self._send(recall, status, "close", (), {}))
        del status["due"]
        return status | {"open": False, "note_pending": False} if is_closing else status

    @repeatable()
    def acknowledge(self, recall: str) -> Document:
        self._take(recall, "acknowledge", self.status(recall)["unacknowledged"])
        return self.status(recall)

    def _query(self, path: str, query: Mapping[str, object], needed: str) -> Document:
        try:
            answer: Document = self._client._query(path, query)
        except ProblemError as error:
            if error.code != "bad_request":
                raise
            raise Misuse(error.detail) from error
        if needed not in answer:
            raise UnexpectedAnswer(f"{path}: expected the member {needed!r}, got none")
        return answer

    def _ask(self, recall: str, needed: str, **query: object) -> Document:
        if len(recall) != 64 or recall.strip("0123456789abcdef"):
            raise Misuse(f"recall: expected an id of 64 hexadecimal digits, got {recall!r:.80}")
        answer = self._query(f"/v1/recalls/{recall}", query, needed)
        del answer["next"]
        return answer

    def check(self, recall: str, step: str, mrns: Collection[str], hold: bool = False) -> list[str]:
        """Return the trips that a step has to hold. It asks about every batch, so a refused step signs nothing."""
        return [mrn for batch in _batches(mrns) for mrn in self._due(recall, step, batch, hold)["due"]["holds"]]

    def _due(self, recall: str, step: str, batch: Sequence[str], hold: bool = False) -> Document:
        return self._ask(recall, "due", step=step, among=",".join(batch), hold="true" if hold else None)

    def _take(self, recall: str, step: str, mrns: Collection[str], hold: bool = False, **fields: str) -> None:
        holds = self.check(recall, step, mrns, hold)
        try:
            for mrn in holds:
                self._client._set_truck_hold(mrn, held=True, recall=recall)
        finally:  # holds are the more urgent, but one that fails must not stop the recall
            errors = []
            for batch in _batches(mrns):
                # It is asked about again, because a colleague may be at the same work.
                errors += self._send(recall, self._due(recall, step, batch), step, batch, fields)
            self._raise_first(recall, errors)

    def _send(
        self, recall: str, answer: Document, step: str, batch: Sequence[str], fields: Mapping[str, str]
    ) -> list[ProblemError]:
        raws = []
        for note in answer["due"]["notes"]:
            mrn = note["mrn"]
            if mrn not in batch and (mrn or step not in ("close", "acknowledge")):
                raise UnexpectedAnswer(f"expected only notes on the crossings asked about, got one on {mrn!r:.40}")
            settles = {"settles": bytes.fromhex(note["settles"])} if note["settles"] else {}
            is_recalling = step in ("start", "resume")
            payload = recalling_note(recall, mrn) if is_recalling else citing_note(recall, **fields, **settles)
            raws.append(self._sign("escort.note" if mrn else "registry.note", mrn or answer["signer"], payload).raw)
        answers = self._client.submit_many(raws, wait="final") if raws else []
        return [each for each in answers if isinstance(each, ProblemError)]

    @staticmethod
    def _raise_first(recall: str, errors: Sequence[ProblemError]) -> None:
        """An error is raised only now, so that one rejected note does not keep the others from being signed."""
        if errors:
            errors[0].add_note(f"{len(errors)} notes of recall {recall} are not final.")
            raise errors[0]
