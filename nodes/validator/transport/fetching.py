"""The type of a call that fetches data from another validator, and its errors; shared by the transport and its
callers.
"""

from collections.abc import AsyncGenerator, Callable

from comity._nodes.proto import peer_pb2

Fetch = Callable[[str, peer_pb2.FetchRequest], AsyncGenerator[peer_pb2.FetchPiece]]


# Start of the refusal by a peer whose log is shorter than the requested start. Peers match this text: do not change it.
TOO_FAR = "expected bundles from at most"


class PeerFailed(Exception):
    """A peer is unreachable, refused the request or timed out. The data that it sent is not at fault."""

    def has_shorter_log(self) -> bool:
        """Return whether the peer refused because its log ends before the requested start."""
        return TOO_FAR in str(self)


class FetchRefused(Exception):
    """This validator declines to serve a fetch request. The message gives the reason."""
