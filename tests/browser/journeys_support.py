"""Compares the two verifiers on journey files."""

import json
import subprocess
from pathlib import Path

from comity._api.documents.assessment_text import answers, assessment_json, lead
from comity._contracts.proofs.file_verifier import Context, verify_file
from tests.support.waiting import scaled


def verified_by_both(cases, node, tmp_path):
    """Return what the command says of each file, after checking that the page says the same."""
    found = {}
    given = {name: [each.hex() for each in (file, *policies)] for name, (file, policies) in cases.items()}
    (tmp_path / "cases.json").write_text(json.dumps(given))
    command = ["--no-warnings", Path(__file__).with_name("journeys.mjs"), tmp_path / "cases.json"]
    done = subprocess.run([node, *command], capture_output=True, text=True, timeout=scaled(240), check=False)
    assert done.returncode == 0, done.stderr
    reports = json.loads(done.stdout)
    for name, (file, (policy, *others)) in cases.items():
        expected, report = verify_file(file, "", Context(policy, 0, other_policies=tuple(others))), reports[name]
        found[name] = expected
        assert (report["holds"], report["summary"]) == (expected.holds, expected.summary), name
        for key in ("gaps", "differences"):
            findings = [{k: v for k, v in each.items() if k != "text"} for each in expected.facts.get(key, ())]
            assert report.get(key, []) == findings, name
        for got, check in zip(report["checks"], expected.checks, strict=True):
            assert (got["name"], got["verdict"]) == (check.name, check.verdict.value), name
            assert got["detail"] == check.detail or check.name not in ("links", "load"), name
        assessment = json.loads(json.dumps(assessment_json(expected.assessment)))
        for remark in assessment["remarks"]:
            del remark["text"]
        assert report["assessment"] == assessment, name
        for language, (first, said) in report["worded"].items():
            assert first == lead(expected.assessment, language), name
            worded = [
                each._asdict() | {"details": list(each.details)} for each in answers(expected.assessment, language)
            ]
            assert said == worded, name
        assert report["notChecked"] == list(expected.not_checked), name
        assert not [text for text in report["said"] if "{" in text or text.startswith("journey.")], name
    return found
