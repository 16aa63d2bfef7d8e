"""A release with the goods on board that no longer stands does not excuse the mass at the weigh-out."""

from unittest.mock import Mock

import pytest

from comity._contracts.escort.rules import readings


@pytest.mark.parametrize("is_void", [True, False])
def test_only_a_release_that_stands_spares_the_comparison(monkeypatch, is_void):
    monkeypatch.setattr(readings, "differs_from", Mock(return_value=None))
    draft = Mock(payload={"mass_g": 45, "tare_g": 15}, passage={"step": readings.WEIGH_OUT}, happened_ms=0)
    draft.timeline = Mock(steps=[Mock(what=readings.StepKind.RELEASED_LOADED, void=is_void)], findings=())
    draft.additions.clearances = ()
    draft.record.since_ms = 0
    draft.extension.tare_g = 15
    draft.parameters.empty_tolerance_g = 0
    readings._compare_after_discharge(draft)
    assert readings.differs_from.called == is_void
