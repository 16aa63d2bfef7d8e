"""`comity inbound` with a Kazakh broker's own files, and with lists that would free a truck."""

import json
import re
from contextlib import nullcontext

import pytest

from comity._api.documents.inbound.comparison import ImportSide, comparison_report
from comity._contracts.declaration.export_trucks import listed_trucks
from comity._contracts.declaration.import_procedures import counted_imports
from comity._contracts.declaration.record import number_key
from comity._contracts.kernel.working_set import WorkingSet
from comity._nodes.demo.farm_goods.brokers_file import DESTRUCTION, RE_EXPORT, brokers_file
from tests.nodes.cli.declarations.inbound_support import LedgerClient, run
from tests.support.commands import assert_refused, run_command
from tests.support.harnesses.memory_post import KZ, KZ_SYSTEM, MemoryPost
from tests.support.lots.chinese_lot import TOMATOES, ChineseLot, kazakh_number

NUMBER = kazakh_number(1)


class PostClient(LedgerClient):
    def movement(self, mrn):
        return {"record": self.ledger.view(mrn)}

    def find(self, number, kind):
        if kind == "ucr":
            return [{"contract": "escort", "subject": mrn} for mrn in listed_trucks(self.ledger.declaration(number))]
        exports = WorkingSet(self.ledger.state).row(number_key("CN", number)) or ()
        return [*super().find(number, kind), *({"contract": "declaration", "subject": ucr} for ucr in exports)]


