"""Crossings of an attested truck between two yards, in which each reading can be varied."""

from tests.support.certificates.form import NamedPost
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import attest, lane
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, FAR, GATE, KZ_SYSTEM, MACHINES, bolt, intact

PLATE = "KZ/778ABC18"
TRAILER = "KZ/12KLM16"


class WitnessedPost(NamedPost):
    def __init__(self):
        super().__init__()
        # An id under the authority's name must not make a yard pass for customs.
        self.yard = lane(self, "kz-kgd/yard", "weigh_in", "load", "seal")
        self.far_yard = lane(self, "cn/yard", "arrive")
        attest(self, PLATE, 8_000)
        attest(self, TRAILER, 7_000)

    def crossing(self, hs=MACHINES, containers=(), yard_kg=45_000, manned=False, ucr=None, arrives=True, **changes):
        """`changes` replace fields at `border`, `entry` or `unload`, or set `officer`, `amend` or `unloader`."""
        ucrs = [ucr or self.declare(hs=hs)] if hs else []
        mrn, plan = self.plan(ucrs, containers, vehicle=PLATE, trailer=TRAILER, burns_fuel=manned, empty=not hs or None)
        self.do("plan", KZ_SYSTEM, mrn, plan if hs else plan | {"partner": "cn-gacc"})
        seen = {"vehicle": PLATE, "trailer": TRAILER, "containers": [*containers]}
        weigh_in = {"tare_g": 15_000_000 + 2_200_000 * len(containers), "passage": {"step": "weigh_in", "ticket": 1}}
        self.do("read", self.yard, mrn, seen | weigh_in)
        seals = intact("HS00000001") if hs else []
        if hs:
            self.do("load", self.yard, mrn, seen | {"mass_g": 45_000_000})
            self.do("seal", self.yard, mrn, {"seals": [bolt("HS00000001")], "photo_sha256": c.PHOTO})
        self.do("start", KZ_SYSTEM, mrn)
        at_border = seen | {"seals": seals, "mass_g": 45_000_000} | changes.get("border", {})
        self.do("offer", GATE, mrn, at_border)
        if "officer" in changes:
            self.do("read", CN, mrn, changes["officer"])
        self.do("accept", FAR, mrn, at_border | changes.get("entry", {}))
        if "amend" in changes:
            self.do("amend", CN, mrn, changes["amend"])
        if not arrives:
            return mrn
        if hs:
            delivered = {"seals": seals, "mass_g": yard_kg and yard_kg * 1000}
            self.do("read", self.far_yard, mrn, delivered)
            self.do("arrive", self.far_yard, mrn)
            self.do(
                "unload",
                changes.get("unloader", CN_SYSTEM),
                mrn,
                delivered | {"as_declared": True} | changes.get("unload", {}),
            )
        else:
            self.do("arrive", self.far_yard, mrn)
        return mrn
