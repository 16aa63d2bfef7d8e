"""Crossing certificates of `escort` 6."""

import pytest

from comity._contracts.escort.record import decode_movement
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.file_verifier import verify_file
from comity._contracts.proofs.journey.legs import transport_of
from comity._contracts.proofs.verifier_types import Context
from tests.support.harnesses.memory_post import T
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.mass_certificates import certificates
from tests.support.proofs.proving import AT_S


@pytest.mark.parametrize(
    ("name", "is_format_5", "adverse", "tonnes"),
    [
        ("plain", False, set(), [30]),
        ("added", False, set(), [28, 1]),
        ("dwindling", True, {"mass", "seized", "lost"}, [26]),
        ("undeclared", True, {"undeclared", "seized"}, [20]),
    ],
)
def test_a_certificate_shows_what_became_of_the_goods(name, is_format_5, adverse, tonnes):
    raw = certificates()[name]
    found = verify_file(raw, "", Context(POLICY, AT_S))
    assert (found.holds, parse_certificate(raw).timeline_tag == "comity.crossing.v5") == (True, is_format_5)
    assert adverse <= {each.value for each in found.assessment.remarks if each.severity.is_adverse}
    assert (found.assessment.in_order == "no") == bool(adverse)
    assert [each.mass_g / T for each in found.assessment.crossings[0].goods] == tonnes


def test_a_journey_takes_goods_that_were_lost_abroad_as_crossed_but_not_as_arrived():
    transport = transport_of(decode_movement(parse_certificate(certificates()["dwindling"]).record[0]))
    assert ([*transport.crossed_g.values()], [*transport.arrived_g.values()]) == ([27 * T], [26 * T])
