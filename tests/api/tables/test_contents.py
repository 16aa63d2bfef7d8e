"""Sealed values are in the tables only for whoever has a key and asks, and only until they are erased."""

from contextlib import closing

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.tables.contents import GatewayFiles, GivenFiles, complete_contents
from comity._api.tables.schema import PREVIOUS_LAYOUTS
from tests.support.tables.gateway import StoreClient
from tests.support.tables.log import KEYS, SECRET_NAME, built, everything, lodged, rows

KEY = [KEYS["cn-gacc"]]


@pytest.fixture(params=[2, 400], ids=["small", "with a goods list"])
def items(request):
    return request.param


@pytest.fixture
def database(items, tmp_path):
    with built(tmp_path, lodged(items)[0]) as database:
        yield database


@pytest.fixture
def gateway(items, tmp_path):
    with closing(StoreClient(tmp_path / "attachments")) as client:
        client.upload(lodged(items)[1])
        yield client


def seen(database):
    (version,) = rows(database, "versions")
    return version["sealed_fields"], version["consignee"], {row["description"] for row in rows(database, "goods")}


def on_disk(database):
    return any(SECRET_NAME.encode() in path.read_bytes() for path in database.path.parent.glob("tables.sqlite*"))


def test_without_a_key_goods_are_listed_and_nothing_is_opened(database, gateway, items):
    assert complete_contents(database, GatewayFiles(gateway), ()) == 0
    assert seen(database) == ("sealed", None, {None})
    assert [row["hs"] for row in rows(database, "goods")] == ["020130"] * items


def test_values_appear_with_the_key_and_leave_without_it(database, gateway):
    complete_contents(database, GatewayFiles(gateway), KEY)
    assert seen(database) == ("opened", SECRET_NAME, {"=1+1 говядина"})
    assert on_disk(database)
    complete_contents(database, GatewayFiles(gateway), ())
    assert seen(database) == ("sealed", None, {None})
    assert not on_disk(database)


@pytest.mark.parametrize("keys_before", [(), KEY], ids=["new key", "same key"])
def test_a_declaration_of_a_later_run_is_opened(tmp_path, gateway, items, keys_before):
    entries = lodged(items)[0]
    with built(tmp_path, entries[:1]) as database:
        complete_contents(database, GatewayFiles(gateway), keys_before)
    with built(tmp_path, entries) as database:
        assert complete_contents(database, GatewayFiles(gateway), KEY) == 0
        assert seen(database)[:2] == ("opened", SECRET_NAME)


def test_an_upgrade_fills_new_columns_from_files_too_and_tells_a_copy(database, gateway, items, tmp_path):
    complete_contents(database, GatewayFiles(gateway), KEY)
    expected, copied = everything(database), database.last_change("declarations")
    for table, column in (("goods", "description"), ("goods", "hs"), ("declarations", "lodged_at")):
        database.sql.execute(f"ALTER TABLE {table} DROP COLUMN {column}")
    database.set(layout=PREVIOUS_LAYOUTS[-1])
    with built(tmp_path, lodged(items)[0]) as upgraded:
        assert complete_contents(upgraded, GatewayFiles(gateway), KEY) == 0
        assert everything(upgraded) == expected
        assert upgraded.last_change("declarations") > copied


def test_a_strangers_key_opens_nothing_and_is_reported(database, gateway):
    assert complete_contents(database, GatewayFiles(gateway), [EnvelopePrivateKey.generate()]) == 1
    assert seen(database) == ("sealed", None, {None})
    assert complete_contents(database, GatewayFiles(gateway), KEY) == 0


def test_an_erasure_removes_the_values_from_the_file(database, gateway, items):
    for number in range(5):
        gateway.store.delete(bytes([number]) * 32, absent=True)
    complete_contents(database, GatewayFiles(gateway), KEY)
    for digest in lodged(items)[1]:
        gateway.store.delete(digest)
    assert complete_contents(database, GatewayFiles(gateway), KEY) == 0
    assert seen(database) == ("erased", None, {None} if items == 2 else set())
    assert not on_disk(database)


def test_an_erasure_at_a_gateway_that_numbers_deletions_differently_is_not_missed(database, gateway, items, tmp_path):
    for number in range(5):
        gateway.store.delete(bytes([number]) * 32, absent=True)
    complete_contents(database, GatewayFiles(gateway), KEY)
    with closing(StoreClient(tmp_path / "second")) as second:
        for digest in lodged(items)[1]:
            second.store.delete(digest, absent=True)
        complete_contents(database, GatewayFiles(second), KEY)
    assert seen(database)[:2] == ("erased", None)


def test_a_file_that_arrives_late_is_used_then(database, items, tmp_path):
    with closing(StoreClient(tmp_path / "attachments")) as client:
        assert complete_contents(database, GatewayFiles(client), KEY) == 1
        client.upload(lodged(items)[1])
        assert complete_contents(database, GatewayFiles(client), KEY) == 0
    assert seen(database)[:2] == ("opened", SECRET_NAME)


def test_given_files_count_only_while_they_are_given(database, items, tmp_path):
    paths = {digest: tmp_path / digest.hex() for digest in lodged(items)[1]}
    for digest, path in paths.items():
        path.write_bytes(lodged(items)[1][digest])
    for given, consignee in (({}, None), (paths, SECRET_NAME), ({}, None), (paths, SECRET_NAME)):
        complete_contents(database, GivenFiles(given), KEY)
        assert seen(database)[1] == consignee


def test_values_from_a_given_copy_of_an_erased_file_leave_at_the_next_update(database, gateway, items, tmp_path):
    paths = {digest: tmp_path / digest.hex() for digest in lodged(items)[1]}
    for digest, path in paths.items():
        path.write_bytes(lodged(items)[1][digest])
    complete_contents(database, GivenFiles(paths), KEY)
    for digest in paths:
        gateway.store.delete(digest)
    for files in (GatewayFiles(gateway), GivenFiles(paths)):
        complete_contents(database, files, ())
    complete_contents(database, GivenFiles(paths), KEY)
    assert seen(database)[1] == SECRET_NAME
    complete_contents(database, GatewayFiles(gateway), KEY)
    assert seen(database)[:2] == ("erased", None)


def test_values_that_an_interrupted_run_opened_leave_without_the_key(database, gateway, items, tmp_path):
    class Interrupted(GatewayFiles):
        def withdrawn(self, database):
            yield list(lodged(items)[1])
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        complete_contents(database, Interrupted(gateway), KEY)
    complete_contents(database, GatewayFiles(gateway), ())
    assert not on_disk(database)
