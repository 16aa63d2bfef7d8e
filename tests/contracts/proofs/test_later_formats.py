"""A later tag is never a success, and hides no failure. The browser's verifier agrees."""

from comity.api.certificates.builder import certificate_of_archive
from comity.ledger.cbor import decode, encode
from tests.browser.cases import Case
from tests.browser.conftest import node  # noqa: F401 (a fixture)
from tests.browser.modules_support import assert_same_answers, run
from tests.commands import run_command
from tests.contracts.crossings import POLICY
from tests.contracts.timelines_support import ChainedPost


def test_only_a_file_without_a_failure_is_too_new(tmp_path, node):  # noqa: F811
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
