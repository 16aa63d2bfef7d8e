"""What two validators tell each other when a stream opens: names, network, versions and membership changes."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from comity._nodes.proto import peer_pb2
from comity._nodes.validator.transport.certificates import PeerAuthenticationFailed
from comity._nodes.validator.transport.protocol_versions import VersionAnnouncement, announcement_of


@dataclass(frozen=True, slots=True)
class MembershipExchange:
    """Callbacks for exchanging membership changes when a stream opens.

    `number` returns how many changes are known here, `notes` returns those after a given number, and `learn` receives
    those that a peer presents.
    """

    number: Callable[[], int] = lambda: 0
    notes: Callable[[int], Sequence[bytes]] = lambda _: ()
    learn: Callable[[str, Sequence[bytes]], None] = lambda *_: None
    # Like `learn`, for an unknown node: its name, the party whose CA certified it, and the changes it presents.
    introduce: Callable[[str, str, Sequence[bytes]], None] = lambda *_: None


@dataclass(frozen=True, slots=True)
class Greeting:
    """One validator's part of the greeting. `on_announced` raises IncompatibleVersions."""

    name: str
    network: bytes
    own: VersionAnnouncement
    on_announced: Callable[[str, VersionAnnouncement], None]

    def first_batch(
        self, membership: int, notes: Sequence[bytes], signed: peer_pb2.Cosignatures | None
    ) -> peer_pb2.Batch:
        """Return the dialler's greeting. `notes` are the changes by which it joined, for a peer that lacks them."""
        return peer_pb2.Batch(
            envelopes=[peer_pb2.Envelope(membership_notes=peer_pb2.MembershipNotes(notes=notes))] if notes else (),
            sender=self.name,
            network=self.network,
            protocol_lowest=self.own.versions.lowest,
            protocol_highest=self.own.versions.highest,
            release=self.own.release,
            membership=membership,
            signed=signed,
        )

    def welcome(self, notes: Sequence[bytes], signed: peer_pb2.Cosignatures | None) -> peer_pb2.Welcome:
        return peer_pb2.Welcome(
            name=self.name,
            network=self.network,
            protocol_lowest=self.own.versions.lowest,
            protocol_highest=self.own.versions.highest,
            release=self.own.release,
            membership=notes,
            signed=signed,
        )

    def hear(self, name: str, message: peer_pb2.Batch | peer_pb2.Welcome) -> None:
        """Process a peer's protocol versions.

        Raises PeerAuthenticationFailed if they are invalid, and IncompatibleVersions if none matches ours.
        """
        try:
            theirs = announcement_of(message.protocol_lowest, message.protocol_highest, message.release)
        except ValueError as error:
            raise PeerAuthenticationFailed(f"{name}: {error}") from error
        self.on_announced(name, theirs)

    def refusal(self, name: str, batch: peer_pb2.Batch, *, first: bool) -> str | None:
        """Return why a batch from the peer with this certified name is refused, or None."""
        if batch.sender != name:
            return f"batch claims to be from {batch.sender[:64]!r}, the certificate names {name!r}"
        if first and batch.network != self.network:
            return "another network: genesis records differ"
        return None
