"""Faults that corrupt a stopped validator's files. The corruption must be detected, unless the data is unused."""

import random
import shutil
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from comity._ledger.store.leveldb_files import _FOOTER_BYTES, _MAGIC, _varints
from tests.chaos.cluster import ClusterFailed
from tests.chaos.disks import give_back
from tests.chaos.faults.hands import Hands, Held
from tests.chaos.faults.members import replace_lost
from tests.chaos.operators import ChangeFailed

EXIT_CONTRADICTS_ITSELF: Final = 4
EXIT_WRITE_FAILED: Final = 3
# How long a validator may take to notice that its store is damaged, or to show that it runs.
NOTICE_TIMEOUT_S: Final = 30.0
EXIT_DAMAGED: Final = 1
READY_TIMEOUT_S: Final = 90.0
# Two passes of the scrub over a small ledger.
SCRUB_TIMEOUT_S: Final = 60.0
RUINED_BYTES: Final = 4096


def _damage(hands: Hands, victim: str, rng: random.Random, how: str) -> Held:
    """Stop a validator, back it up, damage a file and restart it. It must refuse to run, or run unharmed.

    The backup is taken after the last stop, as a usable backup must be. No disk is damaged while another may be,
    because no membership change can recover from losing both validators of one authority.
    """
    cluster = hands.cluster
    victim, before = _look_after(hands, victim)
    status = cluster.stop(victim)
    data = cluster.data_of(victim)
    backup = cluster.directory / f"{victim}.backup"
    _copy(data, backup)
    # Whose order is damaged may have to be replaced, which takes another machine.
    file = _choose_file(data, rng, ("order", "ledger") if cluster.isolated else ("ledger",))
    what = truncate_file(file, rng) if how == "truncated" else flip_bits(file, rng)
    hands.start(victim)
    held = Held(f"{victim} stopped, {file.relative_to(data)} {what}, started", (victim,), lambda: None, before)
    if status != 0:
        held.notes.append(f"violation: {victim} ended with status {status} when told to stop")

    def heal() -> None:
        node = cluster.nodes[victim]
        deadline_s = time.monotonic() + NOTICE_TIMEOUT_S
        while node.running and time.monotonic() < deadline_s and not cluster.readiness(victim)[0]:
            time.sleep(0.2)
        if node.running:
            held.notes.append("ran: the damaged bytes were not needed at the start")
            hands.damaged.add(victim)
            scrubbed = _await_scrub(hands, victim, 1)
            if not node.running and node.exit_status != EXIT_CONTRADICTS_ITSELF:
                held.notes.append(f"violation: expected exit status {EXIT_CONTRADICTS_ITSELF}, got {node.exit_status}")
            if not scrubbed:
                held.notes += _look_after(hands, victim)[1]
            return
        held.notes.append(f"refused to run with status {node.exit_status}")
        if node.exit_status != EXIT_CONTRADICTS_ITSELF:
            held.notes.append(f"violation: expected exit status {EXIT_CONTRADICTS_ITSELF}, got {node.exit_status}")
        _mend(hands, victim, backup, held.notes)

    held.heal = heal
    return held


def _await_scrub(hands: Hands, victim: str, passes: float) -> bool:
    """Wait for `passes` scrub passes. Return False if the validator exits or its ledger is too long."""
    until_s = time.monotonic() + SCRUB_TIMEOUT_S
    while hands.cluster.nodes[victim].running and time.monotonic() < until_s:
        if (hands.cluster.metric(victim, "comity_scrub_passes") or 0.0) >= passes:
            return True
        time.sleep(0.5)
    return False


def mend_late(hands: Hands, victim: str) -> str | None:
    """Repair a validator that detected its damage after its round. Return what was done, or None."""
    cluster = hands.cluster
    node = cluster.nodes[victim]
    if victim not in hands.damaged or node.running or node.exit_status != EXIT_CONTRADICTS_ITSELF:
        return None
    return f"{victim} met its damage and ended with {EXIT_CONTRADICTS_ITSELF}; {_repair_or_replace(hands, victim)}"


def _repair_or_replace(hands: Hands, victim: str) -> str:
    """Repair the ledger, or replace the validator if its Raft log is damaged. Describe the result."""
    cluster = hands.cluster
    hands.damaged.discard(victim)
    repaired, verdict = cluster.storage("repair", cluster.data_of(victim))
    if repaired == 0:
        hands.start(victim)
        return f"comity storage repair: {verdict}"
    try:
        name = replace_lost(hands, victim)
    except (ChangeFailed, ClusterFailed) as error:
        return f"comity storage repair refused with {repaired}: {verdict}; NOT REPLACED: {error}"
    return f"comity storage repair refused with {repaired}; {name} took its place by a change that both sides signed"


