"""The tables "What happened, what to do" have every command, and each command achieves what its row says."""

import re
from typing import NamedTuple

import click
import pytest

from comity._contracts.kernel.trip_references import request_id
from comity._nodes.cli.statements.groups import declaration, movement
from tests.support.contracts import corridor as c
from tests.support.contracts.corridor_files import PILOT
from tests.support.contracts.customs import in_order
from tests.support.contracts.freight import AGV
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_commands import gateway as gateway
from tests.support.harnesses.memory_post import AGRO, CN, DAY, KZ, SILK, STEPPE, T1, MemoryPost, bolt
from tests.support.manual.tutorial import DOCS

WHY = "--reason-code checked"
BASIS = f"--legal-basis Pilot,4,2025-07-01 {WHY}"
SEEN = "--seal S1,intact --mass 45t"
NEW_TRUCK = "--vehicle KZ/778ABC18"
NUMBER, OTHER_NUMBER = c.make_kz_number(71), c.make_kz_number(72)
SECOND_OFFICER = "kz-kgd/officer-2"
TABLES = {"officer": "reference/decisions.md", "carrier": "guides/carrier.md"}


class Step(NamedTuple):
    signer: str
    command: str
    state: str


class Trip(NamedTuple):
    """A truck's state before the steps, and its verdict once it has gone as far as it can."""

    begins: str
    steps: list[tuple[str, str, str]]
    verdict: str = "yes"
    days_later: int = 0
    tonnes: int = 45


