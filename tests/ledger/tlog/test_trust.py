"""The trust file: its format, its updates, and which period vouches for what."""

import random
from dataclasses import replace

import pytest

from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.proofs.file_verifier import Context, Verification, verify_file
from comity._ledger.algorithms import PrivateKey
from comity._ledger.archive.trust import is_prefix, update_trust
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.tlog.cosignature import MlDsaCosigner
from comity._ledger.tlog.membership import Role, Step, StepAction, appoint_step
from comity._ledger.tlog.note import NoteSigner, format_note, format_vkey, parse_note
from comity._ledger.tlog.policy import parse_policy, policy_digest, verify_checkpoint
from comity._ledger.tlog.policy_rules import MAX_STATEMENT_AHEAD_S
from comity._ledger.tlog.policy_succession import upgrade_to_trust_file
from comity._ledger.tlog.proof_check import Verdict
from comity._ledger.tlog.signed_changes import signer_key
from comity._ledger.tlog.trust import TrustFile, TrustPolicy, parse_trust_file
from comity._nodes.validator.membership.member_policy import policy_of_members
from tests.support.ledger import corridor
from tests.support.ledger.periods import CN, DAY_MS, KZ, Document, Keys, Periods, invented, invented_pass, three_periods
from tests.support.ledger.trust_updates import updates


def verified(document: Document, trust: TrustFile, **more) -> Verification:
    return verify_file(document.file, document.name, Context(trust.encode(), document.at_s, document.statement, **more))


def failure(found: Verification) -> str:
    return " ".join(check.detail for check in found.checks if check.verdict is Verdict.FAILS)


def refusal(trust: TrustFile, source) -> str:
    with pytest.raises(LedgerError) as raised:
        update_trust(trust, source)
    return raised.value.code


class Showing:
    """A source with the real log that shows another trust file."""

    def __init__(self, ledger: Periods, data: bytes) -> None:
        self.checkpoint, self.tile, self.trust_file = ledger.checkpoint, ledger.tile, lambda: data


def with_steps(trust: TrustFile, steps: list[bytes]) -> bytes:
    return trust.encode().partition(b"\nsteps ")[0] + b"\nsteps %d\n" % len(steps) + b"".join(steps)


# --- periods


@pytest.mark.parametrize("authority", [KZ, CN])
def test_one_update_of_the_first_days_file_verifies_every_kind_of_file_of_every_period(authority):
    ledger, periods = three_periods()
    trust = update_trust(replace(ledger.first_day, authority=authority), ledger).trust
    assert trust.authority == authority
    for number, period in enumerate(periods):
        for document in period.documents:
            found = verified(document, trust)
            assert found.holds, (number, document.name, failure(found))
            assert any("retired keys" in line for line in found.not_checked) == (number < 2), document.name


def test_a_certificate_of_a_rehearsal_with_the_same_origin_and_keys_is_refused():
    rehearsal = Periods()
    live = TrustFile(replace(rehearsal.book.genesis, time_ms=1), KZ)
    assert "another network" in failure(verified(rehearsal.documents()[-1], live))


def test_a_file_that_is_too_old_says_to_update_it():
    _, (first, _, last) = three_periods()
    for document in last.documents:
        found = verified(document, first.trust)
        assert not found.holds
        assert "comity trust update" in failure(found), document.name


def test_retired_keys_cannot_vouch_for_a_later_entry():
    ledger, periods = three_periods()
    for period in periods[:2]:
        for document in ledger.documents(period.keys):
            assert "key_retired" in failure(verified(document, ledger.trust())), document.name


def test_one_retired_kind_of_key_is_enough_to_reject_a_checkpoint():
    ledger, (first, _, last) = three_periods()
    for keys in (Keys(last.keys.validators, first.keys.logs), Keys(first.keys.validators, last.keys.logs)):
        with pytest.raises(Untrue, match="key_retired"):
            verify_checkpoint(ledger.note(keys), TrustPolicy(ledger.trust()))


def test_validators_of_two_periods_are_no_quorum():
    ledger, (first, second, last) = three_periods()
    (kz, kz_key), (cn, cn_key) = next(iter(first.keys.validators.items())), list(second.keys.validators.items())[1]
    for document in Periods().documents(Keys({kz: kz_key, cn: cn_key}, last.keys.logs)):
        assert not verified(document, ledger.trust()).holds, document.name


def test_retired_keys_cannot_sign_another_tree_of_their_last_size():
    other = Periods()
    other.grow(name="kz/truck/invented")
    ledger, _ = three_periods()
    assert other.chain.size == ledger.pins[0].size
    for document in other.documents():
        assert "key_retired" in failure(verified(document, ledger.trust())), document.name


