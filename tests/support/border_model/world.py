"""Where each tonne really is, and what covered it when it crossed. Imports nothing of the contracts.

Masses are in tonnes. The world knows only the present, and each truck remembers how things stood as it crossed.
"""

from collections import Counter
from dataclasses import dataclass, field


@dataclass
class Certificate:
    """A certificate together with those that it replaced."""

    name: str
    tonnes: int
    ucrs: list[str]
    expires_ms: int
    state: str = "valid"  # or suspended, withdrawn


@dataclass
class Consignment:
    """A declaration. A share is the tonnes of wheat in a tonne of its goods: 0 for machines."""

    tonnes: int
    share: float
    recognised_share: float
    suspended: bool = False
    highest_share: float = 0  # of its earlier versions
    contested: bool = False  # the suspension is of the present version

    @property
    def needed_share(self):
        return max(self.share, self.recognised_share)


@dataclass
class ModelTruck:
    mrn: str
    seal: str
    aboard: Counter
    place: str = "road"  # then line, abroad, and delivered or home
    crossed: Counter = field(default_factory=Counter)  # what is abroad
    destroyed: Counter = field(default_factory=Counter)
    started_ms: int = 0
    most_tonnes: int = 0  # that it ever carried
    crossed_ms: int = 0
    put_back_ms: int = 0  # when both sides put it back at the line after a crossing
    is_inspected: bool = False  # with the load that it has now
    is_suspect: bool = False  # an inspection found something, and no officer has looked into it
    faults: set[str] = field(default_factory=set)  # of its crossing, beyond doubt
    uncertified: set[str] = field(default_factory=set)  # its declarations without a valid certificate, wheat or not
    shares: dict[str, float] = field(default_factory=dict)  # the lowest since it crossed


@dataclass
class GoodsModel:
    consignments: dict[str, Consignment]
    certificates: list[Certificate]
    requires_inspection: bool
    trucks: list[ModelTruck] = field(default_factory=list)

    def uncertified(self, truck, now_ms):
        valid = [each for each in self.certificates if each.state == "valid" and now_ms < each.expires_ms]
        return {ucr for ucr in truck.aboard if all(ucr not in each.ucrs for each in valid)}

    def faults(self, truck, now_ms):
        """Why the truck may not cross now, apart from quantities."""
        found = {
            "unrecognised": any(self.consignments[ucr].suspended for ucr in truck.aboard),
            "uncertified": any(self.consignments[ucr].needed_share for ucr in self.uncertified(truck, now_ms)),
            "uninspected": self.requires_inspection and not truck.is_inspected,
            "suspect": truck.is_suspect,
        }
        return {name for name, holds in found.items() if holds}

    def cross(self, truck, now_ms):
        truck.place, truck.crossed, truck.crossed_ms = "abroad", truck.aboard.copy(), now_ms
        truck.faults, truck.uncertified = self.faults(truck, now_ms), self.uncertified(truck, now_ms)
        truck.shares = {ucr: self.consignments[ucr].needed_share for ucr in truck.aboard}

    def reconsider(self, ucr):
        """A certificate that is recorded late, or a content that both sides agree on, may make a crossing good."""
        for truck in self.trucks:
            if ucr in truck.shares:
                truck.faults.discard("uncertified")
                truck.shares[ucr] = min(truck.shares[ucr], self.consignments[ucr].needed_share)

    def had_room(self, truck):
        """Whether the first certificate had room for a truck, beside all that had started when it crossed."""
        others = (each for each in self.trucks if each.started_ms <= truck.crossed_ms)
        return sum(each.most_tonnes for each in others) <= self.certificates[0].tonnes

    def write_off_bounds(self):
        """The least and the most that the certificates may bear once the officers have ended every movement."""
        # Goods that were destroyed at home overdraw nothing, so they may use less.
        least = sum(self.wheat(truck.crossed) for truck in self.trucks)
        # Only the trucks that are not at home have just had a ruling.
        most = sum((self.most_wheat if t.place == "home" else self.wheat)(t.crossed + t.destroyed) for t in self.trucks)
        return least, most

    def most_wheat(self, goods):
        """By the version with the most wheat: without a ruling, an amendment frees nothing that is spent."""
        found = ((tonnes, self.consignments[ucr]) for ucr, tonnes in goods.items())
        return sum(tonnes * max(each.needed_share, each.highest_share) for tonnes, each in found)

    def wheat(self, goods):
        return sum(tonnes * self.consignments[ucr].needed_share for ucr, tonnes in goods.items())
