"""The one table of what the three rules allow after all. The threat model prints it."""

from collections.abc import Callable
from typing import NamedTuple


class Exemption(NamedTuple):
    """One without `rules` needs another ledger than the walk's, so `test_rules.py` shows it by itself."""

    who: str
    what: str
    rules: tuple = ()
    covers: Callable = bool


def _is_of_scene(found, *names):
    return found.scene.name.partition(": ")[2] in names


def _ends_with_no(found):
    """These remarks never end, so nothing is gained."""
    final = {"goods returned", *(f"movement {each}" for each in ("aborted", "returned", "sent_back"))}
    final |= {"movement discrepancy", "movement recovery", "finding inspection", "finding reported"}
    return found.after.verdict == "no" and bool(final & found.after.adverse)


def _answers_or_records_finding(found):
    events = ("escort.answer", "escort.resume", "escort.amend", "escort.discharge")
    has_finding = any(each.startswith("finding ") for each in found.before.adverse)
    is_second_source = _is_of_scene(found, "light, dismissed") and found.sender.role != "customs.system"
    return is_second_source or (has_finding and found.sample.kind in events)


def _asks_again(found):
    is_new_offer = _is_of_scene(found, "refused") and found.sample.kind == "escort.offer"
    is_undecided = {"recognition none", "import_procedure refusal"} & found.after.adverse
    return is_new_offer or (bool(is_undecided) and found.after.ending != "yes")


EXEMPTIONS = (
    Exemption(
        "a yard without a place of its own, or at a rival's",
        "counts as the yard of every trip at its post while one of its steps is due, and can report on any trip "
        "for which it signed then. "
        "[Give every yard a place](../reference/terminals.md#what-a-yard-may-send).",
        (1,),
        lambda found: found.sender.sort == "placeless",
    ),
    Exemption("a terminal without steps", "counts as a customs lane, until its registrar requires steps."),
    Exemption(
        "any firm",
        "can be the first to choose a UCR or a seal number. The second firm is told at once, loses nothing that is "
        "recorded, and uses another. If both could use it, a copied seal or declaration would pass. "
        "A [derived UCR](../reference/national-formats.md#the-derived-ucr) cannot be guessed.",
    ),
    Exemption(
        "an agency",
        "issues and decides on anybody's documents of its own kinds, for its own side.",
        (1, 2),
        lambda found: found.sender.sort == "competent" and found.sample.kind.startswith("document."),
    ),
    Exemption(
        "an exporter, or its customs",
        "can put the goods under another recognised document or declaration before the start. A stopped document that "
        "the export still cites, or was presented with, makes its trucks wait for the importing side. But an amendment "
        "that both sides accept can drop the citation before any truck crosses. The stop then stays only on that "
        "document.",
        (2, 3),
        lambda found: (
            found.scene.name == "sealed: certificate refused"
            and found.sample.kind in ("document.present", "escort.amend")
        ),
    ),
    Exemption(
        "the side that has the truck",
        "answers the other side's findings, or records the equipment that they name. To dismiss bad news about the "
        "goods, it needs a second source, which may be the other side.",
        (3,),
        _answers_or_records_finding,
    ),
    Exemption(
        "the departure side",
        "can ask the other side again, with a new offer, a new version of the declaration or a smaller load.",
        (3,),
        _asks_again,
    ),
    Exemption(
        "either side", 'can end a stopped trip, or take its goods off. The verdict is then "no".', (3,), _ends_with_no
    ),
)


def exemption_for(violation):
    return next((each for each in EXEMPTIONS if violation.rule in each.rules and each.covers(violation)), None)


def table():
    rows = [("who", "what remains possible"), ("---", "---"), *(each[:2] for each in EXEMPTIONS)]
    return "".join(f"| {who} | {what} |\n" for who, what in rows)