def test_retired_keys_cannot_sign_anything_that_is_dated_after_their_end():
    ledger, _ = three_periods()
    for document in invented(after_ms=31 * DAY_MS):
        assert "key_retired" in failure(verified(document, ledger.trust())), document.name


def test_a_backdated_file_is_said_to_be_unchecked_offline_and_fails_against_the_log():
    ledger, periods = three_periods()

    def against(tree, pin):
        return is_prefix(ledger, ledger.chain.size, tree, pin)

    for document in invented():
        assert any("retired keys" in line for line in verified(document, ledger.trust()).not_checked), document.name
        found = verified(document, ledger.trust(), is_prefix=against)
        assert (found.holds, found.checks[-1].name, found.summary) == (False, "pin", ""), document.name
    for document in periods[0].documents:
        found, is_pass = verified(document, ledger.trust(), is_prefix=against), document.name == "a.pass"
        assert (found.holds, found.checks[-1].name == "pin") == (True, not is_pass), document.name
        assert any("retired keys" in line for line in found.not_checked) == is_pass


@pytest.mark.parametrize("is_prefix", [None, lambda tree, pin: True])
def test_a_real_tree_does_not_clear_a_pass_of_retired_keys(is_prefix):
    found = verified(invented_pass(), three_periods()[0].trust(), is_prefix=is_prefix)
    assert "pin" not in [check.name for check in found.checks]
    assert any("retired keys" in line for line in found.not_checked)


def test_the_pinned_root_with_another_size_is_not_the_pinned_checkpoint():
    ledger, periods = three_periods()
    pin, keys = ledger.pins[0], periods[0].keys
    tree = replace(ledger.head, size=pin.size - 1, root=pin.root)
    assert TrustPolicy(ledger.trust()).check(parse_note(ledger.note(keys, tree))).may_be_backdated


def test_an_answer_about_the_present_may_be_of_retired_keys_only_at_their_last_checkpoint():
    ledger = Periods()
    earlier = ledger.note()
    ledger.grow()
    last = ledger.note()
    ledger.replace_validators()
    present = TrustPolicy(ledger.trust()).present()
    assert verify_checkpoint(last, present) == ledger.head
    with pytest.raises(Untrue, match="key_retired"):
        verify_checkpoint(earlier, present)


def test_validators_that_stay_keep_vouching_after_a_colleague_has_left():
    ledger = Periods()
    gone = ledger.keys()
    ledger.change(Step(StepAction.REMOVE, "kz-kgd-2"))
    ledger.grow()
    policy = TrustPolicy(ledger.trust())
    assert policy.check(parse_note(ledger.note())).pin is None
    with pytest.raises(Untrue, match="key_retired"):
        policy.check(parse_note(ledger.note(gone)))


def test_recoveries_and_new_registrar_keys_are_followed():
    ledger = Periods()
    deputy, old = PrivateKey.generate(), ledger.register.signers[KZ][0]
    trusted = Step(StepAction.TRUST, KZ, signer=signer_key("kz-kgd/deputy", deputy.public.cose_key))
    ledger.change(ledger.newcomer(CN), trusted, Step(StepAction.DISTRUST, KZ, signer=old))
    ledger.registrars[KZ] = deputy
    ledger.change(
        Step(StepAction.LOST, "kz-kgd-1"), Step(StepAction.LOST, "kz-kgd-2"), appoint_step(ledger.newcomer(KZ))
    )
    ledger.grow()
    trust = update_trust(ledger.first_day, ledger).trust
    assert all(verified(document, trust).holds for document in ledger.documents())


def test_further_cosigners_are_required_only_by_a_file_that_asks_for_them():
    ledger = Periods()
    before, key = ledger.note(), MlDsaCosigner.generate()
    ledger.decide("further_cosigners", f"witness pq {format_vkey(key.verifier('pq'))}\nquorum pq\n".encode())
    ledger.grow()
    strict = TrustPolicy(update_trust(replace(ledger.first_day, further=True), ledger).trust)
    note = parse_note(ledger.note())
    assert TrustPolicy(ledger.trust()).check(note).satisfied
    assert not strict.check(note).satisfied
    assert not strict.check(parse_note(before)).satisfied
    line = key.cosign("pq", ledger.head, ledger.now_s)
    assert strict.check(replace(note, signatures=(*note.signatures, line))).satisfied


@pytest.mark.parametrize("majority", [False, True])
def test_the_newest_period_is_the_plain_policy_that_the_validators_use(majority):
    ledger, _ = three_periods()
    voters, key = ledger.register.of(Role.VOTER), ledger.log_keys[KZ][-1].public_key
    plain = policy_of_members(ledger.book.genesis, KZ, voters, key, majority=majority).encode()
    assert parse_policy(TrustPolicy(replace(ledger.trust(), majority=majority)).plain()) == parse_policy(plain)


