"""The partner's import declarations, and their comparison with the export."""

from dataclasses import astuple
from decimal import Decimal

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._contracts.catalogue import contract_of
from comity._contracts.declaration.additions import MAX_IMPORTS
from comity._contracts.declaration.comparison import compare
from comity._contracts.declaration.quantities import decimal_text, from_millionths, to_millionths
from comity._contracts.declaration.record import declaration_key, decode_declaration
from comity._contracts.declaration.views import declaration_view
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.allowed_actions import allowed_actions
from comity._contracts.queries.mentions import mentions
from tests.support.contracts import corridor as c
from tests.support.contracts import today
from tests.support.contracts.samples import import_figures, lodged, sealed, usd, wheat
from tests.support.contracts.today import OFFICER, OTHER, PARTNER

FIRST, SECOND, RECOGNITION = c.make_cn_number(11), c.make_cn_number(12), c.make_cn_number(1)
REASON = {"reason": "typing error"}


def view(ledger):
    """The view of the record as it is decoded anew from the state."""
    raw = ledger.state.records[declaration_key(c.UCR)]
    record = decode_declaration(raw)
    assert record == ledger.declaration(c.UCR)
    assert record.encode() == raw
    return declaration_view(record)


def differences(ledger):
    return [tuple(each.values()) for each in view(ledger)["differences"]]


def test_each_import_has_its_own_procedure_and_the_export_keeps_its_state():
    ledger = lodged(wheat(), "recognise")
    before = view(ledger)
    for number in (FIRST, SECOND):
        ledger.takes(PARTNER, "declare_import", {"number": number, "version": 1})
    ledger.takes(PARTNER, "control_import", {"number": FIRST, "control": "physical"})
    ledger.takes(PARTNER, "release_import", {"number": SECOND, "guarantee": True, "receipt": {"code": "K"}})
    first, second = view(ledger)["imports"]
    assert (first["state"], first["control"]) == ("under_control", "physical")
    assert (second["state"], second["receipt"]) == ("released_on_guarantee", {"code": "K", "time_ms": None})
    for event in ("release_import", "clear_import"):
        ledger.takes(PARTNER, event, {"number": SECOND})
    assert [each["state"] for each in view(ledger)["imports"]] == ["under_control", "cleared"]
    assert {**view(ledger), "imports": []} == before


def test_differences_follow_both_sides_figures():
    ledger = lodged(wheat(), "recognise")
    ledger.takes(PARTNER, "declare_import", {"number": FIRST, "figures": import_figures("20")})
    assert differences(ledger) == [("quantity", "short", "100199", "KGM", "24500", "20000")]
    ledger.takes(PARTNER, "declare_import", {"number": SECOND, "figures": import_figures("4.5", "1001990090")})
    assert differences(ledger) == []
    ledger.takes(PARTNER, "amend_import", {"number": SECOND, "figures": import_figures("4.5", "1003900000")})
    assert differences(ledger)[0] == ("code", "not_exported", "100390", None, None, None)
    ledger.takes(PARTNER, "cancel_import", {"number": SECOND, **REASON})
    lighter = {**wheat(), "goods": [{"hs": "100199", "description": "wheat", "mass_g": 19_999_999}]}
    ledger.takes(OFFICER, "correct", {"content": lighter, **REASON})
    assert differences(ledger) == [("quantity", "excess", "100199", "KGM", "19999.999", "20000")]
    assert view(ledger)["imports"][0]["figures"] == import_figures("20")


@pytest.mark.parametrize(
    ("event", "payload"),
    [("amend_import", {"figures": import_figures()}), ("control_import", {}), ("release_import", {"guarantee": True})],
)
def test_a_repeated_event_is_rejected(event, payload):
    ledger = lodged(wheat(), "accept")
    ledger.takes(PARTNER, "declare_import", {"number": FIRST})
    ledger.takes(PARTNER, event, {"number": FIRST, **payload})
    assert ledger.says(PARTNER, event, {"number": FIRST, **payload}) is Outcome.NOTHING_CHANGES