@pytest.fixture
def lot_of(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run_command("keys", "new", "key")

    def connected(trucks, **options):
        lot = ChineseLot(trucks, post=MemoryPost(), **options)
        client = PostClient(lot.post)
        monkeypatch.setattr("comity._nodes.cli.declarations.inbound.open_client", lambda *_: nullcontext(client))
        return lot

    return connected


def inbound(*arguments):
    return run(*arguments, signer=KZ)


def record(file, *options):
    with open("import.xml", "wb") as written:
        written.write(file)
    return inbound("record", "import.xml", "--without-values", *options)


def test_a_cited_destruction_refuses_its_truck_when_it_is_approved(lot_of):
    lot = lot_of(1)
    assert "its approval will refuse the goods" in record(lot.file(procedure=DESTRUCTION)).output
    assert lot.verdicts() == ["yes"]
    assert f"refuses the goods of {lot.trucks[0]}" in inbound("release", NUMBER).output
    for again in (inbound("release", NUMBER), inbound("clear", NUMBER), record(lot.file(procedure=DESTRUCTION))):
        assert again.exit_code == 0, again.output
    assert (lot.imports(), lot.verdicts(), lot.partners_tasks()) == ([("cancelled", (*lot.trucks,))], ["no"], [])


def test_a_release_that_came_before_its_file_is_corrected_by_it(lot_of):
    lot = lot_of(1)
    inbound("release", NUMBER, "--ucr", lot.ucr)
    record(lot.file(procedure=DESTRUCTION))
    assert (lot.verdicts(), lot.partners_tasks()) == (["no"], [])


def test_a_mistyped_number_reaches_no_strangers_goods(lot_of):
    lot = lot_of(1)
    stranger = ChineseLot(post=lot.post, serial=2)
    refused = record(lot.file(procedure=DESTRUCTION, cites=stranger.number))
    assert (refused.exit_code, "none of its plates" in refused.output, stranger.imports()) == (1, True, [])
    assert "cites another export" in record(lot.file(cites=stranger.number), "--ucr", lot.ucr).output
    assert lot.imports() == [("declared", None)]


def test_a_mistyped_import_number_reaches_no_strangers_goods_either(lot_of):
    lot = lot_of(1)
    record(lot.file())
    inbound("release", NUMBER)
    refused = record(ChineseLot(post=lot.post, serial=2).file(procedure=DESTRUCTION), "--amend")
    assert (refused.exit_code, f"is that of {lot.ucr}" in refused.output, lot.verdicts()) == (1, True, ["yes"])


def test_an_unknown_procedure_is_settled_by_the_operators_table(lot_of, tmp_path):
    lot = lot_of(1)
    assert "its procedure (96) is not known" in record(lot.file(procedure="96")).output
    assert "Does it refuse the goods?" in inbound("release", NUMBER).output
    assert lot.verdicts() == ["not_yet"]
    (tmp_path / "tables").mkdir()
    (tmp_path / "tables/eaeu-procedures.csv").write_text("Code;Standard\n0;none\n96;release\n")
    record(lot.file(procedure="96"), "--tables", "tables", "--amend")
    assert record(lot.file(procedure="96")).exit_code == 0
    assert (lot.verdicts(), lot.partners_tasks()) == (["yes"], [])


def test_an_unknown_procedure_that_replaces_a_release_is_no_release(lot_of):
    lot = lot_of(1)
    record(lot.file())
    inbound("release", NUMBER)
    assert record(lot.file(procedure="96", mass_kg=17_000), "--amend").exit_code == 0
    assert (lot.verdicts(), lot.partners_tasks()) == (["not_yet"], ["cancel_import"])


@pytest.mark.parametrize(("procedure", "cause"), [(DESTRUCTION, "may refuse the goods"), ("96", "missing or unknown")])
def test_a_mistyped_number_of_the_import_destroys_no_strangers_goods(lot_of, procedure, cause):
    lot = lot_of(1)
    inbound("release", NUMBER, "--ucr", lot.ucr)
    refused = record(ChineseLot(post=lot.post, serial=2).file(procedure=procedure, cites=""))
    assert cause in refused.output
    assert "neither cites that export" in refused.output
    assert lot.verdicts() == ["yes"]


def test_items_with_another_procedure_than_the_header_are_not_taken_for_a_release(lot_of):
    lot = lot_of(1)
    record(lot.file(procedure=DESTRUCTION).replace(b">93<", b">40<", 1))
    inbound("release", NUMBER)
    assert lot.verdicts() == ["not_yet"]


def test_items_with_different_previous_procedures_name_no_truck(lot_of):
    lot = lot_of(1)
    file = brokers_file(NUMBER, {TOMATOES: 9_000, "0702000001": 9_000}, DESTRUCTION, previous="40")
    record(file.replace(b">40<", b">00<", 1), "--ucr", lot.ucr)
    inbound("release", NUMBER)
    assert lot.verdicts() == ["not_yet"]


def test_cancelling_the_destruction_of_released_goods_still_asks_whose_they_are(lot_of):
    lot = lot_of(1)
    for serial, changes in ((1, {}), (2, {"procedure": DESTRUCTION, "previous": "40"})):
        record(lot.file(serial, **changes))
        approval = inbound("release", kazakh_number(serial))
    assert "recorded: approved (destruction" in approval.output
    assert "Which trucks brought its goods?" in inbound("cancel", kazakh_number(2), "--reason", "pests").output
    assert (lot.verdicts(), lot.partners_tasks()) == (["not_yet"], ["assign_import"])


def test_a_destruction_that_was_recorded_as_a_release_is_corrected_on_request(lot_of):
    lot = lot_of(1)
    record(lot.file())
    inbound("release", NUMBER)
    assert (record(lot.file(procedure=DESTRUCTION)).exit_code, lot.verdicts()) == (1, ["yes"])
    assert (record(lot.file(procedure=DESTRUCTION), "--amend").exit_code, lot.verdicts()) == (0, ["no"])


@pytest.fixture
def refused(lot_of):
    """The first of two trucks is refused."""
    lot = lot_of(2)
    record(lot.file())
    inbound("cancel", NUMBER, "--reason", "pests")
    assert "warning" not in inbound("assign", NUMBER, lot.trucks[0]).output
    return lot


def test_without_a_terminal_a_second_list_warns_of_the_truck_that_it_frees(refused):
    (warning,) = json.loads(inbound("assign", NUMBER, refused.trucks[1], "--json").stdout)["warnings"]
    assert (refused.trucks[0] in warning, refused.verdicts()) == (True, ["yes", "no"])


@pytest.mark.parametrize(("answer", "verdicts"), [(True, ["yes", "no"]), (False, ["no", "no"])])
def test_at_a_terminal_it_asks_first(refused, monkeypatch, answer, verdicts):
    asked = []
    monkeypatch.setattr("comity._nodes.cli.declarations.inbound._has_terminal", lambda: True)
    monkeypatch.setattr("click.confirm", lambda question, **_: asked.append(question) or answer)
    inbound("assign", NUMBER, refused.trucks[1])
    assert ([refused.trucks[0] in each for each in asked], refused.verdicts()) == ([True], verdicts)


def test_a_flag_answers_that_question(refused):
    assert inbound("assign", NUMBER, refused.trucks[1], "--keep-refused").exit_code == 0
    assert refused.verdicts() == ["no", "no"]
    assert "warning" not in inbound("assign", NUMBER, "--none", "--free").output
    assert refused.verdicts() == ["yes", "yes"]


def test_an_empty_list_asks_also_if_the_number_was_used_again(refused):
    inbound("declare", NUMBER, "--ucr", refused.ucr)
    inbound("assign", NUMBER, "--none", "--keep-refused")
    assert refused.verdicts() == ["no", "yes"]
    assert f"ends the refusal of {refused.trucks[0]}" in inbound("assign", NUMBER, "--none").output


def approve(lot, *procedures):
    for serial, (procedure, previous) in enumerate(procedures, 1):
        record(lot.file(serial, procedure, **({"previous": previous} if previous else {})))
        inbound("release", kazakh_number(serial))


@pytest.mark.parametrize(
    "procedures",
    [[("53", ""), ("70", "53"), ("40", "70")], [("70", ""), ("53", "70"), ("70", "53"), ("40", "70")]],
)
def test_goods_that_are_released_before_and_after_a_warehouse_count_once(lot_of, procedures):
    lot = lot_of(1)
    approve(lot, *procedures)
    assert [each.number for each in counted_imports(lot.post.declaration(lot.ucr))] == [NUMBER]


def test_compare_says_when_other_goods_leave_the_warehouse(lot_of):
    lot = lot_of(1)
    approve(lot, ("70", ""))
    link = {"cites": lot.number, "plate": lot.plates[0]}
    record(brokers_file(kazakh_number(2), {"8471300000": 18_000}, "40", previous="70", **link))
    export = lot.post.declaration(lot.ucr)
    sides = [ImportSide(each.number, each.state, each.figures_payload()) for each in export.imports]
    gaps = comparison_report(lot.ucr, 1, export.content.payload(), sides)["not_compared"]
    assert [gap["reason"] for gap in gaps].count("other_procedure") == 1


def test_a_re_export_to_the_importing_country_is_an_unknown_procedure(lot_of):
    lot = lot_of(1)
    file = lot.file(procedure=RE_EXPORT)
    destination = re.compile(rb"(DestinationCountry.*?>)CN<", re.DOTALL)
    assert "is not known" in record(destination.sub(rb"\1KZ<", file, 1)).output


def test_a_number_that_was_cancelled_as_a_mistake_can_be_used_for_a_destruction(lot_of):
    lot = lot_of(1)
    record(lot.file(procedure="96"))
    inbound("release", NUMBER)
    mistake = {"number": NUMBER, "reason": "wrong code", "receipt": {"code": "return"}}
    lot.post.do("declaration.cancel_import", KZ, lot.ucr, mistake)
    lot.post.do("declaration.assign_import", KZ, lot.ucr, {"number": NUMBER, "movements": []})
    assert "record a new import" in inbound("release", NUMBER, "--ucr", lot.ucr).output
    assert "comity inbound declare" in record(lot.file(procedure=DESTRUCTION)).output
    inbound("declare", NUMBER, "--ucr", lot.ucr)
    record(lot.file(procedure=DESTRUCTION))
    inbound("release", NUMBER)
    assert lot.verdicts() == ["no"]


def test_one_file_is_divided_between_two_exports_and_its_decisions_reach_both(lot_of):
    first = lot_of(1)
    second = ChineseLot(post=first.post, serial=2)
    file = brokers_file(NUMBER, {TOMATOES: 18_000, "0707000500": 17_000}, DESTRUCTION)
    for lot, items, mass_g in ((first, "1", 18_000_000), (second, "2-2", 17_000_000)):
        assert record(file, "--ucr", lot.ucr, "--items", items).exit_code == 0
        payload = lot.post.last_statement.payload
        assert payload["procedure"] == "refusal"
        assert [item["mass_g"] for item in payload["figures"]["goods"]] == [mass_g]
    assert "covers several exports" in record(file, "--ucr", first.ucr, "--amend").output
    assert inbound("release", NUMBER).exit_code == 0
    assert first.verdicts() == second.verdicts() == ["no"]


@pytest.mark.parametrize("items", ["", "0", "2", "2-1", "1,", "one"])
def test_items_that_the_file_lacks_are_a_usage_error(lot_of, items):
    lot = lot_of(1)
    assert record(lot.file(), "--ucr", lot.ucr, "--items", items).exit_code == 2
    assert lot.imports() == []


def test_each_export_of_an_import_can_get_its_own_decision(lot_of):
    first = lot_of(1)
    second = ChineseLot(post=first.post, serial=2)
    for lot in (first, second):
        assert inbound("declare", NUMBER, "--ucr", lot.ucr, "--shared").exit_code == 0
    refusal = inbound("cancel", NUMBER, "--ucr", first.ucr, "--reason", "pests", "--refused")
    assert f"{NUMBER} covers other exports" in refusal.output
    inbound("cancel", NUMBER, "--reason", "withdrawn", "--not-refused")
    assert first.imports() == [("cancelled", (*first.trucks,))]
    assert second.imports() == [("cancelled", ())]


def test_a_systems_script_frees_trucks_only_expressly(lot_of):
    lot = lot_of(2)
    record(lot.file())
    inbound("cancel", NUMBER, "--reason", "pests")
    inbound("assign", NUMBER, *lot.trucks)
    assert run("assign", NUMBER, lot.trucks[0], signer=KZ_SYSTEM).exit_code == 1
    assert lot.verdicts() == ["no", "no"]
    assert run("assign", NUMBER, "--none", "--free", signer=KZ_SYSTEM).exit_code == 0
    assert lot.verdicts() == ["yes", "yes"]


def test_a_systems_script_ends_a_refusal_without_a_list_only_expressly(lot_of):
    lot = lot_of(2)
    record(lot.file())
    inbound("cancel", NUMBER, "--reason", "pests", "--refused")
    assert run("assign", NUMBER, "--none", signer=KZ_SYSTEM).exit_code == 1
    assert run("assign", NUMBER, "--none", "--free", signer=KZ_SYSTEM).exit_code == 0
    assert lot.verdicts() == ["yes", "yes"]


@pytest.mark.parametrize(
    ("first", "second"),
    [((), "--refused"), ((), "--not-refused"), (("--not-refused",), "--refused"), (("--refused",), "--not-refused")],
)
def test_a_second_cancellation_that_says_something_else_is_not_dropped(lot_of, first, second):
    record(lot_of(1).file())
    inbound("cancel", NUMBER, "--reason", "a receipt", *first)
    assert_refused(inbound("cancel", NUMBER, "--reason", "checked", second), "comity inbound assign")


@pytest.mark.parametrize("trucks", [0, 1, 2])
@pytest.mark.parametrize("option", ["--refused", "--not-refused"])
def test_a_cancellation_can_be_repeated(lot_of, trucks, option):
    lot = lot_of(max(trucks, 1), is_shipped=bool(trucks))
    lot.post.do("declaration.declare_import", KZ, lot.ucr, {"number": NUMBER})
    cancellation = ("cancel", NUMBER, "--ucr", lot.ucr, "--reason", "checked", option)
    inbound(*cancellation)
    assert "already recorded" in inbound(*cancellation).output
