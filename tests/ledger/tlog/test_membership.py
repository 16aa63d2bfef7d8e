"""Membership documents: what a change says, who must have signed it, and every way to cheat with one."""

import re
from collections.abc import Callable
from dataclasses import replace
from hashlib import sha256

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._ledger.algorithms import ES256, PrivateKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.tlog.membership import (
    HEADER,
    MAX_STEPS,
    MembershipChange,
    MembershipRegister,
    Role,
    Step,
    StepAction,
    add_step,
    ca_credential,
    parse_change,
)
from comity._ledger.tlog.note import COSIGNATURE_V1, ED25519, NoteSigner, VerifierKey, format_vkey
from comity._ledger.tlog.signed_changes import (
    check_signatures,
    sign_change,
    signed_change,
    signer_key,
    split_chain,
    split_change,
    verify_chain,
    verify_change,
)
from tests.ledger.tlog.membership_support import Two, refused, remove, vkey
from tests.support.ledger.loose_keys import spelled_loosely


@pytest.fixture(scope="module")
def two() -> Two:
    return Two()


def promote(name: str) -> Step:
    return Step(StepAction.PROMOTE, name)


def demote(name: str) -> Step:
    return Step(StepAction.DEMOTE, name)


def test_a_key_that_signs_changes_must_be_canonical(two: Two) -> None:
    key = two.registrars["kz-kgd"].public
    assert signer_key("kz-kgd/registrar", key.cose_key).public_key == key.material
    assert refused(lambda: signer_key("kz-kgd/registrar", spelled_loosely(key))) == "bad_key"


# --- what people read ------------------------------------------------------------------------------------------------


def test_a_change_is_human_readable_text(two: Two) -> None:
    change = two.register.change([two.add("kz-kgd-3"), Step(StepAction.REMOVE, "cn-gacc-2")])
    lines = change.text().split("\n")
    assert lines[0] == HEADER
    assert lines[1] == "origin comity.example/test"
    assert lines[2] == f"network {sha256(two.genesis.encode()).hexdigest()}"
    assert lines[3] == "number 1"
    assert lines[4] == f"present {two.register.digest.hex()}"
    assert lines[5].startswith("add kz-kgd-3 kz-kgd 10.0.0.3:7000 kz-kgd-3+")
    assert lines[6:] == ["remove cn-gacc-2", ""]


def test_both_signatures_make_a_change_valid_in_either_signing_order(two: Two) -> None:
    change = two.register.change([two.add("kz-kgd-3")])
    notes = {two.sign(change, "kz-kgd", "cn-gacc"), two.sign(change, "cn-gacc", "kz-kgd")}
    assert len(notes) == 1
    assert verify_change(two.genesis, notes.pop()) == change


def test_a_new_member_observes_then_votes_and_leaves_permanently(two: Two) -> None:
    first = two.register.after(two.register.change([two.add("kz-kgd-3")]))
    assert first.members["kz-kgd-3"].role is Role.OBSERVER
    second = first.after(first.change([promote("kz-kgd-3"), remove("kz-kgd-2")]))
    assert [each.name for each in second.of(Role.VOTER, "kz-kgd")] == ["kz-kgd-1", "kz-kgd-3"]
    third = second.after(second.change([demote("kz-kgd-3")]))
    assert third.members["kz-kgd-3"].role is Role.OBSERVER
    assert refused(lambda: third.change([two.add("kz-kgd-2")])) == "name_used"


def test_a_member_of_a_neutral_party_is_promoted_to_a_witness(two: Two) -> None:
    add = add_step("harbour-1", "harbour-trust", "10.0.0.9:7000", ca_credential(b"a certificate"))
    first = two.register.after(two.register.change([add]))
    second = first.after(first.change([promote("harbour-1")]))
    assert second.members["harbour-1"].role is Role.WITNESS
    assert second.of(Role.VOTER) == two.register.of(Role.VOTER)
    parsed = parse_change(two.register.change([add]).text())
    assert parsed.steps[0].member == add.member