def _look_after(hands: Hands, victim: str) -> tuple[str, list[str]]:
    """Handle a bad disk as an operator would: stop the validator, check its data and repair it.

    Return the validator that now has `victim`'s place, and the actions taken.
    """
    cluster, notes = hands.cluster, []
    place = cluster.validators.index(victim)
    for name in sorted(hands.damaged):
        status = cluster.stop(name)
        found, verdict = cluster.storage("check", cluster.data_of(name))
        if found == 0:
            if status == EXIT_CONTRADICTS_ITSELF:
                notes.append(f"violation: {name} ended for damage that comity storage check does not find")
            hands.damaged.discard(name)
            hands.start(name)
        else:
            notes.append(f"{name} still ran on damaged files: {verdict}; {_repair_or_replace(hands, name)}")
    late = cluster.wait_ready(cluster.validators, READY_TIMEOUT_S)
    notes += [f"violation: {who} did not come back: {what}" for who, what in late.items()]
    return cluster.validators[place], notes


def _mend(hands: Hands, victim: str, backup: Path, notes: list[str]) -> None:
    """Check and repair, as the validator's log advises. Restore the backup if the repair fails."""
    data = hands.cluster.data_of(victim)
    found, verdict = hands.cluster.storage("check", data)
    if found != EXIT_DAMAGED:
        notes.append(f"violation: comity storage check ended with {found} on damaged data: {verdict}")
    repaired, _ = hands.cluster.storage("repair", data)
    if repaired == 0:
        notes.append("comity storage repair: the ledger is derived again from the others")
    else:
        notes.append(f"comity storage repair refused with {repaired}: given back its data as of its last stop")
        give_back(backup, data)
    hands.start(victim)
    late = hands.cluster.wait_ready([victim], READY_TIMEOUT_S)
    notes += [f"violation: {who} did not come back: {what}" for who, what in late.items()]


def _copy(data: Path, backup: Path) -> None:
    shutil.rmtree(backup, ignore_errors=True)
    shutil.copytree(data, backup, ignore=shutil.ignore_patterns("lost+found"))


def _choose_file(data: Path, rng: random.Random, stores: Sequence[str]) -> Path:
    """Choose a data file from the seed, with every store equally likely."""
    store = data / rng.choice(stores)
    files = sorted(
        path
        for path in store.rglob("*")
        if path.is_file() and path.stat().st_size > 0 and path.suffix in (".log", ".ldb", ".sst")
    )
    return rng.choice(files or sorted(path for path in data.rglob("*") if path.is_file() and path.stat().st_size))


def truncate_file(path: Path, rng: random.Random) -> str:
    """Cut a file short. Returns what was done."""
    size = path.stat().st_size
    left = rng.randrange(size)
    with path.open("r+b") as file:
        file.truncate(left)
    return f"truncated from {size} to {left} bytes"


def flip_bits(path: Path, rng: random.Random, within: range | None = None) -> str:
    """Flip one to eight bits of one byte, anywhere unless `within` has its offsets. Returns what was done."""
    size = path.stat().st_size
    at = rng.choice(within or range(size))
    count = rng.randrange(1, 9)
    with path.open("r+b") as file:
        file.seek(at)
        byte = file.read(1)[0]
        for bit in rng.sample(range(8), count):
            byte ^= 1 << bit
        file.seek(at)
        file.write(bytes([byte]))
    return f"with {count} bits flipped in byte {at} of {size}"


def index_block_of(table: Path) -> range:
    """Return the offsets of a table's index. The footer has those of two blocks, each with its length."""
    footer = table.read_bytes()[-_FOOTER_BYTES:].removesuffix(_MAGIC)
    offset, length = list(_varints(footer))[2:4]
    return range(offset, offset + length)


def files_truncated(hands: Hands, victim: str, rng: random.Random) -> Held:
    return _damage(hands, victim, rng, "truncated")


def files_flipped(hands: Hands, victim: str, rng: random.Random) -> Held:
    return _damage(hands, victim, rng, "flipped")


def ledger_ruined(hands: Hands, victim: str, rng: random.Random) -> Held:
    """Damage every ledger file of a stopped validator; `comity storage repair` must fix it.

    The Raft log is intact, so the repair must not refuse. The ledger is rebuilt without signing anything that may
    have been signed before.
    """
    cluster = hands.cluster
    status = cluster.stop(victim)
    data = cluster.data_of(victim)
    held = Held(f"{victim} stopped, its ledger ruined, repaired", (victim,), lambda: None)
    if status != 0:
        held.notes.append(f"violation: {victim} ended with status {status} when told to stop")
    for path in sorted((data / "ledger").iterdir()):
        if path.suffix in (".log", ".ldb", ".sst"):
            ruin_file(path)
    found, said = cluster.storage("check", data)
    if found != EXIT_DAMAGED:
        held.notes.append(f"violation: comity storage check ended with {found} on a ruined ledger: {said}")
    repaired, said = cluster.storage("repair", data)
    if repaired != 0:
        held.notes.append(f"violation: comity storage repair ended with {repaired} where the Raft log is whole: {said}")

    def heal() -> None:
        hands.start(victim)
        late = cluster.wait_ready([victim], READY_TIMEOUT_S)
        held.notes.extend(f"violation: {who} did not come back: {what}" for who, what in late.items())
        floor = cluster.metric(victim, "comity_never_sign_up_to")
        held.notes.append(f"comity storage repair: derived again, signs nothing up to {floor or 0:.0f}")
        if not floor:
            held.notes.append("violation: a validator that lost its ledger remembers no size that it may have signed")

    held.heal = heal
    return held


