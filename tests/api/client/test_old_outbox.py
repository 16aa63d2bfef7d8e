"""The outbox of release 0.5.0 is read whole, whatever a power cut has left of it."""

import subprocess
import sys

import pytest

from comity._api.client.old_outbox import locked_outbox, pending_statements
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import sign_statement
from comity.client import OutboxDamaged, OutboxLocked
from tests.api.client.outbox_support import write_old_outbox
from tests.support.harnesses.validator_processes import sources_in
from tests.support.releases.history import RELEASES
from tests.support.releases.networks import sources

KEY = PrivateKey.generate()
NAME = "kz/truck/t-001"
FIRST, SECOND, THIRD = (
    sign_statement(KEY, kind="escort.position", iss=NAME, sub="A", iat_s=number, cti=bytes([number] * 16), payload={})
    for number in range(3)
)
WRITE = """
import pathlib, sys
from comity.api.client.outbox import Outbox
from comity.ledger.statement import parse_statement
outbox = Outbox(pathlib.Path(sys.argv[1]), sys.argv[2])
statements = [parse_statement(bytes.fromhex(each)) for each in sys.argv[3:]]
for each in statements:
    outbox.put(each)
outbox.done(statements[1].id)
"""


def test_what_that_release_has_left_pending_is_read_in_order(tmp_path):
    release = sources_in(sources(RELEASES["0.5.0"], tmp_path / "release", "comity"))
    raws = [each.raw.hex() for each in (FIRST, SECOND, THIRD)]
    subprocess.run([sys.executable, "-c", WRITE, tmp_path / "box", NAME, *raws], check=True, **release)

    assert pending_statements(tmp_path / "box", NAME) == [FIRST, THIRD]


def test_a_tail_torn_at_any_byte_loses_only_what_was_never_sent(tmp_path):
    signed, _ = write_old_outbox(tmp_path, NAME, (FIRST, SECOND))
    data = signed.read_bytes()
    for length in range(4 + len(FIRST.raw), len(data)):
        signed.write_bytes(data[:length])
        assert pending_statements(tmp_path, NAME) == [FIRST]


def test_a_torn_final_marker_only_causes_a_resend(tmp_path):
    _, final = write_old_outbox(tmp_path, NAME, [FIRST], final=[FIRST])
    final.write_bytes(FIRST.id[:-1])

    assert pending_statements(tmp_path, NAME) == [FIRST]


@pytest.mark.parametrize("written_bytes", [0, 2, 4, 30, 150])
def test_a_zeroed_tail_loses_only_unsent_statements(tmp_path, written_bytes):
    signed, final = write_old_outbox(tmp_path, NAME, (FIRST, SECOND))
    data = signed.read_bytes()
    signed.write_bytes(data[: 4 + len(FIRST.raw) + written_bytes].ljust(len(data), b"\0"))
    final.write_bytes(FIRST.id[: min(written_bytes, 20)].ljust(64, b"\0"))

    assert pending_statements(tmp_path, NAME) == [FIRST]


@pytest.mark.parametrize("position", [0, 4, 5])
def test_a_flipped_bit_is_reported_as_damage(tmp_path, position):
    signed, _ = write_old_outbox(tmp_path, NAME, (FIRST, SECOND))
    data = bytearray(signed.read_bytes())
    data[position] ^= 0x80
    signed.write_bytes(data)

    with pytest.raises(OutboxDamaged, match="byte 0"):
        pending_statements(tmp_path, NAME)


def test_a_final_marker_for_an_unknown_statement_is_damage(tmp_path):
    write_old_outbox(tmp_path, NAME, [FIRST], final=[SECOND])

    with pytest.raises(OutboxDamaged, match="never signed in this outbox"):
        pending_statements(tmp_path, NAME)


def test_an_outbox_that_another_process_uses_is_refused(tmp_path):
    with locked_outbox(tmp_path, NAME), pytest.raises(OutboxLocked, match="another process"):
        locked_outbox(tmp_path, NAME).__enter__()
