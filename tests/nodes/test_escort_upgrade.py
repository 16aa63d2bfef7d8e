"""Movements in progress when version 3 of `escort` comes into force, and an audit across the upgrade.

Each movement is in a different state at the activation height. Earlier blocks always execute under version 2. From that
height on, version 3's events apply, also to movements that began earlier.
"""

from pathlib import Path
from typing import Any

from comity._contracts.audit.replay import ContractReplay
from comity._contracts.escort.record import decode_movement
from comity._ledger.audit.run import audit_archive
from comity._nodes.validator.execution.executor import Rejected
from tests.nodes.governed_execution_support import GovernedCorridor, _archive
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.ledger.policies import policy_text

OFFICER, OTHER, GATE = "kz-kgd/officer", "cn-gacc/officer", "kz/terminal/bakhty"
STATES = ("planned", "sealed", "started", "at_border", "offered", "handed_over", "arrived")


class LedgerUnderEscort2(GovernedCorridor):
    """The corridor's people on a ledger of the whole program, with `escort` in version 2."""

    def __init__(self) -> None:
        super().__init__(MemoryValidators().genesis.contracts | {"registry": 1, "escort": 2})

    def crossing_at(self, number: int, state: str) -> str:
        """A movement with a declaration and a container of its own, as far as a state."""
        ucr, mrn, box = c.make_ucr(number), c.make_mrn(number), c.make_container(number)
        numbers = {"accept": c.make_kz_number(number), "recognise": c.make_cn_number(number)}
        for event, iss, payload in c.DECLARATION_STEPS:
            changes: dict[str, Any] = {"content": c.content(containers=[box])} if event == "lodge" else {}
            changes |= {"number": numbers[event]} if event in numbers else {}
            self.must(iss, f"declaration.{event}", ucr, dict((payload | changes).items()))
        for reached, event, iss, payload in c.ESCORT_STEPS:
            self.must(iss, f"escort.{event}", mrn, _with_box(payload, box, ucr))
            if reached == state:
                break
        return mrn

    def state(self, mrn: str) -> str:
        return decode_movement(self.node.chain.state.get(f"escort/{mrn}") or b"").state


def _with_box(payload: dict[str, Any], box: str, ucr: str) -> dict[Any, Any]:
    changed = dict(payload)
    if "containers" in changed:
        changed["containers"] = [box]
    if "declarations" in changed:
        changed["declarations"] = [ucr]
    if any("class" in seal for seal in changed.get("seals", ())):
        changed["seals"] = [{**seal, "container": box} for seal in changed["seals"]]
    return changed


def test_movements_continue_under_the_new_version_and_the_archive_passes_the_audit(tmp_path: Path) -> None:
    border = LedgerUnderEscort2()
    at = {state: border.crossing_at(number, state) for number, state in enumerate(STATES, 1)}
    seen: dict[str | int, Any] = {"control": "scan", "result": "satisfactory"}
    refused = border.block(border.sign(OFFICER, "escort.control", at["started"], seen)).results[0][1]
    assert isinstance(refused, Rejected)
    assert refused.outcome.fact == "kind_unknown"
    border.agree("kz-kgd/escort", {"contract": {"name": "escort", "from": 2, "to": 3, "release": "2.0.0"}})

    read: dict[str, Any] = {"seals": c.readings()}
    why: dict[str, Any] = {"reason": "no permit"}
    said: tuple[tuple[str, str, str, dict[Any, Any], str], ...] = (
        ("planned", OFFICER, "refuse_start", why, "refused"),
        ("sealed", OFFICER, "start", {}, "started"),
        ("started", OFFICER, "control", seen, "started"),
        ("started", GATE, "reach_border", {}, "started"),
        ("started", OFFICER, "reach_border", {"in_place_of": "truck", "reason": "no power"}, "at_border"),
        ("at_border", OFFICER, "turn_back", why, "returned"),
        ("offered", "cn/terminal/baketu", "accept", {**read, "not_weighed": "out of order"}, "handed_over"),
        ("handed_over", OTHER, "send_back", why, "sent_back"),
        ("handed_over", GATE, "take_back", read, "returned"),
        ("arrived", OTHER, "forward", {**read, "onward": {"country": "UZ", "number": "26UZ1"}}, "discharged"),
    )
    for state, who, event, payload, becomes in said:
        border.must(who, f"escort.{event}", at[state], payload)
        assert border.state(at[state]) == becomes, (state, event)

    policy = policy_text(border.world.genesis, "kz-kgd").encode()
    report = audit_archive(_archive(border, tmp_path), policy, ContractReplay())
    assert report.holds, str(report)
