"""An unexpected warning of ours fails its test, and a dependency's new deprecation does not."""

import warnings

import pytest

from comity._api.client.usage_warnings import warn


def test_our_warnings_are_errors():
    with pytest.raises(UserWarning, match="a new warning"):
        warn("a new warning")


@pytest.mark.parametrize("category", [DeprecationWarning, FutureWarning, UserWarning])
def test_a_warning_of_a_dependency_is_only_shown_even_if_it_names_our_module(category):
    with warnings.catch_warnings(record=True) as shown:
        warnings.warn_explicit("this will be removed", category, "client.py", 1, module="comity.client")
    assert "this will be removed" in [str(each.message) for each in shown]
