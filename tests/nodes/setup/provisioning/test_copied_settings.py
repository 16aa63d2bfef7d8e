"""`comity gateway init --like` copies every key of `gateway.toml`, except those that belong to one machine."""

import shutil
import tomllib
from dataclasses import asdict, replace
from pathlib import Path

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.gateway.config import AttachmentLimits, RequestLimits
from comity._nodes.config import Address, Tuning, load_gateway_config
from comity._nodes.config.declared import settings_of
from comity._nodes.exit_status import EXIT_OK
from comity._nodes.setup.provisioning.additional_gateway import make_gateway
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import make_network
from tests.support.nodes.keys import known_keys


def other_numbers(kind):
    """Return a line for each number that `kind` declares, with a value that is not its default."""
    return "\n".join(f"{each.key} = {each.default + 1}" for each in settings_of(kind) if each.kind is int)


# No value is its key's default, so a key that is not copied cannot go unnoticed.
EVERY_KEY = f"""
name = "kz-kgd-gateway-1"
authority = "kz-kgd"
origin = "comity.example/test"
log_level = "debug"
unbound_tokens = false
certificate_evidence = true
console = false
plaintext = true
code_tables = "../tables"
policy = "network.policy"
trusted_proxies = []
other_ledgers = ["network.policy", "../network.policy"]
cors_origins = ["https://portal.example"]
validators = [{{ name = "kz-kgd-1", address = "[::1]:7001" }}]
listen = {{ http = "127.0.0.1:1", grpc = "127.0.0.1:2", metrics = "127.0.0.1:3" }}
keys = {{ certificate = "certificate.pem", certificate_key = "certificate.key", ca_certificate = "ca.pem" }}
public_tls = {{ certificate = "public.pem", certificate_key = "public.key" }}
reference = {{ unlocode = ["../places.csv"], hs = "../goods.csv", unlisted = "report" }}
tracing = {{ endpoint = "http://127.0.0.1:4318/v1/traces", one_in = 7 }}
watched = [{{ name = "exit", metrics = "127.0.0.1:9470" }}]
baselines = [{{ post = "CNBKT", median_min = 9, source = "a" }}, {{ post = "KZBAH", median_min = 1, source = "b" }}]
[country_names]
en.HK = "Hong Kong, China"
ru.HK = "Гонконг"
kk.HK = "Гонконг"
zh.HK = "中国香港"
[map]
tiles = "https://tiles.example/{{z}}/{{x}}/{{y}}.png"
attribution = "© \\"Maps\\" \\\\ \\u007f 🌍"
places = [{{ code = "KZBAH", latitude = 46.660001, longitude = -0.000007 }}]
[limits]
{other_numbers(RequestLimits)}
[attachments]
directory = "files"
envelope_keys = ["../envelope.key"]
{other_numbers(AttachmentLimits)}
[attachments.database]
address = "postgresql://comity@db.example/comity"
password_file = "../password"
schema = "kz"
ca_certificate = "../database.pem"
plaintext = true
[attachments.bucket]
addressing = "virtual"
proxy = "http://proxy.example:3128"
endpoint = "http://s3.example"
name = "files"
prefix = "kz/"
region = "kz-1"
access_key = "gateways"
secret_key_file = "../secret"
ca_certificate = "../bucket.pem"
plaintext = true
[attachments.copy]
participant = "kz-kgd/gateway-1"
key = "../../authorities/kz-kgd/system.key"
rate_bytes_per_s = 2048
[[attachments.copy.sources]]
authority = "cn-gacc"
url = "https://gateway.example"
ca_certificate = "../source.pem"
authority_ca = "ca.pem"
push = true
"""
OF_ONE_MACHINE = {
    "certificate_evidence",
    *("name", "listen.http", "listen.grpc", "listen.metrics", "keys.certificate", "keys.certificate_key"),
    *("public_tls.certificate", "public_tls.certificate_key"),
    *("attachments.directory", "attachments.copy.participant", "attachments.copy.key"),
}


