"""Only the exact forms count as an alarm's finding, or as the record of a lifted hold."""

import pytest

from comity._contracts.escort import alarms
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.harnesses.memory_post import KZ, MemoryPost


@pytest.mark.parametrize(("kind", "seen"), [("seal", "alarm of portal"), ("reported", 7), ("reported", "a dent")])
def test_another_finding_is_no_alarm(kind, seen):
    assert alarms.alarm_state_of("reported", "alarm of portal", None) is not None
    assert alarms.alarm_state_of(kind, seen, None) is None


@pytest.mark.parametrize(("signer", "lifter"), [(KZ, "kz-kgd/nobody"), ("kz-kgd/nobody", KZ)])
def test_a_lift_needs_an_enrolled_signer_and_lifter(signer, lifter):
    assert not alarms.may_record_lift(WorkingSet(MemoryPost().state), signer, lifter)
