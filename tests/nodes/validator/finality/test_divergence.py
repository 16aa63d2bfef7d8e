"""A valid signature of a different root is always kept as evidence, and decides whether we halt."""

import dataclasses
from pathlib import Path

import pytest

from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.note import parse_note
from comity._nodes.validator.finality.cosigning import Divergence
from comity._nodes.validator.finality.divergence import LIES_MAX, PATIENCE_S, PAUSE_LAST_S, DivergenceMonitor
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.metrics import Metrics
from tests.support.harnesses.memory_validators import ORIGIN, MemoryValidators

WORLD = MemoryValidators()
OURS = bytes(range(32))
THEIRS = bytes(32)


def divergence(signer: str, size: int = 5, root: bytes = THEIRS) -> Divergence:
    finality = WORLD.finality()
    finality.executed(Checkpoint(ORIGIN, size, OURS))
    found = finality.receive(signer, size, root, WORLD.lines(signer, Checkpoint(ORIGIN, size, root)), lambda _: OURS)
    assert found is not None
    return found


def kept(directory: Path) -> DivergenceMonitor:
    return DivergenceMonitor(WORLD.policy(), directory / "evidence", Metrics("kz-kgd-1"), DataFiles())


def test_the_evidence_is_a_note_that_anybody_can_check(tmp_path: Path) -> None:
    kept(tmp_path).add(divergence("cn-gacc-1"), 0.0)
    (file,) = (tmp_path / "evidence").iterdir()
    result = WORLD.policy("cn-gacc").check(parse_note(file.read_bytes()))
    assert result.checkpoint == Checkpoint(ORIGIN, 5, THEIRS)
    assert result.signed == ("cn-gacc-1",)


def test_evidence_is_saved_once_a_full_disk_has_space_again(tmp_path: Path) -> None:
    class SmallDisk(DataFiles):
        full = True

        def keep(self, path: Path, data: bytes) -> None:
            if self.full:
                raise OSError("no space left on device")
            super().keep(path, data)

    files = SmallDisk()
    divergences = DivergenceMonitor(WORLD.policy(), tmp_path / "evidence", Metrics("kz-kgd-1"), files)
    told = divergence("cn-gacc-1")
    divergences.add(told, 0.0)
    divergences.retry()
    files.full = False
    divergences.add(told, 1.0)
    assert not (tmp_path / "evidence").exists(), "told again it is no news"
    divergences.retry()
    (file,) = (tmp_path / "evidence").iterdir()
    assert file.read_bytes() == told.note


def test_one_liar_is_outvoted_and_we_continue(tmp_path: Path) -> None:
    divergences = kept(tmp_path)
    assert divergences.add(divergence("cn-gacc-1"), 0.0) is None
    assert divergences.verdict(final_size=4, now_s=1.0) is None
    assert divergences.verdict(final_size=5, now_s=2.0) is None
    assert divergences.odd == {"cn-gacc-1": 5}
    assert divergences.verdict(final_size=5, now_s=PATIENCE_S + 10) is None


def test_when_both_authorities_sign_another_root_we_halt_permanently(tmp_path: Path) -> None:
    divergences = kept(tmp_path)
    assert divergences.add(divergence("cn-gacc-1"), 0.0) is None
    why = divergences.add(divergence("kz-kgd-2"), 0.1)
    assert why is not None
    assert "cn-gacc-1, kz-kgd-2 signed another root than ours at size 5" in why


def test_when_the_other_authority_does_not_sign_ours_we_halt(tmp_path: Path) -> None:
    divergences = kept(tmp_path)
    divergences.add(divergence("cn-gacc-1"), 0.0)
    for second in range(int(PATIENCE_S) + 1):
        assert divergences.verdict(final_size=4, now_s=float(second)) is None
    why = divergences.verdict(final_size=4, now_s=PATIENCE_S + 0.1)
    assert why is not None
    assert "its authority has not signed ours" in why


def test_a_stall_of_this_process_does_not_count_towards_the_timeout(tmp_path: Path) -> None:
    """Found by a fresh seed: a process that stood still for twelve seconds halted as it woke up, while the cosignature
    that would have told it who lies was waiting to be read.
    """
    divergences = kept(tmp_path)
    divergences.add(divergence("cn-gacc-1"), 0.0)
    woke_s = 100 * PATIENCE_S
    assert divergences.verdict(final_size=4, now_s=woke_s) is None
    assert divergences.verdict(final_size=5, now_s=woke_s + 1) is None
    assert divergences.odd == {"cn-gacc-1": 5}


