"""The spelling of codes, units and quantities."""

from decimal import Decimal

import pytest

from comity._contracts.declaration.field_forms import parse_code_extension, parse_listed_code, parse_tariff_code
from comity._contracts.declaration.quantities import decimal_text, parse_total, parse_unit
from comity._contracts.kernel.identifiers import IdentifierError


@pytest.mark.parametrize(
    ("parse", "valid", "invalid"),
    [
        (parse_tariff_code, "10019900010001", "100199000100011"),
        (parse_tariff_code, "1001990001", "100199 0001"),
        (parse_code_extension, "101A", "101a"),
        (parse_listed_code, "1001990001.101", "1001990001."),
        (parse_unit, "KGM", "kg"),
        (parse_total, "100199 24500", "10019 24500"),
    ],
)
def test_a_code_has_one_form(parse, valid, invalid):
    assert parse(valid) == valid
    with pytest.raises(IdentifierError):
        parse(invalid)


@pytest.mark.parametrize("zero", ["0.00", "-0", "0E+50"])
def test_zero_has_one_spelling(zero):
    assert decimal_text(Decimal(zero)) == "0"


@pytest.mark.parametrize(("number", "shown"), [("NaN", "'NaN'"), ("Infinity", "'Infinity'"), ("1E+9999", "'1E+9999'")])
def test_a_number_beyond_all_limits_is_refused_without_being_written_out(number, shown):
    with pytest.raises(IdentifierError) as raised:
        decimal_text(Decimal(number))
    assert shown in str(raised.value)