@pytest.fixture
def like(tmp_path):
    authorities = [("kz-kgd", "KZ"), ("cn-gacc", "CN")]
    path = init_network(tmp_path / "net", origin="comity.example/test", authorities=authorities).gateways[0].config
    outside = path.parent.parent
    for name in ("places.csv", "goods.csv", "password", "secret", "database.pem", "bucket.pem", "source.pem"):
        (outside / name).write_text(f"the content of {name}\n")
    (outside / "network.policy").write_text(path.with_name("network.policy").read_text() + "# another ledger\n")
    (outside / "envelope.key").write_bytes(EnvelopePrivateKey.generate().to_pem())
    (outside / "tables").mkdir()
    (outside / "tables/eaeu-units.csv").write_text("code,standard\n166,KGM\n")
    path.write_text(EVERY_KEY, encoding="utf-8")
    return path


def values_by_key(path):
    """Return the values of each `table.key`. A path is replaced by the content of its file or folder."""
    found = {}

    def visit(key, value):
        found.setdefault(key, [])
        if isinstance(value, dict):
            for inner, each in value.items():
                visit(f"{key}.{inner}" if key else inner, each)
        elif isinstance(value, list):
            for each in value:
                visit(key, each)
        elif (file := path.parent / str(value)).is_dir():
            found[key].append({each.name: each.read_bytes() for each in file.iterdir()})
        else:
            found[key].append(file.read_bytes() if file.is_file() else value)

    visit("", tomllib.loads(path.read_text(encoding="utf-8")))
    return found


def test_the_sample_has_every_key_that_a_gateway_knows(like):
    assert known_keys(load_gateway_config, like) - values_by_key(like).keys() == set()


def test_every_key_is_copied_with_its_files_into_a_folder_that_can_be_moved(like, tmp_path):
    options = ("--name", "g2", "--like", like, "--ca", tmp_path / "net/authorities/kz-kgd")
    made = run_command("gateway", "init", tmp_path / "made", *options)
    assert made.exit_code == EXIT_OK, made.output
    expected = values_by_key(like)
    shutil.rmtree(tmp_path / "net")
    path = Path(shutil.move(tmp_path / "made", tmp_path / "moved")) / "gateway.toml"
    copied = values_by_key(path)
    assert {key for key in expected.keys() | copied.keys() if expected.get(key) != copied.get(key)} == OF_ONE_MACHINE
    config = load_gateway_config(path)
    assert (config.public_tls.certificate, config.metrics_port) == (config.tls.certificate, None)
    assert all(words in made.output for words in ("[public_tls]", "listen.metrics", "https://"))


def test_a_configuration_that_a_program_has_changed_is_copied_as_changed(like, tmp_path):
    (tmp_path / "empty").mkdir()
    first, place = load_gateway_config(like), Address("127.0.0.1", 7100)
    changed = replace(
        first, log_level="error", code_tables=tmp_path / "empty", copying=replace(first.copying, sources=())
    )
    ca = tmp_path / "net/authorities/kz-kgd"
    path = make_gateway(tmp_path / "g2", name="g2", like=changed, ca_directory=ca, http=place, grpc=place, listen="::1")
    second = load_gateway_config(path)
    assert (second.log_level, second.code_tables, second.copying.sources) == ("error", path.with_name("codes"), ())


@pytest.mark.parametrize("further", ["", 'policy = "network.policy"\ninterval_s = 7'])
def test_a_new_validator_differs_only_in_its_name_addresses_and_files(tmp_path, further):
    network = make_network(tmp_path / "n").network
    like = network.validators[0].config
    tuning = "\n".join(f"{name} = {value + 1}" for name, value in asdict(Tuning()).items())
    tables = f'[tuning]\n{tuning}\n[further]\n{further}\n[line]\ndial = false\nleader = "cn-gacc"\n'
    tables += '[tracing]\nendpoint = "http://127.0.0.1:1/"\none_in = 3\n'
    like.write_text(f'log_level = "debug"\nestimate_ends_up_to = 2\n{like.read_text()}{tables}')
    ca = network.authorities[0].directory
    assert (
        run_command("validator", "init", tmp_path / "v", "--name", "kz-kgd-9", "--like", like, "--ca", ca).exit_code
        == 0
    )
    old, new = (tomllib.loads(each.read_text()) for each in (like, tmp_path / "v/validator.toml"))
    if further:
        copy, original = tmp_path / "v" / new["further"].pop("policy"), like.with_name(old["further"].pop("policy"))
        assert copy.read_bytes() == original.read_bytes()
    assert {key for key in old | new if old.get(key) != new.get(key)} == {"name", "listen", "peers", "membership"}
