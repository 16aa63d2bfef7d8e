"""Reports a run as the log of a shift: what happened, who decided, how it ended. For scenarios with titled stories."""

import datetime
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, cast

from comity._api.documents.certificates.translations import EVENTS, payload_details
from comity._nodes.demo.authoring.custom_stories import DEFAULT_REASONS
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.authoring.script import Script
from comity._nodes.demo.authoring.story import ScriptStep, Story
from comity._nodes.demo.delivery import StatementDelivery
from comity._nodes.demo.transition_coverage import DEADLINE_EVENT

# Frequent machine reports appear only in the timelines.
_LEFT_OUT = ("escort.position",)
_OTHERS = {
    "escort.position": "Position",
    "governance.propose": "Proposed",
    "governance.approve": "Approved",
    "governance.reject": "Rejected",
    "registry.describe": "Name changed",
    "registry.succeed": "Successor named",
    "registry.assign_post": "Post assigned",
    "phytosanitary.issue": "Plant health certificate issued",
    "phytosanitary.recognise": "Plant health certificate recognised",
    "phytosanitary.refuse": "Plant health certificate refused",
    "phytosanitary.use_up": "Plant health certificate used up",
}
Played = Mapping[str, Sequence[tuple[ScriptStep, StatementDelivery]]]


def shift_log(scenario: Scenario, script: Script, played: Played, movements: Sequence[Any]) -> Iterator[str]:
    """Return the shift log's lines, story by story. Times are UTC: block times, or signing times for rejections."""
    custody = {movement["mrn"]: movement["custody"] for movement in movements}
    for heading, stories in (
        ("Between the authorities", script.proposals),
        ("Who may sign", script.registrations),
        ("Papers", script.declarations),
        ("Trucks", script.crossings),
    ):
        all_titles = [(_title(scenario, story), story) for story in stories if played.get(story.subject)]
        titled = [(title, story) for title, story in all_titles if title]
        if titled:
            yield f"== {heading} =="
            yield ""
        for title, story in titled:
            yield f"{title} ({story.subject})"
            yield from _happened(story, played[story.subject])
            yield f"  ended: {_ending(story, custody.get(story.subject))}"
            yield ""


def _title(scenario: Scenario, story: Story) -> str:
    titles = {each.id: each.title for each in scenario.proposals}
    titles |= {each.participant: each.title for each in scenario.registrations}
    titles |= {each.ucr: each.title for each in scenario.declarations.values()}
    titles |= {each.mrn: each.title for each in scenario.crossings}
    return titles.get(story.subject, "")


def _happened(story: Story, played: Sequence[tuple[ScriptStep, StatementDelivery]]) -> Iterator[str]:
    """Format a story's statements, interleaved with the deadlines that expired."""
    for step in story.steps:
        if step.wait:
            yield f"  {'':8}  {DEADLINE_EVENT:<24} {step.wait.replace('_', ' ').capitalize()}: {step.where}"
        yield from (_line(pair) for pair in played if pair[0] is step and _is_logged(pair))


def _is_logged(pair: tuple[ScriptStep, StatementDelivery]) -> bool:
    step, delivery = pair
    return delivery.answered and (step.kind not in _LEFT_OUT or bool(step.remark))


def _line(pair: tuple[ScriptStep, StatementDelivery]) -> str:
    step, delivery = pair
    statement, receipt, no = delivery.statement, delivery.receipt, delivery.turned_away
    time_ms = statement.iat_s * 1000 if receipt is None else receipt.block_time_ms
    payload = {name: value for name, value in cast(Any, statement.payload).items() if name != "legal_basis"}
    parts = [*payload_details(payload), step.remark]
    details = "; ".join(part for part in parts if part and part not in DEFAULT_REASONS)
    if no is not None:
        details = f"REFUSED, {no.outcome.replace('_', ' ')}" + (f" ({details})" if details else "")
    about = "" if statement.sub == step.subject else f" {statement.sub}"
    return f"  {_time(time_ms)}  {statement.iss:<24} {_event(statement.kind)}{about}{': ' if details else ''}{details}"


def _event(kind: str) -> str:
    """Return an event's title, using the certificate's wording for declarations and movements."""
    return EVENTS.get(kind) or _OTHERS.get(kind) or kind.replace(".", ": ").replace("_", " ")


def _ending(story: Story, custody: Any) -> str:
    parts = [story.final_state.replace("_", " ")]
    if story.recognition:
        recognition = story.recognition.replace("_", " ")
        parts.append("not decided by the partner" if recognition == "none" else f"{recognition} by the partner")
    if custody is not None:
        parts.append(f"custody with {custody['authority']}, {custody['liable']} liable")
    return "; ".join(parts)


def _time(time_ms: int) -> str:
    return datetime.datetime.fromtimestamp(time_ms / 1000, datetime.UTC).strftime("%H:%M:%S")
