"""Builds a synthetic ledger of any length in a validator's folder, in minutes.

Entries, tree, indexes, state and final checkpoint are written block by block through `ledger.chain.chain`, with the
network's real keys. No contract is executed, so the records are synthetic and the statements' signatures are unchecked.
Opening, copying and serving a ledger depend on neither.
"""

import shutil
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

from comity._consensus.messages import Entry, HardState, SnapshotMetadata
from comity._contracts.examples.phytosanitary.v1 import Certificate
from comity._contracts.execute import genesis_state
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import Statement, sign_statement
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import Note, NoteSigner, format_note
from comity._nodes.config import load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.identity import ValidatorIdentity, load_identity
from comity._nodes.validator.ordering.blocks import encode_block
from comity._nodes.validator.ordering.raft_store import RaftStore
from comity._nodes.validator.storage.open_stores import FIRST_START

BLOCK_STATEMENTS = 200
# From one block to the next: less than it takes to make one, since nobody takes part in a ledger ahead of its clock.
BLOCK_MS = 1
TERM = 3
# Entries of the order that there are, the last that the ledger has executed: whoever needs others needs a snapshot.
ORDER_TAIL = 5


class _Unsigned:
    """A fake signer that returns 64 bytes instead of a signature."""

    def __init__(self) -> None:
        self.material = NoteSigner.generate().public_key

    def sign(self, message: bytes) -> bytes:
        return sha256(message).digest() + bytes(32)

    def to_pem(self) -> bytes:
        raise ValueError("there is no key to spell out: this signs nothing")


def make_long_ledger(
    network: Network,
    name: str,
    entries: int,
    records: int,
    progress: Callable[[str], None],
    *,
    every_block_final: bool = False,
    copy_at: int = 0,
    copy: Path | None = None,
) -> Path:
    """Fill the data folder of a validator that has not started yet; return it.

    `every_block_final`: each block has a final checkpoint of its own, as at a post that is not overloaded. `copy`: gets
    the ledger as it was at about `copy_at` entries.
    """
    config = load_validator_config(next(each.config for each in network.validators if each.name == name))
    identity = load_identity(config)
    environment = Environment()
    store = environment.open_store(config.data / "ledger")
    chain = Chain.open(store)
    state = genesis_state(identity.genesis)
    index = RecordIndex(store)
    store.write(index.additions(state))
    chain.initialise(identity.genesis, state)
    key = PrivateKey(EDDSA, _Unsigned())
    blocks = entries // (BLOCK_STATEMENTS + 1)
    time_ms, made = identity.genesis.time_ms, 0
    for block in range(blocks):
        if copy is not None and block == copy_at // (BLOCK_STATEMENTS + 1):
            make_final(network, chain)
            store.close()
            shutil.copytree(config.data / "ledger", copy)
            store = environment.open_store(config.data / "ledger")
            chain, index = Chain.open(store), RecordIndex(store)
        time_ms += BLOCK_MS
        statements = [_statement(key, block * BLOCK_STATEMENTS + number) for number in range(BLOCK_STATEMENTS)]
        wanted = records * (block + 1) // blocks
        certificates = [_certificate(network, number, time_ms) for number in range(made, wanted)]
        changes = {Certificate.key(record.subject): record.encode() for record in certificates}
        made = wanted
        names = index.additions(changes)
        chain.append_block(block + 1, time_ms, name, statements, changes, names)
        if every_block_final:
            make_final(network, chain)
        if block % 500 == 0:
            progress(f"{name}: {chain.size} of {entries} entries")
    make_final(network, chain)
    store.close()
    _make_order(environment, config.data, identity, name, blocks)
    DataFiles().remove(config.data / FIRST_START)
    return config.data


def _certificate(network: Network, number: int, time_ms: int) -> Certificate:
    """Return a closed record. It must be well-formed, because a validator decodes every record to list it."""
    exporting, importing = (authority.name for authority in network.authorities[:2])
    digest = sha256(number.to_bytes(8, "big")).digest()
    return Certificate(
        subject=f"KZ/{number:012d}",
        state="withdrawn",
        since_ms=time_ms,
        by=f"{exporting}/officer",
        statement=digest,
        exporting=exporting,
        importing=importing,
        declarant="kz/declarant/agro",
        ucr=f"KZ26-{number:06d}",
        ephyto_sha256=digest,
        plants=(("Triticum", 30_000_000),),
    )


def _statement(key: PrivateKey, number: int) -> Statement:
    return sign_statement(
        key,
        kind="escort.position",
        iss=f"kz/truck/{number % 1000}",
        sub=f"escort-{number // 20}",
        iat_s=1_795_000_000 + number,
        cti=number.to_bytes(16, "big"),
        payload={"place": "CNBKT", "odometer_m": 1_204_400 + number},
    )


def make_final(network: Network, chain: Chain) -> None:
    checkpoint = Checkpoint(chain.genesis.origin, chain.size, chain.root)
    last = chain.last_block
    time_s = (chain.genesis.time_ms if last is None else last.time_ms) // 1000
    lines = []
    for authority in network.authorities:
        own = [each for each in network.validators if each.authority == authority.name]
        lines.append(log_signature(NoteSigner.of(PrivateKey.from_pem(authority.key("log").read_bytes())), checkpoint))
        for validator in own[: len(own) // 2 + 1]:
            key = NoteSigner.of(PrivateKey.from_pem(validator.config.with_name("cosigner.key").read_bytes()))
            lines.append(cosign(key, validator.name, checkpoint, time_s))
    chain.put_cosigned(chain.size, format_note(Note(checkpoint_body(checkpoint), tuple(lines))))


def _make_order(environment: Environment, data: Path, identity: ValidatorIdentity, name: str, blocks: int) -> None:
    order = RaftStore(
        environment.open_store(data / "order"), node=name, network=identity.network, membership=identity.membership
    )
    base = max(0, blocks - ORDER_TAIL)
    if base:
        order.install(SnapshotMetadata(base, TERM, identity.membership))
    payload = encode_block(name, identity.genesis.time_ms, [])
    tail = [Entry(TERM, position, data=payload) for position in range(base + 1, blocks + 1)]
    order.write(HardState(TERM, None, blocks), tail, sync=True)
    order.close()


def copy_ledger(network: Network, source: Path, name: str) -> None:
    """Give another validator the same ledger and an order of its own."""
    config = load_validator_config(next(each.config for each in network.validators if each.name == name))
    shutil.copytree(source / "ledger", config.data / "ledger")
    give_order(network, name)


def give_order(network: Network, name: str) -> None:
    """Give a validator that has only a ledger the end of a Raft log that fits it."""
    config = load_validator_config(next(each.config for each in network.validators if each.name == name))
    environment = Environment()
    store = environment.open_store(config.data / "ledger")
    blocks = Chain.open(store).applied
    store.close()
    _make_order(environment, config.data, load_identity(config), name, blocks)
    DataFiles().remove(config.data / FIRST_START)
