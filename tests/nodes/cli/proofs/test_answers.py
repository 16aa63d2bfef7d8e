"""`comity verify` prints the three answers, and stops a program on bad news unless asked not to."""

import json
import zipfile
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.journey.file import encode_journey
from comity._nodes.cli.proofs.certificate_bundle import total_line
from tests.support.certificates.form import NamedPost
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import DECLARED, POLICY, SignedChain
from tests.support.proofs.assessment import played
from tests.support.proofs.journey import CorridorLedger, citation, content

SCRIPTS = {
    "yes": ("low_battery", "handed_over", "delivered"),
    "no": ("nothing", "handed_over", "delivered", "recognition_withdrawn"),
    "not_yet": ("nothing", "still_on_the_road"),
}


@pytest.fixture
def verify(tmp_path):
    (tmp_path / "border.policy").write_bytes(POLICY)
    for name, script in SCRIPTS.items():
        (tmp_path / name).write_bytes(played(*script).certificate)

    def run(names, *options):
        files = (tmp_path / name for name in names.split())
        return run_command("verify", *files, "--policy", tmp_path / "border.policy", *options)

    return run


@pytest.mark.parametrize("answer", SCRIPTS)
@pytest.mark.parametrize("options", [(), ("--require", "in-order")])
def test_a_certificate_exits_with_0_only_if_it_is_in_order(verify, answer, options):
    result = verify(answer, *options)
    assert result.exit_code == (0 if answer == "yes" else 1)
    assert ("is not shown to be in order" in result.stderr) == (answer != "yes")


@pytest.mark.parametrize("answer", SCRIPTS)
def test_a_program_may_ask_only_whether_it_is_authentic(verify, answer):
    result = verify(answer, "--require", "authentic", "--json")
    (found,) = json.loads(result.stdout)["proofs"]
    assert result.exit_code == 0
    assert found["assessment"]["in_order"] == answer


def test_the_carriers_reference_is_in_the_text_and_in_the_json(verify, tmp_path):
    post = NamedPost()
    (tmp_path / "requested").write_bytes(post.certificate(post.requested_trip("ORDER-4710")))
    (found,) = json.loads(verify("requested", "--json").stdout)["proofs"]
    assert found["assessment"]["crossings"][0]["request"] == "ORDER-4710"
    assert "\n  The carrier's reference is ORDER-4710.\n" in verify("requested").stdout
    assert "carrier's reference" not in verify("yes").stdout


def test_one_bad_file_among_good_ones_fails(verify):
    assert verify("yes no yes").exit_code == 1


def test_a_status_proof_fails_only_on_bad_news(verify, tmp_path):
    chain = SignedChain().send(DECLARED[0])
    (tmp_path / "lodged").write_bytes(chain.status_proof(f"declaration/{c.UCR}"))
    (tmp_path / "absent").write_bytes(chain.status_proof("declaration/NEVER-LODGED"))
    assert verify("lodged").exit_code == 0
    assert verify("absent").exit_code == 1
    assert verify("absent", "--require", "authentic").exit_code == 0


def test_a_withdrawal_is_printed_above_the_checks(verify):
    above = verify("no").stdout.partition("checks:")[0]
    assert "In order:  NO." in above
    assert f"decision on declaration {played(*SCRIPTS['no']).ucr}: Recognition withdrawn" in above


def test_a_brief_verdict_fits_on_half_a_screen_and_keeps_the_bad_news(verify):
    assert len(verify("yes", "--brief").stdout.splitlines()) <= 14 < len(verify("yes", "--verbose").stdout.splitlines())
    assert "Recognition withdrawn" in verify("no", "--brief").stdout


def test_the_answers_come_first_also_in_a_pipe(verify):
    shown = verify("yes").stdout
    assert shown.splitlines()[1].startswith("  Authentic: Yes.")
    assert shown == verify("yes", "--brief").stdout


def test_a_reader_without_a_context_is_asked_for_the_trust_file_and_may_call_it_so(verify, tmp_path):
    assert "Name the trust file" in run_command("verify", tmp_path / "yes", status=2).stderr
    named = run_command("verify", tmp_path / "yes", "--trust", tmp_path / "border.policy", status=0)
    assert named.stdout == verify("yes").stdout


def test_an_archive_is_referred_to_the_audit(verify, tmp_path):
    (tmp_path / "archive").mkdir()
    folder = verify("archive")
    assert (folder.exit_code, f"comity audit {tmp_path / 'archive'}" in folder.stderr) == (2, True)
    with zipfile.ZipFile(tmp_path / "archive.zip", "w") as packed:
        packed.writestr("checkpoint", "")
    zipped = verify("archive.zip")
    assert (zipped.exit_code, "comity audit" in zipped.stderr) == (1, True)


@pytest.mark.parametrize(
    ("members", "status", "printed"),
    [
        ({"index.csv": b"MRN"}, 0, "trips: 1; in order: 1; not in order: 0"),
        ({"no/{no}.crossing": "no"}, 1, ".crossing: is not shown to be in order"),
        ({"26KZ1.crossing": "yes"}, 1, "expected the certificate of 26KZ1"),
        ({"missing.txt": b"26KZ1: no validator answers"}, 1, "26KZ1: no validator answers"),
        ({"missing.txt": b"26KZ1: gone\n26KZ2: gone\n"}, 1, "trips: 3; in order: 1"),
        ({"missing-pdfs.txt": b"26KZ1: no font"}, 0, "trips: 1; in order: 1"),
        ({"invoice.txt": b"1"}, 1, "invoice.txt: unknown"),
    ],
)
def test_a_zip_file_is_as_good_as_its_worst_file(verify, tmp_path, members, status, printed):
    mrns = {answer: parse_certificate((tmp_path / answer).read_bytes()).mrn for answer in ("yes", "no")}
    with zipfile.ZipFile(tmp_path / "month.zip", "w") as packed:
        for name, member in ({"{yes}.crossing": "yes"} | members).items():
            data = (tmp_path / member).read_bytes() if isinstance(member, str) else member
            packed.writestr(name.format(**mrns), data)

    result = verify("month.zip")

    assert result.exit_code == status
    assert printed in result.stdout + result.stderr


