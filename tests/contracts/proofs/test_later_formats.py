"""A later tag is never a success, and hides no failure. The browser's verifier agrees."""

from dataclasses import replace

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.proofs.crossing_pass import parse_pass
from comity._contracts.proofs.pass_code import encode_pass_code
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import Malformed
from comity._ledger.time_format import time_text
from comity._ledger.tlog.attestation import kid_of
from comity._ledger.tlog.note import NoteSigner
from tests.support.browser.cases import Case, flipped, good
from tests.support.browser.modules import assert_same_answers, run
from tests.support.commands import run_command
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.signed_chain import POLICY
from tests.support.ledger import corridor
from tests.support.ledger.bundles import BUNDLES, WORLD
from tests.support.proofs.proving import SIGNERS


def test_only_a_file_without_a_failure_is_too_new(tmp_path, node):
    post, later = ChainedPost(6), "comity.crossing.v99"
    mrn = post.trip(post.declare(), "discharged")
    post.book.export(tmp_path / "archive")
    (tmp_path / "trust").write_bytes(POLICY)
    _, *members = decode(certificate_of_archive(tmp_path / "archive", POLICY, mrn), max_bytes=2**22)
    forged = [*members[:2], members[2][::-1], *members[3:]]
    files = {
        "later": ([later, *members], 3),
        "longer": ([later, *members, {"new": 1}], 3),
        "forged": ([later, *forged], 1),
        "forged and longer": ([later, *forged, 0], 1),
        "emptied": ([later, mrn], 1),
        "forged leg": (["comity.journey.v2", [encode([later, *forged])]], 1),
    }
    for name, (value, status) in files.items():
        (tmp_path / name).write_bytes(encode(value))
        shown = run_command("verify", tmp_path / name, "--policy", tmp_path / "trust", status=status).stdout
        assert ("Not verified: it claims a later format" in shown) == (status == 3), name
    for more in ([tmp_path / "forged"], ["--require", "in-order"]):
        run_command("verify", tmp_path / "later", *more, "--policy", tmp_path / "trust", status=1)
    cases = [Case(name, encode(value)) for name, (value, _) in files.items()]
    assert_same_answers(cases, run(node, cases, tmp_path))


def assert_status(folder, case, status, *command):
    (folder / "file").write_bytes(case.file)
    (folder / "trust").write_bytes(case.policy)
    if case.statement:
        (folder / "statement").write_bytes(case.statement)
        command += ("--statement", folder / "statement")
    shown = run_command(*command, folder / "file", "--policy", folder / "trust", status=status).stdout
    assert ("Not verified: it claims a later format" in shown) == (status == 3)
    assert "MAY PASS" not in shown
    assert not case.expected().facts


def test_later_status_proofs_and_tlog_proofs(tmp_path, node):
    proof, state, *_ = good()
    proof = replace(proof, file=proof.file.replace(b"@v1\n", b"@v10\n"))
    state = replace(state, file=state.file.replace(b"comity.status.v1", b"comity.status.v2"))
    cases = {
        proof: 3,
        replace(proof, statement=flipped(proof.statement, 200)): 1,
        state: 3,
        replace(state, file=b"\x88" + state.file[1:] + b"\0"): 3,
        replace(state, file=flipped(state.file, len(state.file) // 2)): 1,
    }
    for case, status in cases.items():
        assert_status(tmp_path, case, status, "verify")
    assert_same_answers(list(cases), run(node, list(cases), tmp_path))


@pytest.mark.parametrize(("version", "more"), [(2, {}), (10, {"axles": 5}), (1, {"axles": 5})])
def test_a_pass_is_too_new_only_if_both_sides_signed_it_so(tmp_path, node, version, more):
    known = good()[2]
    _, _, payload, old_signatures = decode(known.file[2:], max_bytes=2**14)
    header = encode({3: f"application/comity.pass.v{version}+cbor"})
    payload = encode(decode(payload, max_bytes=2**14) | more)
    signatures = []
    for key in (NoteSigner(corridor.seed(name)) for name in SIGNERS):
        signer = encode({1: -8, 4: kid_of(key.public_key)})
        signatures.append([signer, {}, key.sign(encode(["Signature", header, signer, b"", payload]))])
    true, edited, one_sided = (
        replace(known, file=known.file[:2] + encode([header, {}, payload, each]))
        for each in (signatures, old_signatures, signatures[:1])
    )
    scanned = replace(true, file=encode_pass_code(true.file).encode())
    cases = {true: 3, scanned: 3, edited: 1, one_sided: 1, replace(true, now_s=true.now_s + 86_400): 1}
    facts = parse_pass(known.file).facts
    gate = ("pass", "verify", *(f"--container={each}" for each in facts.containers))
    gate += tuple(f"--seal={each}" for each in facts.seals)
    for case, status in cases.items():
        assert_status(tmp_path, case, status, *gate, "--at", time_text(case.now_s), "--vehicle", facts.vehicle)
    assert_status(tmp_path, true, 1, *gate, "--at", time_text(true.now_s), "--vehicle", "KZ/999ZZZ02")
    reports = run(node, list(cases), tmp_path)
    assert_same_answers(list(cases), reports)
    assert not any(report["holds"] for report in reports)
    with pytest.raises(Malformed):  # lanes rely on this
        parse_pass(true.file)


@pytest.mark.parametrize("command", [("verify",), ("evidence", "verify")])
def test_later_evidence_accuses_nobody(tmp_path, command):
    for bundle in BUNDLES.values():
        later = decode(bundle.encode(), max_bytes=2**20) | {"type": "comity.evidence.v10", "new": 1}
        forged = [head | {"note": b"x" + head["note"]} for head in later["heads"]]
        for changes, status in (({}, 3), ({"heads": forged}, 1), ({"claim": "new"}, 1)):
            assert_status(tmp_path, Case("", encode(later | changes), policy=WORLD.policy("kz-kgd")), status, *command)
