"""A gateway on a post that has yards, under `escort` 10 and under the newest version."""

from contextlib import contextmanager

from tests.support.contracts.tales import key_of
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import SECOND_ROUTE, IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.signed_chain import registrar_of

ESCORT_VERSIONS = sorted({10, NEWEST_ESCORT})
LOADING_YARD, RIVAL_YARD, REMOTE_YARD, UNLOADING_YARD = "kz/yard/own", "kz/yard/rival", "kz/yard/remote", "cn/yard/own"
_LOADING = ["weigh_in", "load", "seal"]


def enrol(post, name, role, /, **more):
    post.do("registry.enrol", registrar_of(name), name, {"key": key_of(name).public.cose_key, "roles": [role], **more})
    return name


@contextmanager
def gateway_with_yards(escort, authority="kz-kgd"):
    post = IndexedPost(escort)
    enrol(post, LOADING_YARD, "terminal", steps=_LOADING)
    enrol(post, RIVAL_YARD, "terminal", steps=_LOADING)
    enrol(post, REMOTE_YARD, "terminal", steps=_LOADING, post=SECOND_ROUTE["exit_post"])
    enrol(post, UNLOADING_YARD, "terminal", steps=["arrive", "weigh_out"], post="CNBKT")
    with local_gateway(authority, post) as gateway:
        yield gateway


def submit(gateway, raw):
    """Return `accepted`, or else the outcome or the problem."""
    gateway.border.now_ms += 3_000  # the gateway's caches expire
    answer = gateway.request("POST", "statements", media_type="application/cose", content=raw)
    return "accepted" if answer.is_success else answer.json().get("outcome") or answer.json()["type"].rpartition(":")[2]


def send(gateway, who, event, mrn, **payload):
    return submit(gateway, gateway.sign(event, mrn, who, **payload).raw)


def sees(gateway, who, mrn):
    """Return whether a participant may read a trip. Its list may have that trip only then."""
    gateway.border.now_ms += 3_000
    may_read = gateway.request("GET", f"movements/{mrn}", who).status_code == 200
    listed = {each["mrn"] for each in gateway.ask("movements", who)["movements"]}
    assert may_read or mrn not in listed
    return may_read
