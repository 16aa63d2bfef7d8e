"""Certificate numbers, participants and payloads for tests of the phytosanitary contract."""

from typing import Any

from tests.support.contracts import corridor as c

NUMBER, OTHER = "KZ/2026-004711", "KZ/2026-004712"
KZ, CN = "kz-kgd/system", "cn-gacc/officer"
REASON = {"reason": "because"}
DAY_S = 86_400


def _payload(ledger: c.MemoryLedger, ucr: str = c.UCR) -> dict[str, Any]:
    return {
        "ucr": ucr,
        "ephyto_sha256": bytes(range(32)),
        "plants": [{"name": "Triticum aestivum", "mass_g": 24_000_000}],
        "valid_until_ms": ledger.now_ms + 30 * DAY_S * 1000,
    }
