"""A failed check names its cause by a code, which also decides whether the policy file may be outdated."""

import json
from dataclasses import replace

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from comity._api.runtime.trust_files import stale_policy_hint
from comity._ledger.cbor import encode
from comity._ledger.tlog.note import format_vkey
from comity._ledger.tlog.policy import parse_policy
from tests.support.browser.cases import Case, good
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import POLICY

HINT = stale_policy_hint("the policy file")


def case_of(kind):
    if kind == "journey":
        return Case("a.journey", encode(["comity.journey.v1", [case_of("crossing").file]]))
    return next(case for case in good() if case.name == f"a.{kind}")


def verify(folder, case, policy):
    """Return the codes of a verification that fails, and whether it advises on the policy file."""
    (folder / case.name).write_bytes(case.file)
    (folder / "policy").write_bytes(policy)
    command = ["verify", folder / case.name, "--policy", folder / "policy"]
    if case.statement:
        (folder / "statement").write_bytes(case.statement)
        command += ["--statement", folder / "statement"]
    (proof,) = json.loads(run_command(*command, "--json", status=1).stdout)["proofs"]
    codes = [check["code"] for check in proof["checks"] if check["code"] is not None]
    return codes, HINT in run_command(*command, status=1).stderr


@pytest.mark.parametrize("kind", ["tlog-proof", "status-proof", "crossing", "journey"])
@pytest.mark.parametrize(("signers", "code"), [("logs", "log_signature_missing"), ("witnesses", "quorum_not_met")])
def test_unknown_signers_have_a_code_and_get_advice(tmp_path, kind, signers, code):
    policy = POLICY
    for number, signer in enumerate(getattr(parse_policy(POLICY), signers)):
        public_key = Ed25519PrivateKey.from_private_bytes(bytes([200 + number]) * 32).public_key().public_bytes_raw()
        other = replace(signer.key, public_key=public_key)
        policy = policy.replace(format_vkey(signer.key).encode(), format_vkey(other).encode())
    assert verify(tmp_path, case_of(kind), policy) == ([code], True)


def test_a_file_that_only_quotes_a_code_gets_no_advice(tmp_path):
    case = Case("a.tlog-proof", b"c2sp.org/tlog-proof@v1\nquorum_not_met\n\n", case_of("tlog-proof").statement)
    assert verify(tmp_path, case, POLICY) == (["bad_proof"], False)
