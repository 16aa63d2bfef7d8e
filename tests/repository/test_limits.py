"""docs/contribute/bounds.md has every limit on outside input, and other pages agree with it."""

import re
from fnmatch import fnmatchcase

import pytest

from comity._api.documents.attachments.kinds import KINDS
from comity._api.gateway.routes.records.formats import IMPORT_MAX_BYTES
from tests.tools import limits, user_limits


def test_every_module_with_a_limit_is_on_the_page_or_known_to_be_internal():
    found = limits.find_limits()
    assert limits.unclassified(found) == [], "add them to SUBJECTS or INTERNAL in tests/tools/limits.py"
    assert [each for each in limits.patterns() if not any(fnmatchcase(module, each) for module in found)] == []


def test_a_limit_in_a_new_module_is_noticed(tmp_path):
    (tmp_path / "api").mkdir()
    (tmp_path / "api" / "scans.py").write_text("MAX_SCAN_BYTES: int = 1\nPAGES_MAX, WIDTH = 2, 3\nMAX_CACHED = 4\n")
    found = limits.find_limits(tmp_path)
    assert found == {"api.scans": ["MAX_SCAN_BYTES", "PAGES_MAX"]}
    assert limits.unclassified(found) == ["api.scans"]


@pytest.mark.parametrize(
    ("name", "generator"), [("contribute/bounds.md", limits), ("reference/limits.md", user_limits)]
)
def test_the_page_has_the_values_of_the_constants(name, generator, monkeypatch):
    page = (limits.ROOT / "docs" / name).read_text(encoding="utf-8")
    assert generator.render() == page, "run: make generate"
    assert re.search("(of a statement \\||`MAX_STATEMENT_BYTES`) 32 KiB", page)
    monkeypatch.setattr("comity._ledger.statement.MAX_STATEMENT_BYTES", 1000)
    assert " 1,000 bytes" in generator.render()


def test_the_documented_proxy_lets_the_largest_body_through():
    page = (limits.ROOT / "docs" / "guides/gateways.md").read_text(encoding="utf-8")
    allowed_bytes = int(re.search(r"client_max_body_size (\d+)m;", page)[1]) * 1024**2
    assert allowed_bytes >= max(IMPORT_MAX_BYTES, *(kind.max_bytes for kind in KINDS.values()))
