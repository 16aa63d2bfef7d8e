"""The single rules of key histories, trust files and their periods, each on a ledger of a few entries."""

from dataclasses import replace

import pytest

from comity._ledger.algorithms import ES256, PrivateKey
from comity._ledger.errors import Malformed
from comity._ledger.tlog.agreed_cosigners import parse_agreed, with_agreed
from comity._ledger.tlog.attestation import kid_of
from comity._ledger.tlog.membership import Step, StepAction
from comity._ledger.tlog.note import format_note, parse_note
from comity._ledger.tlog.policy import Pin, format_policy, parse_policy, policy_digest, verify_checkpoint
from comity._ledger.tlog.policy_rules import MAX_STATEMENT_AHEAD_S
from comity._ledger.tlog.policy_succession import policy_for_checkpoint, succeeding_policies, upgrade_to_trust_file
from comity._ledger.tlog.proof import Proof, format_proof
from comity._ledger.tlog.proof_check import Verdict, check_proof
from comity._ledger.tlog.receipt import Receipt, TransparentStatement, sign_receipt
from comity._ledger.tlog.trust import TrustPolicy, parse_trust_file
from comity._ledger.tlog.trust.file import MAX_TRUST_BYTES, signed_changes_of
from comity._ledger.tlog.trust.further import further_fingerprint
from comity._ledger.tlog.trust.history import FURTHER_COSIGNERS, HEADER, KeyHistory, parse_history
from comity._ledger.tlog.trust.periods import UPDATE_ADVICE
from comity._ledger.tlog.trust.signers import may_take_over
from tests.ledger.tlog.membership_support import refused, remove
from tests.support.harnesses.signed_chain import SignedChain
from tests.support.ledger.agreed_cosigners import ed25519
from tests.support.ledger.periods import CN, KZ, Keys, Periods
from tests.support.proofs.receipts import verify_transparent

PIN = Pin("voters/1", 3, bytes(32), 1000)


@pytest.fixture
def ledger():
    return Periods(book=SignedChain(is_empty=True))


def agreement(name):
    return f"witness {name} {ed25519(name)} https://witness.example\nquorum {name}\n"


def agree(ledger, name):
    """Agree on one outside witness, or on none, and return the trust file that requires it."""
    ledger.decide(FURTHER_COSIGNERS, agreement(name).encode() if name else b"")
    ledger.grow()
    return replace(ledger.trust(), further=True)


def outsiders(policy):
    return [each.name for each in policy.witnesses if each.url]


def checked(ledger, keys=None, head=None):
    return TrustPolicy(ledger.trust()).check(parse_note(ledger.note(keys, head)))


# --- the key history -------------------------------------------------------------------------------------------------


def history_text(*pins):
    return KeyHistory(1, bytes(32), pins=pins).text()


MALFORMED_HISTORIES = {
    "no membership": f"{HEADER}\n",
    "no last newline": history_text(PIN)[:-1],
    "two ends of a period": history_text(PIN, replace(PIN, size=5)),
    "a short root": history_text(replace(PIN, root=bytes(31))),
}


@pytest.mark.parametrize("case", MALFORMED_HISTORIES)
def test_a_malformed_history_is_refused(case):
    assert parse_history(history_text(PIN)).pins == (PIN,)
    assert refused(lambda: parse_history(MALFORMED_HISTORIES[case])) == "bad_key_history"


@pytest.mark.parametrize("topic", [FURTHER_COSIGNERS, f"log_key/{KZ}", f"other_key/{KZ}", "registrar_key/nobody"])
def test_a_signed_decision_with_an_unknown_topic_or_an_invalid_value_is_refused(ledger, topic):
    ledger.decide(topic, b"value")
    with pytest.raises(Malformed):
        ledger.trust()


def test_the_history_of_another_membership_is_a_fork(ledger):
    note = ledger.signed(replace(ledger.history(), digest=bytes(32)))
    assert refused(lambda: replace(ledger.first_day, history_note=note)) == "trust_fork"


@pytest.mark.parametrize("change", [{"key_id": bytes(4)}, {"name": "a-stranger"}], ids=["key id", "name"])
def test_a_signature_under_a_history_must_name_its_voter_and_key(ledger, change):
    note = parse_note(ledger.signed(ledger.history()))
    first, *others = note.signatures
    altered = format_note(replace(note, signatures=(replace(first, **change), *others)))
    assert refused(lambda: replace(ledger.first_day, history_note=altered)) == "unknown_signer"


# --- the file --------------------------------------------------------------------------------------------------------


def test_a_file_keeps_its_terms_and_its_changes(ledger):
    ledger.change(remove("kz-kgd-2"))
    trust = replace(ledger.trust(), majority=True, further=True)
    assert parse_trust_file(trust.encode()) == trust
    assert signed_changes_of(trust.encode()) == ledger.changes
    assert policy_digest(ledger.trust_file()) == policy_digest(ledger.first_day.encode())


