"""The verification page's modules refuse the certificates that `comity verify` refuses."""

from tests.support.browser.cases import Case
from tests.support.browser.modules import run
from tests.support.proofs.forgery import FORGERIES, genuine_certificates
from tests.support.proofs.replay import IMPOSSIBLE, STATES, certificate_of


def test_the_page_refuses_each_forgery_by_the_same_check(node, tmp_path):
    genuine = genuine_certificates()
    files = {name: parts.encode() for name, parts in genuine.items()}
    files |= {str(each): each.file(genuine) for each in FORGERIES}
    reports = run(node, tuple(Case("a.crossing", raw) for raw in files.values()), tmp_path)
    found = {
        name: (report["assessment"]["authentic"], [check[0] for check in report["checks"] if check[1] == "fails"])
        for name, report in zip(files, reports, strict=True)
    }
    assert found == {name: (True, []) for name in genuine} | {str(each): (False, [each.check]) for each in FORGERIES}


def test_the_page_accepts_only_the_histories_that_are_possible(node, tmp_path):
    histories = IMPOSSIBLE | {name: steps for name, (steps, _) in STATES.items()}
    reports = run(node, tuple(Case("a.crossing", certificate_of(steps)) for steps in histories.values()), tmp_path)
    assert {name for name, report in zip(histories, reports, strict=True) if report["holds"]} == set(STATES)
