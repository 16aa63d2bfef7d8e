"""Model-written contents for version 3 of `declaration`."""

from comity._contracts.declaration.private_fields import conceal, default_sealed_fields
from tests.support.contracts import corridor as c
from tests.support.contracts import large, today


def usd(cents):
    return {"amount": cents, "currency": "USD"}


def wheat():
    """A Kazakh export of wheat that uses every part of the version 3 content."""
    return {
        "consignor": "ТОО «Дала Астық»",
        "consignee": "塔城粮油有限公司",
        "origin": "KZ",
        "destination": "CN",
        "gross_mass_g": 24_600_000,
        "net_mass_g": 24_500_000,
        "packages": 490,
        "package_kind": "BG",
        "containers": [],
        "value": usd(720_050),
        "valuation": {"freight": usd(40_000), "insurance": {"percent": "0.3"}},
        "trade_country": "CN",
        "procedure": {"kind": "export", "country": "KZ", "code": "10"},
        "offices": [{"role": "exit", "country": "KZ", "code": "57301"}],
        "delivery_terms": {"code": "DAP", "place": "Бахты"},
        "transport_mode": "road",
        "vehicles": [{"id": "123ABC02", "country": "KZ"}],
        "parties": [{"role": "consignor", "business_number": "120340001234", "address": {"city": "Семей"}}],
        "trusted_traders": [{"role": "consignor", "number": "KZ/0042/3", "country": "KZ"}],
        "national_fields": [{"name": "KZ:EDocIndicatorCode", "text": "ЭД"}],
        "original": {"format": "eaeu-r055", "sha256": bytes(range(32))},
        "goods": [
            {
                "hs": "1001990000",
                "description": "Пшеница мягкая 3 класса",
                "specification": "урожай 2026",
                "tariff_codes": [
                    {"country": "KZ", "code": "1001990000"},
                    {"country": "CN", "code": "1001990001", "extension": "101"},
                ],
                "gross_mass_g": 24_600_000,
                "quantities": [{"amount": "24.5", "unit": "TNE", "kind": "commercial"}],
                "origin": "KZ",
                "producer": {"registration": "QKAZ0100000001"},
                "value": usd(720_050),
                "valuation": {"unit_price": {"per_unit": "293.898", "currency": "USD"}, "customs_value": usd(720_050)},
            }
        ],
        "documents": [
            {"kind": "04021", "code_list": "KZ", "number": "INV-77", "date": "2026-11-01", "items": [1]},
            {"kind": "phytosanitary certificate", "number": "0702/2026-15", "certificate": "phytosanitary"},
        ],
    }


def import_figures(tonnes="24.5", hs="1001990001", **more):
    """The figures of a Chinese import declaration for that wheat."""
    return {"goods": [{"hs": hs, "extension": "101", "quantities": [{"amount": tonnes, "unit": "TNE"}], **more}]}


def sealed(content, names=None):
    """A content or figures with the default fields sealed, or the named ones. The envelope's hash is a placeholder."""
    concealed, _ = conceal(content, default_sealed_fields(content) if names is None else names, large.salts())
    return {**concealed, "envelope_sha256": bytes(32)}


def lodging(content):
    return {"home": "kz-kgd", "partner": "cn-gacc", "content": content}


def lodged(content, last="lodge"):
    """A ledger with one declaration of this content, taken up to and including the event `last`."""
    ledger = today.ledger()
    for event, who, payload in c.DECLARATION_STEPS:
        ledger.takes(who, event, lodging(content) if event == "lodge" else payload)
        if event == last:
            break
    return ledger
