"""No reader opens the envelope or goods list of another declaration, although its hashes and commitments match."""

import hashlib
from types import SimpleNamespace

import pytest

from comity._api.client.files.envelopes import open_content
from comity._api.client.inbound.comparison import _LocalComparison
from comity._api.client.present_content import content_from_gateway
from comity._api.connect.content import ContentOpener
from comity._api.connect.errors import BadMessageError
from comity._api.documents.attachments.opening import open_sealed
from comity._api.runtime.failures import RefusedError
from comity._api.tables.contents import GivenFiles, complete_contents
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.errors import Untrue
from comity._ledger.statement import sign_statement
from tests.support.commands import run_command
from tests.support.tables.log import KEYS, SECRET_NAME, UCR, built, lodged, rows, sealed_for

KEY = [KEYS["cn-gacc"]]
OTHER_UCR = "6KZ010140000127-OTHER-01"
SIGNER = PrivateKey.generate(EDDSA)
SMALL, LARGE = 2, 400
REFUSAL = {SMALL: "the envelope is not about", LARGE: "expected goods of|the envelope is not about"}

every_size = pytest.mark.parametrize("items", [SMALL, LARGE], ids=["envelope", "goods list"])


class Gateway:
    """Serves a declaration `UCR` whose files were sealed for `subject`."""

    def __init__(self, items, subject):
        self.content, self.files = sealed_for(subject, items)
        self.signed = sign_statement(
            SIGNER,
            kind="declaration.lodge",
            iss="kz/a",
            sub=UCR,
            iat_s=1,
            cti=bytes(16),
            payload={"content": self.content},
        )

    def declaration(self, ucr):
        return {"record": {"version": 1, "content_statement": self.signed.id_hex}}

    def statement(self, statement_id):
        return self.signed

    def documents(self, ucr):
        return [{"kind": "envelope", "statement": self.signed.id_hex}]

    def attachment(self, sha256, *, statement_id):
        return self.files[bytes.fromhex(sha256)]

    def save(self, folder):
        for digest, data in self.files.items():
            (folder / digest.hex()).write_bytes(data)
        return {digest: folder / digest.hex() for digest in self.files}


READERS = {
    "connector": lambda gateway: ContentOpener(gateway, KEY).open(UCR, gateway.content, gateway.signed.id).content,
    "export": lambda gateway: content_from_gateway(gateway, UCR, KEY, None),
    "envelope show": lambda gateway: open_content(gateway, UCR, KEY)["content"],
}


@every_size
@pytest.mark.parametrize("reader", READERS)
def test_a_reader_opens_only_the_files_of_its_subject(reader, items):
    assert READERS[reader](Gateway(items, UCR))["consignee"] == SECRET_NAME
    with pytest.raises((Untrue, BadMessageError, RefusedError), match=REFUSAL[items]):
        READERS[reader](Gateway(items, OTHER_UCR))


@every_size
def test_envelope_show_says_that_texts_are_sealed_as_the_gateway_does(items):
    assert open_content(Gateway(items, UCR), UCR, KEY)["seal_all"] is True


@every_size
def test_the_comparison_uses_only_the_files_of_its_subject(items, monkeypatch):
    monkeypatch.setattr(
        "comity._api.client.inbound.comparison.comparison_report",
        lambda ucr, version, content, imports, reason: SimpleNamespace(content=content, reason=reason),
    )
    assert _LocalComparison(Gateway(items, UCR), UCR, KEY).report().content["consignee"] == SECRET_NAME
    gateway = Gateway(items, OTHER_UCR)
    compared = _LocalComparison(gateway, UCR, KEY).report()
    assert compared.content == gateway.content
    assert compared.reason.startswith(("envelope_of_another", "goods_list_differs"))


@every_size
@pytest.mark.parametrize(("subject", "status"), [(UCR, 0), (OTHER_UCR, 1)])
def test_the_command_opens_only_the_files_of_its_subject(items, subject, status, tmp_path):
    gateway = Gateway(items, subject)
    envelope, *goods_list = gateway.save(tmp_path).values()
    (tmp_path / "key").write_bytes(KEY[0].to_pem())
    (tmp_path / "statement").write_bytes(gateway.signed.raw)
    arguments = [envelope, "--key", tmp_path / "key", "--statement", tmp_path / "statement"]
    arguments += [word for path in goods_list for word in ("--goods-list", path)]
    result = run_command("envelope", "open", *arguments)
    assert (result.exit_code, SECRET_NAME in result.output) == (status, subject == UCR)


@every_size
def test_the_tables_take_nothing_from_the_files_of_another_subject(items, tmp_path):
    paths = Gateway(items, OTHER_UCR).save(tmp_path)
    with built(tmp_path, lodged(items, OTHER_UCR)[0]) as database:
        unreadable = complete_contents(database, GivenFiles(paths), KEY)
        assert [(row["sealed_fields"], row["consignee"]) for row in rows(database, "versions")] == [("sealed", None)]
        assert [row["description"] for row in rows(database, "goods")] == [None] * (items if items == SMALL else 0)
    assert unreadable == 1


def test_tables_of_an_earlier_release_lose_what_they_took_from_another_subject(tmp_path):
    files = GivenFiles(Gateway(SMALL, OTHER_UCR).save(tmp_path))
    with built(tmp_path, lodged(SMALL, OTHER_UCR)[0]) as database:
        with database.transaction():
            database.set(keys=hashlib.sha256(KEY[0].public).hexdigest())
            database.sql.execute("UPDATE _contents SET has_envelope = 1, pending = 0")
            database.sql.execute("UPDATE versions SET sealed_fields = 'opened', consignee = ?", (SECRET_NAME,))
        complete_contents(database, files, KEY)
        assert [row["consignee"] for row in rows(database, "versions")] == [None]


def test_an_envelope_with_another_hash_is_refused():
    content, _ = sealed_for(UCR, SMALL)
    (other,) = sealed_for(OTHER_UCR, SMALL)[1].values()
    with pytest.raises(Untrue, match="expected the envelope with hash"):
        open_sealed(UCR, content, lambda _: other, KEY)