@pytest.mark.parametrize(
    ("old", "new"), [(b"authority kz", b"authority xx"), (b"steps 0\n", b""), (b"steps 0", b"steps 00")]
)
def test_a_file_with_a_wrong_line_is_refused(ledger, old, new):
    assert refused(lambda: parse_trust_file(ledger.first_day.encode().replace(old, new))) == "bad_trust_file"


def test_an_oversized_file_is_not_read():
    assert refused(lambda: parse_trust_file(bytes(MAX_TRUST_BYTES + 1))) == "too_large"


def test_a_file_that_is_cut_short_is_distinguished_from_a_change_that_no_history_confirms(ledger):
    ledger.change(remove("kz-kgd-2"))
    trust = ledger.trust()
    assert refused(lambda: parse_trust_file(trust.encode().removesuffix(trust.history_note))) == "bad_trust_file"
    assert refused(lambda: replace(trust, history_note=b"")) == "steps_withheld"


def test_an_update_without_news_keeps_the_signatures_of_the_file(ledger):
    ledger.replace_log_keys()
    held = ledger.trust()
    offered = replace(held, history_note=ledger.signed(held.history, ["kz-kgd-1", "cn-gacc-1"]))
    assert held.updated(offered) == held


def test_another_change_of_the_same_number_is_a_fork(ledger):
    other = Periods(book=ledger.book)
    ledger.change(ledger.newcomer(KZ))
    other.change(other.newcomer(CN))
    assert refused(lambda: ledger.trust().updated(other.trust())) == "trust_fork"


@pytest.mark.parametrize("dropped", ["pins", "decisions"])
def test_a_later_history_that_drops_a_line_is_a_fork(ledger, dropped):
    ledger.replace_log_keys()
    held = agree(ledger, "w1")
    getattr(ledger, dropped).pop()
    ledger.change(ledger.newcomer(KZ))
    assert refused(lambda: held.updated(ledger.trust())) == "trust_fork"


def test_ending_an_agreement_on_cosigners_needs_its_fingerprint_and_beginning_one_does_not(ledger):
    first = agree(ledger, "w1")
    ended = agree(ledger, None)
    assert refused(lambda: first.updated(ended)) == "further_changed"
    assert first.updated(ended, accept_further=further_fingerprint(ended)) == ended
    second = agree(ledger, "w2")
    assert ended.updated(second) == second


def test_another_key_than_the_approved_one_takes_over_only_if_that_cannot_sign_changes(ledger):
    (key,) = ledger.register.signers[KZ]
    assert may_take_over(key, ledger.registrars[KZ].public)
    assert not may_take_over(key, PrivateKey.generate().public)
    assert may_take_over(key, PrivateKey.generate(ES256).public)


# --- periods ---------------------------------------------------------------------------------------------------------


def test_the_policies_of_a_file_are_equal_only_if_they_accept_the_same(ledger):
    policy = TrustPolicy(ledger.first_day)
    assert policy == TrustPolicy(ledger.first_day)
    assert policy != policy.present()
    assert policy != parse_policy(policy.plain())


def test_each_checkpoint_needs_the_cosigners_that_were_agreed_at_its_size(ledger):
    assert outsiders(TrustPolicy(replace(ledger.first_day, further=True))) == []
    notes = []
    for name in ("w1", "w2", None):
        trust = agree(ledger, name)
        notes.append(parse_note(ledger.note()))
    policy = TrustPolicy(trust)
    assert [outsiders(policy.for_note(note)) for note in notes] == [["w1"], ["w2"], []]
    assert [outsiders(each) for each in policy.periods()] == [["w1"], ["w2"], []]
    assert outsiders(TrustPolicy(ledger.trust()).for_note(notes[0])) == []


def test_only_an_earlier_checkpoint_of_retired_keys_may_be_backdated(ledger):
    old_keys = ledger.keys()
    earlier = ledger.head
    ledger.grow()
    ledger.change(remove("kz-kgd-2"))
    before_end = checked(ledger, old_keys, earlier)
    at_end = checked(ledger, old_keys)
    assert [each.may_be_backdated for each in (before_end, at_end, checked(ledger))] == [True, False, False]
    assert before_end.remark != at_end.remark
    present = TrustPolicy(ledger.trust()).present()
    assert refused(lambda: verify_checkpoint(ledger.note(old_keys, earlier), present)) == "key_retired"


def test_a_retired_signature_beside_a_present_quorum_does_not_date_a_checkpoint(ledger):
    ledger.change(remove("kz-kgd-2"))
    result = checked(ledger, Keys(ledger.cosigners, ledger.keys().logs))
    assert (result.satisfied, result.pin) == (True, None)


def test_a_log_key_in_its_overlap_counts_beside_a_successor_that_has_ended(ledger):
    ledger.replace_log_keys()
    ledger.pins.clear()
    ledger.replace_log_keys()
    ledger.grow()
    overlapping, ended, current = ledger.log_keys[KZ]
    trusted = [log.key.public_key for log in TrustPolicy(ledger.trust()).logs]
    assert trusted == [current.public_key, overlapping.public_key]
    assert checked(ledger, replace(ledger.keys(), logs=(overlapping, ended))).satisfied


