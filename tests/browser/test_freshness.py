"""The page asks a gateway only at a click, and accepts exactly the answers that `comity verify --against` does."""

import json
from dataclasses import asdict
from itertools import combinations_with_replacement
from urllib.parse import urlsplit

from playwright.sync_api import expect

from comity._api.documents.assessment_text import answers
from comity._api.documents.certificates.builder import certificate_of_archive
from comity._api.gateway.routes.pages.verify import MEDIA_TYPES, headers_of, pages
from comity._contracts.proofs.freshness.check import AFTERWARDS
from comity._ledger.errors import Untrue
from comity._ledger.merkle import consistency_proof, root_from_tiles, verify_consistency
from comity.verify import Context, verify_file
from tests.browser.freshness_support import asked
from tests.support.browser.console import upload
from tests.support.contracts.documents import PLANTS
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.signed_chain import POLICY
from tests.support.ledger.periods import Periods, three_periods
from tests.support.proofs.freshness import Showing, answer_of, false_answers, later_day


def as_json(said):
    return json.loads(json.dumps([each._asdict() for each in said]))


def case(file, **changes):
    book = later_day().book
    return {"policy": POLICY, "file": file, "note": book.note(), "answer": answer_of(book, file)} | changes


def test_true_answers_give_the_command_s_result(node, tmp_path):
    day = later_day()
    for name, got in asked(node, tmp_path, {name: case(file) for name, file in day.files.items()})["files"].items():
        expected = verify_file(day.files[name], "", Context(POLICY, 0, sources=(Showing(day.book),))).assessment
        assert got["current"] == expected.current, name
        assert got["comparisons"] == json.loads(json.dumps([asdict(each) for each in expected.comparisons])), name
        assert [line for line in got["notChecked"] if "checkpoint" in line] == [AFTERWARDS], name
        assert got["answers"] == as_json(answers(expected)), name


def test_a_withdrawn_certificate_is_named_and_the_old_file_is_not_called_in_order(node, tmp_path):
    post = IndexedPost(phytosanitary="all")
    certificate = post.certificate(30)
    mrn = post.trip(post.wheat(30), "discharged")
    post.export(tmp_path / "archive")
    file = certificate_of_archive(tmp_path / "archive", POLICY, mrn)
    post.do("document.withdraw", PLANTS, certificate, {"reason": "Pests were found"})

    said = answers(verify_file(file, "", Context(POLICY, 0, sources=(Showing(post.book),))).assessment)
    question = {"policy": POLICY, "file": file, "note": post.book.note(), "answer": answer_of(post.book, file)}

    _, in_order, current = said
    assert in_order.text.startswith("UNKNOWN")
    assert in_order.is_good is None
    assert "suspended or withdrawn" in current.text
    assert current.details == ("Changed since: Phytosanitary certificate KZ/1",)
    assert asked(node, tmp_path, {"file": question})["files"]["file"]["answers"] == as_json(said)


def test_no_false_answer_is_accepted(node, tmp_path):
    cases = {name: case(later_day().files["ruled"], answer=answer) for name, answer in false_answers().items()}
    assert asked(node, tmp_path, cases)["files"] == {
        name: {"isSent": True, "error": "fresh.unproven"} for name in cases
    }


def test_the_file_goes_only_to_a_gateway_of_its_ledger_and_a_refusal_is_explained(node, tmp_path):
    day, (ledger, periods), early = later_day(), three_periods(), Periods()
    file, of_retired = day.files["ruled"], early.documents()[2].file
    cases = {
        "web server": case(file, note=404),
        "one signature": case(file, note=day.book.note("kz-kgd-1")),
        "retired keys": case(file)
        | {"policy": ledger.trust().encode(), "file": of_retired, "note": early.note(periods[0].keys)},
        "old gateway": case(file, answer=404),
        "other history": case(file, answer=400),
        "overloaded": case(file, answer=429),
    }
    assert [(each["isSent"], each["error"]) for each in asked(node, tmp_path, cases)["files"].values()] == [
        (False, "fresh.no_gateway"),
        (False, "fresh.unproven"),
        (False, "fresh.unproven"),
        (True, "fresh.old_gateway"),
        (True, "fresh.refused"),
        (True, "fresh.unreachable"),
    ]


def test_consistency_proofs_are_judged_as_in_python(node, tmp_path):
    read_tile, trees = later_day().book.read_tile, []
    roots = {size: root_from_tiles(size, read_tile) for size in range(1, 20)}
    for old, new in combinations_with_replacement(roots, 2):
        proof = consistency_proof(old, new, read_tile)
        trees += [
            (old, roots[old], new, roots[new], each) for each in (proof, proof[1:], proof[:-1], [*proof, roots[1]])
        ]
        trees += [(old, bytes(32), new, roots[new], proof), (old, roots[old], new, bytes(32), proof)]
        trees += [(old + 1, roots[old], new, roots[new], proof), (old, roots[old], new + 1, roots[new], proof)]

    def holds(tree):
        try:
            verify_consistency(*tree)
        except Untrue:
            return False
        return True

    assert asked(node, tmp_path, trees=trees)["trees"] == list(map(holds, trees))


def test_the_page_asks_only_at_a_click_and_shows_the_proven_answer(computers):
    day, requests = later_day(), []
    replies = [false_answers()["the old hash"], answer_of(day.book, day.files["ruled"])]

    def serve(route):
        path = urlsplit(route.request.url).path.removeprefix("/border/")
        if path.startswith("verify/"):
            name = path.removeprefix("verify/") or "index.html"
            route.fulfill(
                body=pages()[name], headers=headers_of(name), content_type=MEDIA_TYPES[name.rpartition(".")[2]]
            )
        else:
            requests.append((path, route.request.post_data_buffer))
            route.fulfill(body=day.book.note() if path == "log/checkpoint" else replies.pop(0))

    page = computers.open("about:blank")
    page.route("**/border/**", serve)
    page.goto("http://localhost/border/verify/")
    expect(page.locator("html")).to_have_attribute("data-ready", "yes")
    upload(page, "#files", "a.policy", POLICY)
    expect(page.locator("#keep")).to_be_visible()
    upload(page, "#files", "a.crossing", day.files["ruled"])
    expect(page.locator(".ask")).to_contain_text("sends this file to localhost")
    assert requests == []
    page.click(".ask button")
    expect(page.locator(".ask [role=alert]")).to_contain_text("did not prove")
    expect(page.locator(".answers")).to_contain_text("Not checked")
    page.click(".ask button")
    expect(page.locator(".report.fails .answers")).to_contain_text(f"Changed since: movement {day.mrns['ruled']}")
    expect(page.locator(".ask [role=alert]")).to_have_count(0)
    assert requests == [("log/checkpoint", None), ("v1/freshness-proofs", day.files["ruled"])] * 2
