"""The report's JSON writer agrees with the standard one."""

import json

from hypothesis import example, given, settings
from hypothesis import strategies as st

from comity._api.client.imports.report_json import json_bytes

KEYS = st.sampled_from(["documents", "elements", 'a"\n', "小麦"])
VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=5),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(KEYS, inner, max_size=3),
)


@settings(max_examples=100, derandomize=True, deadline=None)
@given(VALUES)
@example({"documents": [{"file": "name with a byte \udcff", "elements": [{}, []]}]})
def test_what_is_written_reads_back_the_same(value):
    assert json.loads(json_bytes(value)) == value
