"""The extra cosigners that both authorities agree on, merged with the policy of any validators."""

from hashlib import sha256

import pytest

from comity._ledger.errors import Malformed
from comity._ledger.tlog.agreed_cosigners import (
    MAX_AGREED_COSIGNERS,
    agreed_lines,
    parse_agreed,
    with_agreed,
    without_validator_keys,
)
from comity._ledger.tlog.note import ED25519, NoteSigner, format_vkey
from comity._ledger.tlog.policy import Policy, format_policy, parse_policy
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.agreed_cosigners import DEMANDED, LINES, ed25519, gost, sm2


def log_key(name: str) -> str:
    return format_vkey(NoteSigner(sha256(name.encode()).digest()).verifier(name, ED25519))


def test_a_file_of_witness_lines_alone_demands_all_of_them() -> None:
    typed = "\ufeff# by law\r\n\r\n" + LINES.replace("\n", "  \r\n")
    assert agreed_lines(typed.encode()) == DEMANDED
    assert agreed_lines(DEMANDED.encode()) == DEMANDED
    assert agreed_lines(b"# nobody any more\n") is None


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (LINES, "quorum line is missing"),
        (LINES + "quorum none\n", "a quorum that names them"),
        (f"witness w {ed25519('w')}\nquorum w\n", "or the url"),
        (f"witness w {ed25519('w')} ftp://w.invalid/\nquorum w\n", "expected a url"),
        (f"log {log_key('w')}\n{DEMANDED}", "no log line"),
        (DEMANDED.replace("quorum further", "quorum cn-gacc-1-sm2"), "member of a group"),
        (
            "".join(f"witness w{n} {gost(f'w{n}')}\n" for n in range(MAX_AGREED_COSIGNERS + 1)) + "quorum w0\n",
            "too many",
        ),
    ],
)
def test_an_invalid_list_of_cosigners_is_refused(text: str, why: str) -> None:
    with pytest.raises(Malformed, match=why):
        parse_agreed(text)


def test_both_quorums_have_to_be_met() -> None:
    members = parse_policy(ToyChain().policy())
    both = parse_policy(format_policy(with_agreed(members, parse_agreed(DEMANDED))))
    validators = {each.name for each in members.witnesses}
    assert members.quorum_met_by(validators)
    assert not both.quorum_met_by(validators)
    assert not both.quorum_met_by(validators | {"kz-kgd-1-gost"})
    assert not both.quorum_met_by({"kz-kgd-1-gost", "cn-gacc-1-sm2"})
    assert both.quorum_met_by(validators | {"kz-kgd-1-gost", "cn-gacc-1-sm2"})


def test_a_validator_may_have_the_same_name_as_an_extra_cosigner() -> None:
    members = parse_policy(ToyChain().policy())
    name = members.witnesses[0].name
    text = (
        f"witness {name} {gost(name)}\nwitness both {sm2('both')}\ngroup everybody all {name} both\nquorum everybody\n"
    )
    made = parse_policy(format_policy(with_agreed(members, parse_agreed(text))))
    validators = {each.name for each in members.witnesses}
    further = {each.name for each in made.witnesses} - validators
    assert len(further) == 2
    assert not made.quorum_met_by(validators)
    assert made.quorum_met_by(validators | further)


URL = "https://witness.invalid/"


def own_key(policy: Policy, name: str) -> str:
    """A witness line for the very key that a validator cosigns with, under the same name and its own address."""
    (key,) = (each.key for each in policy.witnesses if each.name == name)
    return f"witness {name} {format_vkey(key)} {URL}\n"


def test_a_validators_key_counts_once_and_not_as_an_extra_cosigner() -> None:
    members = parse_policy(ToyChain().policy())
    name = members.witnesses[0].name
    text = own_key(members, name) + f"witness w {gost('w')}\ngroup further all {name} w\nquorum further\n"
    made = parse_policy(format_policy(with_agreed(members, parse_agreed(text))))
    validators = {each.name for each in members.witnesses}
    assert {each.name for each in made.witnesses} == validators | {"w"}
    assert not made.quorum_met_by(validators)
    assert made.quorum_met_by(validators | {"w"})
    # With a threshold of two out of three, the validator's own key does not count.
    text = own_key(members, name) + f"witness w {gost('w')}\nwitness v {sm2('v')}\ngroup two 2 {name} v w\nquorum two\n"
    made = parse_policy(format_policy(with_agreed(members, parse_agreed(text))))
    assert not made.quorum_met_by(validators | {"w"})
    assert made.quorum_met_by(validators | {"v", "w"})


def test_agreeing_only_on_validators_adds_no_requirement() -> None:
    members = parse_policy(ToyChain().policy())
    name = members.witnesses[0].name
    assert with_agreed(members, parse_agreed(own_key(members, name) + f"quorum {name}\n")) == members
    grouped = own_key(members, name) + f"group further all {name}\nquorum further\n"
    assert with_agreed(members, parse_agreed(grouped)) == members


def test_a_witness_line_without_a_name_is_refused():
    with pytest.raises(Malformed):
        agreed_lines(b"witness\n")


def test_an_extra_cosigner_that_the_policy_already_lists_is_not_taken_for_a_validator():
    lines = f"witness w {ed25519('w')} https://witness.example\nwitness s {sm2('s')}\ngroup g all w s\nquorum g\n"
    agreed = parse_agreed(lines)
    assert without_validator_keys(agreed, agreed) == agreed
