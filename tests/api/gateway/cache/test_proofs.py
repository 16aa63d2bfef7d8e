"""The proof cache: bounded, only for final statements, and never a way around access checks."""

from types import SimpleNamespace

import pytest

from comity._api.gateway.cache.proofs import OVERHEAD_BYTES, ProofCache
from comity._api.proto import validator_pb2 as wire
from comity._ledger.tlog.note import Note, NoteSignature, NoteSigner, format_note
from tests.api.gateway.routes.log.log_http_support import grow
from tests.support.gateway.fake_validator import signed_statement
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.waiting import until


def reply(number: int, *, final: bool = True) -> wire.ProofReply:
    return wire.ProofReply(found=True, final=final, proof=b"%08d" % number if final else b"", statement=bytes(92))


def test_the_cache_is_bounded_and_evicts_the_least_recently_used() -> None:
    given: ProofCache[wire.ProofReply] = ProofCache(max_bytes=3 * (OVERHEAD_BYTES + 100))
    for number in range(3):
        given.keep(bytes([number]), reply(number))
    assert given.get(b"\x00") is not None
    given.keep(b"\x03", reply(3))
    assert [given.get(bytes([number])) is not None for number in range(4)] == [True, False, True, True]
    assert given.size_bytes <= 3 * (OVERHEAD_BYTES + 100)
    given.keep(b"\x03", reply(4))
    kept = given.get(b"\x03")
    assert kept is not None
    assert kept.proof == b"00000003"


def test_only_final_proofs_are_cached() -> None:
    given: ProofCache[wire.ProofReply] = ProofCache()
    given.keep(b"\x00", reply(0, final=False))
    given.keep(b"\x01", wire.ProofReply(found=False))
    assert len(given) == 0


@pytest.mark.parametrize("what", ["proof", "receipt", "receipt?authority=cn-gacc"])
async def test_a_cached_proof_is_served_without_a_validator(running: ServedGateway, what: str) -> None:
    statement = signed_statement()
    running.ledger.append(statement.raw)
    await grow(running, 1)
    path = f"/v1/statements/{statement.id_hex}/{what}"
    officer = running.auth("kz-kgd/officer")
    first = await running.http.get(path, headers=officer)
    for validator in running.validators:
        await validator.stop()
    again = await running.http.get(path, headers=officer)
    assert (first.status_code, again.status_code) == (200, 200)
    assert first.content == again.content
    assert len(running.gateway.given_proofs) + len(running.gateway.given_receipts) == 1


async def test_a_cached_proof_is_not_served_to_a_caller_who_may_not_see_it(running: ServedGateway) -> None:
    statement = signed_statement()
    running.ledger.append(statement.raw)
    path = f"/v1/statements/{statement.id_hex}/proof"
    assert (await running.http.get(path, headers=running.auth("kz-kgd/officer"))).status_code == 200
    assert (await running.http.get(path, headers=running.auth("kz/declarant/other"))).status_code == 404


async def changed(running: ServedGateway, known: bytes) -> None:
    await until(lambda: running.gateway._signers() != known)


async def test_receipts_are_fetched_again_after_a_membership_change(running: ServedGateway) -> None:
    statement = signed_statement()
    running.ledger.append(statement.raw)
    path = f"/v1/statements/{statement.id_hex}/receipt"
    officer = running.auth("kz-kgd/officer")
    assert (await running.http.get(path, headers=officer)).content == b"receipt of both"
    known = running.gateway._signers()
    running.ledger.voters = (2, 3)
    await changed(running, known)
    assert (await running.http.get(path, headers=officer)).content == b"receipt of both, signed by (2, 3)"


@pytest.mark.parametrize("what", ["voters", "log key"])
async def test_a_proof_is_fetched_again_after_the_signers_change(running: ServedGateway, what: str) -> None:
    statement = signed_statement()
    running.ledger.append(statement.raw)
    await grow(running, 1)
    path = f"/v1/statements/{statement.id_hex}/proof"
    officer = running.auth("kz-kgd/officer")
    assert (await running.http.get(path, headers=officer)).status_code == 200
    await grow(running, 5)
    assert (await running.http.get(path, headers=officer)).status_code == 200
    assert len(running.gateway.given_proofs) == 1
    known = running.gateway._signers()
    if what == "voters":
        running.ledger.voters = (2, 3)
    else:
        running.ledger.signer = NoteSigner.generate()
        await grow(running, 1)
    await changed(running, known)
    assert (await running.http.get(path, headers=officer)).status_code == 200
    assert len(running.gateway.given_proofs) == 2


async def test_no_proof_by_a_former_cosigner_outlives_the_next_checkpoint(running: ServedGateway, monkeypatch) -> None:
    statement = signed_statement()
    running.ledger.append(statement.raw)
    gateway, officer = running.gateway, running.auth("kz-kgd/officer")
    old, new = (
        format_note(Note("log\n1\n", (NoteSignature(f"validator-{n}", bytes([n]) * 4, bytes(72)),))) for n in (1, 2)
    )

    async def served(newest: bytes, at_validator: bytes) -> bytes:
        async def proof(*_, **__):
            return wire.ProofReply(found=True, final=True, proof=b"head\n\n" + at_validator, statement=statement.raw)

        pool = SimpleNamespace(lanes=[], finality=SimpleNamespace(checkpoint=newest), proof=proof)
        with monkeypatch.context() as patch:
            patch.setattr(gateway, "pool", pool)
            return (await gateway.visible_proof(principal, statement.id)).proof.partition(b"\n\n")[2]

    principal = await gateway.access.authenticate(officer["authorization"])
    assert await served(old, old) == old
    assert await served(new, old) == old  # from a validator that is behind
    assert await served(new, new) == new
    assert await served(new, old) == new  # from the cache
