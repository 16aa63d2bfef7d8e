"""Where each tonne really is, and which certificate it belongs to. Imports nothing of the contracts.

Masses are in kilograms. Scales drift, and trucks burn fuel, but the goods change only when something happens to them.
"""

from collections import Counter
from dataclasses import dataclass, field


@dataclass
class YardTruck:
    mrn: str
    ucr: str
    items: dict[str, int]  # as loaded, by tariff code
    certificates: dict[str, str]  # that were issued for these very goods, by tariff code
    plate: str
    tare: int  # without what it has burnt
    burnt: int = 0
    place: str = "line"  # then abroad, and delivered or home
    gone: Counter = field(default_factory=Counter)  # by fate and by whether it happened abroad
    removed: Counter = field(default_factory=Counter)  # what was destroyed or seized, by tariff code
    undeclared: int = 0
    has_pests: bool = False

    @property
    def loaded(self):
        return sum(self.items.values())

    @property
    def aboard(self):
        return self.loaded - self.gone.total()

    @property
    def crossed(self):
        """What went over the line and has not come back."""
        abroad = sum(mass for (_, is_abroad), mass in self.gone.items() if is_abroad)
        return abroad + (self.aboard if self.place in ("abroad", "delivered") else 0)

    def gross(self):
        return self.aboard + self.tare - self.burnt

    def account(self):
        """The terms of the equation."""
        terms = Counter({{"line": "on_board", "home": "returned"}.get(self.place, "crossed"): self.aboard})
        for (fate, _), mass in self.gone.items():
            terms[fate] += mass
        return +terms + Counter(loaded=self.loaded)

    def certified(self):
        """What stays used of each certificate. Only healthy goods that stayed at home, or vanished there, use none."""
        used = self.crossed + self.gone["destroyed", False] + self.gone["seized", False]
        used += self.aboard if self.place == "line" or (self.place == "home" and self.has_pests) else 0
        rest = (used - self.removed.total()) / (self.loaded - self.removed.total())
        return {
            self.certificates[hs]: self.removed[hs] + rest * (mass - self.removed[hs])
            for hs, mass in self.items.items()
        }

    def uncertainty(self):
        """Nobody knows which goods of a mixed load were lost. That matters once others have left it."""
        return self.gone["lost", False] + self.gone["lost", True] if len(self.items) > 1 and self.removed else 0
