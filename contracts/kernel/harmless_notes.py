"""Keeps harmless notes from filling a record. `declaration` 6 and `escort` 10 use this, so it must never change."""

from collections.abc import Container

from comity._contracts.kernel.notes import MAX_NOTES_KEPT, NOTE_KINDS, Note


def _harmless(notes: tuple[Note, ...]) -> list[Note]:
    """Return the notes that are not pending, have no findings, and neither answer nor await a note that has."""
    adverse = {each.statement for each in notes if each.result == "findings"}
    # A retraction makes the pending note that the findings had settled pending again.
    reopenable = {each.settles for each in notes if each.result == "findings"}
    ordinary = (each for each in notes if each.kind in NOTE_KINDS)  # a retraction keeps both of its signatures
    finished = (each for each in ordinary if each.status != "pending" and each.statement not in reopenable)
    return [each for each in finished if adverse.isdisjoint((each.statement, each.settles))]


def make_room(before: tuple[Note, ...], after: tuple[Note, ...], protected: Container[Note] = ()) -> tuple[Note, ...]:
    """Drop the oldest harmless note of the side that has more of them, if the newest note has filled the list.

    Verifiers take a full list for one that may have lost an adverse note. So a list that was full stays full.
    """
    has_become_full = len(before) < MAX_NOTES_KEPT == len(after)
    if not has_become_full:
        return after
    harmless = [each for each in _harmless(after) if each is not after[-1] and each not in protected]
    authorities = [each.authority for each in harmless]
    oldest = max(harmless, key=lambda each: authorities.count(each.authority), default=None)
    return tuple(each for each in after if each is not oldest)
