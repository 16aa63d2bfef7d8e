"""Model checks of the recovery of an authority that lost all its validators: docs/model/Recovery.tla.

As in `instances`, the invariants must be true in every state, and TLC must find a violation when a rule is removed.
Those searches are narrowed by fixing who campaigns in which term; a violation found that way is still real.
"""

from dataclasses import dataclass

INVARIANTS = (
    "LeadersHaveWhatWasCommitted",
    "CommittedForEver",
    "LedgersAgree",
    "FinalAgreement",
    "HonestNeverContradict",
    "ExecutedStays",
)


@dataclass(frozen=True)
class Recovery:
    """A recovery instance. `lost`, `left` and `new` list the nodes; `witness` also survives.

    `asks` fixes the term and candidate of each campaign, as in `1 k1`. If it is empty, any node may campaign at any
    time.
    """

    name: str
    shows: str
    lost: str
    left: str
    new: str
    max_term: int
    max_log: int
    max_data: int = 0
    broken: str = "nothing"
    # Any of them; none where all have to hold.
    finds: tuple[str, ...] = ()
    asks: tuple[str, ...] = ()
    # As of an `Instance`.
    size: int = 1

    def configuration(self) -> str:
        """The text of TLC's configuration file."""

        def members(text: str) -> str:
            return "{" + ", ".join(text.split()) + "}"

        nodes = f"{self.lost} {self.left} {self.new}"
        lines = ["SPECIFICATION Goes", "CONSTANTS", *(f"  {node} = {node}" for node in nodes.split())]
        lines += [
            f"  Nodes = {members(nodes)}",
            f"  Authorities = {{{members(f'{self.lost} {self.new}')}, {members(self.left)}}}",
            f"  GenesisNew = {members(f'{self.lost} {self.left}')}",
            "  GenesisOld = {}",
            "  Targets = {}",
            "  Liars = {}",
            "  CosignersNeeded = 1",
            f"  MaxTerm = {self.max_term}",
            f"  MaxLog = {self.max_log}",
            f"  MaxData = {self.max_data}",
            "  MaxCrashes = 0",
            f'  Broken = "{self.broken}"',
            f"  Lost = {members(self.lost)}",
            f"  Appointed = {members(self.new)}",
            "  Asks <- Parts",
            f"INVARIANTS {' '.join(INVARIANTS)}",
        ]
        return "\n".join(lines) + "\n"

    def module(self) -> str:
        """The module that says who campaigns when: a configuration file knows no tuples."""
        nodes = f"{self.lost} {self.left} {self.new}".split()
        asks = self.asks or tuple(f"{term} {node}" for term in range(1, self.max_term + 1) for node in nodes)
        parts = ", ".join(f"<<{each.replace(' ', ', ')}>>" for each in asks)
        return (
            f"---- MODULE {RECOVERED} ----\nEXTENDS Recovery\nCONSTANTS {', '.join(nodes)}\n"
            f"Parts == {{{parts}}}\n====\n"
        )


RECOVERED = "Recovered"
RECOVERIES = (
    Recovery(
        "recovery",
        "one machine a side; the lost one may live on: nothing committed is lost, and there is one history",
        lost="k1",
        left="c1",
        new="k2",
        max_term=3,
        max_log=2,
    ),
    Recovery(
        "the new alone decide",
        "who is left need not agree: one that lacks a committed entry leads",
        lost="k1",
        left="c1 c2",
        new="k2",
        max_term=2,
        max_log=2,
        broken="the_new_alone_decide",
        finds=("LeadersHaveWhatWasCommitted",),
        asks=("1 k1", "2 c2"),
    ),
    Recovery(
        "the lost are heard",
        "two machines that were declared lost lead on, and the recovery is cut off again",
        lost="k1 k2",
        left="c1",
        new="k3",
        max_term=3,
        max_log=2,
        broken="the_lost_are_heard",
        finds=("CommittedForEver",),
        asks=("2 c1", "3 k1"),
    ),
)
