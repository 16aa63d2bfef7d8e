"""Model checks of a member that was offline while all the others were replaced: docs/model/Absence.tla.

As in `instances`, the invariants must be true in every state, and TLC must find a violation when a rule is removed.
"""

from dataclasses import dataclass

INVARIANTS = ("OnlyWhatWasFinal", "NobodyStaysAway")


@dataclass(frozen=True)
class Absence:
    """One model instance. `finds` is the invariant that must be violated, or none if all must be true."""

    name: str
    shows: str
    broken: str = "nothing"
    finds: str | None = None
    # Whether one voter lies.
    liar: bool = False
    # As of an `Instance`.
    size: int = 1

    def configuration(self) -> str:
        """The text of TLC's configuration file."""
        liars = '{"l"}' if self.liar else "{}"
        return (
            f'SPECIFICATION Spec\nCONSTANTS\n  Liars = {liars}\n  Broken = "{self.broken}"\n'
            f"INVARIANTS {' '.join(INVARIANTS)}\n"
        )


ABSENCES = (
    Absence(
        "away",
        "all that a member knew are exchanged: it gets back, and takes only what was final",
        size=2,
    ),
    Absence("away, with a liar", "the same, and one validator lies all the time", liar=True),
    Absence(
        "members asked once",
        "snapshots are judged by who was known when it began to ask",
        "members_asked_once",
        "NobodyStaysAway",
    ),
    Absence(
        "refused by the disk, passes for known",
        "changes that a full disk did not take are not taken again",
        "refused_passes_for_known",
        "NobodyStaysAway",
        size=2,
    ),
    Absence(
        "strangers are refused",
        "who joined meanwhile cannot show how",
        "strangers_refused",
        "NobodyStaysAway",
    ),
    Absence(
        "voters of the own log",
        "the position of a snapshot is asked of those who have left",
        "voters_of_the_own_log",
        "NobodyStaysAway",
    ),
    Absence(
        "one contradiction is enough",
        "a single liar has every snapshot refused",
        "one_contradiction_is_enough",
        "NobodyStaysAway",
        liar=True,
        size=2,
    ),
    Absence(
        "one side is enough",
        "a change that the liar's authority alone has signed is followed",
        "one_side_is_enough",
        "OnlyWhatWasFinal",
        liar=True,
    ),
    Absence(
        "old and new together",
        "one of before and one of after make final, who never voted together",
        "old_and_new_together",
        "OnlyWhatWasFinal",
        size=2,
    ),
)
