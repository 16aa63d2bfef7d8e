"""The task of a listed scale, on both sides. `tests/border_day/test_month.py` has how a scale comes to be listed."""

import pytest

from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.signed_chain import registrar_of


@pytest.fixture(params=["kz-kgd", "cn-gacc"])
def post(request):
    with local_gateway(request.param) as post:
        post.list_scales({post.terminal: 4000})
        yield post


def tasks(post, who=""):
    found = [(row["subject"], len(row["tasks"])) for row in post.ask("work?contract=registry", who)["work"]]
    assert post.ask("counts", who)["work"]["registry"] == len(found)
    return found


def test_it_is_for_its_own_side_while_the_lane_is_in_service(post):
    assert tasks(post) == [(post.terminal, 1)]
    assert tasks(post, post.partner) == []
    post.border.do("registry.revoke_all", registrar_of(post.terminal), post.terminal, {"reason": "dismantled"})
    assert tasks(post) == []


def test_a_scale_that_is_also_outvoted_has_one_task(post):
    border = post.border
    sound = border.enrol(f"{post.terminal}-2", "terminal")
    mrn = border.trip(border.declare(), "started" if post.terminal.startswith("kz") else "handed_over")
    for scale, tonnes in ((post.terminal, 44), (sound, 45)) * 3:
        border.do("read", scale, mrn, border.weighed(mrn, tonnes))
    assert "outvoted" in post.ask(f"view/registry/{post.terminal}")["tasks"][0]["reason"]
    assert tasks(post) == [(post.terminal, 1)]


def test_only_a_truck_that_is_stopped_over_its_mass_names_it(post):
    border = post.border
    mrn = border.trip(border.declare(), "handed_over")
    assert post.ask(f"view/escort/{mrn}")["listed_scales"] == {}
    border.do("read", border.enrol("cn/terminal/depot", "terminal"), mrn, border.weighed(mrn, 44))
    assert post.ask(f"view/escort/{mrn}")["listed_scales"] == {post.terminal: 4000}
