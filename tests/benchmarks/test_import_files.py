"""The files of the import benchmark import, so that it keeps measuring the real thing."""

import pytest

from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile
from tests.benchmarks.importing import FORMATS, PARTIES


@pytest.mark.parametrize("name", FORMATS)
def test_a_benchmark_file_is_ready(name):
    overrides = dict(each.split("=") for each in PARTIES) if name in ("xlsx", "csv") else {}
    result = import_file(InputFile(FORMATS[name](5)), ImportOptions(home="a", partner="b", overrides=overrides))
    assert (result.problems, len(result.payload["content"]["goods"])) == ((), 5)