def test_the_chain_of_changes_leads_from_genesis_to_the_present(two: Two) -> None:
    registers, notes = [two.register], []
    for steps in ([two.add("kz-kgd-3")], [promote("kz-kgd-3")], [remove("kz-kgd-1")]):
        change = registers[-1].change(steps)
        notes.append(two.sign(change))
        registers.append(registers[-1].after(change))
    file = b"".join(notes)
    assert split_chain(file) == notes
    assert [each.digest for each in verify_chain(two.genesis, split_chain(file))] == [each.digest for each in registers]
    assert split_chain(b"") == []
    with pytest.raises(Untrue, match="change 2"):
        verify_chain(two.genesis, [notes[0], notes[2]])


# --- who must sign ---------------------------------------------------------------------------------------------------


def test_one_signature_is_not_enough_and_the_missing_one_is_named(two: Two) -> None:
    change = two.register.change([two.add("kz-kgd-3")])
    for name, other in (("kz-kgd", "cn-gacc"), ("cn-gacc", "kz-kgd")):
        note = two.sign(change, name)
        assert check_signatures(two.genesis, *split_change(note)).missing == (other,)
        with pytest.raises(Untrue, match=f"signature_missing.*missing {other}"):
            verify_change(two.genesis, note)
    assert refused(lambda: verify_change(two.genesis, change.text().encode())) == "signature_missing"


def test_the_same_side_twice_is_not_both_sides(two: Two) -> None:
    note = two.sign(two.register.change([two.add("kz-kgd-3")]), "kz-kgd")
    assert refused(lambda: sign_change(note, two.registrars["kz-kgd"], two.genesis)) == "signed_already"
    line = note.rsplit(b"\n", 2)[1]
    assert refused(lambda: verify_change(two.genesis, note + line + b"\n")) == "signed_twice"


def test_the_signatures_of_two_sides_cannot_be_swapped(two: Two) -> None:
    note = two.sign(two.register.change([two.add("kz-kgd-3")]))
    *text, first, second, _ = note.split(b"\n")
    assert refused(lambda: verify_change(two.genesis, b"\n".join([*text, second, first, b""]))) == "wrong_order"
    name = first.split(b" ")[1]
    other = second.split(b" ")[1]
    crossed = [*text, first.replace(name, other), second.replace(other, name), b""]
    assert refused(lambda: verify_change(two.genesis, b"\n".join(crossed))) == "unknown_signer"


def test_an_unknown_key_cannot_sign(two: Two) -> None:
    change = two.register.change([two.add("kz-kgd-3")])
    stranger = Two()
    assert refused(lambda: sign_change(change.text().encode(), PrivateKey.generate(), two.genesis)) == "not_a_registrar"
    forged = sign_change(change.text().encode(), stranger.registrars["cn-gacc"], stranger.genesis)
    assert refused(lambda: verify_change(two.genesis, forged)) == "unknown_signer"


def test_a_registrar_key_that_is_not_ed25519_gives_a_clear_error() -> None:
    two = Two(alg=ES256)
    change = two.register.change([two.add("kz-kgd-3")])
    assert refused(lambda: two.sign(change)) == "registrar_key_unsuitable"


# --- what it is bound to ---------------------------------------------------------------------------------------------


def test_a_change_is_used_once(two: Two) -> None:
    change = two.register.change([two.add("kz-kgd-3")])
    after = two.register.after(change)
    assert refused(lambda: after.after(change)) == "out_of_turn"
    # Not even where the same members have the same roles again, and only the number tells.
    promoted = after.after(after.change([promote("kz-kgd-3")]))
    again = promoted.after(promoted.change([demote("kz-kgd-3")]))
    assert again.members == after.members
    assert refused(lambda: again.after(after.change([promote("kz-kgd-3")]))) == "out_of_turn"
    renumbered = replace(after.change([promote("kz-kgd-3")]), number=again.number + 1)
    assert refused(lambda: again.after(renumbered)) == "out_of_turn"


def test_a_change_of_another_network_is_refused_though_the_registrars_are_the_same(two: Two) -> None:
    genesis = replace(two.genesis, time_ms=2)
    change = MembershipRegister.of_genesis(genesis).change([two.add("kz-kgd-3")])
    assert refused(lambda: two.register.after(change)) == "other_network"
    assert refused(lambda: two.register.after(replace(change, origin="elsewhere"))) == "other_network"