def test_a_plain_policy_is_continued_with_its_own_authority_and_thresholds():
    ledger, _ = three_periods()
    strict = corridor.policy_text("cn").replace(b" any ", b" 2 ")
    assert upgrade_to_trust_file(strict, ledger.trust()) == replace(ledger.trust(), authority=CN, majority=True)
    foreign = f"log {format_vkey(NoteSigner.generate().verifier(corridor.ORIGIN, 1))}\nquorum none\n"
    with pytest.raises(Untrue, match="other_network"):
        upgrade_to_trust_file(foreign.encode(), ledger.trust())


def test_the_bound_on_statement_dates_is_the_highest_that_the_ledger_allows():
    assert PARAMETERS["iat_skew_hard_s"].highest == MAX_STATEMENT_AHEAD_S


# --- updates


def test_an_update_from_any_period_gives_the_same_file_and_a_second_one_changes_nothing():
    ledger, periods = three_periods()
    assert {update_trust(each.trust, ledger).trust.encode() for each in periods} == {ledger.trust_file()}
    assert policy_digest(ledger.trust_file()) == policy_digest(ledger.first_day.encode())
    assert policy_digest(ledger.trust_file()) != policy_digest(replace(ledger.first_day, majority=True).encode())


def test_no_changed_byte_and_no_cut_gives_a_valid_file():
    data = three_periods()[0].trust_file()
    rng = random.Random(35)
    for at in rng.sample(range(len(data)), 400):
        for spoilt in (data[:at] + bytes([data[at] ^ 1 << rng.randrange(8)]) + data[at + 1 :], data[:at]):
            with pytest.raises(Malformed):
                parse_policy(spoilt or b"\n")
    for cut in (at + 1 for at, byte in enumerate(data[:-1]) if byte == 10):
        with pytest.raises(Malformed):
            parse_policy(data[:cut])


def test_reordered_repeated_and_dropped_steps_are_refused():
    ledger, (first, second, _) = three_periods()
    a, b, c, d, history = *ledger.changes, ledger.trust().history_note
    for steps in (
        [b, a, c, d, history],
        [a, a, b, c, d, history],
        [a, b, d, history],
        [a, b, history],
        [a, b, c, d],
        [a, b, c, d, second.trust.history_note],
        [history, a, b, c, d],
        [a, b, c, d, history, history],
    ):
        refusal(first.trust, Showing(ledger, with_steps(first.trust, steps)))


def test_a_change_that_one_authority_signed_alone_is_refused():
    ledger = Periods()
    del ledger.registrars[CN]
    ledger.replace_validators()
    data = with_steps(ledger.first_day, [*ledger.changes, ledger.signed(ledger.history())])
    assert refusal(ledger.first_day, Showing(ledger, data)) == "signature_missing"


def test_one_authority_cannot_bring_in_a_log_key_and_retired_validators_cannot_either():
    ledger = Periods()
    retired = ledger.keys()
    ledger.replace_validators()
    ledger.replace_log_keys()
    alone = ledger.signed(ledger.history(), [ledger.register.of(Role.VOTER, KZ)[0].name])
    shown = with_steps(ledger.first_day, [*ledger.changes, alone])
    assert refusal(ledger.first_day, Showing(ledger, shown)) == "history_unsigned"
    history, ledger.register = ledger.history(), ledger.first_day.registers[0]
    shown = with_steps(ledger.first_day, [*ledger.changes, ledger.signed(history, list(retired.validators))])
    assert refusal(ledger.first_day, Showing(ledger, shown)) == "unknown_signer"


def test_a_file_that_wants_a_majority_wants_it_of_the_key_history_too():
    ledger = Periods()
    ledger.replace_log_keys()
    offered = replace(ledger.first_day, history_note=ledger.signed(ledger.history(), ["kz-kgd-1", "cn-gacc-1"]))
    with pytest.raises(Untrue, match="history_unsigned"):
        replace(ledger.first_day, majority=True).updated(offered)
    # Clients wait for this refusal to end, instead of calling an honest gateway untrue.
    assert refusal(replace(ledger.first_day, majority=True), Showing(ledger, offered.encode())) == "steps_withheld"


def test_a_history_that_leaves_retired_validators_without_an_end_is_refused():
    ledger = Periods()
    ledger.replace_validators()
    ledger.pins.clear()
    with pytest.raises(Malformed, match="voters/2"):
        ledger.trust()


