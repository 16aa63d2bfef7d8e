"""Fills in the sample of an R.055 as a Kazakh broker would, without Comity's draft."""

import datetime
import uuid
from collections.abc import Mapping
from importlib.resources import files
from typing import Final

HOME_USE: Final = "40"
WAREHOUSE: Final = "70"
DESTRUCTION: Final = "93"
RE_EXPORT: Final = "31"

_SAMPLES: Final = files("comity._nodes.demo") / "scenarios" / "farm-goods"
_USD_PER_KG: Final = 2


def brokers_file(
    number: str,
    masses_kg: Mapping[str, int],
    procedure: str = HOME_USE,
    *,
    previous: str = "00",
    cites: str = "",
    plate: str = "",
    re_exported_to: str = "",
) -> bytes:
    """`masses_kg` is by tariff code, and `cites` is China's customs number."""
    office, day, serial = number.split("/")
    item = (_SAMPLES / "import-r055-item.xml").read_text(encoding="utf-8")
    shared = {"procedure": procedure, "previous": previous, "cites": cites}
    items = (item.format(code=code, mass_kg=kg, value_usd=kg * _USD_PER_KG, **shared) for code, kg in masses_kg.items())
    whole = (_SAMPLES / "import-r055.xml").read_text(encoding="utf-8")
    return whole.format(
        file_id=uuid.uuid5(uuid.NAMESPACE_OID, number),
        office=office,
        date=datetime.date(2000 + int(day[4:]), int(day[2:4]), int(day[:2])),
        serial=serial,
        kind="ЭК" if procedure == RE_EXPORT else "ИМ",
        procedure=procedure,
        dispatch="KZ" if procedure == RE_EXPORT else "CN",
        destination=re_exported_to if procedure == RE_EXPORT else "KZ",
        plate=plate,
        items="".join(items),
    ).encode()
