"""The part of a declaration's record that stores the mass carried by each movement."""

from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from comity._ledger.cbor import encode, head

# Encoded entries are cached, because all are written again whenever one movement loads or exits.
ENTRY_CACHE_SIZE = 4_096
_START, _START_WITH_BREACHES = head(4, 3), head(4, 4)
_encode_entry = lru_cache(ENTRY_CACHE_SIZE)(encode)


@dataclass(frozen=True, slots=True)
class ExportBalance:
    """The MRN and mass of each movement of a declaration, in transit and exited, oldest first."""

    under_way: tuple[tuple[str, int], ...] = ()
    gone: tuple[tuple[str, int], ...] = ()
    gone_earlier: tuple[int, int] = (0, 0)  # number of earlier movements, and their total mass
    # Movements that crossed in breach of the rules, and their total mass. It is used up, but never counts as exported.
    breached: tuple[int, int] = (0, 0)

    def encode(self) -> bytes:
        """Encode as CBOR. This runs once per block, however many movements changed it."""
        under_way, gone = self.under_way, self.gone
        entries = (
            head(4, len(under_way)),
            *map(_encode_entry, under_way),
            head(4, len(gone)),
            *map(_encode_entry, gone),
        )
        if self.breached[0]:
            totals = _encode_entry(self.gone_earlier), _encode_entry(self.breached)
            return b"".join((_START_WITH_BREACHES, *entries, *totals))
        return b"".join((_START, *entries, _encode_entry(self.gone_earlier)))

    def under_way_g(self) -> int:
        return sum(mass_g for _, mass_g in self.under_way)

    def gone_g(self) -> int:
        return self.gone_earlier[1] + sum(mass_g for _, mass_g in self.gone)


def consignment_of(fields: Any) -> ExportBalance:
    """Build an ExportBalance from its decoded CBOR fields."""
    under_way, gone, earlier, *breached = fields
    return ExportBalance(
        tuple((mrn, mass_g) for mrn, mass_g in under_way),
        tuple((mrn, mass_g) for mrn, mass_g in gone),
        (earlier[0], earlier[1]),
        (breached[0][0], breached[0][1]) if breached else (0, 0),
    )
