"""Whatever is sent, in whatever order and across the changeover, the counts add up and the officers can end it."""

import random

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.escort.account import account, account_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import decode_movement
from comity._contracts.escort.rules.claims import claims
from comity._contracts.escort.rules.items import has_named_goods
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import EXPIRED, load_document
from comity._ledger.state.statemap import MAX_STATE_VALUE_BYTES
from tests.contracts.escort.versions_support import only_newest_version
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.harnesses.memory_post import (
    CITES,
    CN,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    MILL,
    SILK,
    STEPPE,
    T1,
    T2,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
    intact,
)

pytestmark = pytest.mark.first_version(4)

SENDERS = (KZ, CN, GATE, FAR, T1, STEPPE, MILL)
STATES = ("planned", "sealed", "started", "at_border", "offered", "handed_over", "arrived", "discharged")
SPENT = ("destroyed", "seized")
EXIT = c.plan()["exit_post"]


def values(dice, post, mrn, mrns, ucrs):
    """Return plausible values for every field, by name."""
    record = post.movement(mrn)
    undo = timeline_of(record).undo
    some = dice.sample(ucrs, dice.randint(1, 2))
    past_ms = post.now_ms - dice.choice((0, 5_000, HOUR * 1000, DAY * 1000))
    return {
        "mass_g": dice.choice((45, 45, 45, 35, 55, 10)) * T,
        "tare_g": dice.choice((15, 15, 16, 50)) * T,
        "goods_g": dice.choice((0, 20, 30, 70)) * T,
        "estimate_g": 20 * T,
        "containers": dice.choice(([], [box(1)], [box(2)], list(record.plan.containers))),
        "vehicle": f"fleet/V-{dice.randint(3, 6)}",
        "trailer": f"KZ/1{dice.randint(1, 2)}ABC16",
        "truck": dice.choice((T1, T2)),
        "carrier": dice.choice((STEPPE, SILK)),
        "receiver": dice.choice((STEPPE, MILL)),
        "declarations": some,
        "taken_off": some[:1],
        "shares": [{"ucr": each, "mass_g": T} for each in some],
        "by_declaration": [{"ucr": some[0], "missing": True}],
        "quantities": [{"unit": "HEA", "amount": dice.choice(("40", "39", "999999999999.999999"))}],
        "seal": dice.choice([seal.id for seal in record.seals] or ["X"]),
        "new_seals": [bolt(f"N{dice.randint(1, 6)}")],
        "statement": undo.statement if undo else record.since_statement or bytes(32),
        "exit_post": dice.choice((EXIT, "KZ/BAKHTY@1,1")),
        "entry_post": "CNBKT",
        "onward": {"country": "UZ", "number": "1"},
        "fix": c.FIX,
        "limit_s": HOUR,
        "happened_ms": past_ms,
        "handed_over_ms": past_ms - 2,
        "gate_at_border_ms": past_ms - 3,
        "also": [{"mrn": dice.choice(mrns), "happened_ms": past_ms}],
        "photo_sha256": c.PHOTO,
        "reason": "because",
        "unsealed": "bulk",
        "found": ["wet"],
        "add_seals": [bolt(f"A{dice.randint(1, 3)}")],
        "removed": [
            {"ucr": some[0], "mass_g": dice.choice((1, 10)) * T, "fate": dice.choice(("delivered", "destroyed"))}
        ],
        "findings": ["wet"],
    }


