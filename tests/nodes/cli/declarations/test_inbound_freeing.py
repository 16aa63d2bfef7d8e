"""`comity inbound free` signs only what its user has seen."""

import re
from contextlib import nullcontext

import pytest

from comity._nodes.cli.declarations import inbound_freeing
from tests.nodes.cli.declarations.inbound_support import LedgerClient, run
from tests.support.contracts.tales import key_of
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN_SYSTEM, KZ
from tests.support.lots.checks import verdict
from tests.support.lots.mishaps import HEALTH


@pytest.fixture
def post(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "key").touch()
    with local_gateway("cn-gacc", IndexedPost()) as gateway:
        client = LedgerClient(gateway.border)
        client._objections = gateway.client(CN_SYSTEM)._objections
        monkeypatch.setattr(inbound_freeing, "open_client", lambda *_: nullcontext(client))
        monkeypatch.setattr(inbound_freeing, "show_receipt", lambda *_: None)
        monkeypatch.setattr(inbound_freeing, "private_key", lambda _: key_of(CN_SYSTEM))
        yield gateway.border


def test_a_script_frees_only_the_trucks_that_it_names(post):
    ucr = post.declare(120)
    returned = post.trip(ucr, "at_border")
    post.do("end", KZ, returned, {"result": "returned", **HEALTH})
    seen = post.trip(ucr, "discharged")

    asked = run("free", ucr)
    assert asked.exit_code == 2
    assert f"goods of {returned} were sent home (health)" in asked.stderr
    assert verdict(post, seen) == "not_yet"
    unseen = post.trip(ucr, "discharged")
    done = run("free", ucr, *re.search("add: (.*)", asked.stderr)[1].split())

    assert done.exit_code == 0, done.output
    assert [verdict(post, mrn) for mrn in (seen, unseen)] == ["yes", "not_yet"]


def test_an_export_without_an_objection_is_not_signed(post):
    done = run("free", post.declare(), "--close")

    assert done.exit_code == 1
    assert "has no open objection" in done.stderr


def test_a_count_alone_asks_for_the_handover(post):
    done = run("free", post.declare(), "--objections", "1")

    assert done.exit_code == 2
    assert "give --handover or --close" in done.stderr


def test_an_unknown_export_is_named(post):
    done = run("free", "6KZ123456789012NONE")

    assert done.exit_code == 1
    assert "no declaration with the UCR 6KZ123456789012NONE" in done.stderr
