"""The kinds of gaps and differences between legs. The table of the assessment says how much each one matters."""

from decimal import Decimal
from typing import Any, NamedTuple

from comity._contracts.verdict.remark import Remark, Severity
from comity._contracts.verdict.table import classified
from comity._ledger.time_format import time_text

# The catalogue has the same texts as `journey.<kind>`, with their translations.
DIFFERENCES = {
    # Between two legs.
    "not_carried": "{subject}: the cited certificate does not show that these goods crossed",
    "hidden": "{subject}: the certificate does not show this declaration",
    "cited_twice": "{subject} is also cited by {seen}",
    "merged": "goods of several loads travel together: {seen}",
    "split": "the goods go on in several parts: {seen}",
    "country": "the goods arrived in {expected}, and go on from {seen}",
    "route": "declared as going {expected}, and now as going {seen}",
    "goods": "tariff codes: {expected} arrived, and {seen} are declared",
    "net_mass": "net mass of {subject}: {expected} arrived, and {seen} are declared",
    "not_compared": "net mass of {subject}: not compared, because it is not known for both legs",
    "quantity": "quantity of {subject}: {expected} arrived, and {seen} are declared",
    "quantity_not_compared": "quantity of {subject}: not compared, because it is not known for both legs",
    "packages": "packages: {expected} arrived, and {seen} are declared",
    "packages_not_compared": "packages: not compared, because their number is not known for both legs",
    "declared_mass": "gross mass: {expected} arrived, and {seen} are declared",
    "mass": "gross mass: {expected} arrived, and {seen} go on",
    "unweighed": "movement {subject} was not weighed",
    "irregular": "movement {subject} has adverse facts on record: {seen}",
    "vehicle": "the goods go on in another vehicle: {seen} in place of {expected}",
    "tractor": "the same containers or trailer go on with another vehicle: {seen} in place of {expected}",
    "trailer": "the trailer was changed: {seen} in place of {expected}",
    "containers": "the containers were changed: {seen} in place of {expected}",
    "seals": "seals: {expected} arrived, and {seen} go on",
    "resealed": "the transshipped goods have new seals: {seen} in place of {expected}",
    "unsealed": "the seals of movement {subject} were taken off before the goods went on",
    "time": "the goods arrived at {expected}, but went on at {seen}",
    # Of a journey file.
    "part": "this journey has {seen} of the {expected} that {subject} declares",
    "maybe_older": "the certificate of {subject} is not the cited one, and may be older: add that one or a new one",
    "predates": "the certificate of {subject} is not the cited one, and is dated before the onward declaration",
    "missing_leg": "the certificate of {subject} is cited, and is not in the file",
    "missing_truck": "goods of {subject} also go on in movement {seen}, which is not in the file",
    "missing_unnamed_truck": "goods of {subject} also go on in a movement that is not in the file",
    "missing_start": "{subject} was dispatched from {expected}, and cites no leg before {seen}",
    "missing_end": "{subject} is bound for {expected}, and the file has no leg after {seen}",
    "not_crossed": "the goods of movement {subject} have not crossed",
    "repeated": "movement {subject} is in the file twice",
    "order": "the certificate of {subject} is cited, and comes later in the file",
    "unlinked": "no later leg cites movement {subject}",
}


class Difference(NamedTuple):
    """One of `DIFFERENCES`. A number is a time in Unix ms if the kind is `time`, and otherwise a mass in grams."""

    kind: str
    subject: str = ""
    expected: int | str = ""
    seen: int | str = ""

    def remark(self, leg: int | None = None) -> Remark:
        [remark] = classified("journey", self.kind, self.subject, expected=self.expected, seen=self.seen, leg=leg)
        return remark

    @property
    def is_harmless(self) -> bool:
        """Whether it is lawful, so that it fails nothing and calls no officer."""
        return self.remark().severity is Severity.NOTICE

    @property
    def is_uncompared(self) -> bool:
        """Whether the legs neither agree nor differ in this."""
        return self.remark().severity is Severity.NOT_SHOWN

    def text(self) -> str:
        expected, seen = (self._spelled(each) for each in (self.expected, self.seen))
        return DIFFERENCES[self.kind].format(subject=self.subject, expected=expected, seen=seen)

    def as_dict(self) -> dict[str, Any]:
        return {**self._asdict(), "harmless": self.is_harmless, "text": self.text()}

    def _spelled(self, value: int | str) -> str:
        if isinstance(value, str):
            return value or "none"
        return time_text(value // 1000) if self.kind == "time" else f"{Decimal(value) / 1000} kg"
