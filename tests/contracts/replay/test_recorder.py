"""The recorder of a corpus leaves out only the blocks that no ledger could have, and hides no error."""

import lzma
import sys

import cbor2
import pytest

from comity._contracts import execute
from comity._contracts.kernel.outcome import Outcome
from comity._ledger import cbor
from tests.contracts.replay import corpus
from tests.contracts.replay.record import SCRIPTS
from tests.support.contracts import mistyped_lot as lot
from tests.support.contracts.corridor import KEYS
from tests.support.contracts.today import ESCORT_WITH_MISTYPED_MASSES
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.plugins import contained_errors

DAY_MS = 86_400_000
# In the corpus of 0.3.0, this step follows direct writes to the index of deadlines.
CONTRADICTED_STEP = 10_944


@pytest.fixture
def recorder(monkeypatch):
    """Yield `day_selection`, imported as the script that it is, with the versions that were new in 0.9.0."""
    monkeypatch.syspath_prepend(SCRIPTS)
    monkeypatch.setenv("COMITY_NEW_VERSIONS", "declaration-5 escort-9")
    import day_selection

    yield day_selection
    for path in SCRIPTS.glob("*.py"):
        sys.modules.pop(path.stem, None)


def start(recorder, ledger):
    tree = recorder.BlockTree()
    return tree, recorder.Step("a day", None, dict(ledger.state.records))


def input_of(recorder, kind, signer, subject, payload):
    key = KEYS[signer]
    return recorder.Input(kind, signer, subject, 0, key.alg, key.kid, cbor.encode(payload))


def at_the_far_gate(amount):
    ledger = IndexedPost(ESCORT_WITH_MISTYPED_MASSES)
    for step in (*lot.released(amount), *lot.TO_THE_FAR_GATE):
        ledger.must(*step)
    return ledger


def test_a_day_whose_direct_writes_contradict_the_new_versions_is_dropped(recorder, tmp_path):
    steps = corpus.load("0.3.0")[0]
    numbers = corpus._with_beginnings(steps, [CONTRADICTED_STEP])
    day = [[steps[each][0], min(position, 1), steps[each][2]] for position, each in enumerate(numbers)]
    (tmp_path / "corpus").write_bytes(lzma.compress(cbor2.dumps([day, []])))
    tree = recorder.BlockTree()
    recorder.add_earlier_days(tree, tmp_path / "corpus")
    ((reason, count),) = tree.left_out.items()
    assert ("contradicts" in reason, count) == (True, 1)


def test_the_same_contradiction_on_any_other_day_stops_the_recording(recorder):
    ledger = at_the_far_gate("30000")
    del ledger.state.records[f"escort/{lot.MRN}"]
    tree, before = start(recorder, ledger)
    with pytest.raises(sys.modules["block_tree"].RecordingError, match="does not match the record"):
        tree.block("a day", before, ledger.now_ms + 400 * DAY_MS, ledger.height, ())


def test_a_statement_that_is_rejected_for_a_new_error_stops_the_recording(recorder, monkeypatch):
    def fail(*_):
        raise contained_errors.PlantedError("a new bug")

    ledger = at_the_far_gate("30000")
    tree, before = start(recorder, ledger)
    monkeypatch.setattr(execute.BlockExecution, "_apply", fail)
    with pytest.raises(sys.modules["block_tree"].RecordingError, match=r"escort.accept is rejected.*a new bug"):
        tree.block("a day", before, ledger.now_ms, ledger.height, (input_of(recorder, *lot.ACCEPT),))


def test_the_known_error_is_kept_and_listed(recorder):
    ledger = at_the_far_gate(lot.SERIAL_NUMBER)
    tree, before = start(recorder, ledger)
    with contained_errors.expected(Exception):
        step = tree.block("a day", before, ledger.now_ms, ledger.height, (input_of(recorder, *lot.ACCEPT),))
    assert (step.result.outcomes, step.is_novel, tree.known_errors) == ([Outcome.EXECUTION_FAILED], True, [step])
