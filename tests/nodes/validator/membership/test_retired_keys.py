"""Which states of a registrar's key on the ledger retire it, and which let it take over."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from comity._ledger.tlog.note import ED25519, VerifierKey
from comity._nodes.validator.membership import retired_signers
from tests.support.harnesses.memory_validators import MemoryValidators

WORLD = MemoryValidators()
KEY = VerifierKey("kz-kgd/registrar", ED25519, WORLD.registrars["kz-kgd"].public.material)


def ledger_keys(owner_changes, key_changes):
    """Return the keys of a new ledger, as if the registrar and its key differed so. None stands for a missing key."""
    keys = retired_signers._LedgerKeys(WORLD.node().chain)
    owner, enrolled = keys._enrolled(KEY)
    enrolled = None if key_changes is None else replace(enrolled, **key_changes)
    keys._enrolled = lambda _: (replace(owner, **owner_changes), enrolled)
    return keys


@pytest.mark.parametrize(
    ("owner", "key", "is_retired", "is_successor"),
    [
        ({}, {}, False, True),
        ({}, {"valid_until_ms": 1}, True, False),
        ({}, None, False, False),
        ({"id": "kz-kgd/deputy"}, None, True, False),
        ({"authority": "cn-gacc"}, {}, False, False),
    ],
)
def test_only_a_valid_enrolled_key_of_the_same_authority_takes_over(owner, key, is_retired, is_successor):
    keys = ledger_keys(owner, key)
    assert bool(keys.retired(KEY)) == is_retired
    assert keys.is_successor(KEY, "kz-kgd") == is_successor


@pytest.mark.parametrize("was_trusted", [True, False])
def test_a_key_that_was_trusted_before_a_doubtful_change_confirms_it(monkeypatch, was_trusted):
    keys = Mock(objection=lambda *_: "a retired key", retired=lambda _: None, is_successor=lambda *_: False)
    monkeypatch.setattr(retired_signers, "_LedgerKeys", lambda *_: keys)
    monkeypatch.setattr(retired_signers, "signer_of", lambda *_: KEY)
    register = Mock(number=0, authorities=["kz-kgd"], signers={"kz-kgd": [KEY] if was_trusted else []})
    roster = Mock(committed=register, registers=lambda: [register] * 2, notes=lambda _: [b"doubtful", b"later"])
    assert (retired_signers.RetiredSigners(None, roster).unconfirmed(0, [1, 2]) is None) == was_trusted
