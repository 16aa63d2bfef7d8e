"""Kazakhstan's scale checks what China has offered."""

import pytest

from tests.support.harnesses.memory_post import GATE, MemoryPost
from tests.support.lots.chinese_lot import ChineseLot


@pytest.mark.parametrize(("tonnes", "custodian"), [(33, "kz-kgd"), (28, "cn-gacc")])
def test_custody_passes_only_if_the_scales_agree(tonnes, custodian):
    post = MemoryPost()
    mrn = ChineseLot(post=post, is_shipped=False).send_truck(last_event="offer")

    post.do("accept", GATE, mrn, post.weighed(mrn, tonnes))

    assert post.movement(mrn).custody.authority == custodian
