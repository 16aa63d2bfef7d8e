"""Pins the rules of version 1 of `governance`: parameters, their limits, and the text of a membership change.

Validators of two releases execute one log. A release that adds a parameter, moves a limit or accepts a new text would
decide a proposal differently, and the validators would diverge. That needs a new contract version, and a new parameter
must name the version that introduces it. So never regenerate the golden file to fix a difference.
"""

from pathlib import Path

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.governance.changes import KINDS
from comity._contracts.governance.history.v1_2 import GOVERNANCE_1
from comity._contracts.governance.payloads import CHANGE_FIELDS
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS, IntegerParameter, find_contradiction
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.errors import Malformed
from comity._ledger.tlog.membership import MAX_CHANGE_BYTES, MAX_STEPS, parse_change
from tests.support.contracts.governing import Governed, contract, parameter

GOLDEN = Path(__file__).parent.with_name("governance_version_1.golden")

HEAD = (
    "comity membership change v1\norigin comity.example/bakhty-baketu\n"
    f"network {'ab' * 32}\nnumber 1\npresent {'cd' * 32}\n"
)
VKEY = "kz-kgd-3+2e217857+BAbc+zjTGMDGatkQIxfmEiIiIiIiIiIiIiIiIiIiIiIi"
# A text, and whether version 1 accepts it.
TEXTS = (
    ("one step", HEAD + "remove kz-kgd-2\n", True),
    ("two steps", HEAD + "promote kz-kgd-3\nremove kz-kgd-2\n", True),
    ("demote", HEAD + "demote kz-kgd-2\n", True),
    ("no step", HEAD, False),
    ("a verb of a later release", HEAD + "require approval\n", False),
    ("another version", HEAD.replace("v1", "v2", 1) + "remove kz-kgd-2\n", False),
    ("a line of a later release", HEAD + "rule approved\nremove kz-kgd-2\n", False),
    ("the same member twice", HEAD + "remove kz-kgd-2\ndemote kz-kgd-2\n", False),
    ("no newline at the end", HEAD + "remove kz-kgd-2", False),
    ("a blank too many", HEAD + "remove  kz-kgd-2\n", False),
    ("capital letters", HEAD + "remove KZ-KGD-2\n", False),
    ("a number with a leading nought", HEAD.replace("number 1", "number 01") + "remove kz-kgd-2\n", False),
    ("an upper-case hash", HEAD.replace("ab" * 32, "AB" * 32) + "remove kz-kgd-2\n", False),
    ("a key that is none", HEAD + f"add kz-kgd-3 kz-kgd 10.0.0.1:7000 {VKEY}x\n", False),
    ("too many steps", HEAD + "".join(f"remove kz-kgd-{n}\n" for n in range(MAX_STEPS + 1)), False),
    ("as many steps as may be", HEAD + "".join(f"remove kz-kgd-{n}\n" for n in range(MAX_STEPS)), True),
)


def rules() -> list[str]:
    """Return one line for each rule that a proposal is checked against."""
    lines = []
    for name, rule in PARAMETERS.items():
        if rule.since is not None:
            continue
        limits = f"{rule.lowest} {rule.highest}" if isinstance(rule, IntegerParameter) else "posts"
        lines.append(f"parameter {name} default {rule.default} limits {limits}")
    lines += [f"change {kind} {' '.join(KINDS[kind].fields)}" for kind in CHANGE_FIELDS]
    lines.append(f"membership at most {MAX_STEPS} steps {MAX_CHANGE_BYTES} bytes")
    return lines


def test_parameters_limits_and_kinds_of_change_are_those_of_version_1() -> None:
    assert GOVERNANCE_1.version == 1
    assert rules() == GOLDEN.read_text(encoding="ascii").splitlines()


@pytest.mark.parametrize("name", [name for name, rule in PARAMETERS.items() if rule.since is not None])
def test_a_later_parameter_is_unknown_until_its_version_is_in_force(name: str) -> None:
    rule = PARAMETERS[name]
    assert rule.since is not None
    assert rule.since in CONTRACTS
    contract_name, version = rule.since
    ledger = Governed.begin()
    texts = {"zones": "CN+0800 KZ+0600", "bound_roles": "truck", "goods_tolerances": "none"}
    texts["corridor"] = pilot_corridor().text()
    limits = (rule.highest, rule.lowest) if isinstance(rule, IntegerParameter) else (texts[name],)
    change = parameter(name, next(each for each in limits if each != rule.default))
    assert ledger.propose("kz-kgd/1", change) is Outcome.PARAMETER_UNKNOWN
    present = contract_version(WorkingSet(ledger.state), contract_name)
    ledger.agree("kz-kgd/2", contract(contract_name, present, version))
    ledger.until(ledger.proposal("kz-kgd/2").effect_height + 1)
    assert ledger.propose("kz-kgd/3", change) is Outcome.ACCEPTED


def test_the_consistency_rules_between_parameters_are_unchanged() -> None:
    defaults = {name: rule.default for name, rule in PARAMETERS.items()}
    assert find_contradiction(defaults.__getitem__) is None
    assert find_contradiction({**defaults, "iat_skew_soft_s": 61, "iat_skew_hard_s": 60}.__getitem__) is not None
    assert find_contradiction({**defaults, "iat_skew_soft_s": 60, "iat_skew_hard_s": 60}.__getitem__) is None
    # Nothing else is compared with anything.
    for name, rule in PARAMETERS.items():
        if isinstance(rule, IntegerParameter) and not name.startswith("iat_skew"):
            for value in (rule.lowest, rule.highest):
                assert find_contradiction({**defaults, name: value}.__getitem__) is None


@pytest.mark.parametrize(("what", "text", "taken"), TEXTS, ids=[what for what, _, _ in TEXTS])
def test_membership_change_texts_are_accepted_as_in_version_1(what: str, text: str, taken: bool) -> None:
    if taken:
        assert parse_change(text).text() == text
    else:
        with pytest.raises(Malformed):
            parse_change(text)
