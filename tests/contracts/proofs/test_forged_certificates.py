"""Each forgery differs from a valid certificate in one way, and fails the check that is there to find it."""

from dataclasses import replace

import pytest

from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate_check import CertificateReport, check_certificate
from comity._contracts.proofs.certificate_facts import certificate_facts
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.proof_check import Verdict
from comity._ledger.tlog.trust import TrustFile
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.forgery import BOTH, FORGERIES


def failures(report):
    return {each.name: each.code for each in report.checks if each.verdict is Verdict.FAILS}


@pytest.mark.parametrize("history", BOTH)
def test_the_certificate_from_which_the_forgeries_are_made_is_authentic(genuine, history):
    assert assess_certificate(genuine[history].check()).authentic


@pytest.mark.parametrize("forgery", FORGERIES, ids=str)
def test_a_forged_certificate_is_refused(genuine, forgery):
    report = check_certificate(POLICY, forgery.file(genuine))
    assert failures(report) == {forgery.check: forgery.code}
    assert not assess_certificate(report).authentic
    assert report.summary == ""
    assert ("checkpoint" in certificate_facts(report)) == (forgery.check != "certificate")


def test_a_record_that_one_authority_signed_is_not_read(genuine):
    report = genuine["recorded"].but(cosigners=("kz-kgd-1",)).check()
    assert (report.record, report.history, report.state) == (None, None, "")


def test_a_network_with_the_same_name_and_keys_is_not_the_trusted_one(genuine):
    parts = genuine["recorded"]
    other = replace(Genesis.decode(parts.log[0]), parameters={"pass_minutes": 5})
    assert list(failures(check_certificate(TrustFile(other, "kz-kgd").encode(), parts.encode()))) == ["genesis"]


def test_a_report_without_checks_does_not_hold():
    assert not CertificateReport().holds
