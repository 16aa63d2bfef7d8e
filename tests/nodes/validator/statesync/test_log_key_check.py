"""An archive may be restored only under log keys that its own ledger lists as valid at its end."""

from unittest.mock import Mock

import pytest

from comity._contracts.governance.authority_keys import read_authority_keys
from comity._ledger.errors import Untrue
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.validator.statesync.log_key_check import _valid_keys, check_log_key_valid
from tests.support.contracts.rotated import CN, KZ, OVERLAP_S, RotatedWorld


@pytest.fixture(scope="module")
def ended() -> RotatedWorld:
    world = RotatedWorld()
    world.rotate()
    world.time_ms += OVERLAP_S * 1000
    world.idle()
    return world


@pytest.mark.parametrize(
    ("policy", "lines", "holds"),
    [
        ("new", "new cn", True),
        ("new old", "new", True),
        ("cn", "old cn", True),
        ("old", "old cn", False),
        ("new old", "old cn", False),
        ("new", "cn", False),
    ],
)
def test_the_signature_that_the_policy_accepts_must_be_by_a_currently_valid_key(
    ended: RotatedWorld, policy: str, lines: str, holds: bool
) -> None:
    signers = {"old": ended.old, "new": ended.new, "cn": ended.log_signers[CN]}
    note = ended.signed_by(*(signers[each] for each in lines.split()))
    named = parse_policy(ended.policy_of([signers[each] for each in policy.split()]))
    keys, last = read_authority_keys(ended.chain.state, [KZ, CN]), ended.chain.last_block
    assert last is not None
    if holds:
        check_log_key_valid(note, named, keys, last.height, last.time_ms)
        return
    with pytest.raises(Untrue, match="comity governance policy"):
        check_log_key_valid(note, named, keys, last.height, last.time_ms)


def test_a_coming_key_counts_only_for_its_own_authority():
    keys = Mock(log_keys_at=lambda *_: (), log_keys_waiting=[Mock(authority="kz-kgd", value=b"key")])
    assert _valid_keys(keys, "kz-kgd", 1, 1, later=True) == (b"key",)
    assert _valid_keys(keys, "cn-gacc", 1, 1, later=True) == ()