@given(data=st.data())
@settings(max_examples=150, deadline=None)
def test_a_change_with_any_byte_altered_is_refused(two: Two, data: st.DataObject) -> None:
    change = two.register.change([Step(StepAction.DEMOTE, "kz-kgd-2")])
    note = two.sign(change)
    position = data.draw(st.integers(0, len(note) - 1))
    altered = bytearray(note)
    altered[position] ^= data.draw(st.integers(1, 255))
    refused(lambda: verify_change(two.genesis, bytes(altered)))


# --- what it may do --------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("steps", "code"),
    [
        (["remove kz-kgd-1", "remove kz-kgd-2"], "authority_without_voter"),
        (["demote cn-gacc-1", "remove cn-gacc-2"], "authority_without_voter"),
        (["remove kz-kgd-9"], "unknown_member"),
        (["promote kz-kgd-9"], "unknown_member"),
        (["promote kz-kgd-1"], "nothing_changes"),
        (["remove kz-kgd-1", "demote kz-kgd-1"], "bad_membership_change"),
        (["add kz-kgd-1 kz-kgd 10.0.0.9:1 {key:kz-kgd-1}"], "name_used"),
        (["add kz-kgd-3 kz-kgd 10.0.0.9:1 {key:kz-kgd-3}", "promote kz-kgd-3"], "bad_membership_change"),
        (["add a-1 kz-kgd h:1 {key:a-1}", "add a-2 kz-kgd h:1 {key:a-2}"], "address_used"),
        (["add a-1 kz-kgd h:1 {old:a-1}"], "key_used"),
        (["add a-1 nobody h:1 {key:a-1}"], "unknown_authority"),
        (["add a-1 kz-kgd h:1 ca:AAAA"], "not_neutral"),
        (["add a-1 neutral h:1 ca:AAAA", "add a-2 neutral h:2 ca:BBBB"], "other_ca"),
        (["add a-1 neutral h:1 ca:AAAA", "add a-2 another h:2 ca:AAAA"], "key_used"),
        (["add a-1 kz-kgd h:1 {key:a-2}"], "bad_membership_change"),
        (["add a-1 kz-kgd h:0 {key:a-1}"], "bad_membership_change"),
        (["add a-1 kz-kgd h:65536 {key:a-1}"], "bad_membership_change"),
        (["add a-1 kz-kgd {key:a-1}"], "bad_membership_change"),
        (["add A-1 kz-kgd h:1 {key:A-1}"], "bad_membership_change"),
        (["rename kz-kgd-1 kz-kgd-3"], "bad_membership_change"),
        (["remove kz-kgd-1 "], "bad_membership_change"),
        (["remove kz-kgd-1\r"], "bad_membership_change"),
        ([], "bad_membership_change"),
        ([f"remove a-{number}" for number in range(MAX_STEPS + 1)], "bad_membership_change"),
    ],
)
def test_forbidden_changes_are_refused(two: Two, steps: list[str], code: str) -> None:
    def fill(line: str) -> str:
        for kind, signer in (("key", NoteSigner.generate()), ("old", two.signers["kz-kgd-1"])):
            start = line.find("{" + kind + ":")
            if start >= 0:
                name = line[start + len(kind) + 2 : line.index("}", start)]
                return line[:start] + vkey(name, signer) + line[line.index("}", start) + 1 :]
        return line

    head = two.register.change([Step(StepAction.DEMOTE, "kz-kgd-1")]).text().rsplit("\n", 2)[0] + "\n"
    text = head + "".join(fill(line) + "\n" for line in steps)
    assert refused(lambda: two.register.after(parse_change(text))) == code


def test_a_key_that_left_does_not_come_back_under_another_name(two: Two) -> None:
    key = two.signers["kz-kgd-2"]
    after = two.register.after(two.register.change([Step(StepAction.REMOVE, "kz-kgd-2")]))
    assert refused(lambda: after.change([add_step("kz-kgd-9", "kz-kgd", "h:1", vkey("kz-kgd-9", key))])) == "key_used"


