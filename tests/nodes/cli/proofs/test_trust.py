"""The commands `comity trust`, and a trust file as `--policy` of the offline commands."""

import base64
import json
import shutil
import threading
from dataclasses import replace
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.client.following import followed
from comity._api.documents.attachments.sealing import proven_envelope_keys
from comity._api.documents.certificates.check_summary import not_checked
from comity._contracts.proofs.certificate_check import check_certificate
from comity._ledger.errors import Untrue
from comity._ledger.evidence.builder import conflicting_heads
from comity._ledger.evidence.bundle import SignedHead
from comity._ledger.evidence.check import check_evidence
from comity._ledger.state.status_proof import STATUS_START
from comity._ledger.tlog.membership import Step, StepAction
from comity._ledger.tlog.trust import TrustFile
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.ledger.periods import DAY_MS, KZ, Periods, invented, three_periods
from tests.support.ledger.trust_updates import updates


def run(*arguments, status: int = 0) -> str:
    return run_command(*arguments, status=status).output


@pytest.fixture
def archive(tmp_path: Path) -> Path:
    return three_periods()[0].export(tmp_path / "archive")


@pytest.fixture
def trust(tmp_path: Path) -> Path:
    (tmp_path / "genesis.cbor").write_bytes(three_periods()[0].book.genesis.encode())
    options = ("--genesis", tmp_path / "genesis.cbor", "--authority", KZ, "--any-validator")
    run("trust", "create", *options, "--out", tmp_path / "kz.trust")
    return tmp_path / "kz.trust"


def test_a_new_trust_file_requires_a_majority_unless_it_is_asked_for_less(trust, tmp_path):
    run("trust", "create", "--genesis", tmp_path / "genesis.cbor", "--authority", KZ, "--out", tmp_path / "new.trust")

    assert b"\nquorum majority\n" in (tmp_path / "new.trust").read_bytes()
    assert b"\nquorum any\n" in trust.read_bytes()


def test_an_update_from_a_ledger_without_a_majority_names_the_option(trust, tmp_path):
    archive = Periods().export(tmp_path / "archive")
    trust.write_bytes(trust.read_bytes().replace(b"quorum any", b"quorum majority"))

    assert "--any-validator" in run("trust", "update", trust, "--from", archive, status=1)


def test_create_overwrites_nothing_and_names_the_authorities(trust, tmp_path):
    genesis = ("trust", "create", "--genesis", tmp_path / "genesis.cbor")
    assert trust.read_bytes() == three_periods()[0].first_day.encode()
    assert "already exists" in run(*genesis, "--authority", KZ, "--out", trust, status=2)
    assert "kz-kgd, cn-gacc" in run(*genesis, "--authority", "kz", "--out", tmp_path / "other", status=2)


def test_an_update_says_what_is_new_once(trust, archive):
    said = run("trust", "update", trust, "--from", archive)
    assert ("membership change 4: promote" in said, "new log_key/cn-gacc" in said, "updated" in said) == (True,) * 3
    assert trust.read_bytes() == three_periods()[0].trust_file()
    assert json.loads(run("trust", "update", trust, "--from", archive, "--json"))["changed"] is False
    assert "end of voters/2" in run("trust", "show", trust)