def order_ruined(hands: Hands, victim: str, rng: random.Random) -> Held:
    """Damage every Raft log file of a stopped validator, which must then be replaced permanently.

    Its votes and acknowledgements may be lost, so it must exit with status 4 and `comity storage repair` must
    refuse. A membership change replaces it, as docs/guides/change.md describes.
    """
    cluster = hands.cluster
    victim, notes = _look_after(hands, victim)
    cluster.stop(victim)
    data = cluster.data_of(victim)
    for path in sorted((data / "order").iterdir()):
        if path.suffix in (".log", ".ldb", ".sst"):
            ruin_file(path)
    hands.start(victim)
    held = Held(f"{victim} stopped, its order ruined, started", (victim,), lambda: None, notes)

    def heal() -> None:
        status = cluster.nodes[victim].wait(time.monotonic() + SCRUB_TIMEOUT_S)
        if status != EXIT_CONTRADICTS_ITSELF:
            held.notes.append(f"violation: its order is ruined: expected {EXIT_CONTRADICTS_ITSELF}, got {status}")
            cluster.kill(victim)
        found, said = cluster.storage("check", data)
        if found != EXIT_DAMAGED:
            held.notes.append(f"violation: comity storage check ended with {found} on a ruined order: {said}")
        repaired, said = cluster.storage("repair", data)
        if repaired != EXIT_DAMAGED:
            held.notes.append(f"violation: comity storage repair ended with {repaired} on a ruined order: {said}")
        try:
            held.notes.append(f"refused with {status}; {replace_lost(hands, victim)} took its place for good")
        except (ChangeFailed, ClusterFailed) as error:
            held.notes.append(f"violation: {victim} could not be replaced: {error}")

    held.heal = heal
    return held


def flipped_while_running(hands: Hands, victim: str, rng: random.Random, *, in_index: bool = False) -> Held:
    """Flip bits in a running validator's ledger. The scrub must find them, unless they are never used."""
    cluster = hands.cluster
    data = cluster.data_of(victim)
    tables = sorted(path for path in (data / "ledger").iterdir() if path.suffix in (".ldb", ".sst"))
    if not tables:
        return Held(f"{victim} has no table of its ledger on the disk yet", (), lambda: None)
    table = rng.choice(tables)
    passes = cluster.metric(victim, "comity_scrub_passes") or 0.0
    damage = flip_bits(table, rng, index_block_of(table) if in_index else None)
    held = Held(f"{victim} runs, {table.name} of its ledger {damage}", (victim,), lambda: None)

    def heal() -> None:
        node = cluster.nodes[victim]
        # Of two passes that end from now on, one began after the bits had turned.
        if _await_scrub(hands, victim, passes + 2):
            held.notes.append("ran on: the table was replaced, or nothing that counts was in those bytes")
            return
        if node.running:
            # It would end in the middle of another fault, which would get the blame.
            hands.damaged.add(victim)
            held.notes += ["the scrub has not come so far yet: stopped and checked", *_look_after(hands, victim)[1]]
            if victim not in cluster.validators:
                held.notes.append("violation: comity storage repair refused, and the Raft log is whole")
            return
        held.notes.append(f"found while it ran: ended with status {node.exit_status}")
        # A write that met the damage first, in a compaction, has failed: that ends it with the other one.
        if node.exit_status not in (EXIT_CONTRADICTS_ITSELF, EXIT_WRITE_FAILED):
            held.notes.append(f"violation: expected exit status {EXIT_CONTRADICTS_ITSELF}, got {node.exit_status}")
        repaired, said = cluster.storage("repair", data)
        if repaired != 0:
            held.notes.append(f"violation: comity storage repair ended with {repaired}, the Raft log is whole: {said}")
        hands.start(victim)
        late = cluster.wait_ready([victim], READY_TIMEOUT_S)
        held.notes.extend(f"violation: {who} did not come back: {what}" for who, what in late.items())

    held.heal = heal
    return held


def ruin_file(path: Path) -> None:
    """Invert every bit of a page in the middle of the file."""
    size = path.stat().st_size
    with path.open("r+b") as file:
        file.seek(size // 2)
        page = file.read(RUINED_BYTES)
        file.seek(size // 2)
        file.write(bytes(byte ^ 0xFF for byte in page))
