"""Settings that every test shares."""

from __future__ import annotations

import os

from hypothesis import HealthCheck, settings

pytest_plugins = ["tests.policy"]

# Shared machines stall for seconds: a deadline per example would test the machine, not the code.
# Examples are seeded, so that a run can be repeated. `make soak` searches with fresh ones.
settings.register_profile(
    "default", max_examples=60, deadline=None, suppress_health_check=[HealthCheck.too_slow], derandomize=True
)
settings.register_profile("soak", parent=settings.get_profile("default"), max_examples=2000, derandomize=False)
settings.load_profile(os.environ.get("COMITY_HYPOTHESIS_PROFILE", "default"))
