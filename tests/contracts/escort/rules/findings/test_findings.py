"""A finding is stored so that every reader understands it, and none is dropped that somebody must still answer."""

from dataclasses import replace

import pytest

from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.rules.draft import is_late
from comity._contracts.escort.rules.findings import MAX_FINDINGS_KEPT, open_finding
from comity._contracts.escort.rules.room import trim_lists
from comity._contracts.escort.rules.terminals import terminal_is_enrolled_for_it
from comity._contracts.escort.timeline import MAX_KEPT_TEXT_BYTES
from tests.contracts.escort.rules.drafts_support import (
    YARD,
    context_of,
    draft_of,
    passage,
)
from tests.contracts.verdict.records_support import (
    finding,
    movement,
)


def test_a_count_is_stored_as_text_and_a_long_text_is_shortened():
    draft = draft_of(movement("started"))
    open_finding(draft, FindingKind.SEAL_COUNT, expected=2, seen=1)
    open_finding(draft, FindingKind.REPORTED, seen="x" * 1000)
    count, report = draft.timeline.findings
    assert (count.expected, count.seen) == ("2", "1")
    assert len(report.seen.encode()) <= MAX_KEPT_TEXT_BYTES


@pytest.mark.parametrize("version", [10, 11])
def test_a_full_list_drops_the_oldest_finding_that_is_settled(version):
    findings = (finding(verdict=""), *(finding(number=number) for number in range(2, MAX_FINDINGS_KEPT + 1)))
    draft = draft_of(movement("started", findings=findings, awaiting_second=(2,)), version=version)
    open_finding(draft, FindingKind.REPORTED, seen="a hole")
    trim_lists(draft)
    assert [each.number for each in draft.timeline.findings[:3]] == [1, 2, 4]


def test_the_report_of_an_offline_lane_is_late_however_soon_it_arrives():
    assert is_late(context_of(movement(), **passage("offer", opened=True)))
    assert not is_late(context_of(movement(), **passage("offer")))


@pytest.mark.parametrize(
    ("roles", "is_refused"),
    [(("terminal",), True), (("terminal", "customs.officer"), False), (("customs.system",), False)],
)
def test_only_a_mere_terminal_is_kept_to_its_steps(roles, is_refused):
    context = context_of(movement("at_border"), "offer", YARD)
    refusal = terminal_is_enrolled_for_it(replace(context, issuer=replace(context.issuer, roles=roles)))
    assert (refusal is not None) is is_refused
