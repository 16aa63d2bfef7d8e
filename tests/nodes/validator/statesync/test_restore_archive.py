"""Restoring from an archive gives exactly an honest validator's ledger, or nothing."""

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from hashlib import sha256
from pathlib import Path
from unittest.mock import Mock

import pytest

from comity._ledger.algorithms import PrivateKey
from comity._ledger.archive.export import export_archive
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.store_keys import BLOCK_AT, FIRST_FOREIGN_KEY, HEAD
from comity._ledger.errors import Misuse
from comity._ledger.statement import parse_statement
from comity._ledger.store.interface import Batch, Store
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature, log_verifier, parse_checkpoint
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.entry import BlockRecord, Genesis
from comity._ledger.tlog.membership import MembershipRegister, Role, Step, StepAction
from comity._ledger.tlog.membership import add_step as member
from comity._ledger.tlog.note import COSIGNATURE_V1, Note, NoteSigner, format_note, format_vkey, parse_note
from comity._ledger.tlog.policy import Log, format_policy, parse_policy
from comity._ledger.tlog.signed_changes import sign_change
from comity._nodes.config import ValidatorConfig, load_validator_config
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from comity._nodes.setup.provisioning.new_validator import ValidatorAddresses, make_new_validator
from comity._nodes.setup.provisioning.rehearsal_network import Network, init_network
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.indexes.block_indexes import open_all_indexes, open_without_lists
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.active_keys import read_active_keys
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.membership.member_policy import policy_of_members
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.statesync.restore_archive import restore
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity._nodes.validator.storage.open_stores import open_stores
from comity._nodes.validator.storage.scrub import walk_ledger
from tests.nodes.validator.membership.operators import Operators, promote
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import (
    Signer,
    ValidatorClient,
    all_final,
    gateway_of,
    running,
    until,
    wait_ready,
)
from tests.support.ledger.archives import flip, naive_root, write_tiles
from tests.support.load.micro import InProcessLedger
from tests.support.load.processes import AUTHORITIES, ORIGIN
from tests.support.load.workload import Workload
from tests.support.nodes.older_founding import rewrite_as_older

BLOCK_STATEMENTS = 7


def note_of(network: Network, checkpoint: Checkpoint) -> bytes:
    """Signed and cosigned by the first validator of each authority."""
    lines = []
    for authority in network.authorities:
        validator = next(each for each in network.validators if each.authority == authority.name)
        config = load_validator_config(validator.config)
        assert config.log_key is not None
        assert config.cosigner_key is not None
        lines.append(log_signature(NoteSigner.of(PrivateKey.from_pem(config.log_key.read_bytes())), checkpoint))
        key = NoteSigner.of(PrivateKey.from_pem(config.cosigner_key.read_bytes()))
        lines.append(cosign(key, validator.name, checkpoint, 1_795_000_000))
    return format_note(Note(checkpoint_body(checkpoint), tuple(lines)))


@dataclass(frozen=True)
class ArchivedNetwork:
    """A network whose ledger has whole crossings, and the archive of it."""

    network: Network
    policy: bytes
    archive: Path
    stored: dict[bytes, bytes]
    entries: tuple[bytes, ...]
    height: int


@pytest.fixture(scope="module")
def corridor(tmp_path_factory: pytest.TempPathFactory) -> ArchivedNetwork:
    directory = tmp_path_factory.mktemp("corridor")
    network = init_network(directory / "network", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=2)
    rewrite_as_older(network)
    workload = Workload(network, 8, seed=3)
    ledger = InProcessLedger(network, directory / "store")
    waves = [*workload.enrolments(), *workload.to_their_places(), workload.rounds(23)]
    for wave in waves:
        for start in range(0, len(wave), BLOCK_STATEMENTS):
            ledger.append([parse_statement(raw) for raw in wave[start : start + BLOCK_STATEMENTS]])
    chain = ledger.chain
    policy = network.authorities[0].policy.read_bytes()
    export_archive(chain, directory / "archive", policy, note_of(network, Checkpoint(ORIGIN, chain.size, chain.root)))
    stored = dict(ledger.store.iterate(b"", FIRST_FOREIGN_KEY))
    entries = tuple(chain.entries(0, chain.size))
    ledger.store.close()
    return ArchivedNetwork(network, policy, directory / "archive", stored, entries, chain.height)


