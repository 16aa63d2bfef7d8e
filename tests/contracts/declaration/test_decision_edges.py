"""The edges of the rules on decisions: full lists, reused numbers, and clearances of unusual records."""

from dataclasses import replace

import pytest

from comity._contracts.declaration.additions import MAX_IMPORTS, MAX_RECORD_ATTACHMENTS
from comity._contracts.declaration.consignment_record import ExportBalance
from comity._contracts.declaration.history.v5 import sealed_fields_stay_sealed
from comity._contracts.declaration.record import content_of, declaration_key
from comity._contracts.declaration.rules.recognition import MAX_UNRECOGNISED_PERIODS
from comity._contracts.declaration.rules.representation import declarant_signs_or_is_represented
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import context_of, customs_post
from tests.contracts.verdict.records_support import UCR
from tests.support.contracts import corridor as c
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import AGRO, CITES, CN, CN_SYSTEM, KZ, KZ_SYSTEM, MACHINES, MemoryPost, T
from tests.support.lots.lot import Lot, number


@pytest.fixture
def lot():
    return Lot(0, 60)


def record_of(lot):
    return lot.post.declaration(lot.ucr)


def store(lot, record):
    lot.post.state.records[declaration_key(lot.ucr)] = record.encode()


def fill_imports(lot, count):
    lot.declare(0)
    record = record_of(lot)
    imports = tuple(replace(record.imports[0], number=number(serial)) for serial in range(count))
    store(lot, record.with_additions(imports=imports))


def correct_number(lot, wrong, right):
    return lot.post.say("declaration.correct_number", CN, lot.ucr, {"wrong": wrong, "number": right, "reason": "typo"})


def test_a_customs_system_may_use_the_attachments_that_are_reserved(lot):
    attachments = tuple(bytes([serial]) * 32 for serial in range(MAX_RECORD_ATTACHMENTS - 1))
    store(lot, record_of(lot).with_additions(attachments=attachments))
    payload = {"attachments": [b"\xff" * 32]}
    assert lot.post.say("declaration.attach", AGRO, lot.ucr, payload) == "declaration_limit_reached"
    assert lot.post.say("declaration.attach", KZ_SYSTEM, lot.ucr, payload) == "accepted"


def test_no_other_proof_of_exit_clears_goods_that_crossed_in_breach(lot):
    store(lot, record_of(lot).amended(consignment=ExportBalance(breached=(1, 30 * T))))
    evidence = {"kind": "cmr", "number": "1", "sha256": bytes(32)}
    assert lot.post.clear(lot.ucr, evidence=evidence, rest="not coming") == "declaration_has_breach"


def test_an_exit_from_before_masses_were_tracked_clears_the_export(lot):
    store(lot, record_of(lot).amended(exits=1))
    assert lot.post.clear(lot.ucr) == "accepted"


def test_a_correction_without_an_excess_gets_no_note_and_makes_no_gap_in_the_recognition(lot):
    lot.post.do("declaration.correct", KZ, lot.ucr, {"content": lot.post.content(61), "reason": "weighed"})
    assert (record_of(lot).notes, record_of(lot).recognition.since_ms) == ((), 0)


def test_a_full_list_of_gaps_merges_the_oldest_and_forgets_none(lot):
    gaps = tuple((10 * serial, 10 * serial + 1) for serial in range(MAX_UNRECOGNISED_PERIODS))
    store(lot, record_of(lot).with_additions(unrecognised=gaps))
    for event in ("suspend", "resume"):
        lot.post.do(f"declaration.{event}_recognition", CN, lot.ucr, c.decision())
    assert record_of(lot).additions.unrecognised[:-1] == ((0, 11), *gaps[2:])


def test_an_import_may_state_a_price_that_the_exporter_has_not_sealed(lot):
    figures = {"goods": [{"hs": MACHINES}], "value": {"amount": 100, "currency": "USD"}}
    assert lot.say("declare", 1, figures=figures) == "accepted"


def test_an_officer_cannot_lodge_for_somebody_who_is_not_enrolled(lot):
    payload = {"home": "kz-kgd", "partner": "cn-gacc", "content": lot.post.content(1), "declarant": "kz/nobody"}
    assert lot.post.say("declaration.lodge", KZ, c.make_ucr(99), payload) == "declarant_not_represented"


def test_a_declarant_cannot_lodge_for_one_without_a_key(lot):
    keyless = replace(lot.post.participant(AGRO), id="kz/convoy", keys=())
    lot.post.state.records["registry/kz/convoy"] = keyless.encode()
    payload = {"home": "kz-kgd", "partner": "cn-gacc", "content": lot.post.content(1), "declarant": "kz/convoy"}
    assert lot.post.say("declaration.lodge", AGRO, c.make_ucr(99), payload) == "declarant_not_represented"
    assert lot.post.say("declaration.lodge", KZ, c.make_ucr(99), payload) == "accepted"