def pack_month(folder, compression=zipfile.ZIP_DEFLATED):
    """Return a ZIP file with a certificate of each verdict, and the names of its members."""
    names = {answer: f"{answer}/{parse_certificate((folder / answer).read_bytes()).mrn}.crossing" for answer in SCRIPTS}
    with zipfile.ZipFile(folder / "month.zip", "w", compression) as packed:
        for answer, name in names.items():
            packed.write(folder / answer, name)
        packed.writestr("other.txt", "1")
    return folder / "month.zip", names


def test_a_zip_file_lists_only_what_is_not_in_order_and_ends_with_a_total(verify, tmp_path):
    file, names = pack_month(tmp_path)

    brief, verbose = verify("month.zip yes").stdout, verify("month.zip", "--verbose").stdout

    assert [answer for answer, name in names.items() if f"{name}: crossing" in brief] == ["no", "not_yet"]
    assert f"{tmp_path / 'yes'}: crossing" in brief
    assert brief.endswith(
        f"{file}: trips: 2; in order: 0; not in order: 1; not yet, or not shown: 0; not verified: 1\n"
    )
    assert f"{names['yes']}: crossing" in verbose
    assert len(json.loads(verify("month.zip", "--json").stdout)["proofs"]) == 4


def test_the_total_counts_trips_and_none_with_an_outdated_certificate_as_in_order():
    def member(current):
        return SimpleNamespace(holds=True, assessment=SimpleNamespace(in_order="yes", current=current))

    files = {"a.cbor": "yes", "a.pdf": "yes", "b.cbor": "yes", "b.pdf": "no"}

    total = total_line(Path("month.zip"), [(Path(name), member(current)) for name, current in files.items()], "en")

    assert "trips: 2; in order: 1; not in order: 0; not yet, or not shown: 1" in total


@pytest.mark.parametrize("kept_bytes", [2, 500, -1])
def test_a_zip_file_whose_download_broke_off_is_to_be_downloaded_again(verify, tmp_path, kept_bytes):
    file, _ = pack_month(tmp_path)
    file.write_bytes(file.read_bytes()[:kept_bytes])

    result = verify("month.zip")

    assert (result.exit_code, "Download it again" in result.stderr, "audit" in result.output) == (3, True, False)


def test_a_byte_after_its_end_does_not_let_a_damaged_directory_hide_members(verify, tmp_path):
    file, _ = pack_month(tmp_path)
    raw = bytearray(file.read_bytes())
    raw[raw.index(b"PK\x01\x02") + 33] = 1  # the first entry's comment now covers the next ones
    file.write_bytes(raw + b"\n")

    assert verify("month.zip").exit_code == 3


@pytest.mark.parametrize("compression", [zipfile.ZIP_DEFLATED, zipfile.ZIP_LZMA])
def test_no_damaged_byte_of_a_zip_files_directory_or_first_member_looks_like_a_bug_or_good_news(
    verify, tmp_path, compression
):
    file, _ = pack_month(tmp_path, compression)
    whole = file.read_bytes()
    directory = whole.index(b"PK\x01\x02")

    for place in (*range(2, 90, 3), *range(directory, directory + 50), *range(len(whole) - 22, len(whole))):
        file.write_bytes(whole[:place] + bytes([whole[place] ^ 0xFF]) + whole[place + 1 :])
        assert isinstance(verify("month.zip").exception, SystemExit), place


def test_a_zip_file_without_certificates_is_no_good_news(verify, tmp_path):
    zipfile.ZipFile(tmp_path / "month.zip", "w").close()
    result = verify("month.zip")
    assert (result.exit_code, "it has no certificates" in result.stdout + result.stderr) == (1, True)


def test_current_cannot_be_required_without_a_source(verify):
    result = verify("yes", "--require", "current")
    assert (result.exit_code, "needs --against" in result.stderr) == (2, True)


def test_a_journey_names_the_trust_file_that_is_missing(tmp_path):
    first = CorridorLedger("CN", "KZ")
    second = CorridorLedger("KZ", "AZ", 3)
    arrived, ucr = first.cross(content())
    onward, _ = second.cross(content(cites=[citation(arrived, ucr)]))
    (tmp_path / "a.journey").write_bytes(encode_journey([arrived, onward]))
    (tmp_path / "second.policy").write_bytes(second.policy)
    result = run_command("verify", tmp_path / "a.journey", "--policy", tmp_path / "second.policy", status=1)
    assert "needs the trust file of comity.example/cn-kz" in result.output


def test_a_status_proof_says_what_it_is_about_without_verbose(verify, tmp_path):
    (tmp_path / "status").write_bytes(SignedChain().send(DECLARED[0]).status_proof(f"declaration/{c.UCR}"))
    assert f"declaration {c.UCR} is lodged in version 1" in verify("status").output
