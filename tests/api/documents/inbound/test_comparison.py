"""The comparison says what differs and what it could not compare; large imports keep their totals."""

from decimal import Decimal

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.formats import model
from comity._api.documents.inbound.comparison import ImportSide, comparison_report
from comity._api.documents.inbound.figures import FiguresError, figures_of, seal_figures
from comity._contracts.declaration.comparison import compare
from comity._contracts.payloads import validate_signable
from tests.support.contracts import corridor as c
from tests.support.contracts.samples import import_figures, sealed, usd, wheat
from tests.support.formats.decmessage import NUMBER


def report(*figures, export=None, state="declared"):
    return comparison_report(c.UCR, 1, export or wheat(), [ImportSide(NUMBER, state, each) for each in figures])


def gaps(found):
    return [(each["reason"], each["exported"], each["imported"]) for each in found["not_compared"]]


def test_several_imports_are_added_up():
    found = report(import_figures("20", value=usd(600_000)), import_figures("4.5", value=usd(120_050)))
    assert (found["result"], found["differences"], found["not_compared"]) == ("equal", [], [])


def test_values_are_shown_in_whole_units():
    found = report(import_figures(value=usd(700_000)))
    assert found["result"] == "different"
    assert {(each["exported"], each["imported"], each["unit"]) for each in found["differences"]} == {
        ("7200.50", "7000.00", "USD")
    }


@pytest.mark.parametrize(
    ("figures", "expected"),
    [
        (None, ("no_figures", None, None)),
        (import_figures(), ("not_stated", "7200.50 USD", None)),
        (sealed(import_figures(value=usd(720_050))), ("sealed", None, None)),
        (
            import_figures(value={"amount": 5_112_000, "currency": "CNY"}),
            ("other_currency", "7200.50 USD", "51120.00 CNY"),
        ),
        (
            import_figures(value=usd(720_050), quantities=[{"amount": "490", "unit": "H87"}]),
            ("other_unit", "24500 KGM", "490 H87"),
        ),
        ({"goods": [{"hs": "100199", "value": usd(720_050)}]}, ("not_stated", "24500 KGM", None)),
    ],
)
def test_what_could_not_be_compared_is_never_reported_as_equal(figures, expected):
    found = report(figures)
    assert (found["result"], gaps(found)) == ("incomplete", [expected])


def test_a_sealed_export_and_cancelled_imports_leave_the_comparison_incomplete():
    figures = import_figures(value=usd(720_050))
    assert gaps(report(figures, export=sealed(wheat()))) == [("sealed", None, None)]
    assert gaps(report(None, state="cancelled")) == gaps(report()) == [("no_import", None, None)]


def large_import(items, codes):
    declaration = model.Declaration(country="CN")
    for n in range(items):
        item = model.Item(tariff_codes={"CN": f"84{n % codes:04}0000"}, net_mass_kg=Decimal(n + 1))
        item.value = model.Money(Decimal("10.01"), "USD")
        declaration.items.append(item)
    return declaration


def test_more_codes_than_fit_a_statement_are_refused_with_advice():
    with pytest.raises(FiguresError, match=r"999 different six-digit codes .* `comity inbound declare`"):
        figures_of(large_import(999, 999))


@pytest.mark.parametrize(("items", "codes"), [(50, 50), (999, 40), (999, 800)])
def test_a_large_import_fits_a_statement_and_keeps_its_totals(items, codes):
    figures = figures_of(large_import(items, codes))
    assert len(figures["goods"]) == codes
    closed, _ = seal_figures(c.UCR, figures, {"cn-gacc": EnvelopePrivateKey.generate().public})
    validate_signable("declaration.declare_import", c.UCR, {"number": NUMBER, "figures": closed})
    export = {"goods": [{"hs": f"84{n % codes:04}", "mass_g": (n + 1) * 1000} for n in range(items)]}
    assert compare({**export, "value": usd(1001 * items)}, [figures]) == []
    assert [each.kind for each in compare({**export, "value": usd(1)}, [figures])] == ["excess"]
