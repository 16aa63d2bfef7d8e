"""Bounds what one record may add to a total, in a validator's lists, an archive's index and the tables alike."""

from collections.abc import Collection

from comity._contracts.kernel.identifiers import MAX_MASS_G
from comity._ledger.errors import Misuse

# Ten million tonnes. A sum overflows only after nearly a million such records, so one mistyped record cannot use up the
# room and leave the honest ones out.
MAX_SHARE = 10 * MAX_MASS_G


class ShareOutOfRange(Misuse):
    """A record's amount is too large for a total. The message never quotes the amount."""


def check_share(amounts: Collection[int]) -> None:
    if amounts and (min(amounts) < 0 or max(amounts) > MAX_SHARE):
        raise ShareOutOfRange(f"expected amounts from 0 to {MAX_SHARE:,} in a total: look for a mistyped number")
