"""Builds the example records, receipts and proofs shown in docs/reference/formats.md."""

from comity._contracts.proofs import crossing_pass
from comity._contracts.registry.record import EnrolledKey, Participant, participant_key
from comity._ledger import merkle
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.algorithms.eddsa import Signer
from comity._ledger.evidence import bundle as evidence
from comity._ledger.evidence.builder import conflicting_heads
from comity._ledger.state import status_proof
from comity._ledger.state.statemap import StateMap
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog import attestation, note, receipt
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.entry import BlockRecord, Genesis, GenesisAuthority, GenesisValidator
from tests.support.ledger import corridor
from tests.support.paths import TESTS

CROSSING = TESTS / "contracts" / "crossing.golden"


def genesis() -> Genesis:
    authorities = []
    for country, (name, code) in {"kz": ("kz-kgd", "KZ"), "cn": ("cn-gacc", "CN")}.items():
        registrar = PrivateKey(EDDSA, Signer(corridor.seed(f"{name}/registrar")))
        validators = [
            GenesisValidator(each, corridor.COSIGNERS[each].public_key) for each in corridor.AUTHORITIES[country]
        ]
        authorities.append(
            GenesisAuthority(
                name=name,
                country=code,
                log_key=corridor.LOG_KEYS[country].public_key,
                ca_sha256=corridor.seed(f"{country} certificate"),
                registrar_id=f"{name}/registrar",
                registrar_key=registrar.public.cose_key,
                validators=tuple(validators),
            )
        )
    return Genesis(
        origin=corridor.ORIGIN,
        time_ms=corridor.TIME_S * 1000,
        authorities=tuple(authorities),
        parameters={"skew_s": 300},
        contracts={"registry": 1, "declaration": 1, "escort": 1},
    )


def block_record() -> BlockRecord:
    return BlockRecord(
        height=1,
        time_ms=corridor.TIME_S * 1000 + 250,
        first=1,
        count=2,
        previous=merkle.leaf_hash(genesis().encode()),
        state_root=bytes(32),
        proposer="kz-kgd-1",
    )


def transparent() -> bytes:
    receipts = []
    for name in ("kz-kgd-1", "cn-gacc-2"):
        key = corridor.COSIGNERS[name]
        receipts.append(
            receipt.Receipt(
                signer=name,
                origin=corridor.ORIGIN,
                kid=attestation.kid_of(key.public_key),
                size=corridor.CHECKPOINT.size,
                index=corridor.INDEX,
                hashes=corridor.PROOF.hashes,
                signature=receipt.sign_receipt(key, name, corridor.ORIGIN, corridor.CHECKPOINT.root),
            )
        )
    return receipt.format_transparent(corridor.STATEMENT.raw, receipts)


def status() -> status_proof.StatusProof:
    """A truck's status proof, in a state of three records and a log of four entries."""
    public = corridor.TRUCK.public
    key = EnrolledKey(public.kid, public.alg, public.cose_key, corridor.TIME_S * 1000, None, "active", 0, "kz", None)
    truck = Participant("kz/truck/t-001", "kz-kgd", "KZ", ("truck",), "kz-kgd/registrar", 0, None, "", (key,))
    store = MemoryStore()
    state = StateMap(store)
    records = {participant_key(truck.id): truck.encode(), "parameter/corridor_m": b"1", "parameter/posts": b"2"}
    update = state.update(records)
    store.write(update.writes)
    state.adopt(update)
    block = BlockRecord(1, corridor.TIME_S * 1000, 1, 2, bytes(32), state.root, "kz-kgd-1")
    leaves = [merkle.leaf_hash(b"entry %d" % number) for number in range(3)] + [merkle.leaf_hash(block.encode())]

    def read(*_: int) -> bytes:
        return b"".join(leaves)

    checkpoint = Checkpoint(corridor.ORIGIN, 4, merkle.root_from_tiles(4, read))
    note_bytes = corridor.cosigned(checkpoint, "kz-kgd-1", "cn-gacc-2")
    path = tuple(merkle.inclusion_proof(3, 4, read))
    name = participant_key(truck.id)
    return status_proof.StatusProof(name, state.get(name), state.prove(name), block, path, note_bytes)


def crossing() -> crossing_pass.CrossingPass:
    facts = crossing_pass.PassFacts(
        origin=corridor.ORIGIN,
        size=corridor.CHECKPOINT.size,
        root=corridor.CHECKPOINT.root,
        as_of_s=corridor.TIME_S,
        until_s=corridor.TIME_S + 1_800,
        mrn="19GBCKKCQSXV2FGVA8",
        state="started",
        custody="kz-kgd",
        exit_post="KZ/BAKHTY",
        entry_post="CNBKT",
        truck="kz/truck/t-001",
        truck_keys=(corridor.TRUCK.public.kid,),
        vehicle="fleet/BKT-0001",
        containers=("CSQU3054383",),
        seals=("KZE0000001",),
        declarations=(crossing_pass.PassDeclaration("KZ-2026-000123", 1, 1, "released", "recognised", 1),),
    )
    signatures = [crossing_pass.sign_pass(corridor.COSIGNERS[name], facts) for name in ("kz-kgd-1", "cn-gacc-2")]
    return crossing_pass.CrossingPass(facts, tuple(signatures))


def two_roots() -> evidence.Evidence:
    """Return evidence of one validator signing two different roots for log size 11."""
    name = "cn-gacc-2"
    heads = []
    for root in (corridor.CHECKPOINT.root, bytes(range(32))):
        head = Checkpoint(corridor.ORIGIN, corridor.CHECKPOINT.size, root)
        line = cosign(corridor.COSIGNERS[name], name, head, corridor.TIME_S)
        heads.append(evidence.SignedHead(note.format_note(note.Note(checkpoint_body(head), (line,)))))
    found = conflicting_heads(heads[0], heads[1])
    if found is None:
        raise ValueError("no conflict")
    return found
