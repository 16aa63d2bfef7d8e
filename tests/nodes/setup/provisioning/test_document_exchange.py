"""Setting up gateways to copy attachments and to open documents, and what a wrong configuration is told."""

import pytest

from comity._nodes.config import Address, ConfigError, load_gateway_config
from comity._nodes.setup.provisioning.additional_gateway import make_gateway
from comity._nodes.setup.provisioning.rehearsal_network import document_statements, init_network
from tests.nodes.setup.provisioning.node_folders_support import share_storage
from tests.support.commands import assert_refused, run_command

SOURCE = "cn-gacc=https://gateway.example:8443"


def network(tmp_path, **options):
    authorities = [("kz-kgd", "KZ"), ("cn-gacc", "CN")]
    return init_network(
        tmp_path / "net", origin="comity.example/test", authorities=authorities, validators_per_authority=1, **options
    )


def files_in(folder):
    return {path: path.read_bytes() for path in folder.iterdir() if path.is_file()}


def test_by_default_a_gateway_has_no_envelope_key_and_copies_nothing(tmp_path):
    made = network(tmp_path)
    config = load_gateway_config(made.gateways[0].config)
    assert (config.envelope_keys, config.copying, list(document_statements(made))) == ((), None, [])


def test_each_gateway_gets_its_own_authoritys_key_and_copies_from_all_others(tmp_path):
    made = network(tmp_path, documents=True)
    payloads = {subject: payload for _, _, subject, payload in document_statements(made)}
    for gateway in made.gateways:
        config = load_gateway_config(gateway.config)
        assert [key.public for key in config.envelope_keys] == [payloads[f"{gateway.authority}/registrar"]["key"]]
        assert payloads[config.copying.participant] == {"key": config.copying.key.public.cose_key, "roles": ["auditor"]}
        others = {
            (each.authority, f"http://{each.http_address}", None, False, None)
            for each in made.gateways
            if each != gateway
        }
        assert set(config.copying.sources) == others
        for name in ("envelope.key", "copier.key"):
            assert gateway.config.with_name(name).stat().st_mode & 0o077 == 0
    assert payloads["kz-kgd/registrar"]["key"] != payloads["cn-gacc/registrar"]["key"]


def test_an_additional_gateway_opens_and_copies_like_the_first_under_its_own_key(tmp_path):
    made = network(tmp_path, documents=True)
    like, place = load_gateway_config(share_storage(made.gateways[0].config)), Address("127.0.0.1", 7100)
    folder = made.authorities[0].directory
    path = make_gateway(
        tmp_path / "second",
        name="kz-kgd-gateway-2",
        like=like,
        ca_directory=folder,
        http=place,
        grpc=place,
        listen="::1",
    )
    second = load_gateway_config(path)
    assert [key.kid for key in second.envelope_keys] == [key.kid for key in like.envelope_keys]
    assert (second.copying.participant, second.copying.sources) == ("kz-kgd/gateway-2", like.copying.sources)
    assert second.copying.key.public.kid != like.copying.key.public.kid


def test_one_command_makes_an_existing_gateway_copy(tmp_path):
    path = network(tmp_path).gateways[0].config
    done = run_command("attachment", "copy-from", SOURCE, "--config", path)
    copying = load_gateway_config(path).copying
    assert copying.sources == (("cn-gacc", "https://gateway.example:8443", None, False, None),)
    assert (done.exit_code, copying.key.public.kid.hex() in done.output) == (0, True)
    before = files_in(path.parent)
    again = run_command("attachment", "copy-from", SOURCE, "--config", path)
    assert (again.exit_code, "copies already" in again.output, files_in(path.parent)) == (2, True, before)


def test_that_command_takes_the_other_authoritys_ca(tmp_path):
    made = network(tmp_path)
    path, ca = made.gateways[0].config, made.directory / "authorities/cn-gacc/ca.pem"

    run_command("attachment", "copy-from", SOURCE, "--config", path, "--ca", ca, status=0)

    assert load_gateway_config(path).copying.sources[0].authority_ca.read_bytes() == ca.read_bytes()


def test_one_ca_is_not_trusted_for_two_authorities(tmp_path):
    made = network(tmp_path)
    path, ca = made.gateways[0].config, made.directory / "authorities/cn-gacc/ca.pem"
    before = files_in(path.parent)

    done = run_command("attachment", "copy-from", SOURCE, "uz-sct=https://other.example", "--config", path, "--ca", ca)

    assert_refused(done, "one authority only", status=2)
    assert files_in(path.parent) == before


@pytest.mark.parametrize("source", ["https://gateway.example", "cn-gacc=gateway.example", "cn-gacc=https://a:b@c"])
def test_a_wrong_source_changes_nothing(tmp_path, source):
    path = network(tmp_path).gateways[0].config
    before = files_in(path.parent)
    done = run_command("attachment", "copy-from", source, "--config", path)
    assert (done.exit_code, "expected AUTHORITY=URL" in done.output, files_in(path.parent)) == (2, True, before)


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('["envelope.key"]', '["copier.key"]', r"line \d+: attachments.envelope_keys: .*expected an X25519 key"),
        ('["envelope.key"]', '["lost.key"]', r"attachments.envelope_keys: .*lost.key: cannot be read"),
        ('key = "copier.key"', 'key = "envelope.key"', r"attachments.copy.key: "),
        ('url = "http://', 'url = "', r"attachments.copy.sources\[0\].url: expected the address"),
        ('key = "copier.key"', 'key = "copier.key"\nrate_bytes_per_s = 0', r"attachments.copy.rate_bytes_per_s"),
    ],
)
def test_a_wrong_setting_is_named(tmp_path, old, new, message):
    path = network(tmp_path, documents=True).gateways[0].config
    path.write_text(path.read_text().replace(old, new))
    with pytest.raises(ConfigError, match=message):
        load_gateway_config(path)
