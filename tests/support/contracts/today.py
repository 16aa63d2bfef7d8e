"""A ledger with the newest version of every contract, at a time after the dates in the sample identifiers."""

from typing import Any

from comity._contracts.catalogue import newest_versions
from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c

DECLARANT, OFFICER, SYSTEM = "kz/declarant/agro", "kz-kgd/officer", "kz-kgd/system"
PARTNER = "cn-gacc/officer"
OTHER = c.make_ucr(2)
T = 1_000_000  # grams of a tonne
NEWEST_ESCORT = newest_versions()["escort"]
# It goes with `declaration` 5, the last version that accepts an impossible mass. Ledgers keep such records.
ESCORT_WITH_MISTYPED_MASSES = 9


class Today(c.MemoryLedger):
    """A ledger whose events apply to one default declaration, unless another subject is given."""

    def says(self, who: str, event: str, payload: dict[str, Any] | None = None, ucr: str = c.UCR) -> Outcome:
        return self.send(event if "." in event else f"declaration.{event}", who, ucr, payload or {})

    def takes(self, who: str, event: str, payload: dict[str, Any] | None = None, ucr: str = c.UCR) -> Declaration:
        """The same, which must be taken; the declaration after it."""
        outcome = self.says(who, event, payload, ucr)
        if outcome is not Outcome.ACCEPTED:
            raise AssertionError(f"{event} by {who}: {outcome.fact} ({self.detail})")
        return self.declaration(ucr)

    def copy(self) -> Today:
        return Today(c.DictState(self.state.records), self.now_ms, self.height)


def versions_with(escort: int) -> dict[str, int]:
    """The newest versions that were released together with a version of `escort`."""
    versions = {**newest_versions(), "escort": escort}
    if escort < 12:
        versions |= {"declaration": 6, "trip": 3, "equipment": 3}
        del versions["standing"]
    if escort < 11:
        versions |= {"document": 3, "weather": 1}
    if escort < 10:
        versions |= {"declaration": 5, "equipment": 2}
    if escort < 9:
        versions |= {"declaration": 4}
    if escort < 6:
        versions |= {"trip": 1, "document": 2}
    if escort < 5:
        versions |= {"declaration": 3, "document": 1}
    return versions


def ledger(**parameters: int | str) -> Today:
    begun = c.MemoryLedger.of_corridor(**parameters)
    for name, version in newest_versions().items():
        begun.under(name, version)
    return Today(begun.state, c.NUMBERS_MS)


def to(last: str, escort: int = 3, **content: Any) -> Today:
    """The one declaration, taken along the happy path up to and with `last`, under a version of `escort`."""
    found = ledger()
    found.under("escort", escort)
    for event, who, payload in c.DECLARATION_STEPS:
        more = {"content": c.content(**content)} if event == "lodge" else {}
        found.takes(who, event, {**payload, **more})
        if event == last:
            break
    return found


def another(found: Today, last: str, number: int = 2) -> Today:
    """A second declaration beside it, with numbers of its own."""
    numbers = {"accept": c.make_kz_number(number), "recognise": c.make_cn_number(number)}
    for event, who, payload in c.DECLARATION_STEPS:
        more = {"number": numbers[event]} if event in numbers else {}
        found.takes(who, event, {**payload, **more}, OTHER)
        if event == last:
            break
    return found


def cross(
    ledger: Today, number: int, last: str = "discharged", mass_g: int = 30 * T, resume_after: str = ""
) -> Outcome:
    """One truck without containers along the happy path; the first refusal, or that it was accepted."""
    mrn, seal = c.make_mrn(number), f"HS{number:08}"
    changed: dict[str, dict[str, Any]] = {
        "plan": {"containers": []},
        "load": {"containers": [], "mass_g": mass_g},
        "seal": {"seals": [{"id": seal, "class": "H"}]},
    }
    done = [step[0] for step in c.ESCORT_STEPS].index(resume_after) + 1 if resume_after else 0
    for reached, event, who, payload in c.ESCORT_STEPS[done:]:
        given = {**payload, **changed.get(event, {})}
        if event in ("offer", "accept", "unload"):
            given |= {"seals": c.readings(seal), "mass_g": mass_g}
        outcome = ledger.send(f"escort.{event}", who, mrn, given)
        if outcome is not Outcome.ACCEPTED or reached == last:
            return outcome
    return Outcome.ACCEPTED
