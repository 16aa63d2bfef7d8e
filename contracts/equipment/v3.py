"""Version 3 of the `equipment` contract: nobody attests or adopts a tare on the word of a withdrawn signer."""

from collections.abc import Iterator
from dataclasses import replace
from typing import cast

from comity._contracts.equipment.record import Equipment
from comity._contracts.equipment.v2 import EQUIPMENT_2
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.listing import Listing, Task
from comity._contracts.kernel.machine import OFFICER, Context, Machine, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.withdrawn_signers import Withdrawal, withdrawal_of


def withdrawn_signers(
    working: WorkingSet, record: Equipment, kind: str, authority: str
) -> Iterator[tuple[str, Withdrawal]]:
    """Yield the withdrawn signers of the entry that a side's statement attests or adopts."""
    for entry in record.all_entries():
        is_own = entry.authority == authority
        is_attested_now = kind == "equipment.attest" and is_own and not entry.attested_by
        is_adopted_now = kind == "equipment.adopt" and not is_own and bool(entry.attested_by)
        if is_attested_now or is_adopted_now:
            for signer in filter(None, (entry.proposed_by, entry.attested_by)):
                if withdrawal := withdrawal_of(working, signer, entry.recorded_ms):
                    yield signer, withdrawal


@refuses(Outcome.EQUIPMENT_SIGNATURE_VOID, Outcome.EQUIPMENT_SIGNER_SUSPENDED)
def earlier_signatures_count(ctx: Context) -> Outcome | None:
    """No signer of the entry has since had a key revoked or lost the role, and none is suspended."""
    withdrawn = dict(withdrawn_signers(ctx.working, ctx.record, ctx.statement.kind, ctx.issuer.authority))
    if not withdrawn:
        return None
    ctx.detail = "; ".join(f"{withdrawal} ({signer})" for signer, withdrawal in withdrawn.items())
    only_waits = set(withdrawn.values()) == {Withdrawal.SUSPENDED}
    return Outcome.EQUIPMENT_SIGNER_SUSPENDED if only_waits else Outcome.EQUIPMENT_SIGNATURE_VOID


def _tasks(record: Equipment, working: WorkingSet) -> Iterator[Task]:
    for proposal in (each for each in record.all_entries() if not each.attested_by):
        withdrawal = withdrawal_of(working, proposal.proposed_by, proposal.recorded_ms)
        if withdrawal is None:
            yield Task.of(["attest", "withdraw"], proposal.authority, (OFFICER,))
        else:
            is_enforced = contract_version(working, "equipment") >= EQUIPMENT_3.version
            yield withdrawal.task(["revise", "withdraw"], proposal.authority, is_enforced=is_enforced)


def _guarded(machine: Machine) -> Machine:
    rows = dict(machine.transitions)
    for (state, event), row in machine.transitions.items():
        if event in ("attest", "adopt"):
            rows[state, event] = replace(row, guards=(*row.guards, earlier_signatures_count))
    return replace(machine, transitions=rows)


EQUIPMENT_3 = replace(
    EQUIPMENT_2,
    version=3,
    machines=tuple(map(_guarded, EQUIPMENT_2.machines)),
    listing=replace(cast(Listing, EQUIPMENT_2.listing), tasks=_tasks),
)
