"""An additional gateway of a running network, created with `comity gateway init`."""

from dataclasses import replace
from pathlib import Path

import pytest

from comity._nodes.config import load_gateway_config
from comity._nodes.exit_status import EXIT_OK, EXIT_USAGE
from comity._nodes.validator.transport.certificates import PeerDirectory
from tests.nodes.setup.provisioning.node_folders_support import share_storage
from tests.support.commands import run_command
from tests.support.manual.operator_guides import Operator


@pytest.fixture
def border(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    assert run_command("network", "init", "border", "--validators", "1").exit_code == EXIT_OK
    return tmp_path / "border"


def test_the_command_creates_a_gateway_that_validators_accept(border: Path) -> None:
    share_storage(border / "gateways/kz-kgd-gateway-1/gateway.toml")
    operator = Operator(border.parent, [])
    line = (
        "comity gateway init border/gateways/kz-kgd-gateway-2 --name kz-kgd-gateway-2 "
        "--like border/gateways/kz-kgd-gateway-1/gateway.toml --ca border/authorities/kz-kgd"
    )
    made = operator.run(line)
    assert 'add "kz-kgd-gateway-2" to `gateways` in validator.toml of kz-kgd-1' in made
    first, second = (load_gateway_config(border / f"gateways/kz-kgd-gateway-{each}/gateway.toml") for each in (1, 2))
    assert (second.name, second.authority, second.origin) == ("kz-kgd-gateway-2", first.authority, first.origin)
    assert second.validators == first.validators
    assert {second.http_port, second.grpc_port}.isdisjoint({first.http_port, first.grpc_port})
    ca = (border / "authorities/kz-kgd/ca.pem").read_bytes()
    directory = PeerDirectory({second.name: "kz-kgd"}, {"kz-kgd": ca})
    assert second.tls is not None
    assert directory.identify_certificate(second.tls.certificate.read_bytes()) == second.name
    # Once more, nothing is written over it.
    assert operator.attempt(line).exit_code == EXIT_USAGE


def test_it_gets_the_limits_and_reference_tables_of_the_existing_gateway(border: Path) -> None:
    like = share_storage(border / "gateways/kz-kgd-gateway-1/gateway.toml")
    for folder in ("old", "new"):
        (border / folder).mkdir()
        (border / folder / "KZ.csv").write_text(folder)
    (border / "hs.csv").write_text("code")
    begin, rest = like.read_text().split("[attachments]\n")
    like.write_text(
        f'console = false\ncors_origins = ["https://a.example"]\n{begin}'
        "[limits]\nin_flight_max_statements = 100\npage_items = 50\n"
        f'[reference]\nunlocode = ["{border}/old/KZ.csv", "../../new/KZ.csv"]\nhs = "../../hs.csv"\n'
        'unlisted = "report"\n'
        f"[attachments]\ntelemetry_days = 30\n{rest}"
    )
    options = ("--name", "g2", "--like", like, "--ca", border / "authorities/kz-kgd")
    made = run_command("gateway", "init", border / "elsewhere/g2", *options)
    assert made.exit_code == EXIT_OK, made.output
    first, second = (load_gateway_config(each) for each in (like, border / "elsewhere/g2/gateway.toml"))
    assert (second.console, second.cors_origins, second.limits) == (False, ("https://a.example",), first.limits)
    assert (second.limits.in_flight_max_statements, second.limits.page_items) == (100, 50)
    assert second.attachments is not None
    assert (second.attachments.telemetry_days, second.attachments.directory.parent.name) == (30, "g2")
    assert second.reference is not None
    assert second.reference.hs is not None
    assert [each.read_text() for each in (*second.reference.unlocode, second.reference.hs)] == ["old", "new", "code"]
    assert all(each.is_relative_to(border / "elsewhere/g2") for each in second.reference.unlocode)
    assert not second.reference.refuse


def test_a_ca_that_its_validators_do_not_trust_is_refused(border: Path) -> None:
    like = border / "gateways/kz-kgd-gateway-1/gateway.toml"
    options = ("--name", "g2", "--like", like, "--ca", border / "authorities/cn-gacc")
    refused = run_command("gateway", "init", border / "g2", *options)
    assert (refused.exit_code, "is not the CA of kz-kgd" in refused.output) == (EXIT_USAGE, True)
    assert not (border / "g2").exists()


@pytest.mark.parametrize(
    ("database", "bucket"),
    [
        ('"postgresql://u@db.example/d?sslmode=verify-full"', '"https://s3.example"'),
        ('"postgresql://u@db.example/d"\nplaintext = true', '"http://s3.example"\nplaintext = true'),
    ],
)
def test_it_gets_the_shared_storage_with_secrets_that_only_its_user_can_read(border, database, bucket):
    like, made = border / "gateways/kz-kgd-gateway-1/gateway.toml", border / "g2/gateway.toml"
    like.with_name("secret").write_text("p&ss=w?rd 100%\n")
    like.write_text(
        f'{like.read_text()}[attachments.database]\naddress = {database}\nschema = "kz"\npassword_file = "secret"\n'
        f'ca_certificate = "ca.pem"\n[attachments.bucket]\nendpoint = {bucket}\nname = "files"\nprefix = "kz"\n'
        'region = "kz-1"\naccess_key = "a"\nsecret_key_file = "secret"\nca_certificate = "ca.pem"\n'
    )
    options = ("--name", "g2", "--like", like, "--ca", border / "authorities/kz-kgd")
    assert run_command("gateway", "init", made.parent, *options).exit_code == EXIT_OK
    first, second = (load_gateway_config(each).attachments.shared for each in (like, made))
    assert second.database.partition("sslrootcert")[0] == first.database.partition("sslrootcert")[0]
    assert second.database.endswith("g2%2Fdatabase-ca.pem")
    assert second.bucket == replace(first.bucket, ca_certificate=made.with_name("bucket-ca.pem"))
    assert (second.schema, second.owner) == (first.schema, first.owner)
    secret = {
        path.name: path.stat().st_mode & 0o777 for path in made.parent.glob("*.*") if b"p&ss" in path.read_bytes()
    }
    assert secret == {"database-password.key": 0o600, "bucket-secret.key": 0o600}
