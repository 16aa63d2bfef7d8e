"""A whole record of each contract that has a typed view, made by the newest contracts."""

import time

from comity._contracts.catalogue import default_versions
from tests.support.contracts import corridor as c

AGENCY = "kz/agency/plant-health"
DOCUMENT = "phytosanitary/KZ/2026-004711"


def example_records():
    """Return the stored record of each contract that has a typed view."""
    ledger = c.MemoryLedger.of_corridor()
    for contract, version in default_versions().items():
        ledger.under(contract, version)
    today = time.gmtime(ledger.now_ms // 1000)
    numbers = {"accept": time.strftime("57301/%d%m%y/0000001", today), "recognise": f"9405{today.tm_year}1000000001"}
    for event, signer, payload in c.DECLARATION_STEPS:
        ledger.must(
            f"declaration.{event}", signer, c.UCR, payload | ({"number": numbers[event]} if event in numbers else {})
        )
    for _, event, signer, payload in c.ESCORT_STEPS[:4]:
        ledger.must(f"escort.{event}", signer, c.MRN, payload)
    goods = [{"hs": "1001", "description": "wheat"}]
    issued = {"number": "2026-004711", "partner": "cn-gacc", "ucr": c.UCR, "goods": goods, "mass_g": 33_000_000}
    agency = {"key": c.key_of(AGENCY).cose_key, "roles": ["agency"], "document_kinds": ["phytosanitary"]}
    ledger.must("registry.enrol", "kz-kgd/registrar", AGENCY, agency)
    ledger.send("document.issue", AGENCY, DOCUMENT, issued, key=c.key_of(AGENCY))
    subjects = {"escort": c.MRN, "declaration": c.UCR, "document": DOCUMENT, "registry": "kz/truck/t-001"}
    return {contract: ledger.state.records[f"{contract}/{subject}"] for contract, subject in subjects.items()}
