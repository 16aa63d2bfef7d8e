"""Who is admitted: keys that are being replaced, tokens of other ledgers, and the slots that customs can count on."""

from dataclasses import replace

import pytest

from comity._api.gateway.access.access import AccessControl, TtlCache
from comity._api.gateway.access.capacity import CustomsCheck, SlotCounter
from comity._api.protocol.problems import Problem
from comity._api.protocol.tokens import sign_token
from comity._contracts.governance.record import proposal_key
from comity._contracts.kernel.parameters import encode_parameter, parameter_key
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.cbor import encode
from tests.api.gateway.access.state_support import reader_of
from tests.support.contracts.governing import Governed
from tests.support.gateway.fake_validator import ORIGIN, signed_statement
from tests.support.gateway.people import participant

KEY, SECOND_KEY, NEW_KEY = (PrivateKey.generate(EDDSA) for _ in range(3))
OFFICER, CARRIER, REGISTRAR = "kz-kgd/officer", "kz/carrier/sary", "kz-kgd/registrar"
NOW_S = 2_000_000_000
THIS_LEDGER, OTHER_LEDGER = b"\1" * 32, b"\2" * 32
ENROLLED = {
    f"registry/{OFFICER}": participant(OFFICER, KEY, ("customs.officer",)).encode(),
    f"registry/{CARRIER}": participant(CARRIER, KEY, ("carrier",)).encode(),
}


def access_to(records, **options):
    return AccessControl(ORIGIN, reader_of(records), lambda: NOW_S, **options)


def token_of(who, key=KEY, **claims):
    return sign_token(key, issuer=who, origin=ORIGIN, now_s=NOW_S, **claims)


async def answer(access, token, scheme="Bearer"):
    """Return who is admitted, or the code of the refusal."""
    try:
        return (await access.authenticate(f"{scheme} {token}")).id
    except Problem as problem:
        return problem.code


@pytest.mark.parametrize(("scheme", "expected"), [("bEARER", OFFICER), ("Basic", "token_malformed")])
async def test_a_token_counts_only_under_the_bearer_scheme(scheme, expected):
    assert await answer(access_to(ENROLLED), token_of(OFFICER), scheme) == expected


@pytest.mark.parametrize(
    ("known", "expected"),
    [(THIS_LEDGER, OFFICER), (OTHER_LEDGER, "token_wrong_audience"), (None, "validators_unreachable")],
    ids=["this", "other", "unknown"],
)
async def test_a_bound_token_opens_only_its_own_ledger(known, expected):
    access = access_to(ENROLLED, genesis_sha256=lambda: known)
    assert await answer(access, token_of(OFFICER, genesis_sha256=THIS_LEDGER)) == expected


@pytest.mark.parametrize(("who", "expected"), [(OFFICER, "token_binding_required"), (CARRIER, CARRIER)])
async def test_the_governed_roles_must_bind_their_tokens(who, expected):
    governed = {parameter_key("bound_roles"): encode_parameter("customs.officer"), "contract/governance": encode([4])}
    assert await answer(access_to(ENROLLED | governed), token_of(who)) == expected


def with_replacement(overlap_s):
    """Return a state in which the registrar has two keys, and the replacement of `KEY` waits for its height."""
    ledger = Governed.begin()
    record = ledger.participant(REGISTRAR)
    added = [participant(REGISTRAR, key, ()).keys[0] for key in (KEY, SECOND_KEY)]
    ledger.state.records[f"registry/{REGISTRAR}"] = replace(record, keys=(*record.keys, *added)).encode()
    change = {"authority": "kz-kgd", "from": KEY.public.kid, "key": NEW_KEY.public.cose_key, "overlap_s": overlap_s}
    ledger.agree("kz-kgd/key", {"registrar_key": change})
    return ledger.state.records


@pytest.mark.parametrize(
    ("overlap_s", "key", "expected"), [(0, KEY, "token_untrusted"), (0, SECOND_KEY, REGISTRAR), (60, KEY, REGISTRAR)]
)
async def test_only_the_key_that_is_replaced_without_overlap_is_refused_at_once(overlap_s, key, expected):
    assert await answer(access_to(with_replacement(overlap_s)), token_of(REGISTRAR, key)) == expected


async def test_a_validator_that_lacks_the_replacement_does_not_admit_the_key():
    records = with_replacement(0)
    del records[proposal_key("kz-kgd/key")]
    assert await answer(access_to(records), token_of(REGISTRAR)) == "validators_unreachable"


async def test_somebody_whom_the_state_lacks_has_no_roles_and_keeps_no_stream():
    caller = await access_to(ENROLLED).principal(OFFICER, KEY.public.kid)
    assert await access_to({}).roles_of(OFFICER) == frozenset()
    with pytest.raises(Problem) as refused:
        await access_to({}).refresh_principal(caller)
    assert refused.value.code == "token_untrusted"


async def test_no_validator_is_asked_for_a_text_that_is_no_id():
    asked = []
    assert await AccessControl(ORIGIN, reader_of({}, asked)).roles_of("x" * 10_000) == frozenset()
    assert asked == []


@pytest.mark.parametrize(("who", "expected"), [(OFFICER, OFFICER), (CARRIER, None), ("kz/stranger", None)])
async def test_only_customs_prove_a_claim_to_the_reserve(who, expected):
    check = CustomsCheck(access_to(ENROLLED))
    assert await check.token_holder(f"Bearer {token_of(who)}") == expected
    assert await check.signer(signed_statement(KEY, iss=who).raw) == expected


def test_the_reserve_is_limited_in_all_and_for_each_officer():
    slots = SlotCounter()
    slots.take(OFFICER)
    assert not slots.has_reserve(OFFICER, total=32)
    assert slots.has_reserve(REGISTRAR, total=32)
    assert not slots.has_reserve(REGISTRAR, total=1)


def test_callers_who_have_left_take_no_memory():
    slots = SlotCounter()
    slots.take(CARRIER)
    slots.release(CARRIER)
    assert list(slots._held) == []

    cache = TtlCache(60, 2, lambda: 0)
    for name in "abc":
        cache.put(name, name)
    assert [cache.get(name) for name in "abc"] == [None, "b", "c"]
