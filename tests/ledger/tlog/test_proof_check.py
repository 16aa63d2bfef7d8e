"""Every check of a proof is run and named, or reported as not reached."""

import pytest

from comity._ledger.tlog.proof_check import ProofReport, Verdict, check_proof
from tests.support.ledger.proof_check import OTHER_LOG, POLICY, STATEMENT, proof_of


def verdicts(report: ProofReport) -> list[str]:
    return [check.verdict.value for check in report.checks]


H, F, N = Verdict.HOLDS.value, Verdict.FAILS.value, Verdict.NOT_REACHED.value


def test_a_proof_cosigned_by_both_authorities_is_valid() -> None:
    report = check_proof(POLICY, proof_of(STATEMENT, ("kz-kgd-1", "cn-gacc-2")), STATEMENT)
    assert report.holds
    assert verdicts(report) == [H] * 6
    assert report.cosigned_at_s == {"kz-kgd-1": 1_700_000_001, "cn-gacc-2": 1_700_000_001}


@pytest.mark.parametrize(
    ("what", "policy", "proof", "statement", "expected"),
    [
        ("one side alone", POLICY, proof_of(STATEMENT, ("kz-kgd-1", "kz-kgd-2")), STATEMENT, [H, H, H, H, F, H]),
        ("nobody", POLICY, proof_of(STATEMENT, ()), STATEMENT, [H, H, H, H, F, H]),
        (
            "another log's key",
            POLICY,
            proof_of(STATEMENT, ("kz-kgd-1", "cn-gacc-1"), OTHER_LOG),
            STATEMENT,
            [H, H, H, F, H, H],
        ),
        ("another statement", POLICY, proof_of(b"x", ("kz-kgd-1", "cn-gacc-1")), STATEMENT, [H, H, H, H, H, F]),
        ("bytes that are no statement", POLICY, proof_of(b"x", ("kz-kgd-1", "cn-gacc-1")), b"x", [H, H, F, H, H, H]),
        ("no proof", POLICY, b"", STATEMENT, [H, F, H, N, N, N]),
        ("no policy", b"log", proof_of(STATEMENT, ("kz-kgd-1", "cn-gacc-1")), STATEMENT, [F, H, H, N, N, H]),
        ("nothing at all", b"\xff", b"\xff", b"\xff", [F, F, F, N, N, N]),
    ],
)
def test_a_failed_check_is_named_and_the_rest_still_run(
    what: str, policy: bytes, proof: bytes, statement: bytes, expected: list[str]
) -> None:
    report = check_proof(policy, proof, statement)
    assert verdicts(report) == expected, what
    assert not report.holds


def test_every_flipped_bit_of_proof_or_statement_is_noticed() -> None:
    proof = proof_of(STATEMENT, ("kz-kgd-1", "cn-gacc-1"))
    for position in range(len(proof)):
        flipped = bytearray(proof)
        flipped[position] ^= 1
        assert not check_proof(POLICY, bytes(flipped), STATEMENT).holds, position
    for position in range(len(STATEMENT)):
        flipped = bytearray(STATEMENT)
        flipped[position] ^= 0x10
        assert not check_proof(POLICY, proof, bytes(flipped)).holds, position


def test_a_report_without_checks_does_not_hold():
    assert not ProofReport().holds
