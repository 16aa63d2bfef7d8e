"""The file of `comity connect`: a mistake is named with its line, and the manual's examples are valid."""

import re
from pathlib import Path

import pytest

from comity._nodes.config import ConfigError
from comity._nodes.config.connect import load_connector_config
from tests.support.connectors.receiver import SECRET

HEAD = 'gateway = "http://127.0.0.1:1"\npolicy = "t"\nparticipant = "kz-kgd/system"\nkey = "k"\ndata = "data"\n'
OUT, IN = '[out.a]\nfolder = "out"\n', '[in.b]\nfolder = "in"\n'
LODGES = 'kinds = ["declaration.lodge"]\n'
BROKER = IN + 'declarants = { "*" = "kz/agro" }\n'


def load(folder, text):
    for name in ("secret", "webhook.secret", "routine.secret"):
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
        ("[routine]", "at least one of plan"),
        ("[routine.discharge]", "routine.discharge: is not a known key"),
        ("[routine.start]\nofficer_percent = 5", "secret_file"),
        ("[routine.plan]\nofficer_percent = 5", "repeat its request"),
        ('[routine.plan.yards]\n"kz/agro" = ["KZ/ELEVATOR"]', "@ and a position"),
        ('[routine.plan.trucks]\n"kz/agro" = "KZ/778ABC18"', "routine.plan.trucks.kz/agro"),
        ('[routine.plan.yards]\n"Agro LLP" = "CNBKT"', "routine.plan.yards.Agro LLP"),
        ('[routine.start.yards]\n"kz/agro" = "CNBKT"', "is not a known key"),
        ("[routine.start]\ncarriers = []", "at least one entry"),
        ('[routine.unload]\ngoods = ["wheat"]', "tariff code"),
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
        ('[in.b]\namqp = "amqps://me@mq.example/?verify=verify_peer"', "line 7: in.b.amqp: expected options .*verify"),
        ('[out.a]\namqp = "amqps://me@mq.example/?heartbeat=hunter2"', "got heartbeat"),
        (IN + "mappings = 1", "line 8: in.b.mappings"),
        (IN + 'sheet_fields = "CN"', "line 8: in.b.sheet_fields"),
        (IN + "sheet_fields = { packages = 3 }", "in.b.sheet_fields.packages"),
        (IN + '[in.b.sheet_fields]\nconsignor.name = "Tacheng"', "in.b.sheet_fields.consignor"),
        (IN + 'profiles = "importers"', "in.b.profiles: is not a known key"),
        (OUT + 'profiles = "importers"', "out.a.profiles: is not a known key"),
        (OUT + 'format = "cn-decmessage"\nprofiles = []', "line 9: out.a.profiles"),
    ],
)
def test_a_mistake_is_named(tmp_path, tables, complaint):
    with pytest.raises(ConfigError, match=complaint) as raised:
        load(tmp_path, HEAD + tables)
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize("is_set", [False, True])
def test_the_behaviour_of_release_0_3_0_is_a_choice(tmp_path, is_set):
    hook = '[out.a]\nwebhook = "https://customs.example/"\nsecret_file = "secret"\n'
    queue = '[in.b]\namqp = "amqps://me@mq.example"\npassword_file = "amqp.password"\nqueue = "q"\n'
    hook += "delivered_on_409 = true\ntrust_refusals = true\n" * is_set
    config = load(tmp_path, HEAD + hook + queue + LODGES + "create_queue = true\n" * is_set)
    (output,), (source,) = config.outputs, config.inputs
    assert [output.transport.delivered_on_409, output.trusts_refusals, source.transport.creates_queue] == [is_set] * 3


def test_spreadsheets_and_profiles_are_set_with_paths_relative_to_the_file(tmp_path):
    drafts = OUT + 'format = "cn-decmessage"\nprofiles = "importers"\n'
    sheets = BROKER + 'mappings = "suppliers"\nunique_ids = false\nignore_unknown_references = true\n'
    sheets += "answers_by_first_reference = true\n"
    sheets += '[in.b.sheet_fields]\n"consignor.name" = "塔城"\ndispatch_country = "CN"\n'
    queue = '[in.c]\namqp = "amqps://me@mq.example/?heartbeat=30"\npassword_file = "amqp.password"\nqueue = "q"\n'
    config = load(tmp_path, HEAD + drafts + sheets + queue + LODGES)
    given, plain = config.inputs
    assert config.outputs[0].profiles == tmp_path / "importers"
    assert (given.mappings, given.has_unique_ids) == (tmp_path / "suppliers", False)
    assert (given.ignores_unknown_references, plain.ignores_unknown_references) == (True, False)
    assert (given.answers_by_first_reference, plain.answers_by_first_reference) == (True, False)
    assert given.sheet_fields == {"consignor.name": "塔城", "dispatch_country": "CN"}
    assert (plain.mappings, plain.sheet_fields, plain.has_unique_ids) == (None, {}, True)


@pytest.mark.parametrize(
    ("tables", "events"),
    [
        (BROKER, {"lodge"}),
        (BROKER + "amend = true", {"lodge", "request_amendment"}),
        (BROKER + 'codes = { A = ["declaration.register", "declaration.accept"] }', {"lodge", "register", "accept"}),
        (IN + 'amend = true\ncodes = { R = "declaration.release" }', {"release"}),
        (
            IN + 'codes = { R = "declaration.release_import" }',
            {"release_import", "assign_import", "cancel_import"},
        ),
        (BROKER + 'kinds = ["declaration.release"]', {"release"}),
    ],
)
def test_an_input_signs_only_what_it_is_set_up_for(tmp_path, tables, events):
    (source,) = load(tmp_path, HEAD + tables).inputs
    assert source.kinds == {f"declaration.{event}" for event in events}


def test_an_input_that_is_set_up_for_nothing_is_told_the_line_that_it_needs(tmp_path):
    with pytest.raises(ConfigError, match=r"in\.b\.kinds") as raised:
        load(tmp_path, HEAD + IN + "amend = true\n")
    lodging, imports = re.findall(r"kinds = \[.*?\]", str(raised.value))
    assert load(tmp_path, HEAD + IN + lodging).inputs[0].kinds == {
        "declaration.lodge",
        "declaration.request_amendment",
    }
    assert "declaration.declare_import" in load(tmp_path, HEAD + IN + imports).inputs[0].kinds


def test_a_code_alone_does_not_let_an_input_change_the_registry(tmp_path):
    with pytest.raises(ConfigError, match="that this input may sign"):
        load(tmp_path, HEAD + IN + 'codes = { S = "registry.suspend" }')


def test_the_examples_of_the_manual_make_one_valid_file(tmp_path):
    reference = Path(__file__).parents[3] / "docs" / "reference"
    page = "".join((reference / name).read_text(encoding="utf-8") for name in ("connect.md", "routine-steps.md"))
    config = load(tmp_path, "\n".join(re.findall(r"(?s)```toml\n(.*?)```", page)))
    assert {type(each.transport).__name__ for each in config.outputs} == {"Folder", "Webhook", "Amqp"}
    assert SECRET not in repr(config)
