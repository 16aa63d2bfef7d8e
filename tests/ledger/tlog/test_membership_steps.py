"""The form of each step of a membership change, and the rules for neutral parties and used keys."""

from dataclasses import replace

import pytest

from comity._ledger.tlog import membership, signed_changes
from comity._ledger.tlog.membership import (
    MAX_ADDRESS_CHARS,
    MAX_CERTIFICATE_BYTES,
    MAX_CHANGE_BYTES,
    Step,
    StepAction,
    add_step,
    appoint_step,
    ca_credential,
    parse_change,
    parse_step,
)
from comity._ledger.tlog.note import ED25519, NoteSigner, format_vkey
from tests.ledger.tlog.membership_support import Two, refused, remove, vkey

TWO = Two()
KEY = NoteSigner(bytes(32))
COSIGNER = vkey("new", KEY)
SIGNER = format_vkey(KEY.verifier("new", ED25519))
CA = ca_credential(b"a certificate")
MALFORMED_STEPS = {
    "a party in capitals": f"add new KZ h:1 {COSIGNER}",
    "a long address": f"add new kz-kgd {'h' * MAX_ADDRESS_CHARS}:1 {COSIGNER}",
    "the key of another name": f"add other kz-kgd h:1 {COSIGNER}",
    "a key that does not cosign": f"add new kz-kgd h:1 {SIGNER}",
    "an empty CA": "add new notary h:1 ca:",
    "a large CA": f"add new notary h:1 {ca_credential(bytes(MAX_CERTIFICATE_BYTES + 1))}",
    "no signing key": "trust kz-kgd",
    "an authority in capitals": f"trust KZ {SIGNER}",
}


def after(*steps):
    """Return the membership after a change for each step."""
    register = TWO.register
    for step in steps:
        register = register.after(register.change([step]))
    return register


def neutral(number):
    return add_step(f"notary-{number}", "notary", f"h:{number}", CA)


@pytest.mark.parametrize("case", MALFORMED_STEPS)
def test_a_step_with_one_malformed_item_is_refused(case):
    assert refused(lambda: parse_step(MALFORMED_STEPS[case])) == "bad_membership_change"


def test_a_line_without_its_value_is_refused():
    text = TWO.register.change([remove("kz-kgd-2")]).text().replace("number 1", "number")
    assert refused(lambda: parse_change(text)) == "bad_membership_change"


def test_oversized_changes_are_refused_before_they_are_read(monkeypatch):
    monkeypatch.setattr(signed_changes, "MAX_CHAIN_BYTES", MAX_CHANGE_BYTES)
    text = "\n" * (MAX_CHANGE_BYTES + 1)
    assert refused(lambda: parse_change(text)) == "too_large"
    assert refused(lambda: signed_changes.split_change(text.encode())) == "too_large"
    assert refused(lambda: signed_changes.split_chain(text.encode())) == "too_large"


def test_present_and_former_members_are_limited(monkeypatch):
    monkeypatch.setattr(membership, "MAX_MEMBERS", 5)
    monkeypatch.setattr(membership, "MAX_RETIRED", 1)
    full = after(remove("kz-kgd-2"), neutral(1), neutral(2))
    assert refused(lambda: full.change([neutral(3)])) == "too_many_members"
    assert refused(lambda: full.change([remove("cn-gacc-2")])) == "too_many_members"


def test_a_validator_can_join_after_a_neutral_member_has_left():
    assert "kz-kgd-3" in after(neutral(1), remove("notary-1"), TWO.add("kz-kgd-3")).members


def test_the_key_of_a_removed_validator_does_not_return_under_a_new_name():
    returning = add_step("new", "kz-kgd", "h:1", vkey("new", TWO.signers["kz-kgd-2"]))
    assert refused(lambda: after(remove("kz-kgd-2"), returning)) == "key_used"


def test_an_observer_cannot_be_demoted():
    assert refused(lambda: after(neutral(1), Step(StepAction.DEMOTE, "notary-1"))) == "nothing_changes"


def test_a_cosigner_key_that_an_earlier_release_let_sign_changes_can_be_distrusted():
    shared = TWO.signers["kz-kgd-1"].verifier("kz-kgd/deputy", ED25519)
    stored = replace(TWO.register.change([neutral(1)]), steps=(Step(StepAction.TRUST, "kz-kgd", signer=shared),))
    register = TWO.register.after(stored)
    change = register.change([Step(StepAction.DISTRUST, "kz-kgd", signer=shared)])
    assert register.after(change).signers == TWO.register.signers


def test_a_recovery_may_lose_a_neutral_member_but_appoints_none():
    register = after(neutral(1))
    lost = [Step(StepAction.LOST, name) for name in ("kz-kgd-1", "kz-kgd-2", "notary-1")]
    assert "notary-1" in register.after(register.change([*lost, appoint_step(TWO.add("kz-kgd-3"))])).retired
    assert refused(lambda: appoint_step(neutral(2))) == "bad_vkey"


def test_a_removed_voter_does_not_count_as_lost():
    steps = [Step(StepAction.LOST, "kz-kgd-1"), remove("kz-kgd-2"), appoint_step(TWO.add("kz-kgd-3"))]
    assert refused(lambda: TWO.register.change(steps)) == "nothing_lost"