TRANSHIPMENT = f"amend {NEW_TRUCK} --tare 15t --mass 45t --seal S2,H {WHY}"
HEAVIER_TRUCK = (KZ, f"amend {NEW_TRUCK} --tare 16t --mass 46t --seal S2,H {WHY}", "started")
DISCHARGE = f"discharge {WHY}"
TRIPS = {
    "by hand": Trip(
        "planned",
        [
            (KZ, "load --no-containers --mass 45t --tare 15t", "loaded"),
            (KZ, "seal --seal S1,H --photo PHOTO", "sealed"),
            (KZ, "start", "started"),
            (KZ, "reach-border --in-place-of gate --reason broken", "at_border"),
            (KZ, f"offer {SEEN}", "offered"),
            (CN, f"accept {SEEN}", "handed_over"),
            (CN, "arrive", "arrived"),
            (CN, f"unload --as-declared {SEEN}", "discharged"),
        ],
    ),
    "on its own wheels": Trip(
        "planned",
        [
            (KZ, "load --no-containers --mass 30t", "loaded"),
            (KZ, "seal --unsealed self-propelled --photo PHOTO", "sealed"),
            (KZ, "start", "started"),
            (KZ, "offer --no-seals --mass 30t", "offered"),
            (CN, "accept --no-seals --mass 30t", "handed_over"),
            (CN, "arrive", "arrived"),
            (CN, "unload --as-declared --mass 30t", "discharged"),
        ],
    ),
    "cancelled": Trip("sealed", [(KZ, f"end --result cancelled {WHY}", "refused")], "no"),
    "wrong declaration": Trip("started", [(KZ, "amend --declaration OTHER --reason-code data_error", "started")]),
    "turned back": Trip(
        "at_border", [(KZ, f"end --result returned {WHY}", "returned"), (KZ, DISCHARGE, "discharged")], "no"
    ),
    "not taken over": Trip("offered", [(CN, f"refuse-handover {WHY}", "at_border")]),
    "held": Trip("started", [(KZ, f"hold {WHY}", "held"), (KZ, f"resume {WHY}", "started")]),
    "lighter": Trip(
        "started",
        [(KZ, "read --mass 43t", "held"), (KZ, f"answer --finding 1 --verdict confirmed {WHY}", "started")],
        "no",
        tonnes=43,
    ),
    "undeclared goods": Trip("started", [(KZ, "read --found cigarettes", "held")], "no"),
    "opened": Trip(
        "started",
        [(KZ, "incident --code customs_opened --seal S1", "held"), (KZ, f"resume --seal S2,H {WHY}", "started")],
    ),
    "broken seal": Trip(
        "started",
        [(KZ, "incident --code seal_broken --seal S1", "held"), (KZ, f"resume --seal S2,H {WHY}", "started")],
        "no",
    ),
    "another tractor": Trip("started", [(KZ, f"amend {NEW_TRUCK} {WHY}", "started")]),
    "transhipment": Trip("started", [(KZ, TRANSHIPMENT, "started")]),
    "transhipment abroad": Trip("handed_over", [(CN, TRANSHIPMENT, "handed_over")]),
    "reported transhipment": Trip(
        "started",
        [
            (KZ, f"incident --code goods_transferred {NEW_TRUCK}", "held"),
            (KZ, TRANSHIPMENT, "held"),
            (KZ, f"resume {WHY}", "started"),
        ],
    ),
    "unconfirmed tare": Trip("started", [HEAVIER_TRUCK], "not_yet", tonnes=46),
    "confirmed tare": Trip(
        "started",
        [HEAVIER_TRUCK, (SECOND_OFFICER, f"answer --finding 1 --verdict confirmed {WHY}", "started")],
        tonnes=46,
    ),
    "accident": Trip("started", [(KZ, "incident --code accident", "held"), (KZ, f"resume {WHY}", "started")], "no"),
    "wreck": Trip(
        "started",
        [
            (KZ, "incident --code accident", "held"),
            (KZ, f"end --result aborted {WHY}", "aborted"),
            (KZ, DISCHARGE, "discharged"),
        ],
        "no",
    ),
    "destroyed": Trip(
        "started", [(KZ, "incident --code goods_destroyed", "aborted"), (KZ, DISCHARGE, "discharged")], "no"
    ),
    "seized": Trip("at_border", [(KZ, f"seize --mass 2t {WHY}", "at_border")], "no", tonnes=43),
    "overdue": Trip("started", [(KZ, f"amend --limit 6h {WHY}", "started")], days_later=4),
    "another carrier": Trip(
        "started", [(KZ, f"amend --carrier {SILK} {WHY}", "started"), (SILK, "consent", "started")]
    ),
    "abandoned": Trip("started", [(CN, f"end --result abandoned {WHY}", "aborted")], "no", days_later=15),
    "goods differ": Trip(
        "arrived",
        [(CN, f"unload --no-as-declared --finding wet {SEEN}", "unloaded"), (CN, DISCHARGE, "discharged")],
        "no",
    ),
    "drives on loaded": Trip("handed_over", [(CN, "release-loaded --seal S1,intact", "discharged")]),
    "transit": Trip("handed_over", [(CN, f"forward --onward MN,T-1 {SEEN}", "discharged")]),
    "sent back": Trip(
        "handed_over",
        [
            (CN, "send-back --reason-code health", "sent_back"),
            (KZ, f"take-back {SEEN}", "returned"),
            (KZ, DISCHARGE, "discharged"),
            (CN, f"free-documents {WHY}", "discharged"),
        ],
        "no",
    ),
    "pests": Trip("discharged", [(CN, "note --kind laboratory --result findings", "discharged")], "no"),
}

ACCEPTED = [(KZ, "register", "registered"), (KZ, f"accept --number {NUMBER}", "accepted")]
RELEASED = [*ACCEPTED, (KZ, "release", "released")]
WITHDRAWAL = (AGRO, "request-invalidation --reason unsold", "accepted")
DECLARATIONS = {
    "rejected": [(KZ, f"reject {WHY}", "rejected"), (KZ, f"reopen {WHY}", "lodged")],
    "checked": [
        *ACCEPTED,
        (KZ, "control --control physical", "under_control"),
        (KZ, "control-result --result satisfactory", "accepted"),
        (KZ, "release", "released"),
    ],
    "refused": [*ACCEPTED, (KZ, f"refuse {WHY}", "refused"), (KZ, f"reopen {WHY}", "accepted")],
    "withdrawn": [*ACCEPTED, WITHDRAWAL, (KZ, f"invalidate {WHY}", "invalidated"), (KZ, f"reopen {WHY}", "accepted")],
    "not withdrawn": [*ACCEPTED, WITHDRAWAL, (KZ, f"refuse-invalidation {WHY}", "accepted"), RELEASED[-1]],
    "withdrawn by customs": [*RELEASED, (KZ, f"invalidate {WHY}", "invalidated")],
    "released by mistake": [*RELEASED, (KZ, f"reopen {WHY}", "accepted")],
    "renumbered": [*ACCEPTED, (KZ, f"correct-number --wrong {NUMBER} --number {OTHER_NUMBER} {WHY}", "accepted")],
    "another carrier": [(KZ, f"name-carrier --carrier {SILK} {WHY}", "lodged")],
    "the declarant's carrier": [*RELEASED, (AGRO, f"name-carrier --carrier {SILK} --reason cheaper", "released")],
    "unsold after the release": [
        *RELEASED,
        (AGRO, "request-invalidation --reason unsold", "released"),
        (KZ, f"invalidate {WHY}", "invalidated"),
    ],
    "recognition": [
        *RELEASED,
        (CN, f"refuse-recognition {BASIS}", "released, recognition: refused"),
        (CN, f"recognise {BASIS}", "released, recognition: recognised"),
        (CN, f"suspend-recognition {BASIS}", "released, recognition: suspended"),
        (CN, f"resume-recognition {BASIS}", "released, recognition: recognised"),
        (CN, f"withdraw-recognition {BASIS}", "released, recognition: withdrawn"),
    ],
}


