"""An idle ledger reaches the height of an approved proposal, and records no other empty block."""

import secrets
from dataclasses import replace

import pytest

from comity._contracts.kernel.parameters import read_parameters
from comity._ledger.statement import sign_statement
from comity._nodes.validator.ordering.blocks import encode_block
from tests.nodes.validator.execution.executor_support import run
from tests.support.harnesses.memory_validators import MemoryValidators

LEAD = 3


def approved(governance, **more):
    world = MemoryValidators()
    contracts = {**world.genesis.contracts, "governance": governance}
    world.genesis = replace(world.genesis, contracts=contracts, parameters={"effect_lead_blocks": LEAD})

    def signed(side, event, payload):
        return sign_statement(
            world.registrars[side],
            kind=f"governance.{event}",
            iss=f"{side}/registrar",
            sub="kz-kgd/1",
            iat_s=world.time_ms // 1000,
            cti=secrets.token_bytes(16),
            payload=payload,
        )

    changes = [{"parameter": {"name": "leg_limit_s", "from": 259_200, "to": 172_800}}]
    proposal = signed("kz-kgd", "propose", {"title": "longer legs", "changes": changes, **more})
    approval = signed("cn-gacc", "approve", {"proposal": proposal.id})
    node = world.node()
    (executed,) = run(node, block(node, proposal, approval))
    assert node.chain.size == 4, [result for _, result in executed.results]
    return node


def block(node, *statements):
    return encode_block("cn-gacc-1", node.world.time_ms, [each.raw for each in statements])


def idle(node):
    """Execute more empty blocks than are needed, and return whether the proposal is in force."""
    run(node, *[block(node)] * (LEAD + 5))
    return read_parameters(node.chain.state.get).leg_limit_s == 172_800


def test_empty_blocks_are_recorded_until_the_proposal_is_in_force():
    node = approved(5)
    assert node.execution.next_due_ms == node.world.time_ms + 1000
    run(node, block(node))
    restarted = node.world.node(store=node.store)
    assert restarted.execution.next_due_ms == node.execution.next_due_ms
    assert (idle(restarted), restarted.chain.height, restarted.execution.next_due_ms) == (True, 1 + LEAD, None)


def test_rejected_statements_do_not_shorten_the_wait():
    node = approved(5)
    run(node, block(node, MemoryValidators().enrol()))
    assert node.chain.height == 1


def test_a_later_height_waits_for_traffic_until_it_is_within_the_lead():
    node = approved(5, height=2 + LEAD)
    assert (node.execution.next_due_ms, idle(node), node.chain.height) == (None, False, 1)
    run(node, block(node, node.world.enrol()))
    assert (idle(node), node.chain.height) == (True, 2 + LEAD)


@pytest.mark.parametrize("version", [1, 4])
def test_a_released_version_of_governance_records_no_empty_block(version):
    node = approved(version)
    assert (node.execution.next_due_ms, idle(node), node.chain.height) == (None, False, 1)
