"""The demo's sample WCO document is ready to sign, and the report accounts for every value."""

from comity._api.documents.formats.importing import ImportOptions
from comity._nodes.demo.checks.formats import SHIPPED_COUNTRY, SHIPPED_DOCUMENT
from tests.support.formats.wco import import_wco


def test_the_sample_document_is_ready_and_every_value_is_accounted_for() -> None:
    imported = import_wco(SHIPPED_DOCUMENT.read_bytes(), ImportOptions(home="kz-kgd", partner="cn-gacc"))
    assert imported.ready, imported.problems
    assert imported.payload["content"]["origin"] == SHIPPED_COUNTRY
    assert sum(imported.counts.values()) == len(imported.values) > 30
    assert imported.counts["fault"] == 0
    assert all(leaf.to or leaf.why for leaf in imported.values)
