"""A validator refuses a national key without its library, which not every machine has."""

import pytest

from comity._ledger.algorithms import gost3410, sm2


def skip_without_library(*algorithms):
    for name in algorithms:
        if remedy := {"sm2": sm2, "gost": gost3410}[name].missing_library():
            pytest.skip(f"{name}: {remedy}")


def hide_libraries(monkeypatch):
    monkeypatch.setattr(sm2, "_load_gmssl", lambda: None)
    monkeypatch.setattr(gost3410, "_load_botan", lambda: None)
