"""A key that the ledger has retired signs no membership change but its own handover."""

import asyncio
from functools import partial
from types import SimpleNamespace

import pytest

from comity._api.gateway.access.access import AccessControl
from comity._api.protocol.problems import Problem
from comity._api.protocol.tokens import sign_token
from comity._contracts.governance.record import decode_proposal
from comity._contracts.governance.views import change_view
from comity._ledger.errors import Untrue
from comity._ledger.tlog.membership import Step, StepAction, appoint_step
from comity._ledger.tlog.signed_changes import sign_change
from comity._nodes.proto import peer_pb2
from comity._nodes.registrar.handover import check_signers, handover_steps
from comity._nodes.validator.membership.changes import MembershipCoordinator
from comity._nodes.validator.membership.retired_signers import RetiredSigners
from tests.nodes.validator.finality.history_support import Validators
from tests.support.harnesses.signed_chain import corridor_registrar
from tests.support.ledger.periods import CN, KZ, signer_step

DEPUTY, THIEFS = corridor_registrar("deputy"), corridor_registrar("thief")
DEMOTE = Step(StepAction.DEMOTE, "cn-gacc-2")


@pytest.fixture
def net(tmp_path):
    return Validators(tmp_path)


def signers(net):
    found = RetiredSigners(net.chain, net.rosters["kz-kgd-1"])
    found.refresh()
    return found


def signed(net, *steps, key=None):
    register = net.ledger.register
    note = register.change(steps).text().encode()
    for each in (net.ledger.registrars[KZ], key or net.ledger.registrars[CN]):
        note = sign_change(note, each, register)
    return note


def refusal(net, *steps, key=None):
    try:
        signers(net).verify(net.ledger.register, signed(net, *steps, key=key))
    except Untrue as error:
        return error.code
    return None


def with_deputy(net):
    net.send(CN, "registry.enrol", f"{CN}/deputy", {"key": DEPUTY.public.cose_key, "roles": ["customs.registrar"]})
    net.change(signer_step(StepAction.TRUST, CN, DEPUTY, "deputy"))


def proposed_handover(net):
    shown = {"pending_steps": [step.line().strip() for step in signers(net).pending]}
    client = SimpleNamespace(membership=lambda: shown, trust_file=net.settle().encode)
    return handover_steps(client, net.ledger.first_day, net.ledger.register, [])


@pytest.mark.parametrize("in_force", [False, True])
def test_the_check_of_a_change_refuses_a_replaced_key_as_validators_do(net, in_force):
    approved = []
    if in_force:
        net.replace_registrar_key()
    else:
        approve_replacement(net, 0)
        changes = decode_proposal(net.chain.state.get(f"governance/{KZ}/key")).changes
        approved.append({"changes": [change_view(each) for each in changes]})
    shown = {"pending_steps": [step.line().strip() for step in signers(net).pending]}
    client = SimpleNamespace(
        membership=lambda: shown, governance=lambda: {"approved": approved}, trust_file=net.settle().encode
    )
    check = partial(check_signers, client, net.chain.genesis, net.ledger.register)
    check(signed(net, *(net.handover() if in_force else [net.ledger.newcomer(CN)])))
    for step in (DEMOTE, signer_step(StepAction.TRUST, CN, THIEFS)):
        with pytest.raises(Untrue) as refused:
            check(signed(net, step))
        assert refused.value.code == refusal(net, step) == "signer_retired"


def test_a_registrar_whom_the_thief_enrolled_neither_takes_over_nor_confirms(net):
    net.send(CN, "registry.enrol", f"{CN}/thief", {"key": THIEFS.public.cose_key, "roles": ["customs.registrar"]})
    net.replace_registrar_key()
    known, trust = net.settle(), signer_step(StepAction.TRUST, CN, THIEFS, "thief")
    assert refusal(net, *net.handover(), trust) == "signer_retired"
    net.change(trust)  # by a lying leader
    net.ledger.registrars[CN] = THIEFS
    net.change(DEMOTE)
    assert net.settle() == known


def approve_replacement(net, overlap_s):
    fields = {"authority": CN, "from": net.enrolled[CN].public.kid, "key": DEPUTY.public.cose_key}
    changes = [{"registrar_key": fields | {"overlap_s": overlap_s}}]
    net.send(KZ, "governance.propose", f"{KZ}/key", {"title": "a new key", "changes": changes, "height": 500})
    proposal = decode_proposal(net.chain.state.get(f"governance/{KZ}/key"))
    net.send(CN, "governance.approve", f"{KZ}/key", {"proposal": proposal.statement})


@pytest.mark.parametrize("overlap_s", [0, 3600])
def test_an_approved_replacement_without_overlap_does_not_wait_for_its_height(net, overlap_s):
    now_s = net.chain.last_block.time_ms // 1000 + 60

    async def records(keys):
        return {key: raw for key in keys if (raw := net.chain.state.get(key)) is not None}

    def authenticate(side):
        token = sign_token(net.enrolled[side], issuer=f"{side}/registrar", origin="log", now_s=now_s)
        return asyncio.run(AccessControl("log", records, lambda: now_s).authenticate(f"Bearer {token}"))

    streaming = authenticate(CN)
    approve_replacement(net, overlap_s)
    assert authenticate(KZ).sees_all
    if overlap_s:
        assert (authenticate(CN), refusal(net, DEMOTE), signers(net).to_do()) == (streaming, None, [])
        return
    with pytest.raises(Problem) as refused:
        authenticate(CN)
    assert (refused.value.code, "height 500" in refused.value.detail) == ("token_untrusted", True)
    with pytest.raises(Problem):
        asyncio.run(AccessControl("log", records, lambda: now_s).refresh_principal(streaming))
    assert refusal(net, DEMOTE) == "signer_retired"
    assert "until then it can sign statements" in signers(net).to_do()[0]
    for side in (KZ, CN):
        proposal = decode_proposal(net.chain.state.get(f"governance/{KZ}/key"))
        net.send(side, "governance.withdraw", f"{KZ}/key", {"proposal": proposal.statement, "reason": "found again"})
    assert (authenticate(CN), refusal(net, DEMOTE), signers(net).to_do()) == (streaming, None, [])


