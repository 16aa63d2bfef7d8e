"""What a validator sees of itself and its network. Its readiness, state text and conditions all come from here."""

import errno
import os
import resource
from collections.abc import Iterator
from contextlib import suppress
from datetime import timedelta
from pathlib import Path

from comity._api.protocol.conditions import CONTAINED_ERROR_SHOWN_S, Observation
from comity._api.runtime.expiry import expiry_observations
from comity._contracts.catalogue import CONTRACT_NAMES
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.parameters import parameter_value
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._contracts.queries.terminal_gaps import Gap
from comity._contracts.registry.terminal_steps import steps_required_key
from comity._contracts.release_history import current_release, first_release, has_version, release_number
from comity._ledger.errors import LedgerError
from comity._nodes.config import founding_parameters
from comity._nodes.validator.indexes.set_aside import parts_lacking
from comity._nodes.validator.machine.ledger_clock import rejoining_time_s
from comity._nodes.validator.monitoring.sources import StatusSources
from comity._nodes.validator.ordering.block_checks import MAX_AHEAD_MS

CATCHING_UP_BLOCKS = 20
LATE_FINAL_MS = 3000
_LEDGER_AHEAD_MS = 60_000
_LATE_EXTRA_MS = 300_000
_FREE_SHARE_WARNING = 0.1
_OPEN_FILES_WARNING = 0.8


def observe(sources: StatusSources, final_lag_ms: int) -> Iterator[Observation]:
    """Yield everything, the routine included."""
    blocking = list(obstacles(sources))
    yield from blocking
    # While it is not ready, a lack of signatures is a mere consequence.
    yield from (each for each in impairments(sources, final_lag_ms) if each.subject or not blocking)
    yield from _leaps(sources)
    yield from _contained_errors(sources)
    yield from pending_work(sources)
    yield from expiry_observations(sources.expiry.endings(), sources.clock.now_ms())
    if sources.participation.role is not None:  # the members refuse a newcomer until its admission
        yield from _peers(sources)
        yield from _outdated_peers(sources)
    yield from _lax_settings(sources)
    if evidence := sources.bundles.words():
        more = f", and {len(evidence) - 1} more" if len(evidence) > 1 else ""
        yield Observation("evidence", "", evidence[0] + more)
    free_bytes, size_bytes = disk_space(sources.config.data)
    if free_bytes < size_bytes * _FREE_SHARE_WARNING:
        yield Observation("disk_filling", sources.config.name, f"{free_bytes / size_bytes:.0%} of its disk is free")
    if _open_files_share() > _OPEN_FILES_WARNING:
        yield Observation("open_files_low", sources.config.name, "it has almost as many files open as it may")
    if sources.further is not None and sources.further.further.asked:
        lag_ms = sources.further.further.health(sources.clock.now_ms()).lag_ms
        if lag_ms > _LATE_EXTRA_MS:
            yield Observation("extra_cosignatures_late", "", f"extra cosignatures are {lag_ms // 1000} s behind")


def obstacles(sources: StatusSources) -> Iterator[Observation]:
    """Yield why the validator is not ready, the weightiest reason first."""
    name, part, catch_up = sources.config.name, sources.participation, sources.snapshots.catch_up
    if (why := sources.halt_reason()) is not None:
        yield Observation("halted", name, f"halted: {why}")
    if (why := part.removed()) is not None:
        yield Observation("removed", name, f"removed: {why}")
    if (why := part.objection()) is not None:
        yield Observation("not_admitted", name, why)
    if (why := disk_trouble(sources)) is not None:
        yield Observation("disk_trouble", name, f"waiting for the disk: {why}")
    if catch_up.wanted:
        done = catch_up.progress()
        progress = done and (done.entries, done.records)
        yield Observation("catching_up_by_snapshot", name, f"catching up by {catch_up}", progress)
    elif part.role is None:
        yield Observation("not_a_member", name, part.in_words())
    else:
        yield from _ordering_obstacle(sources)


def _ordering_obstacle(sources: StatusSources) -> Iterator[Observation]:
    """Yield at most one reason, because each would bring the later ones with it."""
    name, ordering, applied = sources.config.name, sources.ordering, sources.execution.applied
    missing, reachable, everybody = sources.missing_authorities(), sources.reachable(), set(ordering.electors)
    refusals = [why for peer, why in sources.versions.refusals.items() if peer not in reachable]
    if missing and refusals:
        yield Observation("release_not_understood", "", refusals[0])
    elif missing:
        verb = "it is" if len(missing) == 1 else "they are"
        cause = f"waiting for {', '.join(missing)}: nothing is committed until {verb} back"
        yield Observation("waiting_for_authority", "", cause)
    elif len(reachable & everybody) * 2 <= len(everybody):
        absent = ", ".join(sorted(everybody - reachable))
        yield Observation("waiting_for_majority", "", f"waiting for a majority: {absent} cannot be reached")
    elif (why := ordering.ignored_leader_reason()) is not None:
        yield Observation("leader_not_believed", name, why)
    elif ordering.leader is None:
        yield Observation("no_leader", "", "no leader: an election is under way")
    elif (behind := ordering.waiting(applied)) > CATCHING_UP_BLOCKS:
        yield Observation("catching_up", name, f"catching up: {behind} blocks behind", applied)
    elif sources.reads.missed:
        yield Observation("catching_up", name, "catching up with what was ordered while it was away", applied)