def test_a_late_receipt_does_not_undo_a_later_decision():
    ledger = lodged(wheat(), "accept")
    ledger.takes(PARTNER, "declare_import", {"number": FIRST})
    ledger.takes(PARTNER, "release_import", {"number": FIRST, "receipt": {"time_ms": 2_000}})
    assert (
        ledger.says(PARTNER, "control_import", {"number": FIRST, "receipt": {"time_ms": 1_000}})
        is Outcome.NOTHING_CHANGES
    )
    ledger.takes(PARTNER, "control_import", {"number": FIRST, "receipt": {"time_ms": 3_000}})


def test_an_import_needs_an_import_number_and_the_present_version():
    ledger = lodged(wheat(), "accept")
    export_number = FIRST[:8] + "0" + FIRST[9:]
    assert (
        ledger.says(PARTNER, "declare_import", {"number": export_number}).fact == "declaration_number_direction_differs"
    )
    assert ledger.says(PARTNER, "declare_import", {"number": FIRST, "version": 2}).fact == "declaration_version_differs"


def test_a_number_leads_to_one_export_until_it_is_cancelled():
    ledger = today.another(lodged(wheat(), "recognise"), "accept")
    for number, afterwards in ((FIRST, Outcome.ACCEPTED), (RECOGNITION, Outcome.DECLARATION_NUMBER_TAKEN)):
        ledger.takes(PARTNER, "declare_import", {"number": number})
        assert ledger.says(PARTNER, "declare_import", {"number": number}, OTHER) is Outcome.DECLARATION_NUMBER_TAKEN
        ledger.takes(PARTNER, "cancel_import", {"number": number, **REASON})
        assert ledger.says(PARTNER, "declare_import", {"number": number}, OTHER) is afterwards
    assert ("number", FIRST) in mentions("declaration.declare_import", c.UCR, {"number": FIRST})


def test_a_corrected_number_changes_in_the_import_and_in_the_recognition():
    ledger = lodged(wheat(), "recognise")
    for number in (RECOGNITION, FIRST):
        ledger.takes(PARTNER, "declare_import", {"number": number})
    wrong = {"wrong": RECOGNITION, **REASON}
    assert ledger.says(PARTNER, "correct_number", {**wrong, "number": FIRST}) is Outcome.DECLARATION_NUMBER_TAKEN
    assert ledger.says(PARTNER, "correct_number", {"wrong": FIRST, **REASON}) is Outcome.DECLARATION_NUMBER_MISSING
    assert ledger.says(OFFICER, "correct_number", {**wrong, "number": SECOND}) is Outcome.DECLARATION_NUMBER_NOT_ITS_OWN
    record = ledger.takes(PARTNER, "correct_number", {**wrong, "number": SECOND})
    assert ([each.number for each in record.imports], record.recognition.number) == ([SECOND, FIRST], SECOND)
    assert f"number/cn/{RECOGNITION}" not in ledger.state.records


def test_an_import_does_not_publish_a_price_that_the_exporter_sealed():
    ledger = lodged(sealed(wheat()), "accept")
    figures = import_figures(value=usd(720_050))
    assert ledger.says(PARTNER, "declare_import", {"number": FIRST, "figures": figures}) is Outcome.SEALED_FIELD_OPENED
    without_envelope = {name: value for name, value in sealed(figures).items() if name != "envelope_sha256"}
    assert (
        ledger.says(PARTNER, "declare_import", {"number": FIRST, "figures": without_envelope}).fact
        == "envelope_missing"
    )
    party = {**sealed(figures), "commitments": [{"name": "consignee", "sha256": bytes(32)}]}
    assert ledger.says(PARTNER, "declare_import", {"number": FIRST, "figures": party}).fact == "commitment_of_nothing"
    ledger.takes(PARTNER, "declare_import", {"number": FIRST, "figures": sealed(figures)})
    assert differences(ledger) == []


