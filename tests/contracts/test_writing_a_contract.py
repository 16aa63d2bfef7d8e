"""The contract tutorial: its code is the shipped file, and its quotations match their sources."""

import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs" / "contribute/writing-a-contract.md").read_text()


def _lines(text: str) -> list[str]:
    return [line for line in text.splitlines() if line.strip()]


def test_the_code_of_the_page_is_the_complete_shipped_file_in_order() -> None:
    blocks = re.findall(r"```python\n(.*?)```", PAGE, re.DOTALL)
    shipped = (ROOT / "contracts" / "examples" / "phytosanitary" / "v1.py").read_text()
    assert _lines("\n".join(blocks)) == _lines(shipped)
    assert all(block.strip("\n") in shipped for block in blocks), "blank lines inside a block are the file's too"


def test_quotations_on_the_page_match_their_source_files() -> None:
    quoted = re.findall(r"```text\n(.*?)```", PAGE, re.DOTALL)
    sources = [(ROOT / "contracts" / name).read_text() for name in ("kernel/outcome.py", "catalogue.py")]
    assert len(quoted) == 2
    for text, source in zip(quoted, sources, strict=True):
        assert text in source


def test_a_new_contract_gets_queue_search_and_view_with_no_other_file_changed(tmp_path: Path) -> None:
    command = [sys.executable, "-m", "tests.contracts.new_contract_scenario", str(tmp_path)]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
