"""The kinds of findings. One row gives the meaning of each, the unit of its values, and what confirming it does.

The contract (`rules.answers`), the summary, the gateway, the commands and the manual all read these rows.
"""

from collections.abc import Mapping
from enum import Enum, StrEnum, auto
from typing import Literal, NamedTuple


class Unit(Enum):
    """What a finding's `expected` and `seen` hold. Only grams are stored as integers, and all else as text."""

    GRAMS = auto()
    OF_SUBJECT = auto()  # a decimal number, in the unit that the finding's subject names
    COUNT = auto()
    TEXT = auto()


class Confirmation(Enum):
    """The function of `rules.answers` that confirms a finding, with its description for the manual."""

    TAKE_MASS = "a weighed mass follows, as a gain or a loss"
    TAKE_TARE = "a stated tare follows, and the mass with it"
    TAKE_QUANTITY = "the count or volume follows"
    END_BROKEN_SEAL = "the seal ends as broken"
    END_MISSING_SEAL = "the seal ends as missing"
    RELEASE_EQUIPMENT = "the vehicle or container is free for another movement"
    BOOK_MISSING_GOODS = "the goods count as missing"
    BOOK_UNDECLARED_GOODS = "the goods count as undeclared"
    KEEP = "it stays on record"


class FindingRow(NamedTuple):
    """While the record contradicts a finding, it cannot be confirmed until `needs` has been sent."""

    meaning: str
    unit: Unit = Unit.TEXT
    confirm: Confirmation = Confirmation.KEEP
    needs: str = ""
    # A minor one is a condition, which any answer resolves. If it still applied at the handover, there is a breach.
    severity: Literal["critical", "major", "minor"] = "minor"
    is_settled_by_lane: bool = False  # whether another lane's reading can close it


_AMEND_CONTAINERS = "`amend` with `containers`"
_RULE = "`rule`"


class FindingKind(StrEnum):
    """What a finding or a breach is about. A record holds it as plain text, to which a member compares equal."""

    row: FindingRow

    def __new__(cls, text: str, *rows: FindingRow) -> FindingKind:
        member = str.__new__(cls, text)
        member._value_, member.row = text, rows[0]
        return member

    # A new kind goes at the end, because the first twenty are those of version 4.
    MASS = (
        "mass",
        FindingRow(
            "the mass of the goods differs from an earlier weighing",
            Unit.GRAMS,
            Confirmation.TAKE_MASS,
            severity="critical",
            is_settled_by_lane=True,
        ),
    )
    QUANTITY = (
        "quantity",
        FindingRow(
            "a count or volume differs from an earlier reading or from the declarations",
            Unit.OF_SUBJECT,
            Confirmation.TAKE_QUANTITY,
            severity="critical",
        ),
    )
    EXCESS = (
        "excess",
        FindingRow(
            "more goods than the declarations have left",
            Unit.GRAMS,
            Confirmation.TAKE_MASS,
            "`amend` or `declaration.correct` to cross",
            severity="critical",
        ),
    )
    TARE = (
        "tare",
        FindingRow(
            "the empty mass of the vehicle is unknown, impossible, or not the one on record",
            Unit.GRAMS,
            Confirmation.TAKE_TARE,
            "`amend` with `tare_g`, if none is known",
        ),
    )
    UNWEIGHED = "unweighed", FindingRow("the mass of the goods is not known", needs="`read` with `mass_g`")
    SEAL_BROKEN = (
        "seal_broken",
        FindingRow("a seal in force is broken", confirm=Confirmation.END_BROKEN_SEAL, severity="major"),
    )
    SEAL_MISSING = (
        "seal_missing",
        FindingRow(
            "a seal in force was not found",
            confirm=Confirmation.END_MISSING_SEAL,
            severity="major",
            is_settled_by_lane=True,
        ),
    )
    SEAL_UNKNOWN = (
        "seal_unknown",
        FindingRow("a seal was found that is not in force", needs="`amend` with `add_seals`", severity="major"),
    )
    CONTAINER_MISSING = (
        "container_missing",
        FindingRow("a container was not found", needs=_AMEND_CONTAINERS, severity="critical", is_settled_by_lane=True),
    )
    CONTAINER_UNKNOWN = (
        "container_unknown",
        FindingRow("a container was found that is not on the movement", needs=_AMEND_CONTAINERS, severity="major"),
    )
    VEHICLE = (
        "vehicle",
        FindingRow(
            "another vehicle was seen", needs="`amend` with `vehicle`", severity="major", is_settled_by_lane=True
        ),
    )
    TRAILER = (
        "trailer",
        FindingRow(
            "another trailer was seen", needs="`amend` with `trailer`", severity="major", is_settled_by_lane=True
        ),
    )
    OUT_OF_PLACE = "out_of_place", FindingRow("the other side has the vehicle, and there was no handover", needs=_RULE)
    UNRECOGNISED = "unrecognised", FindingRow("a declaration is not recognised", needs="`declaration.recognise`")
    NOT_RELEASED = "not_released", FindingRow("a declaration is not released", needs="`declaration.release`")
    IN_USE = (
        "in_use",
        FindingRow(
            "a truck, trailer, container or seal is on another movement", needs="`amend`, of this movement or the other"
        ),
    )
    LIABLE = (
        "liable",
        FindingRow(
            "the liable party has no key that is not revoked",
            needs="`amend` with `carrier` or `receiver`, and `consent`",
        ),
    )
    DOCUMENT = (
        "document",
        FindingRow(
            "a required document is missing or not valid", needs="`document.issue` or `document.present` to cross"
        ),
    )
    GOODS_MISSING = (
        "goods_missing",
        FindingRow(
            "all goods of a declaration are missing",
            confirm=Confirmation.BOOK_MISSING_GOODS,
            needs=_RULE,
            severity="critical",
        ),
    )
    REPORTED = "reported", FindingRow("a difference that was reported in words", severity="critical")
    INSPECTION = "inspection", FindingRow("an inspection or a control found something", severity="critical")
    LEFT = (
        "left",
        FindingRow(
            "the other side saw the vehicle or a container leave on another journey",
            confirm=Confirmation.RELEASE_EQUIPMENT,
            severity="major",
        ),
    )
    UNDECLARED = (
        "undeclared",
        FindingRow(
            "goods were found that the declaration does not have",
            Unit.GRAMS,
            Confirmation.BOOK_UNDECLARED_GOODS,
            _RULE,
            severity="critical",
        ),
    )
    SEAL_COUNT = (
        "seal_count",
        FindingRow("the sealing lane did not read the expected number of closed seals", Unit.COUNT, needs="`seal`"),
    )


FINDING_ROWS: Mapping[str, FindingRow] = {str(kind): kind.row for kind in FindingKind}