def impairments(sources: StatusSources, final_lag_ms: int) -> Iterator[Observation]:
    """Yield what is amiss although the validator can take statements, the weightiest first."""
    name, floor = sources.config.name, sources.signing_watermark.floor
    if (why := sources.execution.key_trouble) is not None:
        yield Observation("key_unavailable", name, f"cosigns nothing until its key is back: {why}")
    if (why := sources.ordering.objection_to(sources.clock.now_ms())) is not None:
        yield Observation("clock_differs", name, why)
    if sources.ordering.disk_health.slow:
        yield Observation("disk_slow", name, str(sources.ordering.disk_health))
    if floor >= sources.chain.size:
        yield Observation("signs_nothing_yet", name, f"its ledger was lost, so it signs nothing up to size {floor}")
    # An idle ledger has no lag, although its next entry could not become final.
    too_few = sources.finality.absent_cosigners(
        {each for each in sources.reachable() if not sources.peer_halts.get(each)}
    )
    if too_few or final_lag_ms > LATE_FINAL_MS:
        late = []
        for authority, names in (too_few or sources.finality.lacking()).items():
            who = f"{', '.join(names)} missing" if names else "no signature of a valid log key"
            late.append(f"{authority} ({who})")
        cause = f"waiting {final_lag_ms // 1000} s for the cosignature of {' and '.join(late) or 'the others'}"
        yield Observation("waiting_for_cosignature", "", cause)
    for why in sources.offences.cut_off():
        yield Observation("peer_cut_off", name, why)
    if sources.snapshots.corroboration.place is not None:
        yield Observation("place_not_confirmed", name, str(sources.snapshots.corroboration))
    if odd := ", ".join(sorted(sources.divergences.odd)):
        yield Observation("peer_outvoted", odd, f"{odd} signed another root and was outvoted")


def pending_work(sources: StatusSources) -> Iterator[Observation]:
    """Yield what the validator or its operator still has to do."""
    for code, causes, progress in (
        ("release_needed", [str(each) for each in sources.expiry.releases_needed()], None),
        ("key_change_unfinished", sources.keys_in_force.to_do() + sources.keys_to_do(), None),
        ("old_entries_missing", sources.snapshots.backfill.to_do(), sources.stores.chain._gap),
    ):
        if causes:
            yield Observation(code, sources.config.name, "; ".join(causes), progress)


def _contained_errors(sources: StatusSources) -> Iterator[Observation]:
    failed_s = sources.execution.last_failure_s
    if failed_s is not None and sources.clock.monotonic_s() - failed_s < CONTAINED_ERROR_SHOWN_S:
        yield Observation("execution_failed", "", "an error cost a statement its effect, or a record its rows")
    if set_aside := parts_lacking(sources.stores.state_lists.set_aside, sources.stores.log_index.set_aside):
        yield Observation(
            "records_set_aside", "", f"records that lists or figures lack after an error: {len(set_aside)}"
        )


def _leaps(sources: StatusSources) -> Iterator[Observation]:
    clock, last = sources.clock, sources.chain.last_block
    if leap_ms := clock.ignored_leap_ms():
        cause = f"its machine's clock leapt {_span(leap_ms)} ahead, which it ignores while it runs"
        yield Observation("clock_leapt", sources.config.name, cause)
    now_ms = clock.calendar_ms()
    # If the others have no objection to the last block's time, only our own clock is behind.
    if last and last.time_ms > clock.now_ms() + _LEDGER_AHEAD_MS and sources.ordering.objection_to(last.time_ms):
        cause = f"the ledger's time, {last.time_ms // 1000}, is {_span(last.time_ms - now_ms)} ahead of the clocks"
        setting = f"clock_rejoins_s = {rejoining_time_s(last.time_ms, now_ms)}"
        yield Observation("ledger_time_ahead", "", f"{cause}; it would go on with {setting}")
    elif now_ms < sources.config.clock_rejoins_s * 1000:
        cause = f"the ledger's time runs at half speed, and is still {_span(clock.now_ms() - now_ms)} ahead"
        yield Observation("ledger_time_slowed", "", cause)


