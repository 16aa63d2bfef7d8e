"""In every state of a declaration and of a movement, each role's main button is accepted and does what is awaited.

The states are found by trying every step from every state, under the contracts of a new network.
"""

import pytest

from comity._api.gateway.access.access import principal_of
from comity._api.gateway.records.summaries import list_row
from comity._api.gateway.routes.records.work import _document
from comity._contracts.catalogue import contract_of, read_record
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.allowed_actions import allowed_actions
from comity._contracts.queries.names import states_of
from comity._contracts.queries.work import LISTINGS, work_of
from tests.browser.main_button_support import MAIN_BUTTONS
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_SYSTEM,
    DAY,
    GATE,
    KZ,
    KZ_REGISTRAR,
    SILK,
    STEPPE,
    WHY,
    MemoryPost,
    bolt,
    grams,
)

ROLES = (KZ, CN, KZ_REGISTRAR, AGRO, STEPPE, SILK)
# What a row may begin with, and the buttons that answer it.
ANSWERS = {
    "Amendment requested": {"accept_amendment"},
    "Withdrawal requested": {"invalidate", "refuse_invalidation"},
    "Recognition suspended": {"resume_recognition"},
    "Seal broken": {"resume", "answer", "rule"},
    "Mass is": {"answer", "rule", "resume"},
}


def declaration_steps(post, ucr, _who):
    """Return what a person would enter in the form of each event."""
    record = post.declaration(ucr)
    version, decision = {"version": record.version}, {"version": record.version, "legal_basis": c.BASIS, **WHY}
    pending = record.additions.amendment_statement
    answer = {**version, "amendment": pending} if record.amendment else version
    return {
        "register": {},
        "reject": WHY,
        "accept": {"number": c.make_kz_number(1)},
        "control": {"control": "physical", **version},
        "control_result": {"result": "satisfactory", **version},
        "release": version,
        "refuse": {**version, **WHY},
        "clear": {**version, **({} if record.version == 1 else {"rest": "sold at home"})},
        "request_amendment": {"content": post.content(30 + record.version), "reason": "weighed"},
        "accept_amendment": answer | ({"number": c.make_kz_number(1)} if not record.number else {}),
        "request_invalidation": {"reason": "cancelled"},
        "invalidate": WHY,
        "refuse_invalidation": WHY,
        "recognise": {**decision, "number": c.make_cn_number(1)},
        **{f"{verb}_recognition": decision for verb in ("refuse", "suspend", "resume", "withdraw")},
    }


def movement_steps(post, mrn, who):
    view, photo = post.view(mrn), {"photo_sha256": c.PHOTO}
    weighed = post.weighed(mrn, 45 - view["balance"]["lost_g"] / grams(1))
    new_seals = {"seals": [bolt(f"HS{len(view['seals']):07}")]}
    found = [each for each in view["finding_details"] if each["open"] and who.startswith(each["authority"])]
    proposed = [each["terms"] for each in view["proposed_rulings"] if not who.startswith(each["authority"])]
    return {
        "load": {"containers": [], "mass_g": grams(45), "tare_g": grams(15)},
        "seal": {**new_seals, **photo},
        "start": {},
        "offer": {**weighed, **photo},
        "accept": weighed,
        "arrive": {},
        "unload": {**weighed, "as_declared": True},
        "resume": {**WHY, **({} if weighed["seals"] else new_seals)},
        "answer": {"findings": [each["number"] for each in found[:1]], "verdict": "misread", **WHY},
        "rule": {
            "result": "handed_over",
            "happened_ms": proposed[0]["happened_ms"] if proposed else post.now_ms,
            **WHY,
        },
        "amend": {"limit_s": DAY, **WHY},
        "discharge": WHY,
        "send_back": WHY,
        "take_back": weighed,
        "consent": {},
        "read": {"by_declaration": [{"ucr": view["declarations"][0]["ucr"], "mass_g": grams(1)}]},
    }


