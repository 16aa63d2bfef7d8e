"""A statement of a rehearsal is not valid on the live ledger: in execution, in the audit, and at intake."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest

from comity._api.proto import validator_pb2
from comity._contracts.audit.replay import ContractReplay
from comity._contracts.kernel.machine import ROLES
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import BINDABLE_ROLES, check_parameter
from comity._ledger.algorithms import PrivateKey
from comity._ledger.archive.export import export_archive
from comity._ledger.audit.run import audit_archive
from comity._ledger.binding import MARKER, genesis_sha256_of
from comity._ledger.errors import Misuse
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.note import Note, format_note
from comity._nodes.validator.execution.executor import Accepted
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.intake.pending import TemporaryRefusal
from comity._nodes.validator.intake.rejection_limits import REJECTIONS_MAX, RejectionLimits
from comity._nodes.validator.intake.submissions import SubmissionHandler
from comity._nodes.validator.ordering.blocks import encode_block
from tests.support.contracts.governing import contract, parameter
from tests.support.harnesses.memory_validators import HandClock, MemoryValidators
from tests.support.ledger.policies import policy_text
from tests.support.nodes.two_ledgers import KINDS, REGISTRAR, signed
from tests.support.waiting import PATIENCE_S

LOOKS_BOUND = MARKER + bytes(12)


class Live:
    """A validator of the live ledger. The rehearsal has the same keys and origin, and was founded a moment earlier."""

    def __init__(self, governance=4, **parameters):
        self.world = MemoryValidators()
        genesis = self.world.genesis
        contracts = {**genesis.contracts, "governance": governance}
        self.world.genesis = replace(genesis, contracts=contracts, parameters={"effect_lead_blocks": 1, **parameters})
        self.own = genesis_sha256_of(self.world.genesis.encode())
        self.rehearsal = genesis_sha256_of(replace(self.world.genesis, time_ms=genesis.time_ms - 1).encode())
        self.key = self.world.registrars["kz-kgd"]
        self.node = self.world.node()
        self.blocks = 0
        self.limits = RejectionLimits(HandClock(0))

    def execute(self, statement):
        self.blocks += 1
        block = encode_block("cn-gacc-1", self.world.time_ms + self.blocks, [statement.raw])
        result = self.node.execution.execute(self.blocks, block, 0).results[0][1]
        return Outcome.ACCEPTED if isinstance(result, Accepted) else result.outcome

    def enrolment(self, ledger, key=None, roles=("truck",), name=None, cti=None):
        public = (key or PrivateKey.generate()).public
        payload = {"key": public.cose_key, "roles": list(roles)}
        return signed(self.key, ledger, "registry.enrol", name or f"kz/t-{public.kid.hex()[:9]}", payload, cti=cti)

    def agree(self, change):
        name = f"kz-kgd/{self.blocks}"
        proposal = signed(self.key, self.own, "governance.propose", name, {"title": "t", "changes": [change]})
        assert self.execute(proposal) is Outcome.ACCEPTED
        other = self.world.registrars["cn-gacc"]
        approval = signed(other, self.own, "governance.approve", name, {"proposal": proposal.id}, "cn-gacc/registrar")
        assert self.execute(approval) is Outcome.ACCEPTED

    def audit(self, directory):
        chain, policy = self.node.chain, policy_text(self.world.genesis, "kz-kgd").encode()
        checkpoint = Checkpoint(self.world.genesis.origin, chain.size, chain.root)
        lines = [line for name in ("kz-kgd-1", "cn-gacc-1") for line in self.world.lines(name, checkpoint)]
        export_archive(chain, directory, policy, format_note(Note(checkpoint_body(checkpoint), tuple(lines))))
        return audit_archive(directory, policy, ContractReplay())

    def submit(self, raw, waiter):
        """The queue of the intake."""
        waiter(TemporaryRefusal(False, "ordered", 1))

    async def intake(self, statements):
        """Return the set of answers: `ordered`, `duplicate`, or the names of outcomes."""
        metrics = self.node.metrics
        with ThreadPoolExecutor(1) as threads:
            checks = SignatureChecker(lambda issuer, kid: self.key.public, metrics, threads)
            intake = SubmissionHandler(
                self.node.chain, checks, self, self.limits, metrics, lambda: (True, "ready"), confirm=AsyncMock()
            )

            async def requests():
                items = [{"tag": tag, "statement": each.raw} for tag, each in enumerate(statements)]
                yield validator_pb2.SubmitRequest(items=items)

            stream, results = intake.stream(requests()), []
            async with asyncio.timeout(PATIENCE_S):
                while (reply := await stream.next()) is not None:
                    results += reply.results
            intake.close()
        assert len(results) == len(statements)
        return {
            "duplicate" if each.accepted.duplicate else each.rejected.name or each.refused.detail for each in results
        }


def test_execution_rejects_every_kind_that_is_bound_to_the_rehearsal():
    live = Live()
    assert {live.execute(signed(live.key, live.rehearsal, kind)) for kind in KINDS} == {Outcome.BOUND_TO_OTHER_LEDGER}
    assert live.node.chain.size == 1


def test_the_rules_begin_with_version_4_and_the_audit_agrees(tmp_path):
    live = Live(governance=3, bound_roles="all")
    old = [live.enrolment(None), live.enrolment(None, cti=LOOKS_BOUND), live.enrolment(live.rehearsal)]
    assert [live.execute(each) for each in old] == [Outcome.ACCEPTED] * 3

    live.agree(contract("governance", 3, 4))
    assert live.execute(live.enrolment(live.rehearsal)) is Outcome.BOUND_TO_OTHER_LEDGER
    assert live.execute(live.enrolment(None)) is Outcome.LEDGER_BINDING_REQUIRED
    assert live.execute(live.enrolment(live.own)) is Outcome.ACCEPTED
    assert [live.execute(each) for each in old] == [Outcome.ACCEPTED] * 3, "sent again, they get their old receipts"
    report = live.audit(tmp_path / "archive")
    assert report.holds, str(report)


@pytest.mark.parametrize(("is_bound", "fact"), [(True, "bound_to_other_ledger"), (False, "ledger_binding_required")])
def test_the_audit_finds_a_replay_that_validators_let_through(tmp_path, monkeypatch, is_bound, fact):
    live = Live(bound_roles="all")
    with monkeypatch.context() as lying:
        lying.setattr("comity._contracts.execute.is_bound_elsewhere", lambda *_: False)
        lying.setattr("comity._contracts.execute.must_bind", lambda *_: False)
        assert live.execute(live.enrolment(live.rehearsal if is_bound else None)) is Outcome.ACCEPTED
    report = live.audit(tmp_path / "archive")
    assert not report.holds
    assert fact in str(report)


def test_unbound_statements_are_forbidden_role_by_role_and_can_be_allowed_again():
    live, deputy = Live(), PrivateKey.generate()
    roles = ("customs.registrar", "auditor")
    assert live.execute(live.enrolment(None, deputy, roles, "kz-kgd/deputy")) is Outcome.ACCEPTED

    def by_deputy(ledger):
        model = live.enrolment(ledger)
        return live.execute(signed(deputy, ledger, model.kind, model.sub, model.payload, "kz-kgd/deputy"))

    live.agree(parameter("bound_roles", "truck auditor"))
    assert live.execute(live.enrolment(None)) is Outcome.ACCEPTED
    assert by_deputy(None) is Outcome.LEDGER_BINDING_REQUIRED, "any listed role of the issuer counts"
    assert by_deputy(live.own) is Outcome.ACCEPTED
    live.agree(parameter("bound_roles", "none", replaces="truck auditor"))
    assert by_deputy(None) is Outcome.ACCEPTED


@pytest.mark.parametrize(
    "value", ["", "customs", "Truck", "truck truck", "truck  eseal", "all truck", "truck,eseal", 1]
)
def test_bound_roles_takes_only_known_roles(value):
    with pytest.raises(Misuse, match="bound_roles"):
        check_parameter("bound_roles", value)


def test_every_role_can_be_listed():
    assert BINDABLE_ROLES == ROLES
    check_parameter("bound_roles", " ".join(ROLES))


@pytest.mark.parametrize("governance", [3, 4])
async def test_intake_orders_no_kind_that_is_bound_to_the_rehearsal(governance):
    live = Live(governance)
    assert await live.intake([signed(live.key, live.rehearsal, kind) for kind in KINDS]) == {"bound_to_other_ledger"}
    assert await live.intake([live.enrolment(None), live.enrolment(live.own)]) == {"ordered"}


async def test_replays_do_not_lock_out_the_participant_who_signed_them():
    live = Live(bound_roles="all")
    kinds = KINDS * (REJECTIONS_MAX // len(KINDS) + 2)
    for ledger, fact in ((None, "ledger_binding_required"), (live.rehearsal, "bound_to_other_ledger")):
        assert await live.intake([signed(live.key, ledger, kind) for kind in kinds]) == {fact}
    assert live.limits.wait_ms(REGISTRAR) == 0
    assert await live.intake([live.enrolment(live.own)]) == {"ordered"}


async def test_intake_still_answers_an_old_entry_with_its_receipt():
    live = Live(governance=3, bound_roles="all")
    old = [live.enrolment(None), live.enrolment(None, cti=LOOKS_BOUND)]
    assert [live.execute(each) for each in old] == [Outcome.ACCEPTED] * 2
    live.agree(contract("governance", 3, 4))
    live.execute(live.enrolment(live.own))
    assert await live.intake(old) == {"duplicate"}


async def test_intake_counts_who_still_signs_unbound():
    live = Live()
    await live.intake([live.enrolment(None), live.enrolment(None), live.enrolment(live.own)])
    count = live.node.metrics.registry.get_sample_value
    assert count("comity_statements_without_ledger_total", {"role": "customs.registrar"}) == 2
