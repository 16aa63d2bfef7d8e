"""Whatever both authorities sign, in whatever order: no block fails, and each side can sign what comes next."""

import random
from typing import Any

import pytest

from comity._contracts.catalogue import newest_versions
from comity._contracts.governance.authority_keys import read_authority_keys
from comity._contracts.governance.extra_cosigners import agreed_text, fingerprint, read_agreed_cosigners
from comity._contracts.governance.legal_basis import legal_basis_periods
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS, IntegerParameter
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_authority
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, VerifierKey, format_vkey
from tests.support.contracts import corridor as c
from tests.support.contracts.corridor_files import PILOT
from tests.support.contracts.governing import CN_DEPUTY, KZ_DEPUTY, Governed, contract, parameter

AUTHORITIES = ("kz-kgd", "cn-gacc")
AGREEMENT, ARTICLES = "Smart Customs", ("4", "5")
DATES = ("2020-01-01", "2026-09-20", "2026-09-23", "2026-10-05", "2027-01-01", "2028-01-01")
TEXTS = {
    "posts": "CNBKT KZ/BAKHTY KZ/DOSTYK",
    "zones": "CN+0800 KZ+0600",
    "bound_roles": "truck",
    "goods_tolerances": "27:200",
    "corridor": PILOT,
}
DAY_S = 86_400
WITNESS = format_vkey(VerifierKey("witness.example", COSIGNATURE_V1, NoteSigner.generate().public_key))
COSIGNERS = f"witness one {WITNESS} https://witness.example\ngroup all all one\nquorum all\n"


def _parameter(ledger: Governed, dice: random.Random) -> dict[str, Any]:
    name, rule = dice.choice(list(PARAMETERS.items()))
    limits = (rule.lowest, rule.highest) if isinstance(rule, IntegerParameter) else (TEXTS[name],)
    return parameter(name, dice.choice((*limits, rule.default)), replaces=ledger.in_force(name))


def _contract(ledger: Governed, dice: random.Random) -> dict[str, Any]:
    name = dice.choice(("registry", "declaration", "escort", "governance"))
    present = contract_version(WorkingSet(ledger.state), name)
    return contract(name, present, min(present + 1, newest_versions()[name]))


def _legal_basis(ledger: Governed, dice: random.Random) -> dict[str, Any]:
    article = dice.choice(ARTICLES)
    dates = [date for date, until in legal_basis_periods(WorkingSet(ledger.state), AGREEMENT, article) if not until]
    change = {"agreement": AGREEMENT, "article": article}
    change |= {"from": dice.choice(dates)} if dates and dice.random() < 0.8 else {}
    change |= {"to": dice.choice(DATES)} if dice.random() < 0.8 else {}
    return {"legal_basis": change}


def _key(ledger: Governed, dice: random.Random) -> dict[str, Any]:
    name, overlap_s = dice.choice(AUTHORITIES), dice.choice((0, 100, 90 * DAY_S))
    authority = load_authority(WorkingSet(ledger.state), name)
    assert authority is not None
    fields = {"authority": name, "overlap_s": overlap_s}
    kind = dice.choice(("registrar_key", "log_key", "ca"))
    if kind == "registrar_key":
        old = dice.choice(ledger.participant(authority.registrar).keys)
        return {kind: fields | {"from": old.kid, "key": c.key_of(f"new {dice.random()}").cose_key}}
    present = authority.log_key if kind == "log_key" else authority.ca_sha256
    return {kind: fields | {"from": present, "to": c.raw_ed25519(f"new {dice.random()}")}}


def _cosigners(ledger: Governed, dice: random.Random) -> dict[str, Any]:
    present = fingerprint(agreed_text(WorkingSet(ledger.state)))
    change: dict[str, Any] = {} if present is None else {"from": present}
    return {"further_cosigners": change | ({"to": COSIGNERS} if present is None else {})}


CHANGES = (_parameter, _contract, _legal_basis, _legal_basis, _key, _key, _cosigners)


@pytest.mark.parametrize("seed", range(6))
def test_no_approved_changes_halt_the_ledger_or_lock_out_a_side(seed: int) -> None:
    dice, approved = random.Random(seed), 0
    ledger = Governed.begin()
    if seed % 3:
        ledger.under("governance", 3)
    for number in range(30):
        who, other = dice.sample((KZ_DEPUTY, CN_DEPUTY), 2)
        name = f"{who.partition('/')[0]}/{number}"
        changes = [dice.choice(CHANGES)(ledger, dice) for _ in range(dice.choice((1, 1, 2)))]
        together = {"height": (ledger.height // 7 + 2) * 7} if dice.random() < 0.5 else {}
        if ledger.propose(name, *changes, who=who, **together) is Outcome.ACCEPTED:
            approved += ledger.answer("approve", name, other) is Outcome.ACCEPTED
        ledger.pass_time(dice.choice((0, 1, DAY_S)))
    assert approved > 3
    ledger.pass_time(100 * DAY_S)  # every overlap is over
    for name in AUTHORITIES:
        keys = ledger.participant(f"{name}/registrar").keys
        assert any(key.usable(ledger.now_ms) and key.valid_until_ms is None for key in keys)
    read_authority_keys(ledger.state, AUTHORITIES)
    read_agreed_cosigners(ledger.state)
    for article in ARTICLES:
        tenures = legal_basis_periods(WorkingSet(ledger.state), AGREEMENT, article)
        assert len({date for date, _ in tenures}) == len(tenures)
        assert all(not until or date < until for date, until in tenures)
