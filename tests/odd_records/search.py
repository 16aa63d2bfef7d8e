"""Draws an odd history from a seed, passes it through the readers, and reduces a failure to its cause."""

import re
import tempfile
from pathlib import Path
from random import Random
from typing import NamedTuple

from comity._contracts.kernel.outcome import Outcome
from tests.odd_records.failures import noted_in
from tests.odd_records.readers import READERS, read
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.odd_records.borders import ProvingPost, UnchainedPlayer
from tests.support.odd_records.histories import HISTORIES, SETTLEMENT
from tests.support.odd_records.variations import CATEGORIES, Insert, Rename, describe, draw_variation, varied

# How often a seed tries to add variations. Reading costs as much as a hundred tries, so most seeds try dozens.
_TRIES = (4, 30, 30, 100)
# The share of variations that are kept although the contracts then reject a later step, as after a broken seal.
_DERAILING_SHARE = 0.1
_SETTLED_SHARE = 0.3
# A decimal number, which is a text, with at least eight digits before the point. In tonnes, that is absurd.
_HUGE_AMOUNT = re.compile(r"'[1-9]\d{7,17}(\.\d+)?'")


class VariedHistory(NamedTuple):
    """A history with its variations. The readers run after the step `pause`, and again after all deadlines."""

    history: str
    variations: tuple
    pause: int
    seed: int = 0
    escort: int = NEWEST_ESCORT

    def __str__(self):
        lines = (describe(HISTORIES[self.history], each) for each in self.variations)
        return "\n    ".join((f"{self.history}, read after step {self.pause} and at the end", *lines))


def _play(border, case, failures, at_pause=lambda: None):
    """Return the origins of the steps that were accepted."""
    accepted = set()
    for origin, step in varied(HISTORIES[case.history], case.variations):
        with noted_in(failures, "contracts", step.kind):
            if border.play(step) is Outcome.ACCEPTED:
                accepted.add(origin)
        if origin == case.pause:
            at_pause()
    with noted_in(failures, "contracts", "the deadlines"):
        border.let_deadlines_pass()
    return accepted


def accepted_steps(case):
    """Return which steps the contracts accept, and their failures."""
    failures = []
    return _play(UnchainedPlayer(), case, failures), failures


def all_failures_of(case, readers=tuple(READERS)):
    border = ProvingPost(case.escort)
    failures = []
    with tempfile.TemporaryDirectory() as folder:

        def read_all():
            failures.extend(read(border, Path(folder), Random(case.seed), readers))

        _play(border, case, failures, read_all)
        read_all()
    return failures


def failures_of(case, readers=tuple(READERS)):
    """Return all failures but the known one: an absurd amount overflows, and costs one statement or record."""
    is_overflow_known = _HUGE_AMOUNT.search(repr(case.variations)) is not None
    return [each for each in all_failures_of(case, readers) if not (each.is_contained_overflow and is_overflow_known)]


def _is_taken(variation, accepted, before):
    if isinstance(variation, Rename):
        return accepted >= before
    return (repr(variation) if isinstance(variation, Insert) else variation.step) in accepted


def draw_case(seed):
    """Add variations, one or two at a time, and keep those that the contracts accept or fail on."""
    random = Random(seed)
    # Consecutive seeds go through every pair of a history and a category.
    name = list(HISTORIES)[seed % len(HISTORIES)]
    category = CATEGORIES[seed // len(HISTORIES) % len(CATEGORIES)]
    case = VariedHistory(name, (), random.randrange(4, len(HISTORIES[name])), seed)
    # With a few categories, odd values of one sort meet, such as the long texts that fill a page together.
    chosen = [category, *random.sample(CATEGORIES, random.choice((0, 1, 2, len(CATEGORIES))))]
    before, _ = accepted_steps(case)
    for _ in range(random.choice(_TRIES)):
        added = [draw_variation(random, name, random.choice(chosen)) for _ in range(random.choice((1, 2)))]
        candidate = case._replace(variations=(*case.variations, *added))
        accepted, failures = accepted_steps(candidate)
        if failures:
            return candidate
        may_derail = random.random() < _DERAILING_SHARE
        if all(_is_taken(each, accepted, before) for each in added) and (may_derail or accepted >= before):
            case, before = candidate, accepted
    if random.random() < _SETTLED_SHARE:
        settlement = (Insert(len(HISTORIES[name]) - 1, step) for step in SETTLEMENT)
        case = case._replace(variations=(*case.variations, *settlement))
    return case


def shrink(case, failure):
    """Leave out every variation that this kind of failure does not need."""
    readers = () if failure.reader == "contracts" else (failure.reader,)
    count = len(case.variations)
    while count:
        start = 0
        while start < len(case.variations):
            smaller = case._replace(variations=case.variations[:start] + case.variations[start + count :])
            if failure.kind in {each.kind for each in failures_of(smaller, readers)}:
                case = smaller
            else:
                start += count
        count //= 2
    return case