def payload_of(dice, schema, event, post, mrn, mrns, ucrs):
    known = values(dice, post, mrn, mrns, ucrs)
    if event == "answer":
        known["findings"] = [each.number for each in timeline_of(post.movement(mrn)).open_findings()][:2] or [1]
    if "removals_before" in (names := {field.name for field in schema.fields}):
        known["removals_before"] = post.view(mrn)["removals"]
        known["removed"][0]["fate"] = dice.choice(("delivered", "destroyed", "seized", "returned"))
    if "account" in names:
        known |= ruled_masses(dice, post.view(mrn)["balance"], ucrs)
    if event == "discrepancy" and dice.random() < 0.5:
        known["by_declaration"] = [{"ucr": dice.choice(ucrs), "hs": "610910", "mass_g": 4 * T}]
    payload = {}
    for field in schema.fields:
        described = field.type.json_schema
        if field.name == "seals":
            is_new = field.type.maps[0][0] == "new seal"
            known["seals"] = known["new_seals"] if is_new else intact(*post.movement(mrn).seals_in_force())
            known["seals"] = intact("OTHER") if not is_new and dice.random() < 0.1 else known["seals"]
        elif "enum" in described or described["type"] == "boolean":
            known[field.name] = dice.choice(described.get("enum", (True, False)))
        if field.name in known and (field.required or field.name == "reason" or dice.random() < 0.2):
            payload[field.name] = known[field.name]
    if "account" in names and dice.random() < 0.5:
        older = ("goods_g", "shares", "removed")
        payload = {name: value for name, value in payload.items() if name not in older} | {"account": known["account"]}
    return payload


def ruled_masses(dice, balance, ucrs):
    """Return the fields of a ruling under version 6. Its account adds up."""
    total_g = max(3, balance["loaded_g"] + balance["gained_g"])
    first_g, second_g = sorted(dice.sample(range(1, total_g), 2))
    statuses = ("crossed", "crossed", "returned", "destroyed", "seized", "lost", "under_way")
    codes = ({}, {}, {"hs": WHEAT}, {"hs": "610910"})
    account = [
        {"ucr": dice.choice(ucrs), "status": dice.choice(statuses), "mass_g": mass_g, **dice.choice(codes)}
        for mass_g in (first_g, second_g - first_g, total_g - second_g)
    ]
    removed = [{"ucr": dice.choice(ucrs), "mass_g": 2 * T, "fate": "destroyed", "abroad": dice.random() < 0.5}]
    return {"account": account, "loaded_g": total_g, "removed": removed}


def booked(record):
    return [(lot.ucr, lot.booked) for lot in timeline_of(record).lots]


def check(post, mrns, ucrs):
    records = [post.movement(mrn) for mrn in mrns]
    for ucr in ucrs:
        declaration = post.declaration(ucr)
        lots = [lot for record in records for lot in timeline_of(record).lots if lot.ucr == ucr]
        masses = [[lot.booked_g for lot in lots if lot.booked == how] for how in ("under_way", "exported", "breached")]
        exported = [record for record in records if (ucr, "exported") in booked(record)]
        entries = [each for record in exported for each in account_of(record) if each.ucr == ucr and each.crossed]
        masses[2] += [each.mass_g for each in entries if each.undeclared]
        assert (declaration.movements_open, declaration.exits) == tuple(map(len, masses[:2]))
        if count := declaration.consignment:
            assert [count.under_way_g(), count.gone_g(), count.breached[1]] == list(map(sum, masses))
    for record in records:
        times = [each.happened_ms for each in timeline_of(record).custody]
        assert times == sorted(times)
        assert record.state in CONTRACTS["escort", 3].machines[0].states
        if record.timeline is not None:  # a validator that has not cached the record must come to the same result
            assert record.timeline.claims in (None, claims(record, record.timeline))
            assert decode_movement(record.encode()) == record


def check_balances(post, mrns):
    for mrn in mrns:
        loaded_g, gained_g, *where_g, _ = post.view(mrn)["balance"].values()
        assert loaded_g + gained_g == sum(where_g)
        assert min(loaded_g, gained_g) >= 0


def sum_g(parts):
    return sum(part.mass_g for part in parts)


