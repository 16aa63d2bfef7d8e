"""A validator with keys in a hardware token cosigns with them, and waits and reports while the token is offline."""

import json
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

import pytest

from comity._contracts.proofs.crossing_pass import verify_pass
from comity._ledger.algorithms import EDDSA
from comity._ledger.keys.loader import private_key
from comity._ledger.keys.token_uri import MODULE_VARIABLE
from comity._ledger.tlog.note import NoteSigner
from comity._nodes.config import ConfigError, load_validator_config
from comity._nodes.validator.membership.identity import load_identity
from tests.nodes.attesters import Network as Attesters
from tests.support.commands import run_command
from tests.support.contracts.corridor import MRN
from tests.support.harnesses.validator_processes import (
    Signer,
    ValidatorClient,
    ValidatorProcesses,
    accepted,
    all_final,
    make_network,
    until,
    wait_ready,
)
from tests.support.tokens import PIN, SoftToken, forget_tokens, soft_token
from tests.support.waiting import PATIENCE_S

__all__ = ["soft_token"]

NAME = "kz-kgd-1"


def must(*arguments: str | Path) -> str:
    result = run_command(*arguments)
    assert result.exit_code == 0, (arguments, result.output)
    return result.stdout


def take(file: Path, key: str, number: int = 1) -> None:
    subprocess.run(
        ["softhsm2-util", "--import", file, "--token", "kz", "--label", key, "--id", f"0{number}", "--pin", PIN],
        check=True,
        capture_output=True,
    )


def into_token(token: SoftToken, config: Path) -> None:
    """Take a validator's two keys from its folder into the token."""
    text = config.read_text()
    for number, key in enumerate(("cosigner", "log"), 1):
        file = config.with_name(f"{key}.key")
        take(file, key, number)
        file.unlink()
        assert f'{key} = "{key}.key"' in text
        text = text.replace(f'{key} = "{key}.key"', f'{key} = "{token.uri(key)}"')
    config.write_text(text)


def readiness(processes: ValidatorProcesses) -> str:
    address = processes.validator(NAME).http_address
    try:
        with urllib.request.urlopen(f"http://{address}/readyz", timeout=PATIENCE_S) as answer:
            return f"{answer.status} {answer.read().decode()}"
    except urllib.error.HTTPError as error:
        return f"{error.code} {error.read().decode()}"
    except OSError:
        return ""


@pytest.mark.processes
async def test_finality_stops_while_the_token_is_offline_and_then_resumes(
    soft_token: SoftToken, tmp_path: Path
) -> None:
    processes = make_network(tmp_path / "net", validators_per_authority=1)
    network = processes.network
    into_token(soft_token, processes.validator(NAME).config)
    signer = Signer(network, "cn-gacc")

    async def says(what: str) -> None:
        async def said() -> bool:
            return what in readiness(processes)

        await until(said, what=what)

    try:
        processes.start()
        await wait_ready(network, [NAME, "cn-gacc-1"])
        async with ValidatorClient(network, "cn-gacc-1") as client:
            await all_final(network, NAME, [await accepted(client, signer.enrol())])
            soft_token.take_away()
            waiting = await accepted(client, signer.enrol())
            await says("cosigns nothing until its key is back")
            assert not (await client.statement(waiting)).final
            soft_token.put_back()
            await all_final(network, NAME, [waiting])
            # One that is started without its token waits for it, and takes part by itself then.
            processes.stop(NAME)
            soft_token.take_away()
            processes.start(NAME)
            await says("503 has not started")
            soft_token.put_back()
            await wait_ready(network, [NAME])
            await all_final(network, NAME, [await accepted(client, signer.enrol())])
        assert processes.stop(NAME) == {NAME: 0}
    finally:
        for name in list(processes.running):
            processes.kill(name)
    log = processes.log(NAME).read_text()
    assert "key_unavailable" in log
    assert PIN not in log


async def test_receipts_and_passes_are_signed_in_the_token(soft_token: SoftToken, tmp_path: Path) -> None:
    network = Attesters()
    final = network.append(network.world.enrol())
    network.finalise(final)
    (tmp_path / "k").write_bytes(network.world.cosigners[NAME].to_pem())
    take(tmp_path / "k", "cosigner")
    attesting = network.nodes[NAME].attesting
    attesting._key = NoteSigner.of(private_key(soft_token.uri("cosigner")))
    assert [each.signer for each in await attesting.receipts(1, final, "kz-kgd")] == [NAME]
    made = await attesting.crossing_pass(MRN)
    assert NAME in verify_pass(made, network.policy, made.facts.as_of_s)
    soft_token.take_away()
    made = await attesting.crossing_pass(MRN)
    assert "kz-kgd-2" in verify_pass(made, network.policy, made.facts.as_of_s)


