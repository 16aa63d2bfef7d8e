"""The content of version 3: what it accepts, how it is stored, and what stays sealed."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._contracts.catalogue import CONTRACTS, default_versions
from comity._contracts.declaration.private_fields import conceal, default_sealed_fields, every_private_field, reveal
from comity._contracts.declaration.record import content_of, declaration_key, decode_declaration
from comity._contracts.declaration.views import declaration_view
from comity._contracts.execute import genesis_state
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_signable
from comity._ledger.errors import Misuse
from tests.contracts.declaration.trade_support import declared_g_by_heading
from tests.support.contracts import corridor as c
from tests.support.contracts import governing, large, today
from tests.support.contracts.samples import lodged, lodging, sealed, wheat
from tests.support.contracts.today import DECLARANT, OFFICER, PARTNER, T

REASON = {"reason": "typing error"}
# Valid identifiers of versions 1 and 2, by their description in the schema.
IDENTIFIERS = {
    "country": ["KZ", "CN"],
    "container": [c.make_container(n) for n in range(1, 4)],
    "participant id": ["kz/carrier/steppe"],
    "HS code": ["100199", "6403999800"],
    "currency code": ["USD", "KZT"],
    "date, YYYY-MM-DD": ["2025-07-01"],
    "UN number": ["1203"],
    "class of dangerous goods": ["3", "1.4S"],
    "name of a field that may be private": ["consignee", "goods/98/value", "goods/0/description", "documents/99"],
}


def values_of(kind):
    """Any value that a type of a schema accepts; the limits are preferred."""
    limits = kind.json_schema
    if kind.schema is not None:
        return payloads_of(kind.schema)
    if kind.element is not None:
        return st.lists(
            values_of(kind.element), min_size=limits["minItems"], max_size=2, unique="uniqueItems" in limits
        )
    if kind.description in IDENTIFIERS or "enum" in limits:
        return st.sampled_from(limits.get("enum") or IDENTIFIERS[kind.description])
    if limits["type"] == "integer":
        return st.sampled_from([limits["minimum"], limits["maximum"]]) | st.integers(
            limits["minimum"], limits["maximum"]
        )
    if "contentEncoding" in limits:
        return st.binary(min_size=32, max_size=32)
    return st.sampled_from(["x", "麦" * limits["maxLength"], "я\n"])


def payloads_of(schema):
    fields = {field.name: field for field in schema.fields}

    def having(chosen):
        required = {name: values_of(f.type) for name, f in fields.items() if f.required or name == chosen}
        optional = {n: values_of(f.type) for n, f in fields.items() if not f.required and n not in schema.exactly_one}
        return st.fixed_dictionaries(required, optional=optional)

    return st.one_of([having(chosen) for chosen in schema.exactly_one or (None,)])


@pytest.mark.parametrize("version", [1, 2])
@settings(max_examples=60, derandomize=True, deadline=None)
@given(data=st.data())
def test_every_payload_of_an_older_version_fits_the_new_schema(version, data):
    schemas = CONTRACTS["declaration", version].schemas
    event = data.draw(st.sampled_from(sorted(schemas)))
    payload = data.draw(payloads_of(schemas[event]))
    schemas[event].check("", payload)
    CONTRACTS["declaration", 3].schemas[event].check("", payload)


CONTENTS_2 = values_of(CONTRACTS["declaration", 2].schemas["lodge"].fields[-1].type)


@settings(max_examples=50, derandomize=True, deadline=None)
@given(content=CONTENTS_2, plausible=st.booleans())
def test_a_content_that_version_2_accepts_is_accepted_and_stored_alike(content, plausible):
    if plausible:  # few random contents get past the guards
        content = {name: value for name, value in content.items() if name not in ("commitments", "envelope_sha256")}
        content |= {"consignor": "a", "consignee": "b", "gross_mass_g": 10**12}
        content |= {"goods": [{"description": "x", **item} for item in content["goods"]]} if "goods" in content else {}
    old, new = today.ledger().under("declaration", 2), today.ledger()
    if old.says(DECLARANT, "lodge", lodging(content)) is Outcome.ACCEPTED:
        stored = new.takes(DECLARANT, "lodge", lodging(content)).content
        assert stored.encoded == old.declaration(c.UCR).content.encoded
        assert content_of(stored.payload()) == stored


def test_every_field_survives_the_record_and_appears_in_the_view():
    ledger = lodged(wheat())
    raw = ledger.state.records[declaration_key(c.UCR)]
    record = decode_declaration(raw)
    assert (record.content.payload(), record.encode()) == (wheat(), raw)
    content = declaration_view(record)["content"]
    assert content["goods"][0]["tariff_codes"][1] == {"country": "CN", "code": "1001990001", "extension": "101"}
    assert (content["goods"][0]["mass_g"], content["documents"][0]["sha256"]) == (None, None)
    assert content["original"]["sha256"] == bytes(range(32)).hex()
    assert content.keys() >= wheat().keys()


def test_prices_and_personal_details_are_sealed_by_default_and_references_stay_open():
    content, openings = conceal(wheat(), default_sealed_fields(wheat()), large.salts())
    raw = lodged({**content, "envelope_sha256": bytes(32)}).state.records[declaration_key(c.UCR)]
    for secret in ("Дала", "塔城", "120340001234", "123ABC02", "293.898", "USD"):
        assert secret.encode() not in raw
    for reference in ("1001990001", "24.5", "QKAZ0100000001", "KZ/0042/3", "0702/2026-15"):
        assert reference.encode() in raw
    assert reveal(content, openings) == wheat()


def test_a_certificate_cannot_be_sealed():
    assert [name for name in every_private_field(wheat()) if name.startswith("documents/")] == ["documents/0"]
    with pytest.raises(Misuse, match="is a certificate"):
        conceal(wheat(), ["documents/1"], large.salts())


@pytest.mark.parametrize("name", ["parties", "vehicles", "valuation", "national_fields", "goods/0/valuation"])
def test_customs_cannot_open_a_sealed_field_in_a_correction(name):
    ledger = lodged(sealed(wheat()), "release")
    others = [each for each in default_sealed_fields(wheat()) if each != name]
    assert (
        ledger.says(OFFICER, "correct", {"content": sealed(wheat(), others), **REASON}) is Outcome.SEALED_FIELD_OPENED
    )
    assert ledger.takes(OFFICER, "correct", {"content": sealed(wheat()), **REASON}).version == 2


def _item(**changes):
    return {"goods": [{**wheat()["goods"][0], **changes}]}


@pytest.mark.parametrize(
    ("changes", "fact", "field"),
    [
        ({"net_mass_g": 25 * T}, "goods_mass_exceeds_gross_mass", "net_mass_g"),
        (_item(gross_mass_g=25 * T), "goods_mass_exceeds_gross_mass", "gross masses"),
        (_item(gross_mass_g=20 * T, mass_g=21 * T), "goods_mass_exceeds_gross_mass", "goods[0].mass_g"),
        (_item(tariff_codes=[{"country": "CN", "code": "2402200000"}]), "content_inconsistent", "begin with 100199"),
        (_item(tariff_codes=[{"country": "CN", "code": "100199"}] * 2), "content_inconsistent", "one code for each"),
        (_item(containers=[c.BOX]), "content_inconsistent", c.BOX),
        ({"documents": [{"kind": "cmr", "number": "1", "items": [2]}]}, "content_inconsistent", "documents[0].items"),
        *(
            (_item(quantities=[{"amount": text, "unit": "KGM"}]), "payload_identifier_invalid", "amount")
            for text in ("24.50", "024", "1e3", "-1", "1.", "0.0000001", "２４", "24\n")
        ),
    ],
)
def test_a_contradictory_content_is_rejected_with_the_field(changes, fact, field):
    ledger = today.ledger()
    assert ledger.says(DECLARANT, "lodge", lodging({**wheat(), **changes})).fact == fact
    assert field in ledger.detail


def test_a_signer_learns_of_an_inconsistency_before_signing():
    with pytest.raises(PayloadError, match="expected only those in"):
        validate_signable("declaration.lodge", c.UCR, lodging({**wheat(), **_item(containers=[c.BOX])}))


def test_trade_figures_use_the_best_net_mass_and_never_the_gross_mass():
    def masses(goods, **more):
        content = c.content(gross_mass_g=30 * T, goods=[{"description": "x", **item} for item in goods], **more)
        return declared_g_by_heading(lodged(content, "accept").declaration(c.UCR))

    tonnes = {"quantities": [{"amount": "2.5", "unit": "TNE"}]}
    assert masses([{"hs": "100199", **tonnes}, {"hs": "640399"}], net_mass_g=9 * T) == {
        "1001": 2_500_000,
        "6403": 6_500_000,
    }
    assert masses([{"hs": "100199"}, {"hs": "640399"}], net_mass_g=9 * T) == {"1001": 0, "6403": 0, "several": 9 * T}
    assert masses([{"hs": "100199"}]) == {"1001": 0}
    assert masses([{"hs": "100199", "quantities": [{"amount": "50", "unit": "TNE"}]}]) == {"1001": 0}


def test_the_record_names_the_statement_that_has_its_content():
    ledger = lodged(wheat(), "accept")
    first = ledger.declaration(c.UCR)
    assert first.content_statement == first.lodged_statement
    ledger.takes(DECLARANT, "request_amendment", {"content": c.content(), **REASON})
    assert ledger.takes(OFFICER, "refuse_amendment", REASON).additions == first.additions
    asked = ledger.takes(DECLARANT, "request_amendment", {"content": {**wheat(), "packages": 1}, **REASON})
    assert asked.content_statement == first.lodged_statement
    amended = ledger.takes(OFFICER, "accept_amendment")
    assert amended.content_statement == asked.additions.amendment_statement is not None
    ledger.takes(OFFICER, "control", {"control": "scan"})
    corrected = ledger.takes(OFFICER, "control_result", {"result": "corrected", "content": wheat()})
    assert corrected.content_statement == corrected.since_statement


def test_attachments_keep_version_and_recognition_and_a_declarant_leaves_room_for_customs():
    ledger = lodged(wheat(), "recognise")
    batches = [{"attachments": [bytes([batch, n]) * 16 for n in range(64)]} for batch in range(5)]
    for batch in batches[:3]:
        record = ledger.takes(DECLARANT, "attach", batch)
    assert (record.version, record.recognised(), len(record.attachments)) == (1, True, 192)
    assert ledger.says(DECLARANT, "attach", batches[0]) is Outcome.NOTHING_CHANGES
    assert ledger.says(DECLARANT, "attach", batches[3]) is Outcome.DECLARATION_LIMIT_REACHED
    assert len(ledger.takes(PARTNER, "attach", batches[3]).attachments) == 256
    assert ledger.says(OFFICER, "attach", batches[4]) is Outcome.DECLARATION_LIMIT_REACHED


def test_a_repetition_that_changes_nothing_is_rejected_since_version_3():
    ledger = lodged(c.content(), "accept")
    named = {"carrier": "kz/carrier/steppe", **REASON}
    same_number = {"wrong": c.make_kz_number(1), "number": c.make_kz_number(1), **REASON}
    assert ledger.says(DECLARANT, "name_carrier", REASON) is Outcome.NOTHING_CHANGES
    ledger.takes(DECLARANT, "name_carrier", named)
    assert ledger.says(DECLARANT, "name_carrier", named) is Outcome.NOTHING_CHANGES
    assert ledger.says(OFFICER, "correct_number", same_number) is Outcome.NOTHING_CHANGES
    assert ledger.under("declaration", 2).says(DECLARANT, "name_carrier", named) is Outcome.ACCEPTED


def test_goods_without_a_net_mass_cross_up_to_the_gross_mass_and_no_further():
    goods = [{"hs": "640399", "description": "shoes", "quantities": [{"amount": "120", "unit": "PR"}]}]
    ledger = lodged(c.content(gross_mass_g=60 * T, goods=goods), "recognise")
    assert today.cross(ledger, 1) is Outcome.ACCEPTED
    assert ledger.says(OFFICER, "clear") is Outcome.GOODS_STILL_TO_COME
    assert today.cross(ledger, 2, mass_g=40 * T) is not Outcome.ACCEPTED
    assert today.cross(ledger, 3) is Outcome.ACCEPTED
    record = ledger.takes(OFFICER, "clear")
    assert (record.consignment.gone_g(), record.content.payload()["goods"]) == (60 * T, goods)


def test_new_networks_start_with_version_7():
    assert default_versions()["declaration"] == 7


def test_governance_upgrades_a_network_with_declarations_under_way():
    before = today.ledger().under("declaration", 2)
    before.state.records = genesis_state(governing.genesis()) | before.state.records
    for event, who, payload in c.DECLARATION_STEPS:
        before.takes(who, event, payload)
    assert today.cross(before, 1, "started", c.MASS) is Outcome.ACCEPTED
    today.another(before, "accept").takes(
        DECLARANT, "request_amendment", {"content": c.content(), **REASON}, today.OTHER
    )
    declare = {"number": c.make_cn_number(1)}
    assert before.says(PARTNER, "declare_import", declare) is Outcome.KIND_UNKNOWN
    assert before.says(DECLARANT, "lodge", lodging(wheat()), c.make_ucr(3)) is not Outcome.ACCEPTED

    governed = governing.Governed(before.state, before.now_ms, before.height)
    governed.agree("kz-kgd/declaration-3", governing.contract("declaration", 2, 3))
    while governed.height <= governed.proposal("kz-kgd/declaration-3").effect_height:
        governed.must("declaration.name_carrier", DECLARANT, c.UCR, _other_carrier(governed))

    after = today.Today(governed.state, governed.now_ms, governed.height)
    after.takes(PARTNER, "declare_import", declare)
    assert today.cross(after, 1, mass_g=c.MASS, resume_after="started") is Outcome.ACCEPTED
    record = after.takes(OFFICER, "clear")
    assert ([each.number for each in record.imports], record.exits) == ([declare["number"]], 1)
    amended = after.takes(OFFICER, "accept_amendment", ucr=today.OTHER)
    assert (amended.version, amended.content_statement) == (2, None)
    after.takes(DECLARANT, "lodge", lodging(wheat()), c.make_ucr(3))


def _other_carrier(ledger):
    return REASON if ledger.declaration(c.UCR).carrier else {"carrier": "kz/carrier/steppe", **REASON}