def troubles(post, mrn):
    """Return what else can happen to a truck, as signers, events and payloads."""
    light, seals = post.weighed(mrn, 40), post.movement(mrn).seals_in_force()
    return [
        (GATE, "reach_border", {}),
        (KZ, "read", light if post.view(mrn)["goods_g"] else {"found": ["The tarpaulin is torn."]}),
        (CN, "accept", light),
        (CN, "refuse_handover", WHY),
        (CN_SYSTEM, "unload", {**light, "as_declared": False}),
        (CN_SYSTEM, "unload", {**post.weighed(mrn, 45), "as_declared": False}),
        (CN, "discrepancy", {"findings": "two pallets are wet"}),
        (CN, "read", {"by_declaration": [{"ucr": c.make_ucr(1), "hs": "851713", "mass_g": grams(2)}]}),
        (CN, "recover", WHY),
        *((who, "incident", {"code": "seal_broken", "seal": seal}) for who in (KZ, CN) for seal in list(seals)[:1]),
        *((KZ, "end", {"result": result, **WHY}) for result in ("cancelled", "returned", "aborted")),
    ]


def after(post, who, kind, subject, payload):
    """Return the ledger after a statement, or why that is rejected."""
    other = post.fork()
    outcome = other.send(kind, who, subject, payload)
    return other if outcome is Outcome.ACCEPTED else f"{outcome.fact} ({other.detail})"


def item_for(post, who, contract, subject):
    """Return the caller and its row of the work queue, as the gateway gives them."""
    key, declared = f"{contract}/{subject}", contract_of(contract)
    record_type, record = read_record(contract, post.state.get(key))
    issuer = read_record("registry", post.state.get(f"registry/{who}"))[1]
    work = work_of(contract, record, WorkingSet(post.state))
    item = list_row((key, record, record_type.view(record)), work, principal_of(issuer, b""))
    item["possible"] = [_document(declared, each) for each in allowed_actions(declared, record, issuer, post.now_ms)]
    return {"id": who, "authority": issuer.authority}, item


def situation(post, contract, subject):
    """Return the state of a record, and what it waits for."""
    record = read_record(contract, post.state.get(f"{contract}/{subject}"))[1]
    tasks = tuple((each.event, each.by) for each in work_of(contract, record, WorkingSet(post.state)).tasks)
    return LISTINGS[contract].summary(record).state, tasks


def walk(first, contract, subject, successors):
    found, waiting = {situation(first, contract, subject): first}, [first]
    while waiting:
        reached = (post for post in successors(waiting.pop(0)) if not isinstance(post, str))
        waiting += [post for post in reached if found.setdefault(situation(post, contract, subject), post) is post]
    return list(found.values())


def declarations():
    first, ucr = MemoryPost(7), c.make_ucr(1)
    first.do("declaration.lodge", AGRO, ucr, {"home": "kz-kgd", "partner": "cn-gacc", "content": first.content(30)})

    def successors(post):
        for event, payload in declaration_steps(post, ucr, KZ).items():
            who = AGRO if event.startswith("request") else CN if "recogni" in event else KZ
            yield after(post, who, f"declaration.{event}", ucr, payload)

    exported = MemoryPost(7)
    exported.trip(exported.declare(), "discharged")
    return (
        ucr,
        declaration_steps,
        [post for each in (first, exported) for post in walk(each, "declaration", ucr, successors)],
    )


def movements():
    first = MemoryPost(7)
    mrn = first.trip(first.declare(), "planned", tare_g=grams(15))

    def successors(post):
        steps = [(who, *step) for who in (KZ, CN) for step in movement_steps(post, mrn, who).items()]
        # A ruling can be proposed in any state. These two stand for the others, which would triple the walk.
        if post.movement(mrn).state not in ("disputed", "started"):
            steps = [step for step in steps if step[1] != "rule"]
        for who, event, payload in (*steps, *troubles(post, mrn)):
            yield after(post, who, f"escort.{event}", mrn, payload)
        later = post.fork()
        later.wait(DAY)
        yield later

    return mrn, movement_steps, walk(first, "escort", mrn, successors)


