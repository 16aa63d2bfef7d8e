"""The tables that the verifier derives from the contracts."""

import json

import pytest

from comity._contracts.proofs.record_shapes import SHAPES
from comity._ledger.errors import Untrue
from tests.support.paths import ROOT
from tests.support.proofs.replay import STARTED, replayed, until


def test_the_command_and_the_page_know_the_same_fields():
    script = (ROOT / "api/verify/tables.js").read_text(encoding="utf-8")
    of_the_page, _ = json.JSONDecoder().raw_decode(script.partition("RECORD_SHAPES = ")[2])
    assert json.loads(json.dumps(SHAPES)) == of_the_page


def test_a_replay_allows_no_shortcut_of_a_later_version():
    steps = until("handed_over")
    assert replayed(steps).state == "handed_over"
    with pytest.raises(Untrue) as refusal:
        replayed([*STARTED, steps[-1]])
    assert refusal.value.code == "story_breaks"
