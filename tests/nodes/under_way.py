"""Stories that are in progress when every contract changes version, each split in two at that height.

The first part runs under the old versions, and the second must complete under the new ones. Callers submit each story's
statements in order.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from tests.support.contracts import corridor as c

BEFORE = {"registry": 2, "declaration": 1, "escort": 2, "governance": 2, "phytosanitary": 1}
AFTER = {"registry": 3, "declaration": 2, "escort": 3, "governance": 3, "phytosanitary": 2}

KZ, CN, SYSTEM = "kz-kgd/officer", "cn-gacc/officer", "kz-kgd/system"
GATE, FAR_GATE = "kz/terminal/bakhty", "cn/terminal/baketu"
WHY = {"reason": "decided at the post"}
READ = {"seals": c.readings()}
CLEAR = {"note": "exit confirmed"}

Line = tuple[str, str, str, dict[str, Any]]  # kind, subject, who, payload


@dataclass(frozen=True)
class UpgradeStory:
    """A scenario: its state at the upgrade height, its statements before and after, and its final state."""

    stands: str
    contract: str
    subject: str
    before: tuple[Line, ...]
    after: tuple[Line, ...]
    ends: str


def declared(number: int, last: str = "recognise", begin: str = "lodge") -> Iterator[Line]:
    """The usual sequence of a declaration with a container and numbers of its own, from one event to another."""
    numbers = {"accept": c.make_kz_number(number), "recognise": c.make_cn_number(number)}
    names = [event for event, _, _ in c.DECLARATION_STEPS]
    for event, who, payload in c.DECLARATION_STEPS[names.index(begin) : names.index(last) + 1]:
        more: dict[str, Any] = {"content": c.content(containers=[c.make_container(number)])} if event == "lodge" else {}
        more |= {"number": numbers[event]} if event in numbers else {}
        yield f"declaration.{event}", c.make_ucr(number), who, {**payload, **more}


def _own(payload: dict[str, Any], number: int) -> dict[str, Any]:
    box, own = c.make_container(number), dict(payload)
    if "containers" in own:
        own["containers"] = [box]
    if "declarations" in own:
        own["declarations"] = [c.make_ucr(number)]
    if any("class" in seal for seal in own.get("seals", ())):
        own["seals"] = [{**seal, "container": box} for seal in own["seals"]]
    return own


def crossing(
    number: int, stands: str, *, more: tuple[Line, ...] = (), after: tuple[Line, ...] | None = None
) -> UpgradeStory:
    """A movement that has come as far as a state; then `more` happens to it. `after`: else what is usual follows."""
    steps = [
        (reached, (f"escort.{event}", c.make_mrn(number), who, _own(payload, number)))
        for reached, event, who, payload in c.ESCORT_STEPS
    ]
    cut = next(at for at, (reached, _) in enumerate(steps) if reached == stands) + 1
    clear: Line = ("declaration.clear", c.make_ucr(number), SYSTEM, CLEAR)
    follows = (*(line for _, line in steps[cut:]), clear) if after is None else after
    before = (*declared(number), *(line for _, line in steps[:cut]), *more)
    return UpgradeStory(more[-1][0] if more else stands, "escort", c.make_mrn(number), before, follows, "discharged")


def movements() -> Iterator[UpgradeStory]:
    """One in each state of the usual sequence, and some in those beside it."""
    for number, stands in enumerate(("planned", "loaded", "sealed", "started", "at_border", "offered"), 1):
        yield crossing(number, stands)
    yield crossing(7, "handed_over")
    yield crossing(8, "arrived")

    def said(number: int, event: str, who: str, payload: dict[str, Any]) -> Line:
        return f"escort.{event}", c.make_mrn(number), who, payload

    end = (("arrive", FAR_GATE, {}), ("unload", CN, {"as_declared": True, **READ}))
    agreed = [("resolve", who, {"decision": "handed_over", **WHY}) for who in (KZ, CN)]
    differs = {**READ, "mass_g": c.MASS + 2_000_000}
    # A dispute that has no time limit yet.
    yield crossing(
        9,
        "offered",
        more=(said(9, "accept_with_differences", FAR_GATE, differs),),
        after=tuple(said(9, *each) for each in (*agreed, *end)),
    )
    # Stopped on the road: it goes on, and is offered unweighed, as only the new version knows.
    offer = {**READ, "photo_sha256": c.PHOTO, "not_weighed": "out of order"}
    road = (
        ("resume", KZ, {}),
        ("reach_border", "kz/truck/t-001", {}),
        ("reach_border", GATE, {}),
        ("offer", GATE, offer),
    )
    taken = ("accept", FAR_GATE, {**READ, "not_weighed": "out of order"})
    yield crossing(
        10,
        "started",
        more=(said(10, "incident", "kz/truck/t-001", {"code": "accident"}),),
        after=tuple(said(10, *each) for each in (*road, taken, *end)),
    )
    # Unloaded, not as declared: under version 2 it still counts as under way.
    yield crossing(
        11,
        "arrived",
        more=(said(11, "unload", CN, {"as_declared": False, **READ}),),
        after=(said(11, "discrepancy", CN, {"findings": ["two sacks are torn"]}), said(11, "discharge", CN, WHY)),
    )


def declarations() -> Iterator[UpgradeStory]:
    """One after each step of its usual sequence, and one whose correction waits."""
    following = {"lodge": "register", "register": "accept", "accept": "release", "release": "recognise"}
    for number, (last, following_one) in enumerate(following.items(), 21):
        lines = tuple(declared(number, begin=following_one))
        yield UpgradeStory(last, "declaration", c.make_ucr(number), tuple(declared(number, last)), lines, "released")
    content = c.content(containers=[c.make_container(25)], gross_mass_g=34_000_000)
    asks: Line = ("declaration.request_amendment", c.make_ucr(25), "kz/declarant/agro", {"content": content, **WHY})
    accepts: Line = ("declaration.accept_amendment", c.make_ucr(25), SYSTEM, {})
    *_, released, recognised = declared(25)
    again = (*recognised[:3], {**recognised[3], "version": 2})
    before = (*declared(25, "accept"), asks)
    yield UpgradeStory(
        "request_amendment", "declaration", c.make_ucr(25), before, (accepts, released, again), "released"
    )


def certificate(number: int, now_ms: int) -> UpgradeStory:
    """A certificate that is recognised for goods under way, and is then used up by two trucks."""
    name, ucr, mrn = "KZ/2026-004711", c.make_ucr(number), c.make_mrn(number)
    issued = {
        "ucr": ucr,
        "ephyto_sha256": bytes(32),
        "plants": [{"name": "Triticum aestivum", "mass_g": 24_000_000}],
        "valid_until_ms": now_ms + 30 * 86_400_000,
    }
    before = (("phytosanitary.issue", name, KZ, issued), ("phytosanitary.recognise", name, CN, {}))
    whole: Line = ("phytosanitary.use_up", name, CN, {"mrn": mrn, "mass_g": 24_000_000})
    plan = crossing(number, "planned").before
    return UpgradeStory("recognised", "phytosanitary", name, (*plan, *before), (whole,), "used")
