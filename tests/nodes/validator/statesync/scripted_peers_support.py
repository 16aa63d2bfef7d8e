"""Peers whose answers are given in advance."""

from unittest.mock import Mock

from comity._nodes.proto import peer_pb2


async def stream(*pieces):
    """Yield a piece for each dict of its fields."""
    for fields in pieces:
        yield peer_pb2.FetchPiece(**fields)


def answering(*pieces):
    """Return a `fetch` that records its calls, and answers each with these pieces."""
    return Mock(side_effect=lambda *_: stream(*pieces))


def peers_asked(fetch):
    return [each.args[0] for each in fetch.call_args_list]