@pytest.fixture
def post(gateway):
    gateway.ledger = MemoryPost(NEWEST_ESCORT)
    return gateway.ledger


def tabled_commands(guide):
    """Return the commands in the last column of a guide's tables, each with its group."""
    section = (DOCS / TABLES[guide]).read_text(encoding="utf-8")
    if guide == "carrier":
        section = section.partition("\n## What happened, what to do\n")[2].partition("\n## ")[0]
    commands = []
    for row in re.findall(r"(?m)^\|.*\|([^|]*)\|$", section):
        spans = row.split("`")[1::2]
        if row.endswith("` … "):
            group = spans[0].split()[1:]
        else:
            commands += [[*group, *each.split()] for each in spans]
    return commands


def sign(gateway, group, subject, step):
    verb, _, options = step.command.partition(" ")
    state = gateway.must(step.signer, f"{group} {verb} {subject} {options}")["state"]
    assert state.removesuffix(", recognition: none") == step.state, step


def test_the_tables_have_every_command_of_an_officer_and_a_carrier():
    tabled = {tuple(each[:2]) for guide in ("officer", "carrier") for each in tabled_commands(guide)}
    offered = {
        (group.name, name)
        for group in (declaration, movement)
        for name, each in group.commands.items()
        if not each.hidden
    }
    # A declarant asks for the withdrawal, and the officer's guide names the history and the holds outside its tables.
    assert offered - tabled == {
        ("declaration", "request-invalidation"),
        ("declaration", "history"),
        ("movement", "holds"),
    }


@pytest.mark.parametrize("guide", ["officer", "carrier"])
def test_each_tabled_option_exists(guide):
    for group, verb, *words in tabled_commands(guide):
        if group != "pass":
            command = {"declaration": declaration, "movement": movement}[group].commands[verb]
            options = [each for each in command.params if isinstance(each, click.Option)]
            known = {name for each in options for name in (*each.opts, *each.secondary_opts)}
            assert {each for each in words if each.startswith("--")} <= known, verb


@pytest.mark.parametrize("trip", TRIPS.values(), ids=TRIPS)
def test_a_decision_on_a_truck_leads_to_the_state_and_the_verdict_of_its_row(gateway, post, trip, tmp_path):
    photo = tmp_path / "seal.jpg"
    photo.write_bytes(b"a photo")
    post.enrol(SECOND_OFFICER, "customs.officer")
    other = post.declare()
    mrn = post.trip(post.declare(), trip.begins, seals=[bolt("S1")])
    post.wait(trip.days_later * DAY)
    for signer, command, state in trip.steps:
        typed = command.replace("PHOTO", str(photo)).replace("OTHER", other)
        sign(gateway, "movement", mrn, Step(signer, typed, state))
    if state in ("started", "at_border"):
        post.cross(mrn, trip.tonnes)
    elif state == "handed_over":
        post.deliver(mrn, trip.tonnes)
    assert in_order(post, mrn) == trip.verdict


def test_cancelling_a_trip_does_not_read_as_a_failure(gateway, post):
    mrn = post.trip(post.declare(), "sealed")
    assert f"{mrn}: ended as cancelled (entry" in gateway.run(KZ, f"movement end {mrn} --result cancelled {WHY}").stdout