def _as_stored(two: Two, *steps: Step) -> bytes:
    """A change that an earlier release made of these steps, with both signatures."""
    register = two.register
    return two.sign(MembershipChange(register.origin, register.network, 1, register.digest, steps))


CERTIFICATE = b"kz-kgd"  # what the genesis record has the hash of


@pytest.mark.parametrize(
    ("kind", "said"),
    [
        ("leaves", "add kz-kgd-9: its key is the cosigner key of kz-kgd-2: generate a new one for it"),
        ("log key", "add kz-kgd-9: its key is the log key of cn-gacc: generate a new one"),
        ("registrar", "add kz-kgd-9: its key is a key that signs changes for kz-kgd: generate a new one"),
        ("trusted", "trust kz-kgd/deputy: its key is the cosigner key of kz-kgd-1: generate a new one"),
        ("ca", "add harbour-1: its CA is the CA of kz-kgd: generate a new one for it"),
    ],
)
def test_changes_of_earlier_releases_still_load_but_are_refused_as_new_changes(two: Two, kind: str, said: str) -> None:
    def comes(key: bytes) -> Step:
        return add_step("kz-kgd-9", "kz-kgd", "h:1", format_vkey(VerifierKey("kz-kgd-9", COSIGNATURE_V1, key)))

    cosigner = two.signers["kz-kgd-1"].public_key
    steps = {
        "leaves": [remove("kz-kgd-2"), comes(two.signers["kz-kgd-2"].public_key)],
        "log key": [comes(two.genesis.authorities[1].log_key)],
        "registrar": [comes(two.registrars["kz-kgd"].public.material)],
        "trusted": [
            two.add("kz-kgd-3"),
            Step(StepAction.TRUST, "kz-kgd", signer=VerifierKey("kz-kgd/deputy", ED25519, cosigner)),
        ],
        "ca": [add_step("harbour-1", "harbour-trust", "h:1", ca_credential(CERTIFICATE))],
    }[kind]
    note = _as_stored(two, *steps)
    assert verify_chain(two.genesis, [note])[-1].number == 1
    text = split_change(note)[0].text()
    signatures = {name: key.sign(text.encode()) for name, key in two.registrars.items()}
    for make in (lambda: two.register.change(steps), lambda: signed_change(two.genesis, [], text, signatures)):
        with pytest.raises(Untrue, match=re.escape(said)):
            make()


def test_a_validator_is_replaced_in_one_change_by_one_with_a_new_key(two: Two) -> None:
    after = two.register.after(two.register.change([remove("kz-kgd-2"), two.add("kz-kgd-9")]))
    assert "kz-kgd-9" in after.members


@pytest.mark.parametrize(
    "spoil",
    [
        lambda text: text.replace("number 1", "number 01"),
        lambda text: text.replace("number 1", "number -1"),
        lambda text: text.upper(),
        lambda text: text + "\n",
        lambda text: text.removesuffix("\n"),
        lambda text: text.replace("\n", "\r\n"),
        lambda text: text.replace("origin ", "origin  "),
        lambda text: text.replace("network ", "network 00"),
        lambda text: text.replace("present ", "present\t"),
        lambda text: "\n".join(sorted(text.split("\n"))),
        lambda text: text.replace(HEADER, "comity membership change v2"),
        lambda text: "",
    ],
)
def test_a_change_has_one_canonical_form(two: Two, spoil: Callable[[str], str]) -> None:
    text = two.register.change([Step(StepAction.DEMOTE, "kz-kgd-2")]).text()
    assert parse_change(text).text() == text
    with pytest.raises(Malformed):
        parse_change(spoil(text))


def test_a_note_that_is_not_a_change_is_refused(two: Two) -> None:
    assert refused(lambda: split_change(b"a text\n\n\xe2\x80\x94 a AAAAAAAA\n")) == "bad_membership_change"
    assert refused(lambda: split_change(b"\xff")) == "bad_membership_change"
    assert refused(lambda: split_change(b"x" * 40_000)) == "too_large"
    assert refused(lambda: split_chain(b"x")) == "bad_membership_change"