def certified_g(record, ucr, escort):
    """Return how much of the certificate one lot uses."""
    # Documents follow the contract's own account, in which a load that was ruled lost counts as destroyed.
    timeline = timeline_of(record)
    supplement = timeline.supplement
    entries = [entry for entry in account(record.plan, timeline) if entry.ucr == ucr]
    assert all(entry.mass_g > 0 for entry in entries)
    using = [entry for entry in entries if entry.crossed or entry.status in ("under_way", *SPENT)]
    # A lot is written off as a whole until its declared goods are named by code. From then on, only those are.
    if not has_named_goods(supplement, ucr):
        return sum_g(using)
    removed = [part for part in supplement.removed if part.ucr == ucr and (part.abroad or part.fate in SPENT)]
    coded = [part for part in removed if part.hs or part.undeclared]
    items = [item for item in supplement.items if item.ucr == ucr]
    if items and coded == removed:
        return sum_g(entry for entry in using if not entry.undeclared)
    # Here the write-off departs from the account: removals without a code have the proportions
    # of the shares, and a load without shares is the declared goods.
    other_g = sum_g(item for item in items if item.hs not in ("", WHEAT))
    wheat_share = 1 - other_g / sum_g(items) if other_g else 1
    proportional_g = sum_g(part for part in coded if part.hs) + (sum_g(using) - sum_g(coded)) * wheat_share
    undeclared_g = sum_g(part for part in supplement.undeclared if part.ucr == ucr)
    undeclared_g += sum_g(part for part in removed if part.undeclared)
    return max(proportional_g, sum_g(using) - undeclared_g) if escort >= 9 else proportional_g


def check_write_offs(post, mrns, ucrs, certificate, escort):
    expected_g = sum(certified_g(post.movement(mrn), ucr, escort) for mrn in mrns for ucr in ucrs)
    # A crossing that is ruled to be older than the certificate does not use it.
    is_older = any(post.movement(mrn).custody_passages()[0].since_ms < c.NUMBERS_MS for mrn in mrns)
    # Nor does the part of a lot that exceeds its declaration by less than the tolerance.
    is_over = any(200 * T < lot["mass_g"] <= 201 * T for mrn in mrns for lot in post.view(mrn)["lots"])
    if is_older or is_over or any(post.view(mrn)["keeps_documents"] for mrn in mrns):
        return
    if load_document(WorkingSet(post.state), certificate).status() == EXPIRED:
        # A trip that is taken up again gets nothing from it, and the border then stops that truck.
        assert post.used(certificate) <= expected_g / T + 0.001
    else:
        assert post.used(certificate) == pytest.approx(expected_g / T, abs=0.001)


def wander(seed, taken, escort):
    dice, schemas = random.Random(seed), CONTRACTS["escort", escort].schemas
    began = dice.choice((3, 5, escort, escort) if escort >= 6 else (3, escort))
    post = MemoryPost(began, phytosanitary="10")
    certificate = post.certificate(900)
    ucrs = [post.declare(200, [box(1), box(2)], hs=WHEAT, **CITES) for _ in range(2)]
    mrns = [
        post.trip(ucrs[:1], dice.choice(STATES), truck=T1, containers=[box(1)]),
        post.trip(ucrs, dice.choice(STATES)),
    ]
    for step in range(70):
        if step == 12:
            post.under("escort", escort)
        mrn, event = dice.choice(mrns), dice.choice([*schemas, "undo", "answer", "resolve", "accept", "offer"])
        payload = payload_of(dice, schemas[event], event, post, mrn, mrns, ucrs)
        for who in dice.sample(SENDERS, len(SENDERS)):
            outcome = post.send(f"escort.{event}", who, mrn, payload, age_s=dice.choice((0, 0, 0, HOUR)))
            if outcome is Outcome.ACCEPTED:
                taken.add(event)
                check(post, mrns, ucrs)
                if began >= 6:
                    check_balances(post, mrns)
                if began >= 5:
                    check_write_offs(post, mrns, ucrs, certificate, escort)
            states_masses = not {"removed", "shares", "account", "goods_g"}.isdisjoint(payload)
            assert outcome is not Outcome.ACCOUNT_UNBALANCED or states_masses, post.detail
            if outcome not in (Outcome.ROLE_NOT_ALLOWED, Outcome.SIDE_NOT_ALLOWED) and event not in ("rule", "resolve"):
                break
        if dice.random() < 0.06:
            post.wait(dice.choice((HOUR, 3 * HOUR, 15 * DAY)))
    for mrn in mrns:
        assert post.view(mrn)["pending"] or post.view(mrn)["phase"] == "closed"
        # Versions from 6 would leave findings about other equipment open, if they were confirmed.
        verdict = "misread" if escort >= 6 and post.open(mrn) else None
        if post.rule(mrn, "returned", verdict=verdict) != "discharged" or escort == 4:
            assert (post.movement(mrn).state, post.say("discharge", KZ, mrn, WHY)) == ("returned", "discharged")
    check(post, mrns, ucrs)
    post.say("document.withdraw", PLANTS, certificate, {"reason": "ends its deadline"})
    assert not [key for key in post.state.records if key.startswith(("vehicle/", "truck/", "container/", "due"))]


