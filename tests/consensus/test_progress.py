"""How each response changes the leader's replication progress for a follower."""

from comity._consensus.progress import Inflights, Progress, ProgressState


def fresh(next_index: int = 10, messages: int = 2, size_bytes: int = 100) -> Progress:
    return Progress(next_index, 0, Inflights(messages, size_bytes))


def test_a_probe_waits_for_its_answer() -> None:
    progress = fresh()
    progress.sent(1, 10, 5)
    assert progress.blocked
    assert progress.rejected(9, 4)
    assert (progress.next, progress.blocked) == (5, False)


def test_a_stale_rejection_changes_nothing() -> None:
    progress = fresh()
    assert not progress.rejected(3, 1)
    assert progress.next == 10


def test_a_rejection_never_moves_next_below_the_match_index() -> None:
    progress = fresh()
    progress.acknowledged(9)
    progress.become_probe()
    assert progress.rejected(9, 2)
    assert progress.next == 10
    progress.become_replicate()
    assert not progress.rejected(9, 2)
    progress.sent(3, 12, 3)
    assert progress.rejected(12, 2)
    assert progress.next == 10


def test_the_window_is_counted_in_messages_and_in_bytes() -> None:
    by_count = fresh()
    by_count.become_replicate()
    by_count.sent(1, 1, 1)
    assert not by_count.blocked
    by_count.sent(1, 2, 1)
    assert by_count.blocked
    assert by_count.acknowledged(1)
    by_count.inflights.free_to(1)
    assert (len(by_count.inflights), by_count.blocked) == (1, False)
    by_size = fresh(messages=50)
    by_size.become_replicate()
    by_size.sent(1, 1, 100)
    assert by_size.blocked


def test_a_stale_acknowledgement_does_not_advance_the_match_index() -> None:
    progress = fresh()
    assert progress.acknowledged(9)
    assert not progress.acknowledged(9)
    assert not progress.acknowledged(4)
    assert (progress.match, progress.next) == (9, 10)


def test_replication_resumes_after_the_snapshot_index() -> None:
    progress = fresh()
    progress.become_snapshot(50)
    assert progress.blocked
    assert not progress.rejected(50, 3)
    progress.become_probe()
    assert (progress.state, progress.next) == (ProgressState.PROBE, 51)


def test_a_failed_snapshot_restarts_probing_from_the_match_index() -> None:
    progress = fresh()
    progress.acknowledged(3)
    progress.become_snapshot(50)
    progress.pending_snapshot = 0
    progress.become_probe()
    assert progress.next == 4


def test_an_acknowledgement_beyond_what_was_sent_moves_the_next_index_too():
    progress = Progress(3, 0, Inflights(1, 1))
    assert progress.acknowledged(5)
    assert (progress.match, progress.next) == (5, 6)
