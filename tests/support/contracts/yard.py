"""What the tests of version 6 share. Masses are in tonnes, and a truck weighs 15."""

from tests.support.contracts.documents import WHEAT
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHY, T, grams

SEED, CLOTHES = "120600", "610910"


def cites(*numbers):
    return {"documents": [{"kind": "01207", "number": each, "certificate": "phytosanitary"} for each in numbers]}


def wheat_and_seed(p):
    """Return the certificates for 30 t of wheat and 30 t of seed, and one declaration of both."""
    wheat, seed = p.certificate(30, number="W"), p.certificate(30, number="S", goods=[{"hs": "1206"}])
    goods = [{"hs": hs, "description": "goods", "mass_g": 30 * T} for hs in (WHEAT, SEED)]
    return wheat, seed, p.declare(60, goods=goods, **cites("W", "S"))


def entry(ucr, status, tonnes, **more):
    return {"ucr": ucr, "status": status, "mass_g": grams(tonnes), **more}


def gone(ucr, tonnes, fate="destroyed", **more):
    return {"ucr": ucr, "mass_g": grams(tonnes), "fate": fate, **more}


def of_item(ucr, hs, tonnes):
    return {"ucr": ucr, "hs": hs, "mass_g": grams(tonnes)}


def balance(p, mrn):
    """Return the terms of the equation that are not 0."""
    terms = p.view(mrn)["balance"]
    found = {name.removesuffix("_g"): mass_g for name, mass_g in terms.items() if name != "basis" and mass_g}
    assert 2 * (terms["loaded_g"] + terms["gained_g"]) == sum(found.values())
    return {name: mass_g / T for name, mass_g in found.items()}


def goods(p, mrn):
    return sorted((each["ucr"], each["status"], each["mass_g"] / T) for each in p.view(mrn)["account"])


def confirm_weighing(p, mrn, tonnes, scale=GATE):
    p.do("read", scale, mrn, {"mass_g": grams(tonnes)})
    assert p.open(mrn)
    p.answer(KZ if scale == GATE else CN, mrn)
    assert not p.open(mrn), p.detail


def remove(p, mrn, *removed, by=KZ, **more):
    return p.say("amend", by, mrn, {"removed": list(removed), **more, **WHY})