def test_missing_cosigners_are_reported_rather_than_a_retired_log_key(ledger):
    only_logs = Keys({}, ledger.keys().logs)
    ledger.replace_log_keys()
    at_end = checked(ledger, only_logs)
    ledger.grow()
    for result in (at_end, checked(ledger, only_logs)):
        assert (result.quorum_met, result.pin, result.remark) == (False, None, UPDATE_ADVICE)
        assert "cn-gacc-1" in result.told


def test_a_quorum_without_a_log_signature_is_not_enough(ledger):
    result = checked(ledger, replace(ledger.keys(), logs=()))
    assert (result.quorum_met, result.satisfied, result.remark) == (True, False, UPDATE_ADVICE)


def test_only_a_trust_file_names_its_own_ledger_for_the_checkpoint_of_another(ledger):
    note = parse_note(ledger.note(head=replace(ledger.head, origin="other.example/log")))
    policy = TrustPolicy(ledger.first_day)
    assert ledger.head.origin in policy.check(note).remark
    assert parse_policy(policy.plain()).check(note).remark == ""
    assert replace(policy.for_note(note), logs=()).check(note).remark == UPDATE_ADVICE


def test_an_end_limits_every_tree_but_only_the_times_of_validators():
    PIN.check_tree("the pass", PIN.size - 1, b"another root")
    assert refused(lambda: PIN.check_tree("the pass", PIN.size + 1, PIN.root)) == "key_retired"
    assert refused(lambda: PIN.check_time("the pass", 2000)) == "key_retired"
    replace(PIN, subject=f"log_key/{KZ}/0").check_time("the pass", 2000)


def test_receipts_of_retired_validators_do_not_count_for_a_much_later_statement(ledger):
    old_keys = ledger.keys()
    ledger.change(remove("kz-kgd-2"))
    statement = ledger.grow(MAX_STATEMENT_AHEAD_S * 1000)
    head = ledger.head
    path = tuple(ledger.chain.inclusion_proof(1, head.size))
    receipts = []
    for name, key in old_keys.validators.items():
        signature = sign_receipt(key, name, head.origin, head.root)
        receipts.append(Receipt(name, head.origin, kid_of(key.public_key), head.size, 1, path, signature))
    transparent = TransparentStatement(statement, tuple(receipts))
    assert refused(lambda: verify_transparent(transparent, TrustPolicy(ledger.trust()))) == "key_retired"


def test_an_unreadable_statement_under_retired_keys_gets_a_full_report(ledger):
    proof = format_proof(Proof(0, (), ledger.note()))
    ledger.change(remove("kz-kgd-2"))
    checks = check_proof(ledger.trust_file(), proof, b"no statement").checks
    assert [check.name for check in checks if check.verdict is not Verdict.HOLDS] == ["statement", "inclusion"]


# --- plain policies --------------------------------------------------------------------------------------------------


def plain(ledger, *, majority=False):
    return TrustPolicy(replace(ledger.first_day, majority=majority)).plain()


@pytest.mark.parametrize("majority", [False, True])
@pytest.mark.parametrize("further", [False, True])
def test_a_policy_keeps_its_terms_when_it_becomes_a_trust_file(ledger, majority, further):
    policy = parse_policy(plain(ledger, majority=majority))
    if further:
        policy = with_agreed(policy, parse_agreed(agreement("w1")))
    upgraded = upgrade_to_trust_file(format_policy(policy), agree(ledger, "w1"))
    assert (upgraded.majority, upgraded.further) == (majority, further)


def test_a_trust_file_is_neither_rolled_back_by_an_upgrade_nor_succeeded_by_plain_policies(ledger):
    ledger.change(remove("kz-kgd-2"))
    assert refused(lambda: upgrade_to_trust_file(ledger.trust_file(), ledger.first_day)) == "trust_rollback"
    first_day = ledger.first_day.encode()
    assert succeeding_policies(first_day, ledger.book.genesis, ledger.changes) == [first_day]


def test_changes_are_read_only_for_a_checkpoint_that_lacks_cosigners(ledger):
    def chosen(keys):
        return policy_for_checkpoint(ledger.note(keys), plain(ledger), ledger.book.genesis, [b"no change"])

    assert chosen(ledger.keys()) == plain(ledger)
    assert refused(lambda: chosen(replace(ledger.keys(), logs=()))) == "log_signature_missing"


def test_a_majority_stays_a_majority_as_authorities_grow_and_shrink(ledger):
    added = [ledger.newcomer(KZ), ledger.newcomer(KZ)]
    ledger.change(*added)
    ledger.change(*(Step(StepAction.PROMOTE, step.name) for step in added), remove("cn-gacc-2"))
    newest = succeeding_policies(plain(ledger, majority=True), ledger.book.genesis, ledger.changes)[-1]
    assert {group.name: group.threshold for group in parse_policy(newest).groups} == {"kz": 3, "cn": 1, "both": 2}
