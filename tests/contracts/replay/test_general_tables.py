"""A general table may grow without changing what a released version accepts."""

from tests.contracts.replay.planted_changes import Change, in_changed_process

EXTENSIONS = [
    # Any text becomes a number.
    Change("kernel/identifiers.py", '"KZ": parse_kz_number}', '"KZ": str, "UZ": str}'),
    Change("kernel/machine.py", "\nROLES = (", '\nROLES = ("broker", '),
    Change("kernel/reasons.py", '"checked": ', '"weather": "the weather", "checked": '),
    # A new algorithm: the code of ES256 under another id.
    Change(
        "../ledger/algorithms/__init__.py",
        "\ndef supported(",
        """
import types
_other = types.ModuleType("other")
exec(open(es256.__file__).read().replace("ALG = -7", "ALG = -47"), vars(_other))
_MODULES = {-47: _other, EDDSA: eddsa}
def supported(""",
    ),
]
PROBE = """
from comity._contracts.kernel import identifiers
from comity._contracts.kernel import machine
from comity._contracts.kernel import reasons
from comity._ledger import algorithms
from tests.support.contracts import corridor as c

assert "UZ" in identifiers.NATIONAL_NUMBERS and "broker" in machine.ROLES and "weather" in reasons.REASON_CODES
print(planted.frozen_difference() or "frozen")
key = algorithms.PrivateKey.generate(-47).public.cose_key
for version in (1, 2, 3):
    ledger = c.to_declaration(c.MemoryLedger.of_corridor().under("declaration", version), "register")
    for number in ("26.001.7", "NOT-KAZAKH"):
        print(ledger.send("declaration.accept", "kz-kgd/system", c.UCR, {"number": number}).fact)
for version in (1, 2, 3, 4):
    ledger = c.MemoryLedger.of_corridor().under("registry", version)
    print(ledger.send("registry.enrol", "kz-kgd/registrar", "kz/new", {"key": key, "roles": ["carrier"]}).fact)
"""


def test_more_countries_roles_reasons_and_algorithms_change_no_released_version():
    assert in_changed_process(EXTENSIONS, PROBE).splitlines() == [
        "frozen",
        *["declaration_number_invalid"] * 6,
        *["key_malformed"] * 4,
    ]