@pytest.mark.parametrize("folder", ["archive", "log"], ids=["web server", "as a gateway"])
def test_an_update_over_http(trust, archive, tmp_path, folder):
    shutil.copytree(archive, tmp_path / "site" / folder)
    with ThreadingHTTPServer(
        ("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path / "site")
    ) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        try:
            assert "is neither a gateway nor an archive" in run(
                "trust", "update", trust, "--from", f"{url}/none", status=3
            )
            run("trust", "update", trust, "--from", f"{url}/archive/" if folder == "archive" else url)
        finally:
            server.shutdown()
    assert trust.read_bytes() == three_periods()[0].trust_file()


@pytest.mark.parametrize(
    ("case", "says"),
    [
        ("an end is a second later", "voters/2 ends at"),
        ("an end is smaller", "but then at 1 entries"),
        ("a replaced key brings in validators", "has been replaced"),
    ],
)
def test_a_contradiction_is_refused_and_leaves_evidence_that_anybody_can_check(trust, archive, tmp_path, case, says):
    held, offered, _ = updates()[case]
    trust.write_bytes(held.encode())
    (archive / "trust").write_bytes(offered.encode())
    for _ in range(2):
        assert says in run("trust", "update", trust, "--from", archive, status=1)
    assert trust.read_bytes() == held.encode()
    (evidence,) = tmp_path.glob("kz.trust.evidence-*")
    shown = run("trust", "compare", evidence / "held.trust", evidence / "offered.trust", status=1)
    assert (says in shown, "signed by cn-gacc-" in shown) == (True, True)
    assert json.loads(run("trust", "compare", trust, evidence / "held.trust", "--json"))["contradictions"] == []


def test_neither_an_export_nor_an_audit_takes_a_moved_end(trust, tmp_path):
    ledger = Periods()
    ledger.replace_validators()
    trust.write_bytes(ledger.trust_file())
    archive = ledger.export(tmp_path / "archive")
    ledger.pins[0] = replace(ledger.pins[0], time_s=ledger.now_s + 1)
    with pytest.raises(Untrue, match="voters/2 ends at"):
        ledger.export(archive)
    assert "contradicts the auditor's" in run(
        "audit", ledger.export(tmp_path / "moved"), "--policy", trust, "--jobs", 1, status=1
    )


def test_an_update_reports_the_age_of_its_source_and_takes_a_maximum(trust, archive, monkeypatch):
    ledger, _ = three_periods()
    monkeypatch.setattr("time.time", lambda: ledger.now_s + 400 * DAY_MS // 1000)
    update, before = ("trust", "update", trust, "--from", archive), trust.read_bytes()
    assert "source_too_old" in run(*update, "--max-age", 400 * 86_400 - 1, status=1)
    assert trust.read_bytes() == before
    assert "400 days ago" in run(*update, "--max-age", 400 * 86_400)
    assert json.loads(run(*update, "--json"))["cosigned_at_s"] == ledger.now_s


def test_a_change_that_the_key_history_lacks_is_not_reported_as_up_to_date(trust, tmp_path):
    ledger = Periods()
    ledger.change(ledger.newcomer(KZ))
    signed, archive = ledger.trust_file(), ledger.export(tmp_path / "archive")
    ledger.change(Step(StepAction.REMOVE, "cn-gacc-1"))
    (archive / "membership").write_bytes(b"".join(ledger.changes))
    for _ in range(2):
        said = run("trust", "update", trust, "--from", archive, status=1)
        assert ("may still trust a retired key" in said, "up to date" in said) == (True, False)
    assert trust.read_bytes() == signed


def test_other_further_cosigners_need_the_fingerprint_from_the_verifiers_authority(trust, tmp_path):
    held, offered, _ = updates()["further cosigners are lifted"]
    archive = Periods().export(tmp_path / "archive")
    trust.write_bytes(held.encode())
    (archive / "trust").write_bytes(offered.encode())
    old, new = (
        json.loads(run("trust", "show", each, "--json"))["further_fingerprint"] for each in (trust, archive / "trust")
    )
    assert new in run("trust", "show", archive / "trust")
    update = ("trust", "update", trust, "--from", archive)
    for options in ((), ("--accept-further", old)):
        said = run(*update, *options, status=1)
        assert ("further_changed" in said, new in said) == (True, False)
    run(*update, "--accept-further", new.upper())
    assert trust.read_bytes() == offered.encode()


def test_a_failed_update_leaves_the_file_as_it_was(trust, archive):
    ledger, periods = three_periods()
    trust.write_bytes(before := periods[1].trust.encode())
    for shown, says in (
        (periods[0].trust.encode(), "trust_rollback"),
        (periods[1].trust.encode(), "steps_withheld"),
        (ledger.trust_file()[:-200], "bad_"),
        (TrustFile(replace(ledger.book.genesis, time_ms=1), KZ).encode(), "other_network"),
    ):
        (archive / "trust").write_bytes(shown)
        assert says in run("trust", "update", trust, "--from", archive, status=1)
    (archive / "trust").unlink()
    assert "earlier release" in run("trust", "update", trust, "--from", archive, status=3)
    assert trust.read_bytes() == before


def test_a_plain_policy_is_printed_for_other_tools_and_cannot_be_updated(trust, archive, tmp_path):
    run("trust", "update", trust, "--from", archive)
    plain = tmp_path / "kz.policy"
    plain.write_text(run("trust", "show", trust, "--plain"))
    run("audit", archive, "--policy", plain, "--jobs", 1, status=1)  # its log keys were never decided on this ledger
    run("crossing", "make", archive, "--movement", c.MRN, "--policy", plain, "--out", tmp_path / "a.crossing")
    assert "comity trust create" in run("trust", "update", plain, "--from", archive, status=2)


def test_verify_against_an_archive_tells_a_backdated_file_from_a_real_one(trust, archive, tmp_path):
    run("trust", "update", trust, "--from", archive)
    real, forged = tmp_path / "real.crossing", tmp_path / "forged.crossing"
    real.write_bytes(three_periods()[1][0].documents[-1].file)
    forged.write_bytes(invented()[-1].file)
    assert "retired keys" in run("verify", forged, "--policy", trust, "--require", "authentic")
    assert "is not part of the ledger" in run("verify", forged, "--policy", trust, "--against", archive, status=1)
    assert "retired keys" not in run("verify", real, "--policy", trust, "--against", archive, "--require", "authentic")
    short = Periods().export(tmp_path / "short")
    assert "key_retired" in run("verify", real, "--policy", trust, "--against", short, status=3)


def test_an_audit_takes_archives_of_every_period_and_continues_after_an_update(trust, tmp_path):
    ledger, state = Periods(), tmp_path / "audit-state"
    early, growing = ledger.export(tmp_path / "early"), ledger.export(tmp_path / "growing")
    run("audit", growing, "--policy", trust, "--jobs", 1, "--save", state)
    ledger.grow()
    ledger.replace_validators()
    ledger.grow()
    ledger.export(growing)
    assert "comity trust update" in run("audit", growing, "--policy", trust, "--jobs", 1, status=1)
    run("trust", "update", trust, "--from", growing)
    run("audit", growing, "--policy", trust, "--jobs", 1, "--since", state)
    assert "beyond this archive" in run("audit", early, "--policy", trust, "--jobs", 1)
    (growing / "trust").write_bytes(ledger.trust_file()[:-10])
    run("audit", growing, "--policy", trust, "--jobs", 1, status=1)


def test_an_audit_refuses_an_archive_that_retired_keys_continued_or_that_lacks_a_pin(trust, tmp_path):
    real, continued, forked = Periods(), Periods(), Periods("kz/truck/other")
    for ledger in (real, forked):
        ledger.replace_validators()
        ledger.grow()
    continued.grow()
    trust.write_bytes(real.trust_file())
    for ledger, says in ((continued, "key_retired"), (forked, "lacks the checkpoint at which voters/2 ended")):
        archive = ledger.export(tmp_path / says[:3])
        assert says in run("audit", archive, "--policy", trust, "--jobs", 1, status=1)


def test_a_certificate_of_retired_keys_is_printed(trust, archive, tmp_path):
    run("trust", "update", trust, "--from", archive)
    (tmp_path / "a.crossing").write_bytes(three_periods()[1][0].documents[-1].file)
    run("crossing", "pdf", tmp_path / "a.crossing", "--policy", trust, "--language", "ru", "--out", tmp_path / "a.pdf")
    assert (tmp_path / "a.pdf").read_bytes().startswith(b"%PDF")
    for period, expected in zip(three_periods()[1], (True, True, False), strict=True):
        report = check_certificate(trust.read_bytes(), period.documents[-1].file)
        assert any("--against" in line for line in not_checked(report, "zh")) == expected


def test_a_mirror_follows_changes_and_keeps_its_file_if_the_gateway_lags():
    ledger = Periods()
    assert followed(ledger, ledger.first_day.encode()) == ledger.first_day.encode()
    ledger.replace_validators()
    ledger.replace_log_keys()
    ledger.grow()
    updated = followed(ledger, ledger.first_day.encode())
    assert updated == ledger.trust_file()
    assert followed(Periods(), updated) == updated


def test_evidence_against_validators_that_have_left_is_verified():
    ledger, other = Periods(), Periods("kz/truck/other")
    heads = SignedHead(ledger.note()), SignedHead(other.note())
    bundle = conflicting_heads(*heads, ledger.chain).encode()
    ledger.grow()
    ledger.replace_validators()
    ledger.replace_log_keys()
    report = check_evidence([ledger.trust_file()], bundle)
    assert report.holds
    assert all(each.final and "kz-kgd-2" in each.names.values() for each in report.signers)


def test_an_envelope_key_is_not_taken_on_the_word_of_retired_keys():
    (state,) = (each.file for each in invented() if each.file.startswith(STATUS_START))
    shown = {"authority": "kz-kgd", "keys": [{"public": "00"}], "status_proof": base64.b64encode(state)}
    gateway = SimpleNamespace(envelope_keys=lambda: {"authorities": [shown]})
    with pytest.raises(Untrue, match="retired"):
        proven_envelope_keys(gateway, three_periods()[0].trust_file())