@pytest.mark.parametrize("steps", DECLARATIONS.values(), ids=DECLARATIONS)
def test_a_decision_on_a_declaration_leads_to_the_state_of_its_row(gateway, post, steps):
    ucr = c.make_ucr(71)
    post.do("declaration.lodge", AGRO, ucr, {"home": "kz-kgd", "partner": "cn-gacc", "content": post.content(30)})
    for step in steps:
        sign(gateway, "declaration", ucr, Step(*step))


@pytest.mark.parametrize(("command", "recognition"), [("accept-amendment", "none"), ("refuse-amendment", "recognised")])
def test_only_an_allowed_change_must_be_recognised_again(gateway, post, command, recognition):
    ucr = post.declare(30)
    post.do("declaration.request_amendment", AGRO, ucr, {"content": post.content(31), "reason": "weighed"})
    reason = WHY if command == "refuse-amendment" else ""
    gateway.must(KZ, f"declaration {command} {ucr} {reason}")
    assert gateway.declaration(ucr)["record"]["recognition"]["state"] == recognition


def test_an_exit_is_confirmed_with_a_remainder_only_for_a_reason(gateway, post):
    whole, half = post.declare(30), post.declare(60)
    for ucr in (whole, half):
        post.trip(ucr, "discharged")
    assert gateway.must(KZ, f"declaration clear {whole}")["state"].startswith("cleared")
    assert post.clear(half) != "accepted"
    assert gateway.must(KZ, f"declaration clear {half} --rest unsold")["state"].startswith("cleared")
    assert post.exported(half) == 30


def test_findings_on_a_declaration_count_against_each_of_its_trucks(gateway, post):
    ucr = post.declare(60)
    trucks = [post.trip(ucr, "discharged") for _ in range(2)]
    gateway.must(CN, f"declaration note {ucr} --kind laboratory --result findings")
    assert [in_order(post, mrn) for mrn in trucks] == ["no", "no"]


def test_a_suspended_recognition_stops_the_handover(gateway, post):
    ucr = post.declare()
    mrn = post.trip(ucr, "at_border")
    gateway.must(CN, f"declaration suspend-recognition {ucr} {BASIS}")
    assert not post.offer_and_accept(mrn)


def test_the_earlier_carrier_is_liable_until_the_new_one_consents(gateway, post):
    mrn = post.trip(post.declare(), "started")
    gateway.must(KZ, f"movement amend {mrn} --carrier {SILK} {WHY}")
    assert post.movement(mrn).custody.liable == STEPPE
    gateway.must(SILK, f"movement consent {mrn}")
    assert post.movement(mrn).custody.liable == SILK


def test_a_truck_can_report_its_accident_but_its_carrier_cannot(gateway, post):
    mrn = post.trip(post.declare(), "started", **AGV)
    assert post.say("incident", STEPPE, mrn, {"code": "accident"}) == "role_not_allowed"
    assert gateway.must(T1, f"movement incident {mrn} --code accident")["state"] == "held"


def test_a_request_is_planned_declined_or_withdrawn(gateway, post):
    post.govern("corridor", PILOT)
    for name in ("R-1", "R-2", "R-3"):
        gateway.must(STEPPE, f"movement request {name} {NEW_TRUCK} --empty --manned")
    ids = [request_id(STEPPE, name) for name in ("R-1", "R-2", "R-3")]
    gateway.must(KZ, f"movement plan --request {ids[0]} --tare 15t")
    gateway.must(KZ, f"movement decline-request {ids[1]} {WHY}")
    gateway.must(STEPPE, "movement withdraw-request R-3")
    states = [gateway.record("trip", name)["record"]["state"] for name in ids]
    assert states == ["planned", "declined", "withdrawn"]


@pytest.mark.parametrize("crew", ["--manned", "--no-manned", f"--truck {T1}"])
def test_a_request_must_say_who_drives(gateway, post, crew):
    request = f"movement request R-1 {NEW_TRUCK} --empty"

    assert "--manned or --no-manned" in gateway.run(STEPPE, request).stderr
    assert "R-1: requested" in gateway.run(STEPPE, f"{request} {crew}").stdout
