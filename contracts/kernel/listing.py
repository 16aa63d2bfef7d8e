"""How a contract declares who acts next, and how its records are listed and found.

The work queue, the lists, their counts, search and the generic view of a record all follow from a `Listing`. Nothing
hashed depends on it, so it may be improved for a released contract version.

Functions that take a `WorkingSet` may read other records from it, and must not write. The keys that they read are
tracked: a record is listed again whenever one of them changes.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from comity._contracts.kernel.working_set import WorkingSet

# Every code of a task, with the reason that people read.
TASK_REASONS = {
    "": "",
    "second_answer": "{detail}",
    "decisions_differ": "",
    "signature_withdrawn": "{detail}",
    "signature_in_doubt": "{detail}",
    "second_retraction": "a retraction awaits a second officer",
    "document_alert": "{about}: {detail}",
    "possible_refusal": (
        "an approved procedure may refuse goods; cancel its import, and name the trucks that stay refused"
    ),
    "objection": "{detail}; refuse the trucks that have those goods, and free the others",
    "late_findings": (
        "goods of {about} went home, and may have crossed on {detail}; refuse the trucks that have them, "
        "then add a remark"
    ),
    "released_since": "a later release names a truck that {about} refuses; lift the refusal, or quote it in a remark",
    "import_conflict": "the figures contradict the export; a remark that quotes the import's number confirms them",
    "shared_import_differs": "{about} covers other exports; decide there too, or quote it in a remark if they differ",
    "check_producers": "check that each item of the goods list has an approved producer",
    "scale_outvoted": "other scales have outvoted this one repeatedly: check it",
    "scale_differs": "its weighings differ from those of other scales: check it",
    "recall_open": "recall {about}: settle its crossings",
    "recall_interrupted": "recall {about}: {detail} of its crossings lack their note, so resume it",
    "recall_adverse": "recall {about}: the other side has recorded an adverse result, so acknowledge it",
    "recall_unacknowledged": "recall {about}: acknowledge it",
    "orphaned_crossing": "its pending note cites no open recall: give it a result",
}
EVENT_QUALIFIERS = {"second_answer": "as the second officer", "decisions_differ": "the decisions differ"}


@dataclass(frozen=True, slots=True)
class Task:
    """A step that a record waits for. `by` is an authority or a participant id, and must be allowed to see the record.

    Build one with `Task.of`. Programs read these fields:

    - `events`: the statements that would complete it. The first goes forward, and the others are its alternatives.
    - `code`: why it is there, as a key of `TASK_REASONS`. It is empty for an ordinary next step.
    - `about`: the id of the document or recall that it concerns, or the number of a shared import.
    - `detail`: a document's status, a recall's reason or its number of missing notes, an objection, the trucks that
      may have a document's goods (`…` stands for those that the export no longer lists), or why a signature does not
      count.

    `event` and `reason` say the same in English, such as `recognise or refuse`. Urgent tasks come first.
    """

    event: str
    by: str
    roles: tuple[str, ...]
    reason: str = ""
    urgent: bool = False
    events: tuple[str, ...] = ()
    code: str = ""
    about: str = ""
    detail: str = ""

    def __post_init__(self) -> None:
        if not self.events:  # a released contract or gateway gives only the text
            object.__setattr__(self, "events", tuple(re.split(", | or ", self.event.partition(" (")[0])))

    @classmethod
    def of(
        cls,
        events: Sequence[str],
        by: str,
        roles: tuple[str, ...],
        code: str = "",
        *,
        about: str = "",
        detail: str = "",
        urgent: bool = False,
    ) -> Task:
        *others, last = events
        phrase = f"{', '.join(others)} or {last}" if others else last
        if code in EVENT_QUALIFIERS:
            phrase += f" ({EVENT_QUALIFIERS[code]})"
        reason = TASK_REASONS[code].format(about=about, detail=detail.replace("_", " "))
        return cls(phrase, by, roles, reason, urgent, (*events,), code, about, detail)


@dataclass(frozen=True, slots=True)
class Summary:
    """What a list or a search result shows of a record. Lists can be filtered by `state` and `category`."""

    state: str
    since_ms: int
    began_ms: int | None = None
    title: str = ""
    category: str = ""
    vehicle: str = ""


TaskSource = Callable[[Any, WorkingSet], Iterable[Task]]
PrioritySource = Callable[[Any, WorkingSet], str]


def _no_tasks(record: Any, working: WorkingSet) -> tuple[Task, ...]:
    return ()


@dataclass(frozen=True, slots=True)
class Listing:
    """A contract's declaration for lists and search. That of the newest version applies to all its records.

    - `names`: the text fields of payloads that search covers, as paths such as `content.goods.description`, which
      pass through lists. Identifiers are always covered.
    - `adds_tasks`: tasks that this contract adds to the records of other contracts, by contract name.
    - `prioritises`: why a record is served before others, or "", by contract name.
    - `ignores`: record fields that change often and affect no list.
    - `states`: the states of summaries with their descriptions, if they are not those of the first machine.
    - `routine`: events that one sender ordinarily signs in a row, as one decision.
    """

    summary: Callable[[Any], Summary]
    tasks: TaskSource = _no_tasks
    names: tuple[str, ...] = ()
    adds_tasks: Mapping[str, TaskSource] = field(default_factory=dict)
    prioritises: Mapping[str, PrioritySource] = field(default_factory=dict)
    ignores: tuple[str, ...] = ()
    states: Mapping[str, str] = field(default_factory=dict)
    routine: tuple[str, ...] = ()
