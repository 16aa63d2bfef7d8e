"""Builds a validator's parts without the checks and callbacks that a test does not name."""

from concurrent.futures import ThreadPoolExecutor

from comity._nodes.validator.ordering.peer_clocks import PeerClocks
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.statesync.fetch import SnapshotFetcher


def _ignore(*_):
    return None


def make_ordering(config, store, *, clock, **given):
    defaults = {
        **dict.fromkeys(("on_appended", "on_leadership", "on_behind", "on_refused", "on_membership"), _ignore),
        "disk": ThreadPoolExecutor(1, thread_name_prefix="raft-disk"),
        "watermark": lambda: None,
        "roster": None,
        "peer_clocks": PeerClocks(clock),
        "links": dict,
    }
    return RaftOrdering(config, store, clock=clock, **defaults | given)


def make_fetcher(data, **given):
    defaults = dict.fromkeys(("policies", "execute_again", "own_store", "make_increment", "summaries"))
    return SnapshotFetcher(data, **defaults | {"recovering": lambda: False} | given)
