"""Helpers that `test_stage` shares with other tests."""

from __future__ import annotations

from comity.nodes.demo.authoring.scenario import Pace

AT_ONCE = Pace(departure_interval_ms=0, position_interval_ms=0)
