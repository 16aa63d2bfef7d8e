"""Each message of a peer reaches the component that handles it, and no other."""

from unittest.mock import Mock

import pytest

from comity._consensus import MessageType
from comity._nodes.proto.peer_pb2 import Envelope
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.peer_messages import PeerMessageRouter
from comity._nodes.validator.storage.rollback_detector import ROLLBACK_MARKER


@pytest.fixture
def handlers(tmp_path):
    handlers = Mock(data_folder=tmp_path, files=DataFiles())
    handlers.offences.why.return_value = None
    handlers.recollection.forgotten.return_value = None
    return handlers


def calls_after(envelope, handlers):
    """Deliver a message, and return the names of what was called, apart from the checks of its sender."""
    PeerMessageRouter(handlers, handlers.disk_failed).deliver("cn-gacc-1", envelope)
    return [name for name, _, _ in handlers.mock_calls if not name.startswith(("offences", "recollection"))]


@pytest.mark.parametrize(
    ("kind", "content", "called"),
    [
        ("raft", {"type": MessageType.SNAPSHOT}, ["ordering.step"]),
        ("raft", {"type": 200}, ["versions.ignore"]),
        ("entry_request", {}, ["ordering.take_relayed"]),
        ("proposals", {}, ["proposals.forwarded", "checks.expect"]),
        ("cosignatures", {}, ["concluding.receive", "concluding.conclude", "further.receive"]),
        ("membership_notes", {}, ["changes.take"]),
        ("attestation_query", {}, ["attesting.take"]),
    ],
)
def test_a_message_reaches_only_its_handlers(handlers, kind, content, called):
    assert calls_after(Envelope(**{kind: content}), handlers) == called


def test_nothing_is_heard_of_a_peer_that_was_cut_off(handlers):
    handlers.offences.why.return_value = "it forged a signature"
    assert calls_after(Envelope(proposals={}), handlers) == []


def test_a_forgotten_signature_marks_the_folder_and_stops_the_validator(handlers, tmp_path):
    handlers.recollection.forgotten.return_value = "an older copy"
    assert calls_after(Envelope(cosignatures={}), handlers) == ["disk_failed"]
    assert (tmp_path / ROLLBACK_MARKER).read_bytes() == b"an older copy"
