"""Builds a groupage movement: three declarations on one truck."""

from tests.contracts import border as b
from tests.contracts.border import FAR_GATE, GATE, KZ, PHOTO, PLAIN, TRUCK
from tests.support.contracts import corridor as c

BOXES = [c.make_container(number) for number in (11, 12, 13)]
UCRS = [c.make_ucr(number) for number in (11, 12, 13)]


def groupage(state: str) -> c.MemoryLedger:
    """Return a ledger with three declarations of 33.5 t each on one truck."""
    ledger = c.MemoryLedger.of_corridor().under("escort", 3)
    for number, (ucr, box) in enumerate(zip(UCRS, BOXES, strict=True)):
        c.to_declaration_of(ledger, ucr, [box], 20 + number)
    seals = [{"id": f"HS{at}", "class": "H", "container": box} for at, box in enumerate(BOXES)]
    read = {"seals": c.readings("HS0", "HS1", "HS2")}
    mass = {"mass_g": 100_500_000}
    lines: tuple[b.Line, ...] = (
        ("plan", KZ, b.plan(declarations=UCRS, containers=BOXES), "planned"),
        ("load", GATE, {"containers": BOXES, **mass}, "loaded"),
        ("seal", GATE, {"seals": seals, **PHOTO}, "sealed"),
        ("start", KZ, PLAIN, "started"),
        ("reach_border", TRUCK, PLAIN, "started"),
        ("reach_border", GATE, PLAIN, "at_border"),
        ("offer", GATE, {**read, **mass, **PHOTO}, "offered"),
        ("accept", FAR_GATE, {**read, **mass}, "handed_over"),
        ("arrive", FAR_GATE, PLAIN, "arrived"),
    )
    b.play(ledger, lines[: [line[3] for line in lines].index(state) + 1])
    return ledger
