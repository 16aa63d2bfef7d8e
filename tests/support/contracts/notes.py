"""A truck against which a note of findings stands, on its movement or on its declaration."""

from comity._contracts.kernel.notes import Note
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.work import work_of
from tests.support.contracts.customs import colleague
from tests.support.harnesses.memory_post import KZ

FINDINGS = {"kind": "laboratory", "result": "findings", "note": "weevils"}
MISTAKE = {"reason_code": "data_error", "reason": "another truck's sample"}


class NotedTruck:
    """For example, `NotedTruck(post, "escort").retract()` has two Kazakh officers retract the note."""

    def __init__(self, post, contract, state="discharged"):
        self.post = post
        self.contract = contract
        self.ucr = post.declare()
        self.mrn = post.trip(self.ucr, state)
        self.subject = self.mrn if contract == "escort" else self.ucr
        self.adverse = self.note(FINDINGS)

    def record(self):
        return self.post.movement(self.mrn) if self.contract == "escort" else self.post.declaration(self.ucr)

    def notes(self):
        return self.record().timeline.notes if self.contract == "escort" else self.record().notes

    def tasks(self):
        tasks = work_of(self.contract, self.record(), WorkingSet(self.post.state)).tasks
        return [(task.event, task.by) for task in tasks if "note" in task.event]

    def note(self, payload, signer=KZ):
        """Add a note, and return its statement."""
        self.post.do(f"{self.contract}.note", signer, self.subject, payload)
        return self.notes()[-1].statement

    def sign(self, officer, statement=None, **changes):
        payload = {"retracts": statement or self.adverse, **MISTAKE, **changes}
        return self.post.say(f"{self.contract}.retract_note", officer, self.subject, payload)

    def retract(self, statement=None):
        for officer in (KZ, colleague(self.post)):
            assert self.sign(officer, statement) == "accepted"
        return self


def stored_note(statement=b"note", **fields):
    """Return a Kazakh officer's remark as a record stores it, with these fields changed."""
    return Note("remark", "", "", None, None, "", "", None, "", "kz-kgd", KZ, statement, 0)._replace(**fields)
