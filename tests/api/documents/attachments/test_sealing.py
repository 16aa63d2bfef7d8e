"""Sealing: envelope keys are trusted only with a proof, and the parts of a sealed content match."""

import base64
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest

from comity._api.documents.attachments import sealing
from comity._api.documents.attachments.envelope import EnvelopePrivateKey, open_envelope
from comity._api.documents.attachments.sealing import (
    proven_envelope_keys,
    seal_content,
)
from comity._contracts.catalogue import default_versions
from comity._contracts.declaration.private_fields import ENVELOPE, private_fields_refusal, reveal
from comity._contracts.registry.envelope_keys import (
    EnvelopeKeys,
    decode_envelope_keys,
    envelope_keys_key,
    envelope_keys_view,
)
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.errors import Misuse, Untrue
from comity._ledger.state.status_proof import parse_status_proof
from tests.support.contracts.corridor import UCR, content
from tests.support.harnesses.signed_chain import POLICY as CHAIN_POLICY
from tests.support.harnesses.signed_chain import SignedChain

KEYS = {name: EnvelopePrivateKey.generate() for name in ("cn-gacc", "kz-kgd")}
NEW_KEY = EnvelopePrivateKey.generate().public
DAY_MS = 86_400_000
BOTH = ("kz-kgd-1", "cn-gacc-1")
REGISTRAR = PrivateKey.generate(EDDSA)


class FakeGateway:
    """Shows the envelope keys of a real chain as of one moment. A test changes `shown` to make it lie."""

    def __init__(self, chain: SignedChain) -> None:
        self.shown = {}
        for name in KEYS:
            record = decode_envelope_keys(chain.state.get(envelope_keys_key(name)))
            proof = base64.b64encode(chain.status_proof(envelope_keys_key(name))).decode()
            self.shown[name] = {**envelope_keys_view(record), "status_proof": proof}

    def envelope_keys(self) -> dict[str, Any]:
        return {"authorities": list(self.shown.values())}


def publish(chain: SignedChain, authority: str, public: bytes) -> None:
    registrar = f"{authority}/registrar"
    chain.must("registry.publish_envelope_key", registrar, registrar, {"authority": authority, "key": public})


@pytest.fixture
def chain(monkeypatch: pytest.MonkeyPatch) -> SignedChain:
    chain = SignedChain(contracts=default_versions())
    for name, key in KEYS.items():
        publish(chain, name, key.public)
    monkeypatch.setattr(sealing, "time", SimpleNamespace(time=lambda: chain.time_ms / 1000))
    return chain


def test_the_current_keys_of_both_authorities_are_used(chain: SignedChain) -> None:
    publish(chain, "cn-gacc", NEW_KEY)
    assert proven_envelope_keys(FakeGateway(chain), CHAIN_POLICY) == {
        "cn-gacc": NEW_KEY,
        "kz-kgd": KEYS["kz-kgd"].public,
    }


def test_a_retired_key_is_refused_although_it_was_once_published(chain: SignedChain) -> None:
    publish(chain, "cn-gacc", NEW_KEY)
    liar = FakeGateway(chain)
    liar.shown["cn-gacc"]["keys"].pop()
    with pytest.raises(Untrue, match=f"the current key is {NEW_KEY.hex()}"):
        proven_envelope_keys(liar, CHAIN_POLICY)


def test_a_proof_from_before_a_state_that_the_caller_knows_is_refused(chain: SignedChain) -> None:
    liar = FakeGateway(chain)
    publish(chain, "cn-gacc", NEW_KEY)
    with pytest.raises(Untrue, match="the gateway is behind"):
        proven_envelope_keys(liar, CHAIN_POLICY, known_size=chain.size)


def test_a_proof_serves_through_a_long_holiday_and_no_longer(chain: SignedChain) -> None:
    gateway = FakeGateway(chain)
    chain.time_ms += 14 * DAY_MS
    assert proven_envelope_keys(gateway, CHAIN_POLICY).keys() == KEYS.keys()
    chain.time_ms += DAY_MS
    with pytest.raises(Untrue, match="newest block is 15 days old"):
        proven_envelope_keys(gateway, CHAIN_POLICY)


@pytest.mark.parametrize("proof", [None, "", "not base64", "AAAA", 7])
def test_a_key_without_a_readable_proof_is_refused(chain: SignedChain, proof: object) -> None:
    liar = FakeGateway(chain)
    liar.shown["cn-gacc"]["status_proof"] = proof
    with pytest.raises(Untrue, match="envelope_key_not_proven"):
        proven_envelope_keys(liar, CHAIN_POLICY)


def test_a_gateway_cannot_substitute_its_own_key_for_the_other_sides(chain: SignedChain) -> None:
    renamed = FakeGateway(chain)
    renamed.shown["cn-gacc"] = renamed.shown["kz-kgd"] | {"authority": "cn-gacc"}
    with pytest.raises(Untrue, match="got that of 'envelope_keys/kz-kgd'"):
        proven_envelope_keys(renamed, CHAIN_POLICY)

    alone = FakeGateway(chain)
    proof = parse_status_proof(base64.b64decode(alone.shown["cn-gacc"]["status_proof"]))
    alone.shown["cn-gacc"]["status_proof"] = base64.b64encode(
        replace(proof, checkpoint_note=chain.note("kz-kgd-1")).encode()
    )
    with pytest.raises(Untrue, match="quorum"):
        proven_envelope_keys(alone, CHAIN_POLICY)

    forged = FakeGateway(chain)
    value = EnvelopeKeys("cn-gacc").published(NEW_KEY, 1, "cn-gacc/registrar", bytes(32)).encode()
    forged.shown["cn-gacc"]["keys"][-1]["public"] = NEW_KEY.hex()
    forged.shown["cn-gacc"]["status_proof"] = base64.b64encode(replace(proof, value=value).encode())
    with pytest.raises(Untrue, match="envelope_key_not_proven"):
        proven_envelope_keys(forged, CHAIN_POLICY)


def test_an_authority_without_a_key_is_named(chain: SignedChain) -> None:
    gateway = FakeGateway(chain)
    gateway.shown["cn-gacc"]["keys"] = []
    with pytest.raises(Untrue, match="cn-gacc has published no envelope key yet"):
        proven_envelope_keys(gateway, CHAIN_POLICY)


def test_content_envelope_and_openings_belong_together() -> None:
    sealed = seal_content(UCR, content(), ["consignor", "consignee"], {n: k.public for n, k in KEYS.items()})
    assert sealed.content[ENVELOPE] == sealed.envelope.sha256
    assert private_fields_refusal(sealed.content) is None
    for key in KEYS.values():
        assert open_envelope(sealed.envelope, key) == sealed.openings
    assert reveal(sealed.content, sealed.openings) == content()
    with pytest.raises(Misuse, match="at least one field"):
        seal_content(UCR, content(), [], {})
