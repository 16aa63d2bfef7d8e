"""The tables' verdict follows every record that a certificate rests on, however often they are updated."""

from contextlib import closing

import pytest

from comity._api.tables.builder import update_tables
from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import TABLES
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import dismissed_shortage, second_answers
from tests.support.contracts.documents import PLANTS
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import CN, KZ
from tests.support.tables.log import archive, built, everything, rows


@pytest.fixture
def border():
    return IndexedPost(8, phytosanitary="10")


@pytest.fixture
def updated(border, tmp_path):
    """Update the tables. Return the only movement's verdict as a copy would receive it, and its second sources."""

    def update():
        last_change = database.last_change("movements")
        update_tables(database, *archive(tmp_path / "log", border.entries()))
        (row,) = database.changes(TABLES["movements"], last_change)
        second_sources = [finding["second_source"] for finding in rows(database, "findings")]
        return row[TABLES["movements"].names.index("in_order")], second_sources

    with closing(TablesDatabase(tmp_path / "stepwise.sqlite")) as database:
        yield update
        with built(tmp_path, border.entries()) as at_once:
            assert everything(database) == everything(at_once)


def test_a_dismissal_is_not_yet_in_order_until_its_second_source_is_named(border, updated):
    mrn = dismissed_shortage(border)
    assert updated() == ("not_yet", ["awaited"])
    second_answers(border, mrn)
    assert updated() == ("yes", [KZ])


def test_a_later_decision_on_the_declaration_changes_the_verdict(border, updated):
    border.trip(ucr := border.declare(), "discharged")
    assert updated() == ("yes", [])
    border.do("declaration.suspend_recognition", CN, ucr, c.decision())
    assert updated() == ("no", [])
    border.do("declaration.resume_recognition", CN, ucr, c.decision())
    assert updated() == ("yes", [])


def test_a_certificate_that_is_withdrawn_later_changes_the_verdict(border, updated):
    certificate = border.certificate(60)
    border.trip(border.wheat(30), "discharged")
    assert updated() == ("yes", [])
    border.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert updated() == ("no", [])


def test_an_upgrade_corrects_the_verdicts_of_release_0_8_0(border, tmp_path):
    certificate = border.certificate(60)
    border.trip(border.wheat(30), "discharged")
    border.do("document.note", CN, certificate, {"kind": "certificate", "result": "findings"})
    with built(tmp_path, border.entries()) as database, database.transaction():
        expected = everything(database)
        database.sql.execute("UPDATE movements SET in_order = 'yes'")
        database.set(layout=6)
    with built(tmp_path, border.entries()) as database:
        assert everything(database) == expected
        assert [row["in_order"] for row in rows(database, "movements")] == ["no"]
