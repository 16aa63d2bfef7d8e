"""A changed file selects the tests that mirror it, and those that import it."""

import pytest

from tests.selection.changed import select_tests

TESTS = {
    "tests/api/test_a.py": "",
    "tests/api/gateway/test_b.py": "from comity._ledger.cbor import decode",
    "tests/api/gateway/holds/test_c.py": "from comity._ledger import (\n    cbor,\n    merkle,\n)",
    "tests/browser/test_d.py": "from tests.support.waiting import until",
    "tests/contracts/escort/rules/mass/test_e.py": "from comity._ledger.cbor_text import shown",
    "tests/docs/test_f.py": "",
    "tests/ledger/test_g.py": "",
    "tests/repository/test_h.py": "",
}


@pytest.mark.parametrize(
    ("changed", "selected"),
    [
        ("api/gateway/health.py", "b"),
        ("api/gateway/models/lanes.py", "b"),
        ("contracts/escort/rules/mass.py", "e"),
        ("ledger/cbor.py", "bcg"),
        ("api/console/screens/lanes.js", "d"),
        ("tests/api/test_a.py", "a"),
        ("tests/api/test_deleted.py", ""),
        ("tests/support/waiting.py", "d"),
        ("docs/guides/carrier.md", "f"),
        ("README.md", "f"),
        ("pyproject.toml", "h"),
    ],
)
def test_a_change_selects_its_tests(changed, selected):
    assert sorted(name.removesuffix(".py")[-1] for name in select_tests([changed], TESTS)) == [*selected]