def _span(span_ms: int) -> timedelta:
    return timedelta(seconds=span_ms // 1000)


def _peers(sources: StatusSources) -> Iterator[Observation]:
    name, reachable, reasons = sources.config.name, sources.reachable(), sources.transport.unreachable()
    ahead_ms = {}
    for peer in sorted(sources.roster.members().keys() - {name}):
        if peer not in reachable:
            why = sources.versions.refusals.get(peer) or reasons.get(peer, "it sends nothing")
            yield Observation("peer_unreachable", peer, f"{name} cannot reach it: {why}")
            continue
        if halt := sources.peer_halts.get(peer):
            yield Observation("peer_halted", peer, f"it says that it has halted: {halt}")
        ahead_ms[peer] = sources.clock_ahead_ms(sources.clock.now_ms(), peer)
    differing = [peer for peer, ms in ahead_ms.items() if abs(ms) > MAX_AHEAD_MS]
    for peer in differing:
        # If all others disagree with our clock, ours is the likely culprit.
        suspect = name if len(differing) == len(ahead_ms) else peer
        how = f"{abs(ahead_ms[peer]) / 1000:.0f} s {'ahead of' if ahead_ms[peer] > 0 else 'behind'}"
        yield Observation("clock_differs", suspect, f"the clock of {name} is {how} that of {peer}")


def _outdated_peers(sources: StatusSources) -> Iterator[Observation]:
    """Yield the peers that cannot execute the contracts in force, even if they are offline."""
    for peer in sorted(sources.roster.members()):
        announced = sources.versions.announced_by(peer)
        if announced is not None and () < release_number(announced.release) < release_number(current_release()):
            for name, version in contracts_in_force(sources).items():
                if (needed := first_release(name, version)) and not has_version(announced.release, name, version):
                    cause = f"it runs {announced.release}, but {name} {version} is in force and needs {needed}"
                    yield Observation("release_needed", peer, cause)


def _lax_settings(sources: StatusSources) -> Iterator[Observation]:
    _, needs_several = sources.participation.trust_terms()
    if not needs_several:
        yield Observation("single_cosigner", "", "one validator of each side can make an entry final")
    if len(sources.roster.committed.signers.get(sources.config.authority, ())) == 1:
        cause = "if its only key for membership changes is lost, no validator of either side can be replaced"
        yield Observation("single_membership_key", sources.config.authority, cause)
    with suppress(LedgerError, UnreadableRecord):
        for name, (wanted, code) in founding_parameters.REQUIRED.items():
            if (value := parameter_value(sources.chain.state.get, name)) != wanted:
                yield Observation(code, "", f"the parameter {name} is {value}, and should be {wanted}")
        authority, gaps = sources.config.authority, sources.expiry.counted().terminal_gaps
        if gaps[Gap.STEPS] and sources.chain.state.get(steps_required_key(authority)) is None:
            cause = f"{gaps[Gap.STEPS]} of its terminals may sign every step, so that a yard could offer or accept"
            yield Observation("terminals_unrestricted", authority, cause)
        if gaps[Gap.PLACE]:
            cause = f"{gaps[Gap.PLACE]} of its yards may read and load the trucks of other yards"
            yield Observation("yards_without_place", authority, cause)
        if gaps[Gap.CUSTOMS_ID]:
            cause = f"{gaps[Gap.CUSTOMS_ID]} of its terminals may be yards, but their readings prevail"
            yield Observation("yards_as_customs", authority, cause)
    if sources.config.http_address is None:
        yield Observation("metrics_off", sources.config.name, "it serves no metrics, so no alert covers it")


def rebuilding(sources: StatusSources) -> Iterator[str]:
    """Describe the progress of each index that is being rebuilt."""
    index, lists = sources.stores.log_index, sources.stores.state_lists
    if index.is_rebuilding:
        yield f"rebuilding the look-up index: {_progress(index.covered, sources.stores.chain.size, 'entries')}"
    if not lists.complete:
        yield f"rebuilding the lists: {_progress(lists.covered, lists.to_cover, 'records')}"


def contracts_in_force(sources: StatusSources) -> dict[str, int]:
    with suppress(LedgerError, UnreadableRecord):  # a failing disk is reported by itself
        working = WorkingSet(sources.chain.state)
        return {name: version for name in CONTRACT_NAMES if (version := contract_version(working, name))}
    return {}


def disk_trouble(sources: StatusSources) -> str | None:
    return sources.ordering.disk_trouble or sources.applying.disk_trouble or sources.snapshots.catch_up.disk_trouble


def _open_files_share() -> float:
    try:
        return len(os.listdir("/proc/self/fd")) / resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    except OSError as error:
        return float(error.errno == errno.EMFILE)


def _progress(done: int, total: int | None, unit: str) -> str:
    return f"{done:,} of {total:,} {unit} ({100 * done // total} %)" if total else f"{done:,} {unit} so far"


def disk_space(folder: Path) -> tuple[float, float]:
    """Return the free and total bytes of the disk that contains a folder, or NaN if they are unknown."""
    try:
        room = os.statvfs(folder)
    except OSError:
        return float("nan"), float("nan")
    return room.f_bavail * room.f_frsize, room.f_blocks * room.f_frsize