def test_imports_are_bounded_and_a_cancelled_one_makes_room():
    ledger = lodged(wheat(), "recognise")
    ledger.under("declaration", 4)  # later versions drop no import
    many = {"goods": [{"hs": f"1001990{n:03}", "mass_g": 1_000_000} for n in range(800)]}
    outcomes = [
        ledger.says(PARTNER, "declare_import", {"number": c.make_cn_number(n), "figures": many}) for n in range(14)
    ]
    assert outcomes == [Outcome.ACCEPTED] * 12 + [Outcome.DECLARATION_LIMIT_REACHED] * 2
    for n in range(12, MAX_IMPORTS):
        ledger.takes(PARTNER, "declare_import", {"number": c.make_cn_number(n)})
    one_more = {"number": c.make_cn_number(MAX_IMPORTS)}
    assert ledger.says(PARTNER, "declare_import", one_more) is Outcome.DECLARATION_LIMIT_REACHED
    ledger.takes(PARTNER, "cancel_import", {"number": FIRST, **REASON})
    assert len(ledger.takes(PARTNER, "declare_import", one_more).imports) == MAX_IMPORTS
    assert today.cross(ledger, 1, mass_g=24_600_000) is Outcome.ACCEPTED


def test_only_declaring_is_offered_before_the_first_import():
    ledger = lodged(wheat(), "accept")
    offers = allowed_actions(
        contract_of("declaration"), ledger.declaration(c.UCR), ledger.participant(PARTNER), ledger.now_ms
    )
    assert [each.kind for each in offers if each.kind.endswith("_import")] == ["declaration.declare_import"]


def compared(export, *imports):
    return [astuple(each) for each in compare(export, imports)]


def test_values_are_compared_by_code_and_for_the_whole_in_the_same_currency():
    assert compared(wheat(), import_figures(value=usd(700_000))) == [
        ("value", "short", "", "USD", "720050", "700000"),
        ("value", "short", "100199", "USD", "720050", "700000"),
    ]
    assert compared(wheat(), import_figures(value={"amount": 5_000_000, "currency": "CNY"})) == []


def test_a_figure_that_one_side_states_only_in_part_is_no_difference():
    pairs = {"hs": "640399", "quantities": [{"amount": "120", "unit": "PR"}]}
    export = {"goods": [{**pairs, "mass_g": 100_000}, pairs]}
    assert compared(export, {"goods": [{**pairs, "mass_g": 100_000}] * 2}) == []
    assert compared(export, {"goods": [pairs]}) == [("quantity", "short", "640399", "PR", "240", "120")]


def test_the_net_mass_of_the_whole_is_compared_if_items_have_none():
    export = {"net_mass_g": 5_000, "goods": [{"hs": "640399"}, {"hs": "100199"}]}
    assert compared(export, {"goods": [{"hs": "6403999800", "mass_g": 6_000}]}) == [
        ("code", "not_imported", "100199", None, None, None),
        ("quantity", "excess", "", "KGM", "5", "6"),
    ]


@settings(max_examples=100, derandomize=True, deadline=None)
@given(
    st.lists(st.tuples(st.sampled_from(["100199", "640399"]), st.integers(2, 10**9)), min_size=1, max_size=6), st.data()
)
def test_any_split_of_an_export_matches_and_one_gram_more_does_not(items, data):
    export = {"goods": [{"hs": hs, "mass_g": mass_g} for hs, mass_g in items]}
    cuts = [data.draw(st.integers(1, mass_g - 1)) for _, mass_g in items]
    first = {"goods": [{"hs": f"{hs}0001", "mass_g": cut} for (hs, _), cut in zip(items, cuts, strict=True)]}
    rests = [(hs, decimal_text(Decimal(mass_g - cut) / 10**6)) for (hs, mass_g), cut in zip(items, cuts, strict=True)]
    second = {"goods": [{"hs": hs, "quantities": [{"amount": tonnes, "unit": "TNE"}]} for hs, tonnes in rests]}
    assert compared(export, first, second) == []
    first["goods"][0]["mass_g"] += 1
    assert [each[:3] for each in compared(export, first, second)] == [("quantity", "excess", items[0][0])]


@settings(max_examples=100, derandomize=True)
@given(st.integers(0, 10**24 - 1))
def test_decimal_text_is_exact_and_canonical(millionths):
    text = from_millionths(millionths)
    assert (to_millionths(text), decimal_text(Decimal(f"{millionths}E-6"))) == (millionths, text)


@pytest.mark.parametrize("number", ["-1", "NaN", "Infinity", "1E+18", "1E+999999", "0.0000001"])
def test_a_number_without_an_exact_form_is_refused(number):
    with pytest.raises(IdentifierError, match="decimal number"):
        decimal_text(Decimal(number))
