"""Scenario timing without delays, for tests of the demo."""

from comity._nodes.demo.authoring.scenario import ScenarioTiming

AT_ONCE = ScenarioTiming(departure_interval_ms=0, position_interval_ms=0)
