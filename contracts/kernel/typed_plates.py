"""Reads a plate as people type it. No contract depends on this, and `console/core/plates.js` has the same rules.

### Plates

Forms, commands and lists ignore case, spaces, dots and hyphens in a plate, and take Cyrillic letters for Latin ones
that look the same. Write the country first, as in `UZ/01123ABC`. You can omit the country from a plate with a Chinese
province (`新G·12345`), a Kazakh plate with its region (`640 TAR 18`), and a fleet number such as `BKT-0003`.

Some plates are almost certainly typing errors: a Chinese one without its province, a Chinese province with another
country's code, or a Chinese trailer without 挂. A form asks you to confirm such a plate, and a command needs
`--unusual-plate`. If a carrier requests a trip with such a plate, the connector leaves the request to an officer,
unless customs have already attested that vehicle.
"""

import re
import unicodedata

from comity._contracts.kernel.identifiers import IdentifierError, parse_container
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._ledger.parsing.codes import LOOK_ALIKES, normalise_code

_PROVINCE = "[京津冀晋蒙辽吉黑沪苏浙皖闽赣鲁豫鄂湘粤桂琼渝川贵云藏陕甘青宁新]"
# The serial number never has the letters I and O.
_CHINESE_PLATE = re.compile(f"{_PROVINCE}[A-Z][A-HJ-NP-Z0-9]{{4,5}}[A-HJ-NP-Z0-9挂港澳试超]")
_KAZAKH_PLATE = re.compile("[0-9]{2,3}[A-Z]{2,3}(0[1-9]|1[0-9]|20)")
_FLEET_NUMBER = re.compile("[A-Z]{3,}-[0-9]+")
_CONTAINER = re.compile("[A-Z]{3}[UJZR]-?[0-9]{5}")
# Before a space, most pairs of letters are a series and not a country, as in the Russian trailer AB 1234 56.
_NAMED = re.compile(r"(?:(FLEET|[A-Z]{2})\s*/|(CN|KG|KZ|MN|RU|TJ|UZ)\s)(.*)", re.DOTALL)
_SEPARATORS = re.compile("[-.·•‧∙⋅・]")
_CHINESE_CHARACTER = re.compile("[\u4e00-\u9fff]")


def _in_latin_capitals(text: str) -> str:
    return unicodedata.normalize("NFKC", text).strip().upper().translate(LOOK_ALIKES)


def _implied_country(plate: str) -> str:
    if re.match(_PROVINCE, plate):
        return "CN"
    if _KAZAKH_PLATE.fullmatch(_SEPARATORS.sub("", plate)):
        return "KZ"
    return "FLEET" if _FLEET_NUMBER.fullmatch(plate) else ""


def typed_vehicle(text: str, country: str = "") -> str:
    """Return a vehicle's id. `country` counts unless the text names one. Raises IdentifierError."""
    typed = _in_latin_capitals(text)
    if named := _NAMED.fullmatch(typed):
        country = named[1] or named[2]
        typed = named[3]
    plate = normalise_code(typed)
    country = country.upper() or _implied_country(plate)
    if not country:
        raise IdentifierError("vehicle", 1, "its country first, as in UZ/01123ABC, or fleet/", repr(text[:40]))
    vehicle = f"fleet/{plate}" if country == "FLEET" else f"{country}/{_SEPARATORS.sub('', plate)}"
    parse_any_vehicle(vehicle)
    return vehicle


def typed_equipment(text: str, country: str = "") -> str:
    """Return a container's number or a vehicle's id. Raises IdentifierError."""
    number = normalise_code(_in_latin_capitals(text))
    return normalise_identifier(parse_container, number) if _CONTAINER.match(number) else typed_vehicle(text, country)


def without_chinese(plate: str) -> str:
    """Return what somebody without a Chinese keyboard can type of a plate."""
    return _CHINESE_CHARACTER.sub("", plate)


def plate_spellings(vehicle: str) -> tuple[str, ...]:
    """Return the texts that name a whole vehicle: its id, its plate, and that without its Chinese characters."""
    plate = vehicle.partition("/")[2]
    return vehicle, plate, without_chinese(plate)


def plate_doubt(vehicle: str, field: str = "") -> str | None:
    """Return the code of the message that says why a plate is impossible. `field` may be `vehicle` or `trailer`."""
    country, _, plate = vehicle.partition("/")
    if country != "CN":
        return "plate.not_of_country" if _CHINESE_CHARACTER.search(plate) else None
    if not _CHINESE_PLATE.fullmatch(plate):
        return "plate.not_chinese"
    if field == "trailer" and plate[-1].isascii():
        return "plate.not_of_trailer"
    return "plate.of_trailer" if field == "vehicle" and plate.endswith("挂") else None
