"""Guards of the registry, each by itself."""

from dataclasses import replace
from types import SimpleNamespace

from comity._contracts.kernel.machine import AGENCY
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant
from comity._contracts.registry.rules.main_registrar import authority_matches_registrar, subject_is_main_registrar
from comity._contracts.registry.rules.participants import kinds_are_known_and_for_an_agency
from comity._contracts.registry.succession import acts_for
from comity._contracts.registry.terminal_steps import Standing, is_customs_lane, standing_of
from tests.support.contracts.customs import lane
from tests.support.harnesses.memory_post import CN_REGISTRAR, GATE, KZ, KZ_REGISTRAR, MemoryPost


def context_of(subject, **payload):
    working = WorkingSet(MemoryPost().state)
    return SimpleNamespace(
        working=working,
        issuer=load_participant(working, KZ_REGISTRAR),
        record=load_participant(working, subject),
        payload=payload,
    )


def test_a_registrar_cannot_name_the_other_authority_for_an_envelope_key():
    assert (
        authority_matches_registrar(context_of(CN_REGISTRAR, authority="cn-gacc"))
        is Outcome.ENVELOPE_KEY_NOT_OF_AUTHORITY
    )


def test_an_emergency_is_declared_only_on_the_record_of_the_main_registrar():
    assert subject_is_main_registrar(context_of(KZ_REGISTRAR)) is None
    assert subject_is_main_registrar(context_of(KZ)) is Outcome.REGISTRY_TRANSITION_NOT_ALLOWED


def test_an_agency_gets_only_kinds_that_the_authorities_have_agreed():
    context = context_of("kz/agency/new", roles=[AGENCY], document_kinds=["unheard_of"])
    assert kinds_are_known_and_for_an_agency(context) is Outcome.AGENCY_KINDS_NOT_ALLOWED


def test_a_suspended_key_is_not_usable():
    (key,) = context_of(KZ).record.keys
    assert key.usable(key.valid_from_ms)
    assert not replace(key, state="suspended").usable(key.valid_from_ms)


def test_a_reading_without_a_participant_is_not_taken_for_a_yards():
    assert standing_of(context_of(KZ).working, "") is Standing.CUSTOMS


def test_only_a_terminal_with_a_customs_step_or_without_any_restriction_is_a_customs_lane():
    post = MemoryPost()
    senders = (lane(post, "kz/scanner", "control"), GATE, lane(post, "kz/yard", "load", "seal"), KZ, "kz/nobody")

    def customs_lanes():
        return [each for each in senders if is_customs_lane(WorkingSet(post.state), each)]

    assert customs_lanes() == ["kz/scanner", GATE]
    post.do("registry.require_steps", KZ_REGISTRAR, KZ_REGISTRAR, {"reason": "all are named"})
    assert customs_lanes() == ["kz/scanner"]


def test_a_participant_without_a_successor_has_nobody_to_act_for_it():
    assert not acts_for(context_of(KZ).working, "", KZ)
