"""Texts from the ledger, the gateway and the gates are translated into the user's language."""

import re
from types import SimpleNamespace
from typing import Any

import pytest

from comity._api.bridge.alerts import HALT_REASONS
from comity._api.bridge.health import DEVICE_FAULT, DEVICE_SILENT, SESSION_LOST
from comity._api.bridge.lane.core.readings import LaneReadings
from comity._api.protocol.problems import PROBLEMS
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.escort.history.v1_2 import guards
from comity._contracts.escort.history.v3 import guards as guards_3
from comity._contracts.escort.incidents import ABORTED, INCIDENTS
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import REASON_CODES
from tests.support.browser.console import LANGUAGES

OTHERS = LANGUAGES[1:]
# What only a program can do wrong, and what the console never asks for: the gateway's own words are enough there.
OF_PROGRAMS = {
    "bad_request", "bad_event_position", "bad_tile_path", "bad_document", "unsupported_media_type",
    "method_not_allowed", "too_many", "no_decision_yet", "not_further_cosigned", "malformed_statement",
    "malformed_cbor", "non_canonical_cbor", "empty_body", "wrong_tag", "unknown_algorithm", "bad_header",
    "bad_content_type", "unprotected_not_empty", "bad_payload", "unsupported_cbor", "bad_kid", "bad_claims",
    "bad_signature_spelling", "untrue_statement", "bad_signature", "rejected", "unknown_kind", "payload_refused",
    "token_missing", "token_malformed", "token_too_long", "token_wrong_audience", "bad_attachment",
    "attachment_differs", "envelope_of_other_subject", "envelope_not_sealed_to_all", "not_yours_to_send",
    "attachments_full", "bad_erasure", "bad_hold", "holds_differ", "change_refused",
    "document_missing", "range_not_satisfiable",
}  # fmt: skip


def english(said: str) -> list[str]:
    """Words that nobody has translated: not the numbers of seals, plates and participants."""
    return re.findall(r"(?<![\w./-])[A-Za-z]?[a-z]{2,}(?![\w./-])", said)


def _context(seals: list[dict[str, str]], mass_g: int, before_g: int | None, *, empty: bool = False) -> Any:
    offer = None if before_g is None else SimpleNamespace(mass_g=before_g)
    more = SimpleNamespace(empty=empty, tare_g=None)
    record = SimpleNamespace(seals_in_force=lambda: ("HS1", "HS2"), offer=offer, loaded_mass_g=before_g, extension=more)
    parameters = SimpleNamespace(mass_within_tolerance=lambda one, other: one == other)
    return SimpleNamespace(record=record, payload={"seals": seals, "mass_g": mass_g}, parameters=parameters)


def _differences(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """Each that a version of the contract can spell."""
    monkeypatch.setattr(guards_3, "exceeds_declared_mass", lambda *_: True)
    read = [{"id": seal, "state": state} for seal, state in (("HS1", "broken"), ("HS1", "missing"), ("HS9", "intact"))]
    found = {*guards_3.differences(_context(read, 33_000_000, 33_400_000))}
    found |= {*guards_3.differences(_context(read, 33_400_000, None, empty=True))}
    found |= {*guards.differences(_context(read, 33_800_000, 33_400_000))}
    return found


def test_a_dispute_is_translated_into_every_language(call: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    found = sorted(_differences(monkeypatch))
    assert len(found) >= 8
    told = [call([[each, "screens/movement/describe", "differenceText", text] for text in found]) for each in LANGUAGES]
    assert {"Seal HS2: Not read", "Mass is 400\u00a0kg more"} <= set(told[0])
    for said in told[1:]:
        assert all(said)
        assert [text for text in said if english(text)] == []


def test_the_ledgers_own_reasons_are_translated_into_every_language(call: Any) -> None:
    shown = [each.deadlines for (name, _), each in CONTRACTS.items() if name in ("escort", "declaration")]
    rules = [rule for each in shown if each for rule in each.rules.values()]
    reasons = {rule.reason for rule in rules}
    reasons |= {each.meaning for each in INCIDENTS.values() if each.consequence == ABORTED}
    assert len(reasons) >= 5
    texts = [*sorted(reasons), *REASON_CODES]
    calls = [[language, "core/reasons", "reasonText", each] for language in OTHERS for each in texts]
    assert [said for said in call(calls) if english(said)] == []
    written = ["Goods are wet", "Goods: wet", "health: see: file 7"]
    read = call([["ru", "core/reasons", "reasonText", each] for each in written])
    assert read == [*written[:2], "Риск для людей, животных или растений: see: file 7"]


def test_every_user_facing_problem_is_translated_into_every_language(call: Any) -> None:
    outcomes = {each.name.lower() for each in Outcome}
    met = sorted(set(PROBLEMS) - OF_PROGRAMS - outcomes)
    assert set(PROBLEMS) >= OF_PROGRAMS
    calls = [[each, "core/terms", "errorText", {"code": code, "message": ""}] for each in OTHERS for code in met]
    told = dict(zip([(each, code) for each in OTHERS for code in met], call(calls), strict=True))
    assert {place: said for place, said in told.items() if english(said)} == {}
    why = {"code": "may_not_pass", "message": "movement 26KZ is held"}
    (said,) = call([["ru", "core/terms", "errorText", why]])
    assert said.endswith("(movement 26KZ is held)")


def test_gate_messages_are_translated_into_every_language(call: Any) -> None:
    seen = LaneReadings(
        vehicle="KZ/123ABC02",
        containers=("CSQU3054383",),
        seals={"HS1": "intact", "HS2": "broken"},
        mass_g=33_400_000,
        photo_sha256=b"1" * 32,
    )
    parts = [*seen.there(), "seal HS0000184", "container CSQU3054383", "seals", "vehicle", "pass"]
    calls = [[each, "screens/queue/gates", "readingText", text] for each in OTHERS for text in parts]
    reasons = [*HALT_REASONS, DEVICE_FAULT, DEVICE_SILENT, SESSION_LOST]
    calls += [[each, "core/i18n", "word", "gate.why", why] for each in OTHERS for why in reasons]
    about = ["held", "at_border", "mass_out_of_tolerance", "seal_readings_differ", "mass, seal_broken"]
    about.append("the proof of the movement is invalid")
    calls += [[each, "screens/queue/gates", "detailText", text] for each in OTHERS for text in about]
    assert [said for said in call(calls) if english(said)] == []
    assert call([["ru", "screens/queue/gates", "readingText", "mass 33.40 t"]]) == ["масса 33\u00a0400\u00a0кг"]