def newcomer(corridor: ArchivedNetwork, directory: Path, notes: Sequence[bytes] = ()) -> ValidatorConfig:
    made = make_new_validator(
        directory,
        name="kz-kgd-3",
        like=load_validator_config(corridor.network.validators[0].config),
        authority_directory=corridor.network.authorities[0].directory,
        addresses=ValidatorAddresses("192.0.2.10", 7100, 7101, 7102, "127.0.0.1"),
        notes=notes,
    )
    return load_validator_config(made.config)


def restore_into(config: ValidatorConfig, archive: Path, policy: bytes, **options: object) -> object:
    identity = load_identity(config)
    return restore(
        archive,
        config,
        identity,
        policy,
        open_store=open_checksummed,
        open_indexes=open_without_lists,
        threads=1,
        **options,
    )


def forged(corridor: ArchivedNetwork, directory: Path, entries: list[bytes]) -> Path:
    """The archive of these entries, whatever they are: both authorities signed it."""
    leaves = [sha256(b"\x00" + entry).digest() for entry in entries]
    write_tiles(directory, entries)
    (directory / "checkpoint").write_bytes(
        note_of(corridor.network, Checkpoint(ORIGIN, len(entries), naive_root(leaves)))
    )
    (directory / "policy").write_bytes(corridor.policy)
    return directory


def test_what_is_restored_is_the_ledger_of_an_honest_validator_key_by_key(
    corridor: ArchivedNetwork, tmp_path: Path
) -> None:
    config = newcomer(corridor, tmp_path / "new")
    policy = corridor.network.authorities[0].policy
    result = run_command("restore", corridor.archive, "--config", config.path, "--policy", policy, "--json")
    assert result.exit_code == EXIT_OK, result.output
    shown = json.loads(result.stdout)
    assert (shown["size"], shown["height"]) == (len(corridor.entries), corridor.height)
    store = open_checksummed(config.data / "ledger")
    try:
        found = dict(store.iterate(b"", FIRST_FOREIGN_KEY))
        elsewhere = (HEAD, BLOCK_AT, b"\x01n")  # where the order was, and the note
        expected = {key: value for key, value in corridor.stored.items() if not key.startswith(elsewhere)}
        assert {key: value for key, value in found.items() if not key.startswith(elsewhere)} == expected
        chain = Chain.open(store, thorough=True)
        assert chain.applied == 0
        final = chain.latest_final
        assert final is not None
        assert final[0] == chain.size
        assert LogIndex(store, chain).complete
        for _ in walk_ledger(store):
            pass
    finally:
        store.close()


def refused(corridor: ArchivedNetwork, tmp_path: Path, archive: Path, policy: bytes | None = None) -> str:
    """Restore, which has to fail, and leave a validator that has not started."""
    config = newcomer(corridor, tmp_path / "new")
    before = sorted(config.data.iterdir())
    (tmp_path / "p").write_bytes(policy or corridor.policy)
    result = run_command("restore", archive, "--config", config.path, "--policy", tmp_path / "p")
    assert result.exit_code == EXIT_FAILED, result.output
    assert sorted(each for each in config.data.iterdir() if each.name != "restored") == before
    return result.output


def test_a_restored_folder_is_intact_before_its_first_start(corridor: ArchivedNetwork, tmp_path: Path) -> None:
    config = newcomer(corridor, tmp_path / "new")
    restore_into(config, corridor.archive, corridor.policy)

    checked = run_command("storage", "check", config.data)

    assert checked.exit_code == EXIT_OK, checked.output
    assert "order   not created yet" in checked.output


