"""The entries of general tables that released contract versions accept. Never change them.

`NATIONAL_NUMBERS`, `ROLES`, `REASON_CODES` and the signature algorithms may grow, for importers, pages or a new
contract version. A released version that read them would then decide old statements differently, and a validator would
reject its own history. Each name here ends in the first version that used it; a version that needs more gets its own.
"""

from collections.abc import Callable, Mapping
from types import MappingProxyType

from comity._contracts.kernel.identifiers import parse_cn_number, parse_kz_number, parse_ucr
from comity._contracts.kernel.machine import AGENCY, ORIGINAL_ROLES
from comity._ledger.algorithms import EDDSA, ES256

# `declaration` 1 to 3.
NUMBER_FORMATS_1: Mapping[str, Callable[[str], object]] = MappingProxyType(
    {"CN": parse_cn_number, "KZ": parse_kz_number}
)
# `registry` 1 to 4 and `governance` 1 to 4.
KEY_ALGORITHMS_1 = (EDDSA, ES256)
# `registry` 4.
ROLES_4 = (*ORIGINAL_ROLES, AGENCY)
# `declaration` 3, `escort` 4, `document` 1 and `trip` 1.
REASON_CODES_1 = (
    "checked",
    "inspection",
    "seal_damaged",
    "quantity_differs",
    "goods_differ",
    "natural_change",
    "document_missing",
    "data_error",
    "equipment_fault",
    "vehicle_fault",
    "outage",
    "quota",
    "health",
    "trader_request",
    "legal_order",
    "other",
)


def parse_national_number_1(country: str, text: str) -> object:
    """Parse a declaration number issued by `country`. Countries without a format use that of a UCR."""
    return NUMBER_FORMATS_1.get(country, parse_ucr)(text)
