"""The contract reference matches the contracts' tables."""

from pathlib import Path

from tests.tools.docgen.pages import text


def test_the_reference_in_docs_is_up_to_date() -> None:
    path = Path(__file__).parents[3] / "docs" / "reference/contracts.md"
    assert path.read_text(encoding="utf-8") == text(), (
        "write it again: python -m tests.tools.docgen.pages > docs/reference/contracts.md"
    )
