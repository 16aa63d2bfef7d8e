"""`comity declaration`, `comity movement` and `comity enrol --request`, on a ledger in memory."""

import hashlib

import pytest

from comity._contracts.catalogue import CONTRACTS, default_versions
from comity._ledger.algorithms import PrivateKey
from comity._nodes.cli.enrol_request import key_digits
from comity._nodes.cli.statements.groups import declaration, movement
from tests.support.contracts import corridor as c
from tests.support.contracts.corridor_files import pilot_with
from tests.support.harnesses.memory_commands import gateway as gateway
from tests.support.harnesses.memory_post import CN, GATE, KZ, SILK, STEPPE, MemoryPost

PARTIES = f"--vehicle kz/123abc02 --manned --no-containers --carrier {STEPPE} --receiver {SILK}"
BASIS = "--legal-basis '\"Pilot, second phase\",4,2025-07-01' --reason-code checked"


def test_a_truck_crosses_by_options_alone(gateway, tmp_path):
    (photo := tmp_path / "seals.jpg").write_bytes(b"a photo")
    mrn = gateway.must(KZ, f"movement plan --declaration {gateway.ledger.declare(30)} {PARTIES}")["subject"]
    plan = gateway.sent[-1]
    assert (mrn[2:4], plan["vehicle"], plan["corridor_m"]) == ("KZ", "KZ/123ABC02", 150)
    assert plan["route"][:2] == ["KZ/BAKHTY@46672000,82735000", "KZ/VIA-1@46679000,82758000"]
    gateway.must(KZ, f"movement load {mrn} --no-containers --mass-kg 45000.5 --tare-kg 15000")
    assert gateway.sent[-1] == {"containers": [], "mass_g": 45_000_500, "tare_g": 15_000_000}
    gateway.must(KZ, f"movement seal {mrn} --seal hs1,H --photo {photo}")
    assert gateway.sent[-1]["photo_sha256"] == hashlib.sha256(b"a photo").digest()
    for who, step in ((KZ, "start"), (GATE, "reach-border")):
        gateway.must(who, f"movement {step} {mrn}")
    assert "missing: --seal or --no-seals" in gateway.refuses(KZ, f"movement offer {mrn} --mass-kg 45000")
    read = f"{mrn} --seal HS1,intact --mass-kg 45000"
    gateway.must(KZ, f"movement offer {read}")
    assert gateway.must(CN, f"movement accept {read}")["state"] == "handed_over"
    gateway.must(CN, f"movement arrive {mrn}")
    assert gateway.must(CN, f"movement unload {read} --as-declared")["state"] == "discharged"


def test_a_step_that_holds_the_truck_says_why_and_who_answers(gateway):
    gateway.ledger = MemoryPost()
    mrn = gateway.ledger.trip(gateway.ledger.declare(30), "offered", seals=[{"id": "HS1", "class": "H"}])
    state, finding, advice = gateway.run(
        CN, f"movement accept {mrn} --seal HS1,intact --mass-kg 36000"
    ).stdout.splitlines()
    assert state == f"{mrn}: disputed (entry 1)"
    assert finding.endswith("expected 30000 kg, seen 21000 kg")
    assert advice == "    an officer of cn-gacc answers it: comity movement answer --finding 1"
    answered = gateway.run(CN, f"movement answer {mrn} --finding 1 --verdict misread --reason-code data_error")
    assert answered.stdout.startswith(f"{mrn}: offered")
    assert "finding 1: the answer of cn-gacc/officer awaits a second source" in answered.stdout


def test_a_step_is_not_signed_on_a_ledger_that_lacks_the_required_versions(gateway):
    gateway.ledger = MemoryPost(10)
    mrn = gateway.ledger.trip(gateway.ledger.declare(30), "sealed")
    assert "must first activate declaration 7, escort 12" in gateway.refuses(KZ, f"movement start {mrn}")


def test_a_hold_is_placed_and_lifted_on_a_ledger_that_lacks_the_required_versions(gateway):
    gateway.ledger = MemoryPost(10)
    mrn = gateway.ledger.trip(gateway.ledger.declare(30), "started")
    gateway.must(KZ, f"movement hold {mrn} --reason tip-off")
    assert "held" in gateway.ledger.view(mrn)["flags"]
    gateway.must(KZ, f"movement resume {mrn} --reason-code checked")
    assert "held" not in gateway.ledger.view(mrn)["flags"]


def test_a_record_is_shown_as_plain_lines_that_its_text_cannot_imitate(gateway, monkeypatch):
    monkeypatch.setattr(gateway, "record", lambda *_: {"record": {"state": "held", "note": '"a"\nstate: \x1b[2K'}})
    assert gateway.run(KZ, f"movement show {c.MRN}").stdout == 'state: held\nnote: "a"\\nstate: \\u001b[2K\n'