@pytest.mark.parametrize(("contract", "explore"), [("declaration", declarations), ("escort", movements)])
def test_the_main_button_is_accepted_and_answers_what_the_record_waits_for(offline, contract, explore):
    subject, steps_of, posts = explore()
    cases = [(post, who) for post in posts for who in ROLES]
    items = [item_for(post, who, contract, subject) for post, who in cases]
    faults = set()
    for (post, who), (_, item), (event, said) in zip(cases, items, offline.evaluate(MAIN_BUTTONS, items), strict=True):
        before = situation(post, contract, subject)
        awaited = [each["event"] for each in item["tasks"] if each["mine"]]
        where = f"{who} at {before[0]}, awaited {awaited}, told {said!r}: {event}"
        if event is None:
            is_left_to_them = awaited == ["resolve"] and any(each["event"] == "answer" for each in item["tasks"])
            faults |= {f"{where}: no button"} if awaited and not is_left_to_them else set()
            continue
        is_theirs = event == "discharge" and "answer" not in awaited  # the row shows the other side's finding
        if (
            awaited
            and not is_theirs
            and event not in next((each for text, each in ANSWERS.items() if said.startswith(text)), {event})
        ):
            faults.add(f"{where} does not answer that")
        if contract == "declaration" and event not in awaited[0] and "amendment" not in awaited[0]:
            faults.add(f"{where} is not what is awaited first")
        result = after(post, who, f"{contract}.{event}", subject, steps_of(post, subject, who)[event])
        if isinstance(result, str):
            faults.add(f"{where} is rejected: {result}")
        elif situation(result, contract, subject) == before and event != "answer":  # one finding of several
            faults.add(f"{where} changes nothing")
    assert not faults, "\n".join(sorted(faults))
    assert {situation(post, contract, subject)[0] for post in posts} == set(states_of(contract))


def pressed_until_done(offline, post, mrn):
    """Both sides press the main button of what awaits them. Return what went wrong, or None once nothing does."""
    pressed = []
    while True:
        items = [item_for(post, who, "escort", mrn) for who in (CN, KZ)]
        buttons = zip((CN, KZ), offline.evaluate(MAIN_BUTTONS, items), strict=True)
        who, event = next(((who, event) for who, (event, _) in buttons if event), (None, None))
        view = post.view(mrn)
        if event is None:
            return None if view["phase"] == "closed" and not items[0][1]["tasks"] else f"{pressed} lead nowhere"
        step = (who, event, view["state"], len(post.open(mrn)))
        if step in pressed:
            return f"{step} is repeated after {pressed}"
        pressed.append(step)
        post = after(post, who, f"escort.{event}", mrn, movement_steps(post, mrn, who)[event])
        if isinstance(post, str):
            return f"{pressed} is rejected: {post}"
        if any(each in post.view(mrn)["lapsed_rulings"] for each in view["proposed_rulings"]):
            return f"{pressed} voids a signature"


def test_from_each_exception_the_main_buttons_empty_both_queues(offline):
    mrn, _, posts = movements()
    faults = {situation(post, "escort", mrn): pressed_until_done(offline, post, mrn) for post in posts}
    assert not any(faults.values()), "\n".join(f"{start}: {fault}" for start, fault in faults.items() if fault)


def test_a_truck_that_may_not_cross_is_refused_and_not_offered_again(offline):
    post = MemoryPost(7)
    mrn = post.trip(post.declare(), "offered")

    def shown(who, *blocked):
        caller, item = item_for(post, who, "escort", mrn)
        item["obstacles"] = [{"event": each, "kind": "unrecognised", "subject": "T-3"} for each in blocked]
        return offline.evaluate(MAIN_BUTTONS, [[caller, item]])[0]

    assert shown(CN, "accept") == ["refuse_handover", "Declaration not recognised: T-3"]
    post.do("refuse_handover", CN, mrn, {"reason_code": "health"})
    (blocked, _), (free, said) = shown(KZ, "offer"), shown(KZ)
    assert (blocked, free) == (None, "offer")
    assert said.startswith("Handover refused by")
    assert said.endswith("Risk to people, animals or plants")
    post.do("offer", KZ, mrn, movement_steps(post, mrn, KZ)["offer"])
    assert shown(CN) == ["accept", ""]