def test_a_network_can_be_founded_without_a_signing_key_in_any_file(
    soft_token: SoftToken, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    terms, token = tmp_path / "terms", ("--token", soft_token.uri())
    must("network", "terms", terms, "--origin", "comity.example/test")
    for name, country, port, more in (("kz-kgd", "KZ", 21_000, token), ("cn-gacc", "CN", 22_000, ())):
        address = ("--validator", f"127.0.0.1:{port}", "--gateway", f"127.0.0.1:{port + 10}")
        must("network", "part", tmp_path / name, "--authority", f"{name}:{country}", *address, *more)
    parts = {name: tmp_path / name / f"{name}.part" for name in ("kz-kgd", "cn-gacc")}
    shown = json.loads(must("network", "agree", tmp_path / "cn-gacc", terms, parts["kz-kgd"], "--json"))
    heard = ("--fingerprint", shown["read_out"])
    must("network", "agree", tmp_path / "kz-kgd", terms, parts["cn-gacc"], *heard)
    kz = tmp_path / "kz-kgd"
    private = [*(kz / "authorities" / "kz-kgd").glob("*.key"), *(kz / "validators" / NAME).glob("*.key")]
    in_files = {file.name for file in private if b"PRIVATE KEY" in file.read_bytes()}
    assert in_files == {"ca.key", "certificate.key"}
    config = kz / "validators" / NAME / "validator.toml"
    identity = load_identity(load_validator_config(config))
    assert identity.signs_with_hardware
    assert b"kz-kgd-1-cosigner" in (config.parent / "cosigner.key").read_bytes()
    # As a service of systemd starts it: nobody there has named the token's library.
    with monkeypatch.context() as as_a_service:
        as_a_service.delenv(MODULE_VARIABLE)
        forget_tokens()
        assert load_identity(load_validator_config(config)).signs_with_hardware
    # One that joins later, too: the authority's log key is where it was.
    joined = ("--like", config, "--ca", kz / "authorities" / "kz-kgd", *token)
    must("validator", "init", tmp_path / "new", "--name", "kz-kgd-2", *joined)
    keys = [(tmp_path / "new" / f"{name}.key").read_text() for name in ("cosigner", "log")]
    assert [private_key(each.strip()).public.alg for each in keys] == [EDDSA, EDDSA]
    assert load_identity(load_validator_config(tmp_path / "new" / "validator.toml")).signs_with_hardware


def test_a_wrong_pin_aborts_startup_because_a_retry_could_lock_the_token(soft_token: SoftToken, tmp_path: Path) -> None:
    config = make_network(tmp_path / "net").validator(NAME).config
    into_token(soft_token, config)
    assert load_identity(load_validator_config(config)).cosigner_key is not None
    forget_tokens()
    soft_token.pin_file.write_text("0000")
    with pytest.raises(ConfigError, match="refused the PIN"):
        load_identity(load_validator_config(config))


@pytest.mark.parametrize("key", ["ml_dsa", "sm2", "gost", "certificate_key"])
def test_a_key_that_can_only_be_a_file_is_not_looked_for_in_a_token(tmp_path: Path, key: str) -> None:
    config = make_network(tmp_path / "net").validator(NAME).config
    lines = [line for line in config.read_text().splitlines() if not line.startswith(f"{key} = ")]
    lines.insert(lines.index("[keys]") + 1, f'{key} = "pkcs11:token=kz;object=further"')
    config.write_text("\n".join(lines))
    with pytest.raises(
        ConfigError, match=rf"line \d+: keys.{key}: expected a file: this key cannot be stored in a hardware token"
    ):
        load_validator_config(config)


def test_a_uri_that_cannot_be_used_names_its_line(tmp_path: Path) -> None:
    config = make_network(tmp_path / "net").validator(NAME).config
    config.write_text(config.read_text().replace('log = "log.key"', 'log = "pkcs11:label=log"'))
    with pytest.raises(ConfigError, match=r"line \d+: keys.log: .* got label"):
        load_validator_config(config)
