"""The file of `comity connect`: a mistake is named with its line, and the manual's examples are valid."""

import re
from pathlib import Path

import pytest

from comity.nodes.config import ConfigError
from comity.nodes.config._connect import load_connector_config
from tests.api.connect.receiver_support import SECRET

HEAD = 'gateway = "http://127.0.0.1:1"\npolicy = "t"\nparticipant = "kz-kgd/system"\nkey = "k"\ndata = "data"\n'
OUT, IN = '[out.a]\nfolder = "out"\n', '[in.b]\nfolder = "in"\n'


def load(folder, text):
    for name in ("secret", "webhook.secret"):
        (folder / name).write_text(SECRET)
    (folder / "short").write_text("whsec_YQ==")
    (folder / "amqp.password").write_text("x")
    (folder / "connect.toml").write_text(text, encoding="utf-8")
    return load_connector_config(folder / "connect.toml")


@pytest.mark.parametrize(
    ("tables", "complaint"),
    [
        ("", "expected 1 to 32"),
        (OUT + 'kinds = ["escort.stoped"]', "line 8: out.a.kinds: .*did you mean escort.stopped"),
        (OUT + 'kind = ["escort.plan"]', "line 8: out.a.kind: is not a known key"),
        (OUT + "kinds = []", "at least one kind"),
        (OUT + 'format = "eaeu-r055"\nkinds = ["escort.plan"]', "expected a kind"),
        (OUT + "from = -1", "index of an entry"),
        (OUT + 'webhook = "https://customs.example"', "exactly one of"),
        (OUT + '[in.b]\nfolder = "./out"', "another use"),
        (OUT + '[in.a]\nfolder = "in"', "no other input or output"),
        ('[out."../a"]\nfolder = "out"', "expected a name"),
        ('[out.a]\nwebhook = "http://customs.example/"\nsecret_file = "secret"', "use TLS"),
        ('[out.a]\nwebhook = "https://customs.example/"\nsecret_file = "short"', "at least 24 bytes"),
        ('[out.a]\nwebhook = "https://customs.example/"\nsecret_file = "absent"', "cannot be read"),
        ('[out.a]\namqp = "amqps://me:hunter2@mq.example"', "password in password_file$"),
        ('[in.b]\nlisten = "192.0.2.1:80"\nsecret_file = "secret"', "use TLS"),
        (IN + 'codes = { P = "declaration.relase" }', "did you mean declaration.release"),
        (IN + 'codes = { P = "declaration" }', "one kind"),
        (IN + 'codes = { P = "registry.revoke" }', "may sign"),
        (IN + 'codes = { P = { kind = "declaration.release", when = "acepted" } }', "expected a state"),
        (IN + 'codes = { C = { kind = "declaration.control", control = "x" } }', "documentary"),
        (IN + 'codes = { C = { kind = "declaration.control", sort = "scan" } }', "got sort"),
        (IN + 'paths = { number = "No" }', "path of code"),
        (IN + 'paths = { code = "Code", resaon = "Text" }', "resaon: no statement has such a field"),
        (IN + 'defaults = { legal_base = "x" }', "no statement has such a field"),
        (IN + 'declarants = { "1" = "Agro Ltd" }', "declarants"),
    ],
)
def test_a_mistake_is_named(tmp_path, tables, complaint):
    with pytest.raises(ConfigError, match=complaint) as raised:
        load(tmp_path, HEAD + tables)
    assert "hunter2" not in str(raised.value)


def test_the_examples_of_the_manual_make_one_valid_file(tmp_path):
    page = (Path(__file__).parents[3] / "docs" / "connect.md").read_text(encoding="utf-8")
    config = load(tmp_path, "\n".join(re.findall(r"(?s)```toml\n(.*?)```", page)))
    assert {type(each.transport).__name__ for each in config.outputs} == {"Folder", "Webhook", "Amqp"}
    assert SECRET not in repr(config)
