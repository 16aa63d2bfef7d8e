"""The codes of countries and currencies. The contracts accept any letters, so that a new code needs no new version."""

from collections.abc import Callable, Collection, Iterator

from comity._api.documents.money import CURRENCY_CODES
from comity._api.messages import Message
from comity._contracts.declaration.newest import CONTENT
from comity._contracts.declaration.private_fields import parse_currency
from comity._contracts.kernel.identifiers import parse_country
from comity._contracts.kernel.schema import Type, map_of

_ISO_3166_1 = (
    "AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ "
    "CA CC CD CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO "
    "FR GA GB GD GE GF GG GH GI GL GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE "
    "JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO "
    "MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM PA PE PF PG PH PK PL PM PN PR PS PT PW "
    "PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD TF TG TH TJ TK TL TM "
    "TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW "
)
# Customs also accept Kosovo, and the European Union as an origin.
COUNTRY_CODES = frozenset((*_ISO_3166_1.split(), "XK", "EU"))
_CONTENT = map_of(CONTENT, name="content")


def unknown_countries(content: object, field_name: Callable[[str], str] = str) -> list[Message]:
    """Return a warning for each code in a content that names no country.

    It is no error, because national lists have codes of their own. `field_name` renames a path of the payload.
    """
    unknown = _unknown_codes(content, parse_country, COUNTRY_CODES).items()
    return [Message("import.unknown_country", field=field_name(at[0]), code=code, n=len(at)) for code, at in unknown]


def unknown_currencies(content: object, field_name: Callable[[str], str] = str) -> list[Message]:
    """Return a warning for each code in a content that names no currency. It is no error, because it may be new."""
    unknown = _unknown_codes(content, parse_currency, CURRENCY_CODES).items()
    return [Message("import.unknown_currency", field=field_name(at[0]), code=code, n=len(at)) for code, at in unknown]


def _unknown_codes(content: object, parse: Callable[[str], object], known: Collection[str]) -> dict[str, list[str]]:
    """Return the paths of each unknown code, among the fields that `parse` reads."""
    paths: dict[str, list[str]] = {}
    for path, code in _codes(_CONTENT, parse, content, "content"):
        if code not in known:
            paths.setdefault(code, []).append(path)
    return paths


def _codes(kind: Type, parse: Callable[[str], object], value: object, path: str) -> Iterator[tuple[str, str]]:
    if kind.parse is parse and kind.fits(value):
        yield path, str(value)
    elif kind.element is not None and isinstance(value, list | tuple):
        for index, each in enumerate(value):
            yield from _codes(kind.element, parse, each, f"{path}[{index}]")
    elif kind.schema is not None and isinstance(value, dict):
        for field in kind.schema.fields:
            if field.name in value:
                yield from _codes(field.type, parse, value[field.name], f"{path}.{field.name}")