def test_an_update_alters_no_end_rests_on_no_replaced_key_and_keeps_required_cosigners():
    def outcome(held, offered):
        try:
            assert held.updated(offered).history == offered.history
        except Untrue as error:
            return error.code
        return None

    expected = {name: code for name, (_, _, code) in updates().items()}
    assert {name: outcome(held, offered) for name, (held, offered, _) in updates().items()} == expected


def test_neither_one_authority_nor_retired_keys_make_a_checkpoint_look_fresh():
    ledger = Periods()
    true_s, old, note = ledger.now_s, ledger.keys(), parse_note(ledger.note())
    ledger.book.time_ms += 400 * DAY_MS
    later = [line for line in parse_note(ledger.note()).signatures if line.name.startswith(KZ)]
    lines = (*(line for line in note.signatures if not line.name.startswith(KZ)), *later)
    source = Showing(ledger, ledger.trust_file())
    source.checkpoint = lambda: format_note(replace(note, signatures=lines))
    assert update_trust(ledger.first_day, source).cosigned_at_s == true_s
    ledger.replace_validators()
    ledger.book.time_ms += 400 * DAY_MS
    source = Showing(ledger, ledger.trust_file())
    source.checkpoint = lambda: ledger.note(old)
    assert update_trust(ledger.first_day, source).cosigned_at_s == ledger.pins[0].time_s


def test_replaced_further_cosigners_do_not_vouch_for_the_present():
    ledger, keys = Periods(), [MlDsaCosigner.generate() for _ in range(2)]
    for key in keys:
        head, note = ledger.head, parse_note(ledger.note())
        ledger.decide("further_cosigners", f"witness pq {format_vkey(key.verifier('pq'))}\nquorum pq\n".encode())
        ledger.grow()
    note = replace(note, signatures=(*note.signatures, keys[0].cosign("pq", head, ledger.now_s)))
    policy = TrustPolicy(replace(ledger.trust(), further=True))
    assert (policy.check(note).satisfied, policy.present().check(note).satisfied) == (True, False)


def test_a_rollback_is_refused():
    ledger, periods = three_periods()
    for earlier in periods[:2]:
        assert refusal(ledger.trust(), Showing(ledger, earlier.trust.encode())) == "trust_rollback"


def test_withheld_steps_show_in_the_sources_own_checkpoint():
    ledger, periods = three_periods()
    for earlier in periods[:2]:
        assert refusal(ledger.first_day, Showing(ledger, earlier.trust.encode())) == "steps_withheld"


@pytest.mark.parametrize("what", ["membership", "log key", "pin", "log"])
def test_a_fork_with_valid_signatures_is_refused(what):
    ours, theirs = Periods(), Periods("kz/truck/other" if what in ("pin", "log") else "")
    if what == "membership":
        theirs.change(theirs.newcomer(CN))
    if what == "log key":
        ours.decide(f"log_key/{CN}", NoteSigner.generate().public_key)
        theirs.decide(f"log_key/{CN}", NoteSigner.generate().public_key)
    if what == "log":
        theirs.grow()
    for ledger in (ours, theirs):
        ledger.replace_validators()
        ledger.grow()
    assert refusal(ours.trust(), theirs) == "trust_fork"


def test_the_file_of_another_network_with_the_same_keys_is_refused():
    ledger, _ = three_periods()
    other = TrustFile(replace(ledger.book.genesis, time_ms=1), KZ)
    assert refusal(other, ledger) == "other_network"
    with pytest.raises(Untrue, match="other_network"):
        replace(other, changes=ledger.trust().changes, history_note=ledger.trust().history_note)


def test_a_source_cannot_weaken_the_terms():
    ledger, _ = three_periods()
    trust = update_trust(replace(ledger.first_day, majority=True, further=True), ledger).trust
    assert (trust.majority, trust.further) == (True, True)


def test_a_history_has_one_spelling():
    ledger, _ = three_periods()
    note = parse_note(ledger.trust().history_note)
    with pytest.raises(Malformed, match="sorted by name"):
        replace(ledger.trust(), history_note=format_note(replace(note, signatures=note.signatures[::-1])))


@pytest.mark.parametrize(
    ("saved", "says"),
    [
        (lambda data: data.replace(b"\n", b"\r\n"), "Windows"),
        (lambda data: b"\xef\xbb\xbf" + data, "byte order mark"),
        (lambda data: data.decode().encode("utf-16"), "UTF-16"),
        (lambda data: data.replace(b"trust v1", b"trust v2"), "upgrade comity"),
        (lambda data: data + bytes(4 << 20), "too large"),
    ],
)
def test_an_altered_file_is_refused_with_the_cause(saved, says):
    for parse in (parse_trust_file, parse_policy):
        with pytest.raises(Malformed, match=says):
            parse(saved(three_periods()[0].trust_file()))