def test_a_cancelled_import_keeps_its_number_when_the_recognitions_is_corrected(lot):
    shared = record_of(lot).recognition.number
    for event in ("declare", "cancel"):
        lot.do(event, 1, number=shared)
    assert correct_number(lot, shared, number(2)) == "accepted"
    assert [each.number for each in record_of(lot).imports] == [shared]


def test_a_system_that_is_also_a_declarant_gets_no_say_over_other_firms_by_that_role(lot):
    system = lot.post.participant(KZ_SYSTEM)
    lot.post.state.records[f"registry/{KZ_SYSTEM}"] = replace(system, roles=(*system.roles, "declarant")).encode()
    outcome = lot.post.say("declaration.request_invalidation", KZ_SYSTEM, lot.ucr, {"reason": "not needed"})
    assert outcome == "declarant_not_represented"


def test_a_recognition_cannot_be_corrected_to_the_number_that_it_has(lot):
    present = record_of(lot).recognition.number
    assert correct_number(lot, present, present) == "nothing_changes"


def test_a_long_list_is_marked_as_complete_and_stays_so(lot):
    fill_imports(lot, MAX_IMPORTS - 1)
    for serial in (1000, 1001):
        lot.declare(serial)
        assert record_of(lot).additions.has_every_import


def test_under_version_4_a_full_list_can_be_amended_and_drops_only_a_cancelled_import():
    lot = Lot(0, 60, MemoryPost(8))
    fill_imports(lot, MAX_IMPORTS)
    lot.do("amend", 1, figures={"goods": [{"hs": MACHINES}]})
    lot.do("cancel", 1)
    lot.declare(1000)
    assert [each.number for each in record_of(lot).all_imports[:2]] == [number(0), number(2)]


def test_under_version_4_a_number_is_on_the_record_once():
    lot = Lot(0, 60, MemoryPost(8))
    lot.declare(1, "cancel")
    lot.declare(1)
    assert len(record_of(lot).all_imports) == 1
    lot.do("cancel", 1)
    lot.declare(2)
    assert correct_number(lot, number(2), number(1)) == "accepted"
    assert [each.state for each in record_of(lot).all_imports] == ["declared"]


def test_a_cancellation_that_is_named_must_be_one(lot):
    truck = lot.post.trip(lot.ucr, "planned")
    lot.declare(1)
    declared = record_of(lot).imports[0].since_statement
    assert lot.say("assign", 1, movements=[truck], cancellation=declared) == "import_transition_not_allowed"


def test_a_refusal_that_is_assigned_again_outranks_the_release_under_its_number(lot):
    lot.trucks = [lot.post.trip(lot.ucr, "planned")]
    for serial in (1, 2):
        lot.declare(serial, "cancel")
    lot.assign(1, 0)
    for serial in (1, 2):
        lot.declare(serial, "release")
    assert [each.follows_refusal for each in record_of(lot).imports] == [True, False]
    lot.assign(1, 0, cancellation=record_of(lot).all_imports[0].since_statement)
    assert [each.follows_refusal for each in record_of(lot).imports] == [False, False]
    assert lot.verdicts() == ["no"]


def about_sealed_declaration(who, **payload):
    sealed = content_of({**c.content(), "commitments": [{"name": "goods/0/value", "sha256": bytes(32)}]})
    ctx = context_of(None, who=who, **payload)
    ctx.record = customs_post().declaration(UCR).amended(content=sealed)
    return ctx


def test_a_control_result_without_a_content_opens_no_sealed_field():
    assert sealed_fields_stay_sealed(about_sealed_declaration(KZ)) is None


def test_only_the_home_authoritys_system_represents_a_declarant():
    guard = declarant_signs_or_is_represented
    assert guard(about_sealed_declaration(KZ_SYSTEM, declarant=AGRO)) is None
    assert guard(about_sealed_declaration(CN_SYSTEM, declarant=AGRO)) is Outcome.DECLARANT_NOT_REPRESENTED


def test_a_correction_that_the_documents_do_not_cover_keeps_the_time_of_the_release():
    post = MemoryPost(NEWEST_ESCORT, phytosanitary="10")
    post.certificate(30)
    ucr = post.wheat(30)
    post.trip(ucr, "handed_over")
    released_ms = post.declaration(ucr).since_ms
    post.do("declaration.correct", KZ, ucr, {"content": post.content(30, hs="100390", **CITES), "reason": "barley"})
    assert post.declaration(ucr).since_ms == released_ms


def test_a_refusal_that_is_named_again_overrules_a_release_that_names_its_truck():
    lot = Lot(1)
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    cancellation = record_of(lot).imports[0].since_statement
    lot.declare(1, "release")
    lot.assign(1, 0)
    lot.assign(1, 0, cancellation=cancellation)
    assert lot.verdicts() == ["no"]
