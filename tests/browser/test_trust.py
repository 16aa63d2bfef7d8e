"""The verify page's modules and `comity verify` agree on trust files. `test_page` opens some of these in a browser."""

import json
import random
import subprocess
from dataclasses import replace
from pathlib import Path

from comity._ledger.algorithms import PrivateKey
from comity._ledger.tlog.cosignature import MlDsaCosigner
from comity._ledger.tlog.membership import Step, StepAction, add_step, appoint_step, ca_credential
from comity._ledger.tlog.note import COSIGNATURE_V1, format_vkey
from comity._ledger.tlog.signed_changes import signer_key
from tests.support.browser.cases import Case, flipped, under_trust
from tests.support.ledger.periods import CN, DAY_MS, KZ, SPACING_EDITS, Periods, invented, invented_pass, three_periods
from tests.support.ledger.trust_updates import updates
from tests.support.waiting import PATIENCE_S

HERE = Path(__file__).parent


def compared(node: str, folder: Path, cases: list[Case]) -> list[dict]:
    (folder / "cases.json").write_text(json.dumps([case.as_json() for case in cases]))
    command = [node, "--no-warnings", str(HERE / "run.mjs"), str(folder / "cases.json")]
    reports = json.loads(subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout)
    for case, report in zip(cases, reports, strict=True):
        expected = case.expected()
        assert report["holds"] == expected.holds, (case.name, report, expected.checks)
        unchecked = [
            any("retired keys" in line for line in each) for each in (report["notChecked"], expected.not_checked)
        ]
        assert not expected.holds or unchecked[0] == unchecked[1], case.name
    return reports


def test_files_of_every_period_are_valid(node, tmp_path):
    ledger, periods = three_periods()
    cases = [case for period in periods for case in under_trust(period.documents, ledger.trust())]
    assert all(report["holds"] for report in compared(node, tmp_path, cases + under_trust(invented(), ledger.trust())))


def test_retired_keys_vouch_for_nothing_later(node, tmp_path):
    ledger, periods = three_periods()
    same_size = Periods()
    same_size.grow(name="kz/truck/invented")
    late = [*ledger.documents(periods[0].keys), *invented(31 * DAY_MS), *same_size.documents()]
    for report in compared(node, tmp_path, under_trust(late, ledger.trust())):
        assert any("retired" in detail for _, verdict, detail in report["checks"] if verdict == "fails"), report


def test_an_old_trust_file_says_to_update_it(node, tmp_path):
    ledger, periods = three_periods()
    for report in compared(node, tmp_path, under_trust(periods[2].documents, ledger.first_day)):
        assert not report["holds"]
        assert any("comity trust update" in line for line in report["notChecked"]), report


def test_every_kind_of_step_and_all_terms_are_followed(node, tmp_path):
    ledger = Periods()
    deputy, old = PrivateKey.generate(), ledger.register.signers[KZ][0]
    trusted = Step(StepAction.TRUST, KZ, signer=signer_key("kz-kgd/deputy", deputy.public.cose_key))
    ledger.change(
        add_step("wco-1", "wco", "host:99", ca_credential(b"der")), trusted, Step(StepAction.DISTRUST, KZ, signer=old)
    )
    ledger.registrars[KZ] = deputy
    ledger.change(Step(StepAction.PROMOTE, "wco-1"), Step(StepAction.DEMOTE, "cn-gacc-1"))
    ledger.change(
        Step(StepAction.LOST, "kz-kgd-1"), Step(StepAction.LOST, "kz-kgd-2"), appoint_step(ledger.newcomer(KZ))
    )
    ledger.decide(
        "further_cosigners", f"witness pq {format_vkey(MlDsaCosigner.generate().verifier('pq'))}\nquorum pq\n".encode()
    )
    ledger.grow()
    trust, first = ledger.trust(), Periods()
    for terms, documents, holds in (
        (replace(trust, authority=CN, majority=True), ledger.documents(), True),
        (replace(trust, further=True), ledger.documents(), False),
        (replace(first.first_day, majority=True), first.documents(), False),
    ):
        assert {report["holds"] for report in compared(node, tmp_path, under_trust(documents, terms))} == {holds}


def test_no_changed_byte_and_no_cut_gives_a_valid_trust_file(node, tmp_path):
    ledger, periods = three_periods()
    case = under_trust(periods[0].documents, ledger.trust())[0]
    places = random.Random(35).sample(range(13, len(case.policy)), 150)
    cases = [replace(case, policy=data) for at in places for data in (flipped(case.policy, at), case.policy[:at])]
    assert {tuple(report["checks"][0][:2]) for report in compared(node, tmp_path, cases)} == {("policy", "fails")}


def test_a_real_tree_does_not_clear_a_pass_of_retired_keys(node, tmp_path):
    (report,) = compared(node, tmp_path, under_trust([invented_pass()], three_periods()[0].trust()))
    assert any("retired keys" in line for line in report["notChecked"])


def test_a_certificate_of_a_rehearsal_with_the_same_origin_and_keys_is_refused(node, tmp_path):
    rehearsal = Periods()
    live = replace(rehearsal.first_day, genesis=replace(rehearsal.book.genesis, time_ms=1))
    (report,) = compared(node, tmp_path, under_trust(rehearsal.documents()[-1:], live))
    assert [name for name, verdict, _ in report["checks"] if verdict == "fails"] == ["genesis"]


def test_the_page_takes_exactly_the_updates_that_the_command_takes(node, tmp_path):
    pairs = {
        name: [held.encode().decode(), offered.encode().decode()] for name, (held, offered, _) in updates().items()
    }
    (tmp_path / "pairs.json").write_text(json.dumps(pairs))
    command = [node, "--no-warnings", str(HERE / "updates.mjs"), str(tmp_path / "pairs.json")]
    taken = json.loads(subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout)
    assert taken == {name: code is None for name, (_, _, code) in updates().items()}


def test_a_validators_cosignature_is_no_further_one(node, tmp_path):
    ledger = Periods()
    own = format_vkey(ledger.cosigners["kz-kgd-2"].verifier("kz-kgd-2", COSIGNATURE_V1))
    other = format_vkey(MlDsaCosigner.generate().verifier("pq"))
    lines = f"witness w {own} https://w.example\nwitness pq {other}\ngroup g any w pq\nquorum g\n"
    ledger.decide("further_cosigners", lines.encode())
    (report,) = compared(node, tmp_path, under_trust(ledger.documents()[:1], replace(ledger.trust(), further=True)))
    assert not report["holds"]


def test_both_verifiers_say_that_an_editor_has_changed_the_spacing(node, tmp_path):
    ledger, periods = three_periods()
    for edit in SPACING_EDITS.values():
        document = periods[0].documents[0]
        case = Case(document.name, document.file, document.statement, edit(ledger.trust().encode()), document.at_s)
        (report,) = compared(node, tmp_path, [case])
        assert "an editor or a mail program has changed the file" in json.dumps(report)
