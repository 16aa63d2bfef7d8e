"""Marks that say under which versions of `escort` a test runs."""

import pytest

from tests.support.contracts.today import NEWEST_ESCORT

# Marks a test of a rule that version 5 replaces.
only_version_4 = pytest.mark.parametrize("escort", [4])
# The same for a rule that version 6 replaces, in a test of version 4 and in one of version 5.
before_version_6 = pytest.mark.parametrize("escort", [4, 5])
only_version_5 = pytest.mark.parametrize("escort", [5])
# Marks a long series of random days. The replay corpus has such days under every released version.
only_newest_version = pytest.mark.parametrize("escort", [NEWEST_ESCORT])


def before_version_7(first):
    """Mark a test of a rule that applies from this version, and that version 7 replaces."""
    return pytest.mark.parametrize("escort", sorted({first, 6}))