def wander_with_each(seeds, escort):
    taken = set()
    for seed in seeds:
        print(f"seed {seed}")  # noqa: T201
        wander(seed, taken, escort)
    assert len(taken) >= 26


def test_no_sequence_of_statements_breaks_the_counts_or_leads_to_a_dead_end(escort):
    wander_with_each(range(15), escort)


@only_newest_version
@pytest.mark.parametrize("first_seed", range(15, 3000, 597))
def test_the_counts_hold_in_many_more_sequences(escort, first_seed):
    wander_with_each(range(first_seed, first_seed + 597), escort)


@pytest.mark.parametrize("state", STATES[:-1])
def test_a_movement_that_is_under_way_at_the_changeover_is_finished_under_version_4(state):
    post = MemoryPost(3)
    ucr = post.declare(30, [box(1)])
    mrn = post.trip(ucr, state, truck=T1, containers=[box(1)])
    post.under("escort", 4)
    post.on(mrn, "discharged")
    assert (post.exported(ucr), post.clear(ucr), post.story(mrn).count("handed_over")) == (30, "accepted", 1)
    assert not [key for key in post.state.records if key.startswith(("vehicle/", "truck/", "container/", "due"))]


def test_a_weighing_under_version_3_is_compared_with_one_under_version_4():
    post = MemoryPost(3)
    ucr = post.declare()
    mrn = post.trip(ucr, "offered")
    post.do("accept_with_differences", FAR, mrn, post.weighed(mrn, 35))
    post.do("resolve", KZ, mrn, {"decision": "handed_over", "reason": "lost"})
    post.under("escort", 4)
    assert post.open(mrn) == ["mass"]
    results = [post.say("resolve", who, mrn, {"decision": "handed_over", **WHY}) for who in (CN, KZ)]
    assert results == ["disputed", "handed_over"]
    assert (post.deliver(mrn, 35), post.exported(ucr)) == ("discharged", 20)


def test_a_time_limit_of_version_3_passes_under_version_4():
    post = MemoryPost(3)
    mrn = post.trip(post.declare(), "started")
    post.under("escort", 4)
    post.wait(2 * HOUR)
    assert post.movement(mrn).state == "overdue"
    post.on(mrn, "discharged")
    assert post.view(mrn)["late_s"] == pytest.approx(HOUR, abs=5)


def test_an_amount_that_no_record_can_hold_is_rejected():
    post = MemoryPost(4)
    mrn = post.trip(post.declare(), "started")
    huge = {"quantities": [{"unit": "LTR", "amount": "9" * 13}]}
    assert post.say("read", GATE, mrn, huge) == "payload_identifier_invalid"


def test_a_record_that_is_filled_with_the_longest_texts_can_still_be_ended(escort):
    post = MemoryPost(escort)
    mrn = post.trip(post.declare(), "started")
    for n in range(70):
        text = f"{n:03}" + "𠀀" * 497
        route = [f"KZ/{'P' * 13}{n:03}@-89999999,-179999{k:03}" for k in range(50)]
        seals = [{"id": f"{'S' * 14}{n:03}{k:03}", "state": "broken"} for k in range(32)]
        post.do("read", GATE, mrn, {"seals": seals, "note": text, "found": [f"{k}{text[:-1]}" for k in range(3)]})
        post.do("note", KZ, mrn, {"kind": "remark", "note": text, "record": text[:128], "ledger": text[:128]})
        post.do("amend", KZ, mrn, {"route": route, "unsealed": text, "reason": text})
        for who in (KZ, CN):
            post.do("rule", who, mrn, {"result": "departing", "happened_ms": c.NUMBERS_MS, "reason": text})
    assert len(post.state.records[f"escort/{mrn}"]) < MAX_STATE_VALUE_BYTES * 3 // 4
    assert post.rule(mrn, "returned") == "returned"
