"""An error in a contract costs one statement. One that could differ between machines halts the validator."""

import pytest
from structlog.testing import capture_logs

from comity._contracts import execute
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import UnreadableRecord, decode_part
from comity._contracts.registry import record as registry
from comity._contracts.releases import ReleaseNeeded
from comity._ledger.state.value_cache import StateCache
from comity._nodes.validator.execution.executor import Accepted, ExecutionHalted
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.finality.divergence import DivergenceMonitor
from comity._nodes.validator.finality.finaliser import Finaliser
from comity._nodes.validator.machine.data_files import DataFiles
from tests.nodes.validator.execution.executor_support import WORLD, block, run
from tests.support.contracts.planted_errors import IN_CONTRACTS, planted_errors
from tests.support.plugins.contained_errors import PlantedError


def results_of(executed):
    return [result for _, result in executed.results]


def assert_halts_unchanged(node, statement):
    before = node.whole()
    with capture_logs(), pytest.raises(ExecutionHalted):
        run(node, block(WORLD.enrol(), statement))
    assert node.whole() == before


@pytest.mark.parametrize("place", IN_CONTRACTS)
def test_the_ledger_is_that_of_the_same_block_without_the_statement(place):
    first, odd, last = WORLD.enrol(), WORLD.enrol(name=f"{place}-1"), WORLD.enrol()
    node, reference = WORLD.node(), WORLD.node()
    run(reference, block(first, last, after_ms=600_000))
    with planted_errors():
        # They are late, so that the failing one also counts against its signer before it fails.
        (executed,) = run(node, block(first, odd, last, after_ms=600_000))
    before, rejected, after = results_of(executed)
    assert (before.index, rejected.outcome, after.index) == (1, Outcome.EXECUTION_FAILED, 2)
    assert node.whole() == reference.whole()


def test_an_error_in_checking_a_payload_costs_its_statement(monkeypatch):
    def check_subject(_, subject):
        if subject.endswith("odd"):
            raise PlantedError

    monkeypatch.setattr(execute, "_check_subject", check_subject)
    (executed,) = run(WORLD.node(), block(WORLD.enrol(name="odd"), WORLD.enrol()))
    rejected, accepted = results_of(executed)
    assert (rejected.outcome, accepted.index) == (Outcome.EXECUTION_FAILED, 1)


def test_operators_get_the_traceback_without_the_payload():
    odd = WORLD.enrol(name="guard-1", description="a secret")

    def quoting_error(_):
        return PlantedError(odd.payload["description"])

    with capture_logs() as logs, planted_errors(quoting_error):
        node = WORLD.node()
        (executed,) = run(node, block(odd))
    (line,) = logs
    assert (line["event"], line["statement"], line["error"]) == ("execution_failed", odd.id_hex, "PlantedError")
    assert "in _transact" in line["traceback"]
    assert "a secret" not in repr((line, results_of(executed)))
    assert node.execution.last_failure_s is not None


def test_a_test_that_expects_no_such_error_fails():
    with planted_errors(KeyError):
        assert_halts_unchanged(WORLD.node(), WORLD.enrol(name="guard-1"))


def caused_by(cause):
    def error(message):
        planted = PlantedError(message)
        planted.__cause__ = cause
        return planted

    return error


@pytest.mark.parametrize(
    "cause", [MemoryError(), RecursionError(), OSError(), ImportError(), ReleaseNeeded(), UnreadableRecord()]
)
@pytest.mark.parametrize("place", IN_CONTRACTS)
def test_an_error_that_other_machines_need_not_have_halts(place, cause):
    with planted_errors(caused_by(cause)):
        assert_halts_unchanged(WORLD.node(), WORLD.enrol(name=f"{place}-1"))


def test_any_error_in_reading_the_state_halts(monkeypatch):
    get = StateCache.get

    def failing_get(self, key):
        if key.endswith("/odd"):
            raise PlantedError
        return get(self, key)

    monkeypatch.setattr(StateCache, "get", failing_get)
    assert_halts_unchanged(WORLD.node(), WORLD.enrol(name="odd"))


def test_any_error_in_decoding_a_record_halts(monkeypatch):
    def decode_and_fail(_):
        raise PlantedError

    def apply(self, event, row, ctx, age_ms):
        ctx.working.record("contract/registry", registry.Participant, decode_and_fail)

    monkeypatch.setattr(BlockExecution, "_apply", apply)
    assert_halts_unchanged(WORLD.node(), WORLD.enrol())


def test_a_part_of_a_record_that_cannot_be_decoded_is_the_states_fault():
    with pytest.raises(UnreadableRecord):
        decode_part(b"\x82\x01")


@pytest.mark.parametrize(
    ("owner", "name"),
    [(execute, "apply_scheduled_proposals"), (execute, "first_due_s"), (SignatureChecker, "check")],
)
def test_an_error_in_a_governance_change_a_deadline_or_a_signature_check_halts(monkeypatch, owner, name):
    def fail(*_):
        raise PlantedError

    node = WORLD.node()
    monkeypatch.setattr(owner, name, fail)
    assert_halts_unchanged(node, WORLD.enrol())


def test_a_deadline_that_halts_names_its_record(monkeypatch):
    def fail(*_):
        raise PlantedError

    node = WORLD.node()
    monkeypatch.setattr(execute, "first_due_s", lambda *_: 1)
    monkeypatch.setattr(execute, "take_due", lambda *_: ("trip/R-7",))
    monkeypatch.setattr(BlockExecution, "_fire", fail)
    with pytest.raises(ExecutionHalted, match="the deadline of trip/R-7: PlantedError"):
        run(node, block())


def test_an_error_that_does_not_recur_halts(monkeypatch):
    apply, errors = BlockExecution._apply, [PlantedError()]

    def fail_once(*arguments):
        if errors:
            raise errors.pop()
        apply(*arguments)

    monkeypatch.setattr(BlockExecution, "_apply", fail_once)
    assert_halts_unchanged(WORLD.node(), WORLD.enrol())


@pytest.mark.parametrize("is_alone_in_its_block", [False, True])
def test_a_validator_that_alone_rejects_halts_on_its_peers_checkpoint(tmp_path, is_alone_in_its_block):
    odd, other = WORLD.enrol(name="effect-1"), WORLD.enrol()
    blocks = [block(odd), block(other)] if is_alone_in_its_block else [block(odd, other)]
    theirs = run(WORLD.node("kz-kgd-2"), *blocks)[0]
    assert isinstance(results_of(theirs)[0], Accepted)

    node, finality, halts = WORLD.node(), WORLD.finality(), []
    divergences = DivergenceMonitor(WORLD.policy(), tmp_path, node.metrics, DataFiles())
    finaliser = Finaliser(node.chain, finality, divergences, node.clock, halt=halts.append, became_final=halts.append)
    checkpoint = theirs.checkpoint
    for peer in ("kz-kgd-2", "cn-gacc-1"):
        finaliser.receive(peer, checkpoint.size, checkpoint.root, WORLD.lines(peer, checkpoint))
    # It can compare a checkpoint only once its own log is as long.
    for payload in [*blocks, block(WORLD.enrol())]:
        with planted_errors():
            (executed,) = run(node, payload)
        if executed.checkpoint is not None:
            finality.executed(executed.checkpoint)
            finaliser.receive_early()
    assert len(halts) == 1
    assert "signed another root than ours" in halts[0]
    assert not finaliser.conclude()