def test_a_policy_without_the_log_key_gets_advice_on_writing_a_new_one(
    corridor: ArchivedNetwork, tmp_path: Path
) -> None:
    policy = parse_policy(corridor.policy)
    other = log_verifier(ORIGIN, NoteSigner(bytes(range(32))).public_key)
    told = refused(corridor, tmp_path, corridor.archive, format_policy(replace(policy, logs=(Log(other),))))
    assert "make a new one with comity governance policy" in told


def last_block(corridor: ArchivedNetwork) -> tuple[list[bytes], list[bytes], BlockRecord]:
    """Entries before the last block, its statements, its record."""
    record = BlockRecord.decode(corridor.entries[-1])
    return list(corridor.entries[: record.first]), list(corridor.entries[record.first : -1]), record


def with_signature_of_another(corridor: ArchivedNetwork) -> list[bytes]:
    before, statements, record = last_block(corridor)
    other = next(raw for raw in before if raw[:1] == b"\xd2")
    return [*before, statements[0][:-64] + other[-64:], *statements[1:], record.encode()]


def with_another_state_root(corridor: ArchivedNetwork) -> list[bytes]:
    before, statements, record = last_block(corridor)
    return [*before, *statements, replace(record, state_root=bytes(32)).encode()]


def with_a_statement_left_out(corridor: ArchivedNetwork) -> list[bytes]:
    before, statements, record = last_block(corridor)
    return [*before, *statements[:-1], replace(record, count=record.count - 1).encode()]


def with_a_statement_twice(corridor: ArchivedNetwork) -> list[bytes]:
    before, statements, record = last_block(corridor)
    twice = next(raw for raw in before if raw[:1] == b"\xd2")
    return [*before, *statements, twice, replace(record, count=record.count + 1).encode()]


def with_a_time_that_goes_back(corridor: ArchivedNetwork) -> list[bytes]:
    before, statements, record = last_block(corridor)
    earlier = BlockRecord.decode(before[-1]).time_ms - 1
    return [*before, *statements, replace(record, time_ms=earlier).encode()]


def that_end_within_a_block(corridor: ArchivedNetwork) -> list[bytes]:
    return list(corridor.entries[:-1])


def with_a_second_genesis(corridor: ArchivedNetwork) -> list[bytes]:
    return [*corridor.entries, corridor.entries[0]]


def with_garbage(corridor: ArchivedNetwork) -> list[bytes]:
    return [*corridor.entries, b"\xd2garbage", corridor.entries[-1]]


@pytest.mark.parametrize(
    ("altered", "says"),
    [
        (with_signature_of_another, "is rejected on re-execution: signature_invalid"),
        (with_another_state_root, "gives a different block record"),
        (with_a_statement_left_out, "gives a different block record"),
        (with_a_statement_twice, "is already in the log"),
        (with_a_time_that_goes_back, "block time must not decrease"),
        (that_end_within_a_block, "within a block"),
        (with_a_second_genesis, "second genesis"),
        (with_garbage, "entry "),
    ],
)
def test_a_cosigned_log_that_no_honest_validator_would_execute_is_refused(
    corridor: ArchivedNetwork, tmp_path: Path, altered: Callable[[ArchivedNetwork], list[bytes]], says: str
) -> None:
    assert says in refused(corridor, tmp_path, forged(corridor, tmp_path / "forged", altered(corridor)))


@pytest.mark.parametrize("path", ["tile/entries/000", "checkpoint"])
def test_one_altered_byte_is_refused(corridor: ArchivedNetwork, tmp_path: Path, path: str) -> None:
    archive = forged(corridor, tmp_path / "archive", list(corridor.entries))
    (archive / path).write_bytes(flip(2000 if path != "checkpoint" else 40)((archive / path).read_bytes()))
    refused(corridor, tmp_path, archive)


