"""Classifies every state, flag, finding, incident and decision that a record can have.

The browser's verifier gets this table from `make generate`. A test fails if a contract has a value that is missing
here. A value that only a later release knows counts as adverse, so that an old verifier never calls it good.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

from comity._contracts.escort.finding_kinds import FINDING_ROWS
from comity._contracts.verdict.remark import Remark, Severity

CRITICAL, MAJOR, MINOR, PENDING, NOT_SHOWN, NOTICE = Severity
ORDINARY = None  # needs no remark
UNKNOWN_VALUE = MAJOR


class Topic(NamedTuple):
    """One vocabulary of a record.

    `words` is the prefix of its values in the message catalogue. `curable` are the adverse values that describe a
    condition, and are resolved when it ends. All others describe an event, and are resolved only if it did not happen.
    """

    words: str
    values: Mapping[str, Severity | None]
    curable: tuple[str, ...] = ()


def _values(*rows: tuple[Severity | None, str]) -> dict[str, Severity | None]:
    return {value: severity for severity, values in rows for value in values.split()}


_FINDINGS = {kind: Severity(row.severity) for kind, row in FINDING_ROWS.items()}
_DOCUMENT_STOPS = "suspended withdrawn recognition_refused recognition_suspended recognition_withdrawn"

TOPICS: Mapping[str, Topic] = {
    "movement": Topic(
        "movement.state",
        _values(
            (CRITICAL, "aborted unloaded discrepancy recovery"),
            (MAJOR, "refused returned sent_back"),
            (MINOR, "held overdue disputed"),
            (PENDING, "planned loaded sealed started at_border offered handed_over arrived"),
            (ORDINARY, "discharged"),
        ),
        # Whatever kept an unloading from discharging the movement is a finding, a breach or an incident of its own.
        curable=("held", "overdue", "disputed", "unloaded"),
    ),
    "finding": Topic("finding", _FINDINGS, curable=tuple(kind for kind in _FINDINGS if _FINDINGS[kind] is MINOR)),
    "breach": Topic("finding", dict.fromkeys((*_FINDINGS, "uncontrolled", "held"), CRITICAL)),
    # One officer has set a finding aside. A record that was closed before `escort` 8 can get no second source.
    "dismissal": Topic("finding", dict.fromkeys(_FINDINGS, PENDING)),
    "sole_dismissal": Topic("finding", dict.fromkeys(_FINDINGS, NOTICE)),
    # While an incident stops the truck, the state `held` is adverse, whatever the incident is.
    "incident": Topic(
        "incident",
        _values(
            (CRITICAL, "goods_destroyed"),
            (MAJOR, "01 02 07 seal_broken"),
            (MINOR, "accident imminent_danger"),
            (NOTICE, "03 04 05 06 deviation goods_transferred vehicle_changed customs_opened customs_hold"),
        ),
    ),
    "seal": Topic("seal.state", _values((MAJOR, "broken missing"), (ORDINARY, "intact removed replaced opened"))),
    "goods": Topic(
        "timeline.account",
        _values(
            (CRITICAL, "destroyed seized lost missing"),
            (MAJOR, "returned"),
            (ORDINARY, "planned loaded under_way crossed"),
        ),
    ),
    # How the mass was found, unless it is a weighing less an attested tare.
    "mass": Topic("remark.mass", _values((NOTICE, "assumed_tare not_weighed unattested weather trade_only"))),
    # Equipment on which an attested tare rests, and which no customs lane or officer has read.
    "unread": Topic("remark.unread", _values((NOTICE, "vehicle trailer container"))),
    # What a ruling or an amendment found is also in the state, the findings and the breaches.
    "ruling": Topic("remark.ruling", _values((NOTICE, "departing handed_over delivered returned lost"))),
    "proposal": Topic("remark.proposal", _values((PENDING, "ruling"))),
    "amendment": Topic(
        "remark.amendment",
        _values(
            (NOTICE, "vehicle trailer containers seals unsealed declarations removed_g"),
            (
                ORDINARY,
                "goods_g shares tare_g manifest truck manned limit_s exit_post entry_post route carrier receiver",
            ),
            (ORDINARY, "burns_fuel"),
        ),
    ),
    # An officer's reason for an amendment or a ruling can be the only trace of what was found.
    "reason": Topic(
        "reason",
        _values(
            (CRITICAL, "goods_differ"),
            (MAJOR, "seal_damaged health"),
            (NOTICE, "quantity_differs document_missing legal_order"),
            (ORDINARY, "checked inspection natural_change data_error equipment_fault vehicle_fault outage quota"),
            (ORDINARY, "trader_request other"),
        ),
    ),
    "inspection": Topic(
        "remark.inspection", _values((CRITICAL, "differs"), (NOTICE, "inconclusive"), (ORDINARY, "conforms"))
    ),
    "inspection_finding": Topic(
        "value",
        _values(
            (CRITICAL, "undeclared_goods goods_differ mass_differs concealment"),
            (MAJOR, "seal_damaged pests temperature"),
            (NOTICE, "image_unclear other"),
        ),
    ),
    "control": Topic("value", {"findings": MAJOR, "not done": NOTICE, "satisfactory": ORDINARY}),
    "note": Topic(
        "remark.note",
        _values((MAJOR, "findings"), (PENDING, "pending"), (NOTICE, "retracted"), (ORDINARY, "satisfactory")),
    ),
    "declaration": Topic(
        "declaration.state",
        _values(
            (MAJOR, "rejected refused invalidated"),
            (PENDING, "lodged registered accepted under_control"),
            (ORDINARY, "released cleared"),
        ),
    ),
    "recognition": Topic(
        "recognition.state",
        _values((MAJOR, "refused suspended withdrawn"), (PENDING, "none"), (ORDINARY, "recognised")),
    ),
    "later_recognition": Topic("recognition.state", _values((NOTICE, "suspended"))),
    # A cancelled import declaration may be a refusal of the goods. `standing.imports` says which trucks it concerns.
    "import": Topic(
        "import.state",
        _values(
            (MINOR, "cancelled"),
            (PENDING, "under_control"),
            (NOTICE, "released_on_guarantee"),
            (ORDINARY, "none declared released cleared"),
        ),
        curable=("cancelled",),
    ),
    # What customs have approved instead of a release.
    "import_procedure": Topic(
        "remark.import_procedure",
        _values(
            (MINOR, "whole_refusal"),
            (PENDING, "refusal late_refusal unknown"),
            (NOTICE, "storage back_to_storage other"),
            (ORDINARY, "release from_storage"),
        ),
        curable=("whole_refusal",),
    ),
    # A buyer's figures are no decision of customs.
    "figures": Topic("remark.figures", _values((NOTICE, "goods mass"))),
    "unassigned_import": Topic("remark.unassigned_import", _values((PENDING, "cancelled under_control"))),
    "objection": Topic("remark.objection", _values((PENDING, "refusal earlier return"), (NOTICE, "freed"))),
    # One signature has set bad news aside.
    "set_aside": Topic("remark.set_aside", _values((NOTICE, "sent_back decision findings"))),
    "lifted_refusal": Topic("remark.lifted_refusal", _values((NOTICE, "lifted"))),
    "import_total": Topic("remark.figures", _values((NOTICE, "mass"))),
    "request": Topic("remark.request", _values((PENDING, "invalidation amendment"))),
    "use": Topic("remark.use", _values((MAJOR, "overdrawn"))),
    "document": Topic(
        "document.state",
        _values(
            (MAJOR, _DOCUMENT_STOPS),
            (MINOR, "expired replaced"),
            (PENDING, "awaiting_recognition not_yet_valid"),
            (ORDINARY, "in_force"),
        ),
    ),
    # Bad news of a document in the file, which the file can neither tie to this truck nor rule out for it.
    "document_warning": Topic("remark.document_warning", _values((NOT_SHOWN, "stopped findings overdrawn"))),
    "later_approval": Topic("document.state", _values((NOTICE, _DOCUMENT_STOPS))),
    "approval_note": Topic("remark.note", _values((NOTICE, "findings"))),
    # The gaps of a journey file, and the differences between its legs. Each value has a whole sentence as its words.
    "journey": Topic(
        "journey",
        _values(
            (CRITICAL, "goods net_mass quantity packages declared_mass mass not_carried cited_twice"),
            (MAJOR, "country route time seals irregular"),
            (PENDING, "not_crossed"),
            (NOT_SHOWN, "missing_leg missing_truck missing_unnamed_truck missing_start missing_end"),
            (NOT_SHOWN, "repeated order unlinked"),
            (NOT_SHOWN, "hidden maybe_older not_compared unweighed"),
            (NOTICE, "vehicle tractor trailer containers resealed unsealed split merged part predates"),
            # Many transit declarations have neither. The gross and net masses are still compared.
            (NOTICE, "quantity_not_compared packages_not_compared"),
        ),
    ),
    "file": Topic("remark.file", _values((CRITICAL, "evidence"), (MAJOR, "no_record no_key may_not_pass"))),
    "not_shown": Topic(
        "remark.not_shown",
        _values(
            (NOT_SHOWN, "record history entries declaration imports"),
            (NOT_SHOWN, "documents document approval movements others"),
        ),
    ),
}

# The state shows only the most urgent flag, so each flag of a truck on its way is reported as the state that it stands
# for. The others have entries of their own: findings, breaches, and the state `recovery`.
FLAGS: Mapping[str, str | None] = {
    "held": "held",
    "vehicle_changed": "held",
    "late": "overdue",
    "disputed": "disputed",
    "finding": None,
    "breach": None,
    "recovery": None,
}

# The steps that decide against a trip. Undoing one leaves a notice, because a single officer can do that.
ADVERSE_STEPS = (
    "cancelled",
    "handover_refused",
    "disputed",
    "returned",
    "sent_back",
    "held",
    "aborted",
    "discrepancy",
    "recovery",
)

# What a statement shows where the file lacks the record that would. Of each topic, the last statement counts. A holder
# can leave statements out, so these only ever add bad news to a remark that the record is not shown.
DECISIONS: Mapping[str, tuple[str, str]] = {
    "escort.abort": ("movement", "aborted"),
    "escort.give_up": ("movement", "aborted"),
    "escort.turn_back": ("movement", "returned"),
    "escort.send_back": ("movement", "sent_back"),
    "escort.discrepancy": ("movement", "discrepancy"),
    "escort.recover": ("movement", "recovery"),
    "escort.undo": ("movement", "discharged"),
    "declaration.reject": ("declaration", "rejected"),
    "declaration.refuse": ("declaration", "refused"),
    "declaration.invalidate": ("declaration", "invalidated"),
    "declaration.reopen": ("declaration", "released"),
    "declaration.refuse_recognition": ("recognition", "refused"),
    "declaration.suspend_recognition": ("recognition", "suspended"),
    "declaration.withdraw_recognition": ("recognition", "withdrawn"),
    "declaration.recognise": ("recognition", "recognised"),
    "declaration.resume_recognition": ("recognition", "recognised"),
}


def classified(topic: str, value: str, subject: str = "", **details: Any) -> list[Remark]:
    """Return the remark for a value, or nothing if it is ordinary. `details` are further fields of the remark."""
    severity = TOPICS[topic].values.get(value, UNKNOWN_VALUE)
    return [] if severity is None else [Remark(topic, value, severity, subject, **details)]
