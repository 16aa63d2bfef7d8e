"""Pairs of a held and an offered trust file, with the code of the refusal. Both verifiers judge them."""

import copy
from dataclasses import replace
from functools import cache

from comity._ledger.tlog.cosignature import MlDsaCosigner
from comity._ledger.tlog.membership import Role, Step, StepAction, add_step
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, format_vkey
from comity._ledger.tlog.trust import TrustFile
from tests.support.harnesses.signed_chain import corridor_registrar
from tests.support.ledger.periods import CN, KZ, Periods, signer_step

NEW, THIEFS, DEPUTY = (corridor_registrar(name) for name in ("new", "thief", "deputy"))
Update = tuple[TrustFile, TrustFile, str | None]


def branch(ledger: Periods) -> Periods:
    """A copy with other keys and members from here on. It shares the log, so do not let it grow."""
    other = copy.copy(ledger)
    for name in ("registrars", "cosigners", "changes", "decisions", "pins"):
        setattr(other, name, copy.copy(getattr(ledger, name)))
    return other


def _ends(start: Periods) -> dict[str, Update]:
    ledger = branch(start)
    ledger.replace_validators()
    held, (pin,) = ledger.trust(), ledger.pins
    found = {}
    for name, moved in {
        "kept": pin,
        "a second later": replace(pin, time_s=pin.time_s + 1),
        "a second earlier": replace(pin, time_s=pin.time_s - 1),
        "smaller": replace(pin, size=1, root=ledger.chain.root_at(1)),
        "larger": replace(pin, size=pin.size + 2),
    }.items():
        other, code = branch(ledger), None if moved == pin else "trust_fork"
        other.pins = [moved]
        found[f"an end is {name}, and nothing is new"] = held, other.trust(), code
        other.replace_validators()
        found[f"an end is {name}"] = held, other.trust(), code
    return found


def _signers(start: Periods) -> dict[str, Update]:
    start, old = branch(start), start.registrars[KZ]
    start.change(signer_step(StepAction.TRUST, KZ, DEPUTY, "deputy"))
    unaware = start.trust()
    start.decide(f"registrar_key/{KZ}", NEW.public.cose_key)
    held, found = start.trust(), {}

    def replaced_by(key, *first: Step) -> TrustFile:
        ledger = branch(start)
        if first:
            ledger.change(*first)
        ledger.registrars[KZ] = key
        ledger.replace_validators()
        return ledger.trust()

    handover = signer_step(StepAction.TRUST, KZ, NEW), signer_step(StepAction.DISTRUST, KZ, old)
    thiefs = signer_step(StepAction.TRUST, KZ, THIEFS)
    found["a replaced key brings in validators"] = held, replaced_by(old), "signer_replaced"
    found["a replaced key brings in a key"] = held, replaced_by(THIEFS, thiefs), "signer_replaced"
    found["a handover hides a key"] = held, replaced_by(THIEFS, *handover, thiefs), "signer_replaced"
    found["the new key confirms its handover"] = held, replaced_by(NEW, *handover), None
    found["a deputy signs"] = held, replaced_by(DEPUTY), None
    found["the file does not know of the replacement"] = unaware, replaced_by(old), None
    ledger = branch(start)
    ledger.change(*handover)
    found["the validators confirm a handover"] = held, ledger.trust(), None
    ledger = branch(start)
    added = [ledger.newcomer(KZ) for _ in range(3)]
    ledger.change(*added)
    ledger.change(*(Step(StepAction.PROMOTE, each.name) for each in added))
    others = [each.name for each in (*added, *ledger.register.of(Role.VOTER, CN))]
    for name, signers, majority, code in (
        ("the old validators stay, but do not sign", others, False, "signer_replaced"),
        ("one old validator signs", [*others, "kz-kgd-1"], False, None),
        ("one old validator is no majority", [*others, "kz-kgd-1"], True, "signer_replaced"),
    ):
        offered = replace(ledger.trust(), majority=majority, history_note=ledger.signed(ledger.history(), signers))
        found[name] = replace(held, majority=majority), offered, code
    return found


def _further(start: Periods) -> dict[str, Update]:
    ledger, outside = branch(start), NoteSigner.generate()
    lines = f"witness pq {format_vkey(MlDsaCosigner.generate().verifier('pq'))}\n"
    both = f"{lines}witness w {format_vkey(outside.verifier('w', COSIGNATURE_V1))} https://w.example\n"
    ledger.decide("further_cosigners", f"{both}group g all pq w\nquorum g\n".encode())
    held = replace(ledger.trust(), further=True)
    lifted, weakened, promoted, kept = (branch(ledger) for _ in range(4))
    lifted.decide("further_cosigners", b"")
    weakened.decide("further_cosigners", f"{lines}quorum pq\n".encode())
    promoted.cosigners["kz-kgd-9"] = outside
    promoted.change(add_step("kz-kgd-9", KZ, "h:9", format_vkey(outside.verifier("kz-kgd-9", COSIGNATURE_V1))))
    promoted.change(Step(StepAction.PROMOTE, "kz-kgd-9"))
    kept.replace_validators()
    found: dict[str, Update] = {
        name: (held, replace(offered.trust(), further=True), code)
        for name, offered, code in (
            ("further cosigners are lifted", lifted, "further_changed"),
            ("further cosigners are replaced", weakened, "further_changed"),
            ("a further cosigner's key becomes a validator's", promoted, "further_changed"),
            ("further cosigners are kept", kept, None),
        )
    }
    found["further cosigners are first agreed"] = replace(start.first_day, further=True), held, None
    found["further cosigners are not required"] = ledger.trust(), lifted.trust(), None
    return found


@cache
def updates() -> dict[str, Update]:
    start = Periods()
    return _ends(start) | _signers(start) | _further(start)
