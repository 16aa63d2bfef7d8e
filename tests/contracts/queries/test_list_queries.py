"""A list's query has its facets in the order of the stored keys, however the caller names them."""

import pytest

from comity._contracts.queries.figures.trade import BILATERAL
from comity._contracts.queries.lists import DECLARATIONS, list_query, trade_query


def test_named_facets_take_their_stored_places():
    query = list_query(DECLARATIONS, status=["lodged", "accepted"], partner="", home=None, viewer="kz/agro")
    assert query.facets == (("kz/agro",), (), ("",), ("lodged", "accepted"), ())


@pytest.mark.parametrize("facets", [{}, {"viewer": ()}, {"viewer": "kz/agro", "state": "lodged"}])
def test_a_mistake_does_not_widen_a_query(facets):
    with pytest.raises(TypeError, match="list declarations: expected"):
        list_query(DECLARATIONS, **facets)


@pytest.mark.parametrize(
    ("post", "recognised", "with_imports", "marks"),
    [
        ("", None, False, ("recognised", "")),
        ("", False, False, ("",)),
        ("KZBAH", None, False, ("recognised", "")),
        ("", None, True, ()),
        ("", True, True, ("recognised",)),
    ],
)
def test_the_importers_headings_are_listed_only_on_request(post, recognised, with_imports, marks):
    query = trade_query(post=post, flow=BILATERAL, recognised=recognised, with_imports=with_imports)
    assert query.name == "shares"
    assert query.facets[-1] == marks