@pytest.mark.parametrize("overlap_s", [0, 3600])
def test_a_replaced_key_signs_only_its_handover(net, overlap_s):
    assert (refusal(net, DEMOTE), signers(net).to_do()) == (None, [])
    net.replace_registrar_key(overlap_s)
    assert "was replaced by proposal" in signers(net).to_do()[0]
    handover = proposed_handover(net)
    assert handover == net.handover()
    for steps in (
        [DEMOTE],
        [*handover, DEMOTE],
        [signer_step(StepAction.TRUST, CN, THIEFS)],
        [signer_step(StepAction.TRUST, KZ, net.enrolled[CN])],
    ):
        assert refusal(net, *steps) == "signer_retired"
    assert refusal(net, *handover) is refusal(net, net.ledger.newcomer(CN), *handover) is None
    net.change(*handover)
    assert (refusal(net, DEMOTE, key=net.enrolled[CN]), signers(net).to_do()) == (None, [])
    assert net.settle().history.number == 1


@pytest.mark.parametrize(
    ("kind", "payload"),
    [
        ("revoke", {"kid": DEPUTY.public.kid, "reason": "stolen"}),
        ("suspend", {"kid": DEPUTY.public.kid, "reason": "mislaid"}),
        ("change_roles", {"roles": ["auditor"], "reason": "another post"}),
    ],
)
def test_a_deputy_loses_the_membership_with_the_ledger(net, kind, payload):
    with_deputy(net)
    assert refusal(net, DEMOTE, key=DEPUTY) is None
    net.send(CN, f"registry.{kind}", f"{CN}/deputy", payload)
    assert refusal(net, DEMOTE, key=DEPUTY) == "signer_retired"
    assert refusal(net, Step(StepAction.DISTRUST, CN, signer=net.ledger.register.signers[CN][0]), key=DEPUTY)
    assert refusal(net, DEMOTE) is None
    assert proposed_handover(net) == [signer_step(StepAction.DISTRUST, CN, DEPUTY, "deputy")]


def test_no_history_is_signed_for_a_change_that_a_lying_leader_commits_until_a_valid_key_confirms_it(net):
    net.replace_registrar_key()
    known, stolen = net.settle(), net.ledger.registrars[CN]
    net.change(signer_step(StepAction.TRUST, CN, THIEFS))
    net.ledger.registrars[CN] = THIEFS
    net.change(DEMOTE)
    assert net.settle() == known
    assert "membership change 1: the key of cn-gacc/registrar" in net.keepers["cn-gacc-1"].to_do()[0]
    net.ledger.registrars[CN] = stolen
    net.change(*net.handover())
    assert net.settle() == known
    net.ledger.registrars[CN] = net.enrolled[CN]
    net.change(signer_step(StepAction.DISTRUST, CN, THIEFS))
    assert known.updated(net.settle()).history.number == 4


def test_a_change_from_before_the_replacement_counts_even_if_its_history_is_signed_later(net):
    net.change(DEMOTE)
    net.replace_registrar_key()
    assert net.settle().history.number == 1


def test_a_handover_counts_even_if_its_key_is_replaced_before_its_history_is_signed(net):
    net.replace_registrar_key()
    net.change(*net.handover())
    net.replace_registrar_key()
    assert net.settle().history.number == 1


def test_a_recovery_is_possible_before_the_handover(net):
    net.replace_registrar_key()
    lost = [Step(StepAction.LOST, name) for name in ("cn-gacc-1", "cn-gacc-2")]
    assert refusal(net, *lost, appoint_step(net.ledger.newcomer(CN))) is None


def test_submitting_and_proposing_apply_these_rules(net):
    net.replace_registrar_key()
    answers = []

    async def lacks_history(_):
        return True

    node = SimpleNamespace(
        ordering=SimpleNamespace(leading=True),
        transport=SimpleNamespace(send=lambda _, envelope: answers.append(envelope.membership_answer.refused)),
    )
    changes = MembershipCoordinator(
        node,
        net.rosters["kz-kgd-1"],
        SimpleNamespace(of_authorities=dict),
        on_removed=print,
        signers=signers(net),
        lacks_history=lacks_history,
    )
    assert asyncio.run(changes.submit(signed(net, DEMOTE))).code == "signer_retired"
    changes.take("cn-gacc-1", peer_pb2.Envelope(membership_change=peer_pb2.MembershipChange(note=signed(net, DEMOTE))))
    assert answers == ["signer_retired"]
    added = net.ledger.newcomer(CN)
    net.change(added, *net.handover())
    promotion = signed(net, Step(StepAction.PROMOTE, added.name), key=net.enrolled[CN])
    assert asyncio.run(changes.submit(promotion)).detail == f"{added.name} has not fetched the key history yet"