def test_a_plan_asks_for_its_posts_when_there_is_a_choice(gateway):
    gateway.ledger.govern("corridor", pilot_with())
    gateway.ledger.govern("posts", "CNBKT KZ/BAKHTY KZ/DOSTYK CNALP")
    plan = f"movement plan --empty --tare-kg 15000 {PARTIES}"
    assert "--exit-post, one of KZ/BAKHTY, KZ/DOSTYK" in gateway.refuses(KZ, plan)
    assert "faces the exit post: CNALP" in gateway.refuses(KZ, f"{plan} --exit-post KZ/DOSTYK --entry-post CNBKT")
    gateway.must(KZ, f"{plan} --entry-post CNALP --limit-to-border 2h")
    sent = gateway.sent[-1]
    assert (sent["exit_post"], sent["limit_to_border_s"]) == ("KZ/DOSTYK@45250000,82480000", 7_200)


def test_without_a_corridor_file_a_plan_states_its_limits(gateway):
    gateway.ledger.govern("corridor", "none")
    plan = f"movement plan --empty --tare-kg 15000 {PARTIES}"
    assert "missing: --corridor-m; --limit-to-border" in gateway.refuses(KZ, plan)
    assert gateway.must(KZ, f"{plan} --corridor-m 500 --limit-to-border 90min")["state"] == "planned"


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ("load --mass-kg 33,066", "without separators"),
        ("load --mass-kg 1.0005", "expected a number"),
        ("load --container CSQU3054384", "check digit 3"),
        ("load --container CSQU3054383 --no-containers", "got both"),
        ("offer --seal HS1", "got no state"),
        ("offer --seal HS1,intact,more", "got also 'more'"),
        ("offer --seal HS1,fine", "one of intact"),
        ("resume --limit 90", "with s, min, h or d"),
        ("rule --happened 2026-11-22T14:05", "with its zone"),
        ("seal --photo nowhere.jpg", "expected a file"),
    ],
)
def test_a_doubtful_value_is_refused(gateway, options, said):
    assert said in gateway.refuses(KZ, f"movement {options} {c.MRN}")


def test_a_decision_is_never_about_a_version_that_the_officer_has_not_named(gateway):
    first, second = (gateway.ledger.declare(30, recognised=False) for _ in range(2))
    shown = gateway.must(CN, f"declaration recognise {first} --number '9405 2026 1 000000777' {BASIS}")
    assert shown["state"] == "released, recognition: recognised"
    assert (gateway.sent[-1]["version"], gateway.sent[-1]["legal_basis"]["agreement"]) == (1, "Pilot, second phase")
    gateway.ledger.do("declaration.correct", KZ, second, {"content": gateway.ledger.content(31), "reason": "weighed"})
    recognise = f"declaration recognise {second} --number 940520261000000778 --reason-code checked"
    assert "add --version 2" in gateway.refuses(CN, recognise)
    assert "missing: --legal-basis" in gateway.refuses(CN, f"{recognise} --version 2")
    gateway.bases.append({"agreement": "Pilot", "article": "4", "dates": [{"effective": "2025-07-01"}]})
    gateway.must(CN, f"{recognise} --version 2")


@pytest.mark.parametrize(("group", "name"), [(declaration, "declaration"), (movement, "escort")])
def test_every_event_has_a_command_whose_options_differ(group, name):
    schemas = CONTRACTS[name, default_versions()[name]].schemas
    events = {each.replace("_", "-") for each, schema in schemas.items() if not schema.superseded_by}
    elsewhere = {"lodge", "request-amendment", "correct", "attach", "position", "free-trucks"}
    assert {each for each in events - group.commands.keys() if not each.endswith("-import")} <= elsewhere
    for command in group.commands.values():
        flags = [flag for each in command.params for flag in (*each.opts, *each.secondary_opts)]
        assert len(set(flags)) == len(flags), command.name
        assert len({each.name for each in command.params}) == len(command.params), command.name


def test_a_request_is_enrolled_by_its_key_and_as_the_registrar_says(gateway):
    wanted, other = PrivateKey.generate().public, PrivateKey.generate().public
    request = {"participant": "kz-kgd/new", "roles": ["customs.registrar"], "enrolled": False}
    gateway.requests.append(request | {"key": other.cose_key.hex(), "thumbprint": wanted.kid.hex()})
    enrol = f"enrol --request {key_digits(wanted)} --role customs.officer --participant"
    assert "no request" in gateway.refuses("kz-kgd/registrar", f"{enrol} kz-kgd/new")
    gateway.requests.append(request | {"key": wanted.cose_key.hex()})
    assert "asks for --participant kz-kgd/new" in gateway.refuses("kz-kgd/registrar", f"{enrol} kz-kgd/old")
    gateway.must("kz-kgd/registrar", f"{enrol} kz-kgd/new")
    assert gateway.sent == [{"key": wanted.cose_key, "roles": ["customs.officer"]}]
