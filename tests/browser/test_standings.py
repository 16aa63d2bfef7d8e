"""Both verifiers judge a file with rows alike, whichever row it lacks, and compare an earlier file by the same rows."""

import json
from dataclasses import asdict, replace

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.verdict.remarks import document_row_keys
from comity._ledger.state.status_proof import parse_status_proof
from comity.verify import Context, verify_file
from tests.browser.freshness_support import asked
from tests.support.access.wheat import AGENCY, WheatPost
from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.harnesses.chained_post import found_without_rows
from tests.support.harnesses.memory_post import CN, CN_REGISTRAR, KZ, KZ_REGISTRAR, T
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.lot import number
from tests.support.lots.mishaps import BREAKDOWN, HEALTH, free
from tests.support.proofs.freshness import Showing, answer_of

FINDINGS = {"kind": "laboratory", "result": "findings"}


def eventful_lots(post):
    """Return trucks by name, and the health certificate of the honest one."""
    exports = {name: post.export() for name in ("honest", "refused", "replaced", "inspected")}
    health = {name: post.health_certificate(ucr) for name, ucr in exports.items()}
    trucks = {name: post.truck(ucr, "at_border") for name, ucr in exports.items()}
    scan = {"method": "scan", "result": "differs", "findings": [{"code": "other"}]}
    for mrn in trucks.values():
        post.on(mrn, "discharged")
    post.paper("inspection", mrn=trucks["inspected"], inspection=scan)
    named = {"number": number(1)}
    figures = {"goods": [{"hs": "870323", "mass_g": 900 * T}]}
    post.do("declaration.declare_import", CN, exports["refused"], named | {"figures": figures})
    post.do("declaration.assign_import", CN, exports["refused"], named | {"movements": [trucks["refused"]]})
    post.do("declaration.cancel_import", CN, exports["refused"], named | HEALTH)
    trucks["freed"] = post.truck(exports["refused"])
    free(post, exports["refused"])
    post.do("document.note", CN, health["replaced"], FINDINGS)
    post.withdraw(health["replaced"])
    post.health_certificate(exports["replaced"], replaces=health["replaced"])
    post.do("document.suspend", AGENCY, post.plant, {"reason": "an audit"})
    return trucks, health["honest"]


def certificates(post, trucks, folder, **options):
    post.book.export(folder / "archive")
    return {name: certificate_of_archive(folder / "archive", POLICY, mrn, **options) for name, mrn in trucks.items()}


@pytest.mark.parametrize("options", [{}, {"declarations": False}, {"records": True}], ids=["default", "bare", "whole"])
def test_the_verifiers_agree_and_no_missing_row_improves_a_verdict(node, tmp_path, options):
    post = WheatPost()
    ucr = post.export()
    returned = post.truck(ucr, "at_border")
    post.do("end", KZ, returned, {"result": "returned", **BREAKDOWN})
    in_doubt = post.truck(ucr)
    post.do("note", CN, returned, FINDINGS)
    trucks = eventful_lots(post)[0] | {"in doubt": in_doubt}
    cases, verdicts = [], {}
    for name, file in certificates(post, trucks, tmp_path, **options).items():
        whole = parse_certificate(file)
        cases.append(Case(name, file))
        verdicts[name] = cases[-1].expected().assessment.in_order
        for dropped in (each for each in whole.states if not each[0].startswith("registry/")):
            rest = tuple(each for each in whole.states if each != dropped)
            cases.append(Case(f"{name} without {dropped[0]}", replace(whole, states=rest).encode()))
            assert verdicts[name] == "yes" or cases[-1].expected().assessment.in_order != "yes", cases[-1].name

    assert verdicts == dict.fromkeys(trucks, "no") | {"honest": "yes", "freed": "yes", "in doubt": "not_yet"}
    assert_same_answers(cases, run(node, cases, tmp_path))


def test_a_holder_who_replaces_the_rows_by_whole_records_gets_no_yes(node, tmp_path):
    post = WheatPost()
    ucr = post.declare(90)
    returned = post.truck(ucr, "at_border")
    post.do("end", KZ, returned, {"result": "returned", **BREAKDOWN})
    mrn = post.truck(ucr)
    post.do("note", CN, returned, FINDINGS)  # only the rows hold this against the later truck
    whole = parse_certificate(certificates(post, {mrn: mrn}, tmp_path, records=True)[mrn])
    records = [each for each in whole.states if not each[0].startswith(("standings/", "display/"))]
    proofs = {key: parse_status_proof(post.book.status_proof(key)) for key in document_row_keys(mrn)}
    records += [(key, None, proof.state_proof.encode()) for key, proof in proofs.items()]

    cases = [Case("whole", whole.encode()), Case("stripped", replace(whole, states=tuple(sorted(records))).encode())]

    assert [case.expected().assessment.in_order for case in cases] == ["not_yet", "not_shown"]
    assert_same_answers(cases, run(node, cases, tmp_path))


def test_an_earlier_file_follows_the_rows_once_its_trip_is_derived(monkeypatch, node, tmp_path):
    found_without_rows(monkeypatch)
    post = WheatPost()
    trucks, health = eventful_lots(post)
    files = certificates(post, trucks, tmp_path)

    def current():
        questions = {
            name: {"policy": POLICY, "file": file, "note": post.book.note(), "answer": answer_of(post.book, file)}
            for name, file in files.items()
        }
        found = {}
        for name, got in asked(node, tmp_path, questions)["files"].items():
            expected = verify_file(files[name], "", Context(POLICY, 0, sources=(Showing(post.book),))).assessment
            assert got["comparisons"] == json.loads(json.dumps([asdict(each) for each in expected.comparisons])), name
            found[name] = expected.current
        return found

    change = {"contract": {"name": "standing", "from": 0, "to": 1, "release": "0.15.0"}}
    post.do("governance.propose", KZ_REGISTRAR, "kz-kgd/1", {"title": "rows", "changes": [change]})
    post.do("governance.approve", CN_REGISTRAR, "kz-kgd/1", {"proposal": post.last.id})
    while post.state.get("governed/approved") is not None:
        post.book.block([], step_ms=1)
    post.do("document.note", CN, health, {"kind": "remark", "note": "seen"})
    assert current() == dict.fromkeys(trucks, "yes") | {"honest": "no"}

    for mrn in trucks.values():
        post.do("standing.derive", KZ, mrn)
    assert current() == dict.fromkeys(trucks, "yes")

    post.withdraw(health)
    assert current() == dict.fromkeys(trucks, "yes") | {"honest": "no"}
