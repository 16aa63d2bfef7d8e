"""Runs the verification page's modules under Node, and compares their answers with those of `comity verify`."""

import json
import subprocess
from pathlib import Path
from typing import Any

from comity._api.documents.assessment_text import answers, assessment_json, lead
from comity._api.documents.certificates.boxes import Form
from comity._api.messages import LANGUAGES
from comity._contracts.corridors.in_force import corridor_of
from comity._contracts.proofs.certificate_check import check_certificate
from tests.support.browser.cases import Case
from tests.support.paths import TESTS
from tests.support.waiting import PATIENCE_S

SCRIPTS = TESTS / "browser"


def run(node: str, cases: tuple[Case, ...], folder: Path, runner: Path = SCRIPTS / "run.mjs") -> list[dict[str, Any]]:
    (folder / "cases.json").write_text(json.dumps([case.as_json() for case in cases]))
    command = [node, "--no-warnings", str(runner), str(folder / "cases.json")]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, done.stderr
    reports: list[dict[str, Any]] = json.loads(done.stdout)
    return reports


def assert_same_answers(cases: tuple[Case, ...], reports: list[dict[str, Any]]) -> None:
    for case, report in zip(cases, reports, strict=True):
        assessment = case.expected().assessment
        expected = json.loads(json.dumps(assessment_json(assessment)))
        for remark in expected["remarks"]:
            del remark["text"]
        assert report["assessment"] == expected, case.name
        for language, said in report["answers"].items():
            in_words = [lead(assessment, language), answers(assessment, language)]
            assert said == json.loads(json.dumps(in_words)), (case.name, language)
        if report["kind"] == "crossing" and assessment.crossings:
            _assert_same_boxes(case, assessment, report["boxes"])


def _assert_same_boxes(case, assessment, shown):
    checked = check_certificate(case.policy, case.file)
    if checked.certificate.states is None:
        return  # before `escort` 4, only the printed page reads the declarations' statements
    form = Form(
        checked.certificate, checked.history, assessment, corridor_of(checked.certificate.genesis.parameters), {}
    )
    assert shown == json.loads(json.dumps([[form.outcome(each), form.boxes(each)] for each in LANGUAGES])), case.name