def test_different_lies_do_not_add_up_to_a_quorum(tmp_path: Path) -> None:
    divergences = kept(tmp_path)
    assert divergences.add(divergence("cn-gacc-1"), 0.0) is None
    assert divergences.add(divergence("kz-kgd-2", root=b"\x01" * 32), 0.1) is None


def test_a_liar_cannot_fill_the_disk(tmp_path: Path) -> None:
    divergences = kept(tmp_path)
    for number in range(LIES_MAX + 10):
        divergences.add(divergence("cn-gacc-1", root=number.to_bytes(32, "big")), 0.0)
    assert len(list((tmp_path / "evidence").iterdir())) == LIES_MAX


def test_a_note_that_both_authorities_cosigned_halts_at_once(tmp_path: Path) -> None:
    both = dataclasses.replace(divergence("cn-gacc-1"), cosigners=frozenset({"cn-gacc-1", "kz-kgd-2"}))
    why = kept(tmp_path).add(both, 0.0)
    assert why is not None
    assert "signed another root than ours at size 5" in why


def test_evidence_against_a_log_key_is_kept_too(tmp_path: Path) -> None:
    kept(tmp_path).add(dataclasses.replace(divergence("cn-gacc-1"), signer="cn-gacc log"), 0.0)
    (file,) = (tmp_path / "evidence").iterdir()
    assert file.name.startswith("5-cn-gacc-log-")


def test_a_liar_that_has_lied_often_does_not_hide_what_both_authorities_signed(tmp_path: Path) -> None:
    divergences = kept(tmp_path)
    for number in range(LIES_MAX + 1):
        assert divergences.add(divergence("cn-gacc-1", root=number.to_bytes(32, "big")), 0.0) is None
    other = divergence("cn-gacc-1", root=b"\x01" * 32)
    why = divergences.add(dataclasses.replace(other, cosigners=frozenset({"cn-gacc-1", "kz-kgd-2"})), 0.0)
    assert why is not None
    assert "cn-gacc-1, kz-kgd-2 signed another root than ours at size 5" in why
    assert any((b"\x01" * 32).hex() in file.name for file in (tmp_path / "evidence").iterdir())


def halted_in_doubt(directory: Path) -> DivergenceMonitor:
    divergences = kept(directory)
    divergences.add(divergence("cn-gacc-1"), 0.0)
    reasons = [divergences.verdict(final_size=4, now_s=float(second)) for second in range(int(PATIENCE_S) + 2)]
    assert reasons[-1] is not None
    return divergences


def when_it_goes_on(divergences: DivergenceMonitor, heard: set[str], start_s: int) -> int | None:
    return next((second for second in range(start_s, start_s + 2000) if divergences.may_resume(heard, second)), None)


def test_a_halt_in_doubt_ends_once_a_peer_that_can_resolve_it_is_reachable(tmp_path: Path) -> None:
    divergences = halted_in_doubt(tmp_path)
    start_s = int(PATIENCE_S) + 2
    assert when_it_goes_on(divergences, {"kz-kgd-1", "kz-kgd-2", "cn-gacc-1"}, start_s) is None
    start_s += 2000
    assert when_it_goes_on(divergences, {"kz-kgd-1", "cn-gacc-2"}, start_s) == start_s
    assert divergences.verdict(final_size=4, now_s=start_s + 1) is None
    assert divergences.verdict(final_size=5, now_s=start_s + 2) is None
    assert divergences.odd == {"cn-gacc-1": 5}


def test_repeated_halts_in_doubt_back_off(tmp_path: Path) -> None:
    divergences = halted_in_doubt(tmp_path)
    now_s, pauses = int(PATIENCE_S) + 2, []
    for _ in range(9):
        on_s = when_it_goes_on(divergences, {"kz-kgd-1", "cn-gacc-2"}, now_s)
        assert on_s is not None
        pauses.append(on_s - now_s)
        now_s = next(second for second in range(on_s, on_s + 60) if divergences.verdict(4, second) is not None) + 1
    assert pauses == sorted(pauses)
    assert pauses[-1] == pytest.approx(PAUSE_LAST_S, abs=2)


def test_an_outvoted_signer_causes_no_further_halt_in_doubt(tmp_path: Path) -> None:
    """Else it had only to wait until its colleague is started anew."""
    divergences = kept(tmp_path)
    divergences.add(divergence("cn-gacc-1"), 0.0)
    assert divergences.verdict(final_size=5, now_s=1.0) is None
    divergences.add(divergence("cn-gacc-1", size=6), 2.0)
    assert all(divergences.verdict(final_size=5, now_s=float(second)) is None for second in range(3, 60))
    divergences.add(divergence("cn-gacc-2", size=6, root=b"\x01" * 32), 60.0)
    assert any(divergences.verdict(final_size=5, now_s=float(second)) for second in range(61, 70))
