"""A printed journey says what the verifier says, and a printed certificate never vouches for what it cites."""

from hashlib import sha256

import pypdfium2
import pytest

from comity._api.documents.certificates.journey_pdf import journey_pdf
from comity._api.documents.certificates.pdf import certificate_pdf
from comity._contracts.corridors.file import format_corridor_file, parse_corridor_file, read_corridor_file
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.proofs.journey.file import encode_journey
from comity._ledger.errors import Untrue
from comity.verify import Context, proven_boxes, verify_file
from tests.support.contracts.corridor_files import AMUR_FILE
from tests.support.proofs.journey import CorridorLedger, citation, content


def pages(pdf):
    return [" ".join(each.get_textpage().get_text_range().split()) for each in pypdfium2.PdfDocument(pdf)]


@pytest.fixture(scope="module")
def legs():
    """The trust files, the first leg, and a second leg for 19 t and for 12 t."""
    east, west = CorridorLedger("CN", "KZ"), CorridorLedger("KZ", "AZ", 3)
    first, earlier = east.cross(content())
    onward = content(cites=[citation(first, earlier)])
    whole, short = (west.certificate(west.carry([west.declare(onward)], tonnes)) for tonnes in (19, 12))
    return [east.policy, west.policy], first, whole, short


def test_the_first_page_has_the_result_and_each_certificate_follows(legs):
    policies, first, whole, _ = legs
    raw = encode_journey([first, whole])
    overview, *rest = pages(journey_pdf(policies, raw)[0])
    assert all(text in overview for text in ("KZ/777ABC18", "Only a verifier", "In order Yes.", "Current Not checked."))
    assert "in agreement: tariff codes, gross mass, net masses, vehicles, seals, times" in overview
    assert sha256(raw).hexdigest() in overview
    assert sha256(first).hexdigest() in rest[0]
    assert sha256(whole).hexdigest() in rest[-1]
    assert "Checked: leg 1 of this journey" in " ".join(rest)
    assert "NOT CHECKED" not in " ".join(rest)


def test_the_proven_boxes_leave_out_a_superseded_leg_and_no_other(legs):
    policies, first, whole, _ = legs
    pdf, _ = journey_pdf(policies, encode_journey([first, first, whole]))
    boxes = str(proven_boxes(verify_file(pdf, "", Context(policies[0], 0, other_policies=(policies[1],)))))
    for policy, leg in zip(policies, (first, whole), strict=True):
        assert verify_file(leg, "", Context(policy, 0)).assessment.crossings[0].mrn in boxes


def test_a_loss_is_printed_in_both_languages(legs):
    policies, first, _, short = legs
    printed = pages(journey_pdf(policies, encode_journey([first, short]), language="en", second="zh")[0])
    assert "NO. The record has adverse facts." in printed[0]
    assert "leg 2: gross mass: 19,000 kg arrived, and 12,000 kg go on" in printed[0]
    assert "第2段" in printed[0]
    assert "in agreement" not in printed[0]
    assert "[U+" not in "".join(printed)


def test_a_missing_leg_never_reads_as_an_agreement(legs):
    policies, first, whole, _ = legs
    overview, *rest = pages(journey_pdf(policies, encode_journey([whole]))[0])
    assert all(text in overview for text in ("In order NOT SHOWN.", "is not in the file"))
    assert "in agreement" not in overview
    for printed in (" ".join(rest), " ".join(pages(certificate_pdf(policies[1], whole)))):
        cited = printed.partition("Cited, and NOT CHECKED.")[2][:200]
        assert "comity.example/cn-kz" in cited
        assert sha256(first).hexdigest() in cited.replace(" ", "")


def test_nothing_is_printed_unless_every_leg_holds(legs):
    policies, first, whole, _ = legs
    impostor = CorridorLedger("CN", "KZ", founder="impostor").policy
    for trusted, why in (([policies[1]], "leg 1: needs the trust file"), ([impostor, policies[1]], "leg 1: log")):
        with pytest.raises(Untrue, match=why):
            journey_pdf(trusted, encode_journey([first, whole]))


def test_local_times_from_outside_the_certificate_are_marked(legs):
    (policy, _), first, _, _ = legs
    text = format_corridor_file(pilot_corridor()).replace("CNBKT", "CN/POST").replace("BAKHTY", "POST")
    later = parse_corridor_file(text.replace("+05:00", "+06:00"))
    printed = " ".join(pages(certificate_pdf(policy, first, corridor=later)))
    assert all(each in printed for each in ("KZ, UTC+6", "NOT VERIFIED", "at founding: CN UTC+8, KZ UTC+5"))
    printed = " ".join(pages(certificate_pdf(policy, first)))
    assert ("those of the ledger's founding" in printed, "NOT VERIFIED" in printed) == (True, False)


def test_the_file_of_another_corridor_is_refused(legs):
    (policy, _), first, _, _ = legs
    for corridor, why in ((read_corridor_file(AMUR_FILE), "between CN and RU"), (pilot_corridor(), "no post CN/POST")):
        with pytest.raises(Untrue, match=why):
            certificate_pdf(policy, first, corridor=corridor)
    # A gateway still prints a crossing whose post has been closed.
    assert certificate_pdf(policy, first, corridor=pilot_corridor(), is_own_corridor=True)
