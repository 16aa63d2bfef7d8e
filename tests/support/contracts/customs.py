"""What customs prepares under `escort` 8, on any post: second officers, named lanes, the register and the weather."""

from comity._contracts.equipment.subjects import escape_plate
from comity._contracts.proofs.assessment.result import Assessment
from comity._contracts.verdict.movement import summarise
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, CN_REGISTRAR, FAR, GATE, KZ, KZ_REGISTRAR, WHY


def colleague(p, officer=KZ):
    """Return a second officer of the same side."""
    name = f"{officer}-2"
    return name if p.state.get(f"registry/{name}") else p.enrol(name, "customs.officer")


def lane(p, name, *steps):
    """Enrol a terminal for these steps, or restrict one that is enrolled already."""
    if not p.state.get(f"registry/{name}"):
        p.enrol(name, "terminal")
    registrar = CN_REGISTRAR if name.startswith("cn") else KZ_REGISTRAR
    p.do("registry.assign_steps", registrar, name, {"steps": [*steps], "reason": "commissioned"})
    return name


def trip_through(p, terminal, until, **plan):
    """Take a truck along the ordinary way. The terminal sees it before its loading, and so may report on it later."""
    mrn = p.trip(p.declare(), "planned", **plan)
    p.do("read", terminal, mrn, {"vehicle": p.movement(mrn).vehicle})
    return p.on(mrn, until)


def attest(p, subject, tare_kg, *, adopted=False, **particulars):
    subject = escape_plate(subject)
    entry = {"tare_g": round(tare_kg * 1000), **particulars}
    p.do("equipment.register", KZ, subject, entry)
    p.do("equipment.attest", colleague(p), subject, entry)
    if adopted:
        p.do("equipment.adopt", CN, subject, {"tare_g": entry["tare_g"]})


def declare_weather(p, allowance_kg=300, hours=24, *, followed=True):
    reference = f"SNOW-{p.height}"
    p.do("weather.declare", KZ, reference, {"condition": "snow", "allowance_g": allowance_kg * 1000, "hours": hours})
    for officer in (colleague(p), *((CN, colleague(p, CN)) if followed else ())):
        p.do("weather.confirm", officer, reference)
    return reference


def second_answers(p, mrn):
    """Let another officer agree with each answer that awaits a second source. Return how many there were."""
    awaiting = [each for each in p.view(mrn)["finding_details"] if each["awaits_second_source"]]
    for each in awaiting:
        answer = {"findings": [each["number"]], "verdict": each["verdict"], "reason_code": "checked"}
        p.do("answer", CN if each["answered_by"] == KZ else KZ, mrn, answer)
    return len(awaiting)


def remarks(p, mrn):
    record = p.movement(mrn)
    return summarise(record, [p.declaration(ucr) for ucr, _ in record.plan.declarations]).remarks


def in_order(p, mrn):
    return Assessment(authentic=True, remarks=remarks(p, mrn)).in_order


def dismissed_shortage(p):
    """Return a discharged truck on which one officer has called 10 t too little a misreading."""
    mrn = p.trip(p.declare(), "arrived")
    p.do("read", FAR, mrn, p.weighed(mrn, 35))
    p.answer(CN, mrn, "misread")
    assert p.do("unload", CN, mrn, p.weighed(mrn, 45, as_declared=True)) == "discharged"
    return mrn


def crossed_despite(p, *stops, age_s=0):
    """Return a discharged truck that crossed on a pass `age_s` before the ledger learnt of it."""
    mrn = p.trip(ucr := p.declare(), "offered")
    offer = p.movement(mrn).offer.statement
    if age_s:
        p.wait(age_s)
    if "hold" in stops:
        p.do("incident", KZ, mrn, {"code": "customs_hold"})
    if "suspension" in stops:
        p.do("declaration.suspend_recognition", CN, ucr, c.decision())
    passage = {"step": "accept", "ticket": 1, "opened": True, "offer": offer}
    p.do("accept", FAR, mrn, p.weighed(mrn, 45, passage=passage), age_s=age_s)
    for each in p.movement(mrn).timeline.open_findings():
        p.do("answer", f"{each.authority}/officer", mrn, {"findings": [each.number], "verdict": "misread", **WHY})
    if "suspension" in stops:
        p.do("declaration.resume_recognition", CN, ucr, c.decision())
    if "hold" in stops:
        p.do("resume", CN, mrn, WHY)
    if p.deliver(mrn, 45) != "discharged":
        p.do("discharge", CN, mrn, WHY)
    return mrn


def with_customs_lanes(post):
    """Make the post's two gates customs lanes, and return it."""
    lane(post, GATE, "weigh_in", "load", "seal", "offer")
    lane(post, FAR, "accept", "arrive", "weigh_out")
    return post
