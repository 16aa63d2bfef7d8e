"""Released contracts share the allocation, so today's must give what that of 0.10.0 gave, errors included."""

import random
import re
from types import ModuleType

import pytest

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import allocation
from comity._contracts.official_documents.coverage import DeclaredGoods, Direction, GoodsLine
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import AGRO, MemoryPost, T
from tests.support.releases.history import RELEASES, git_output

MRN = "26KZ000000000001J9"
LINES = ("10", "1001", "100199", "1002", "1205", "12")
CODES = ("100199", "100119", "100290", "120510", "120600", "0808", "10")
AMOUNTS = (1, T, 5 * T, 20 * T, 70 * T, 2**63, 10**21)
# The private names that the released module imports from today's.
RENAMED = {b"_OUTDATED": b"OUTDATED", b"_current": b"existing_document"}


@pytest.fixture(scope="module")
def released():
    commit = RELEASES["0.10.0"]
    source = git_output("show", f"{commit}:contracts/official_documents/allocation.py", needs_commit=commit)
    module = ModuleType(__name__)
    for old_name, name in RENAMED.items():
        source = re.sub(rb"\b%b\b" % old_name, name, source)
    exec(source, vars(module))
    return module


@pytest.fixture(scope="module")
def certified():
    """A border with six certificates, whose lines overlap, and some of which state no mass."""
    border, rng = MemoryPost(NEWEST_ESCORT, phytosanitary="all"), random.Random(1)
    for number in range(6):
        masses = ({"mass_g": 8 * T}, {"mass_g": 20 * T}, {})
        goods = [{"hs": line, **rng.choice(masses)} for line in rng.sample(LINES, rng.randint(1, 4))]
        border.certificate(90, str(number), goods=goods)
    return border


def random_allocation(rng, module):
    parts = (module.TOTAL, module.OVERDRAWN, *LINES)
    shares = (
        module.Share(f"phytosanitary/KZ/{rng.randrange(6)}", rng.choice("AB"), rng.choice(parts)) for _ in range(9)
    )
    return {share: rng.choice(AMOUNTS[:4]) for share in shares if rng.random() < 0.6}


def match_and_store(module, border, seed):
    """Return everything that a contract takes from a match, or else the error."""
    rng, working = random.Random(seed), WorkingSet(border.state)
    earlier = random_allocation(rng, module)
    flags = {name: rng.random() < 0.5 for name in ("have_left", "crossed", "own_documents_first")}
    try:
        module.store_allocation(working, MRN, earlier, under_way=True)
        direction = Direction("kz-kgd", "cn-gacc", ("KZ", "CN"))
        yielded = random_allocation(rng, module)
        matcher = module.AllocatingMatcher(
            working, direction, border.now_ms, earlier=earlier, yielded=yielded, mrn=MRN, **flags
        )
        coverage = []
        for ucr in "AB":
            lines = tuple(
                GoodsLine(code, rng.choice(AMOUNTS[: rng.choice((5, 5, 7))]), ()) for code in rng.sample(CODES, 3)
            )
            cited = tuple(("phytosanitary", str(number)) for number in rng.sample(range(6), 3))
            coverage += matcher.cover_goods(DeclaredGoods(ucr, AGRO, lines, cited))
        module.store_allocation(working, MRN, matcher.allocation, under_way=True)
        return coverage, list(matcher.allocation.items()), working.changes()
    except Exception as error:
        return type(error)


def test_random_matches_give_the_same_coverage_state_and_errors(released, certified):
    results = [match_and_store(allocation, certified, seed) for seed in range(200)]
    assert results == [match_and_store(released, certified, seed) for seed in range(200)]
    errors = [each for each in results if isinstance(each, type)]
    on_lines = [each for each in results if each not in errors and any(share.part in LINES for share, _ in each[1])]
    assert (len(errors) > 10, len(on_lines) > 50) == (True, True)