def test_restored_data_is_durable_before_it_becomes_the_ledger(
    corridor: ArchivedNetwork, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A synced write takes along only what is in the same log of LevelDB."""
    done: list[str] = []
    monkeypatch.setattr("comity._nodes.validator.statesync.restore_archive.flush", lambda store: done.append("flushed"))

    def opened(path: Path) -> Store:
        store = open_checksummed(path)
        write = store.write

        def noted(batch: Batch, sync: bool = True) -> None:
            write(batch, sync)
            done.append("synced" if sync else "written")

        monkeypatch.setattr(store, "write", noted)
        return store

    config = newcomer(corridor, tmp_path / "new")
    restore(
        corridor.archive,
        config,
        load_identity(config),
        corridor.policy,
        open_store=opened,
        open_indexes=open_without_lists,
        threads=1,
    )
    assert done[-3:] == ["written", "flushed", "synced"]


def test_a_policy_that_is_not_met_restores_nothing(corridor: ArchivedNetwork, tmp_path: Path) -> None:
    policy = corridor.policy.replace(b"group cn any cn-gacc-1 cn-gacc-2", b"group cn all cn-gacc-1 cn-gacc-2")
    assert policy != corridor.policy
    refused(corridor, tmp_path, corridor.archive, policy)


def test_an_interruption_leaves_a_validator_that_has_not_started(corridor: ArchivedNetwork, tmp_path: Path) -> None:
    config = newcomer(corridor, tmp_path / "new")

    def stop(done: int, _: int) -> None:
        if done >= 256:
            raise InterruptedError

    with pytest.raises(InterruptedError):
        restore_into(config, corridor.archive, corridor.policy, progress=stop)
    assert not (config.data / "ledger").exists()
    restore_into(config, corridor.archive, corridor.policy)
    assert sorted(each.name for each in config.data.iterdir()) == ["first-start", "ledger"]


def test_a_validator_that_has_started_or_has_a_ledger_or_is_of_another_network_is_left_alone(
    corridor: ArchivedNetwork, tmp_path: Path
) -> None:
    config = newcomer(corridor, tmp_path / "new")
    options = ("--config", config.path, "--policy", corridor.network.authorities[0].policy)
    assert run_command("restore", corridor.archive, *options).exit_code == EXIT_OK
    again = run_command("restore", corridor.archive, *options)
    assert (again.exit_code, "has a ledger already" in again.output) == (EXIT_USAGE, True)
    (config.data / "first-start").unlink()
    started = run_command("restore", corridor.archive, *options)
    assert (started.exit_code, "has started before" in started.output) == (EXIT_USAGE, True)
    other = init_network(tmp_path / "other", origin=ORIGIN, authorities=AUTHORITIES)
    elsewhere = run_command("restore", corridor.archive, "--config", other.validators[0].config, *options[2:])
    assert (elsewhere.exit_code, "from another network" in elsewhere.output) == (EXIT_USAGE, True)


def test_an_archive_cosigned_by_new_members_is_restored_if_the_folder_has_their_membership_changes(
    corridor: ArchivedNetwork, tmp_path: Path
) -> None:
    """With the policy file of before. Without the changes the restored validator would not have started."""
    network = corridor.network
    genesis = Genesis.decode(network.genesis.read_bytes())
    registrars = [PrivateKey.from_pem(each.key("registrar").read_bytes()) for each in network.authorities]
    signers = {f"{each.name}-9": NoteSigner.generate() for each in network.authorities}
    keys = {name: format_vkey(key.verifier(name, COSIGNATURE_V1)) for name, key in signers.items()}
    old = [Step(StepAction.REMOVE, each.name) for each in network.validators]
    register, notes = MembershipRegister.of_genesis(genesis), []
    for steps in (
        [member(name, name.removesuffix("-9"), f"h:{port}", keys[name]) for port, name in enumerate(keys, 1)],
        [*(Step(StepAction.PROMOTE, name) for name in keys), *old],
    ):
        change = register.change(steps)
        notes.append(change.text().encode())
        for key in registrars:
            notes[-1] = sign_change(notes[-1], key, register)
        register = register.after(change)
    archive = forged(corridor, tmp_path / "archive", list(corridor.entries))
    before = parse_note((archive / "checkpoint").read_bytes())
    checkpoint = parse_checkpoint(before.text)
    logged = [line for line in before.signatures if line.name == ORIGIN]
    cosigned = [cosign(key, name, checkpoint, 1_795_000_000) for name, key in signers.items()]
    note = format_note(Note(before.text, (*logged, *cosigned)))
    (archive / "checkpoint").write_bytes(note)
    present = policy_of_members(genesis, "kz-kgd", register.of(Role.VOTER)).encode()
    with pytest.raises(Misuse, match="validator init --changes"):
        restore_into(newcomer(corridor, tmp_path / "unaware"), archive, present)
    told = refused(corridor, tmp_path / "with-the-old-policy", archive)
    assert "validator init --changes" in told
    config = newcomer(corridor, tmp_path / "new", notes)
    restore_into(config, archive, corridor.policy)
    identity = load_identity(config)
    stores = open_stores(config, identity, Environment(), open_indexes=open_all_indexes)
    keys_in_force = read_active_keys(config, identity, stores.chain, DataFiles())
    participation = MembershipView(config, identity, stores.roster, keys_in_force)
    assert participation.policy_of_note(note).check(parse_note(note)).satisfied
    stores.ledger.close()
    stores.order.store.close()


@pytest.mark.processes
async def test_a_restored_validator_serves_alone_and_then_catches_up_and_takes_part(tmp_path: Path) -> None:
    async with running(tmp_path / "net", validators_per_authority=1) as processes:
        operators, signer = Operators(processes), Signer(processes.network)
        policy = processes.network.authorities[0].policy
        async with ValidatorClient(processes.network, "kz-kgd-1") as client:
            before = [signer.enrol() for _ in range(5)]
            await client.submit([statement.raw for statement in before])
            await all_final(processes.network, "kz-kgd-1", [statement.id for statement in before])
            registrar = processes.network.authorities[0].key("registrar")
            async with gateway_of(processes, "kz-kgd") as url:
                signed = ("--as", "kz-kgd/registrar", "--key", registrar)
                exported = run_command(
                    "mirror", tmp_path / "mine", "--gateway", url, "--policy", policy, *signed, "--once"
                )
                assert exported.exit_code == EXIT_OK, exported.output
            made = operators.make("kz-kgd-2", like="kz-kgd-1")
            restored = run_command("restore", tmp_path / "mine", "--config", made.config, "--policy", policy)
            assert restored.exit_code == EXIT_OK, restored.output
            processes.kill("cn-gacc-1", "kz-kgd-1")
            processes.start("kz-kgd-2")
            # Nobody else is there, and no change has let it in: it has what was final.
            found = await all_final(processes.network, "kz-kgd-2", [statement.id for statement in before])
            assert len(found) == len(before)
        processes.start("kz-kgd-1", "cn-gacc-1")
        await wait_ready(processes.network, ["kz-kgd-1", "cn-gacc-1"])
        async with ValidatorClient(processes.network, "kz-kgd-1") as client:
            since = [signer.enrol() for _ in range(5)]
            await client.submit([statement.raw for statement in since])
        await operators.change("kz-kgd-1", made.step)

        async def adopted() -> bool:
            return any(event.get("event") == "snapshot_adopted" for event in processes.events("kz-kgd-2"))

        await until(adopted, what="a snapshot")
        await operators.change("kz-kgd-1", promote("kz-kgd-2"))
        await all_final(processes.network, "kz-kgd-2", [statement.id for statement in (*before, *since)])


def test_a_restore_does_not_build_on_the_remains_of_an_earlier_one(corridor: ArchivedNetwork, tmp_path: Path) -> None:
    config = newcomer(corridor, tmp_path / "new")
    remains = config.data / "restored" / "ledger" / "remains"
    remains.mkdir(parents=True)
    with pytest.raises(InterruptedError):
        restore_into(config, corridor.archive, corridor.policy, progress=Mock(side_effect=InterruptedError))
    assert not remains.exists()
