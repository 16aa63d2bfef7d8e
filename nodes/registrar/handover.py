"""The second step of retiring a key: the membership change that distrusts it."""

import time
from typing import Any

from comity._api.client.following import HISTORY_WAIT_S, RETRY_PAUSE_S
from comity._api.runtime.shell_commands import command
from comity._ledger.algorithms import EDDSA, PublicKey
from comity._ledger.errors import Untrue
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import MembershipRegister, Step, StepAction, parse_step
from comity._ledger.tlog.signed_changes import signer_key, split_change
from comity._ledger.tlog.trust import TrustFile, parse_trust_file
from comity._ledger.tlog.trust.signers import may_take_over, registrar_keys

# A validator compares the keys with the ledger once a second.
_NOTICE_S = 3.0


def check_signers(client: Any, genesis: Genesis, register: MembershipRegister, note: bytes) -> None:
    """Raise Untrue if, by the gateway's word, a retired key has signed a complete change that is no handover."""
    change, lines = split_change(note)
    if change.recovery:  # validators accept it from a retired key too
        return
    retired = {step.signer for step in map(parse_step, client.membership().get("pending_steps", ()))}
    waiting = (each.get("registrar_key") for record in client.governance()["approved"] for each in record["changes"])
    replaced = {bytes.fromhex(each["from"]) for each in waiting if each and not each.get("overlap_s")}
    listed = [key for keys in register.signers.values() for key in keys]
    retired |= {key for key in listed if replaced.intersection(PublicKey.from_material(EDDSA, key.public_key).kids)}
    signed = {(line.name, line.key_id) for line in lines}
    signer = next((key for key in listed if key in retired and (key.name, key.key_id) in signed), None)

    def hands_over(step: Step) -> bool:
        if step.signer is None:
            return step.verb is StepAction.ADD
        if step.verb is StepAction.DISTRUST:
            return step.signer in retired
        governed = registrar_keys(genesis, parse_trust_file(client.trust_file()).history.decisions, step.name)[-1]
        return may_take_over(step.signer, governed)

    if signer is not None and not all(map(hands_over, change.steps)):
        handover = command("membership", "propose", "--retire-keys")
        raise Untrue(
            "signer_retired", f"the key of {signer.name} is retired: sign with a valid key, or first run {handover}"
        )


def handover_steps(client: Any, held: TrustFile, register: MembershipRegister, given: list[Step]) -> list[Step]:
    """Return `given` with the steps that retire keys. Raises Malformed, Untrue.

    A key to trust comes from the signed key history. Only for keys to distrust is the gateway's word enough.
    """
    shown = _settled_membership(client)
    distrusted = [step for step in map(parse_step, shown.get("pending_steps", ())) if step.verb is StepAction.DISTRUST]
    decisions = held.updated(parse_trust_file(client.trust_file())).history.decisions
    steps = list(given)
    for authority in held.genesis.authorities:
        name, listed = authority.name, register.signers[authority.name]
        *replaced, current = registrar_keys(held.genesis, decisions, name)
        retired = {key.material for key in replaced}
        retired |= {step.signer.public_key for step in distrusted if step.signer is not None}
        leaving = [Step(StepAction.DISTRUST, name, signer=key) for key in listed if key.public_key in retired]
        staying = [key for key in listed if key.public_key not in retired]
        staying += [step.signer for step in given if step.signer and (step.verb, step.name) == (StepAction.TRUST, name)]
        joining = []
        is_new = current.material not in retired and all(key.public_key != current.material for key in staying)
        if leaving and is_new and current.alg == EDDSA:
            joining = [Step(StepAction.TRUST, name, signer=signer_key(authority.registrar_id, current.cose_key))]
        if leaving and not staying and not joining:
            raise Untrue(
                "authority_without_signer",
                f"the signed key history has no valid Ed25519 key of {authority.registrar_id}: also --trust an "
                f"enrolled registrar key of {name}",
            )
        # Steps apply in order, and the list may be neither empty nor too long in between.
        ordered = [*leaving, *joining] if staying else [*leaving[1:], *joining, *leaving[:1]]
        steps += [step for step in ordered if step not in given]
    return steps


def _settled_membership(client: Any) -> dict[str, Any]:
    """Return the gateway's membership, after a short wait for it to notice and sign a key that was just retired."""
    started_s = time.monotonic()
    while True:
        shown: dict[str, Any] = client.membership()
        wait_s = HISTORY_WAIT_S if shown.get("key_history_stale") else 0 if shown.get("pending_steps") else _NOTICE_S
        if time.monotonic() - started_s >= wait_s:
            return shown
        time.sleep(RETRY_PAUSE_S)
