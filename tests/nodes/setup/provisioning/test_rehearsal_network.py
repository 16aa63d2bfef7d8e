"""`comity network init`: what it creates, and that a validator refuses files that are not its own."""

import datetime
import socket
import stat
from itertools import islice
from pathlib import Path
from typing import Any

import pytest

from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._ledger.tlog.note import NoteSigner
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.config import ConfigError, load_gateway_config, load_validator_config
from comity._nodes.setup.provisioning.new_validator import ValidatorAddresses, make_new_validator
from comity._nodes.setup.provisioning.rehearsal_network import Network, free_ports, init_network, load_network
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.membership.member_policy import policy_of_members
from comity._nodes.validator.transport import certificates

AUTHORITIES = [("kz-kgd", "KZ"), ("cn-gacc", "CN")]


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Network:
    directory = tmp_path_factory.mktemp("network") / "net"
    return init_network(directory, origin="comity.example/test", authorities=AUTHORITIES, base_port=21_000)


def test_every_validator_can_load_its_identity(network: Network) -> None:
    networks = set()
    for validator in network.validators:
        config = load_validator_config(validator.config)
        assert config.name == validator.name
        networks.add(load_identity(config).network)
    assert len(networks) == 1


def test_every_gateway_knows_the_validators_of_its_authority_only(network: Network) -> None:
    for gateway in network.gateways:
        config = load_gateway_config(gateway.config)
        own = {validator.name for validator in network.validators if validator.authority == gateway.authority}
        assert {endpoint.name for endpoint in config.validators} == own


def test_the_genesis_record_is_the_same_bytes_everywhere(network: Network) -> None:
    copies = {network.genesis.read_bytes()}
    copies |= {(validator.config.parent / "genesis.cbor").read_bytes() for validator in network.validators}
    assert len(copies) == 1
    assert Genesis.decode(copies.pop()).origin == "comity.example/test"


def test_each_policy_needs_both_sides_and_trusts_its_own_log_key(network: Network) -> None:
    genesis = Genesis.decode(network.genesis.read_bytes())
    for authority, entry in zip(network.authorities, genesis.authorities, strict=True):
        policy = parse_policy(authority.policy.read_bytes())
        assert [log.key.public_key for log in policy.logs] == [entry.log_key]
        assert not policy.quorum_met_by(["kz-kgd-1", "kz-kgd-2"])
        assert not policy.quorum_met_by(["cn-gacc-1", "cn-gacc-2"])
        assert not policy.quorum_met_by(["kz-kgd-1", "kz-kgd-2", "cn-gacc-1"])
        assert policy.quorum_met_by(["kz-kgd-2", "kz-kgd-3", "cn-gacc-1", "cn-gacc-3"])


def test_private_keys_are_for_their_owner_only(network: Network) -> None:
    keys = list(network.directory.rglob("*.key"))
    assert len(keys) == 2 * 5 + 6 * 3 + 2
    for key in keys:
        assert stat.S_IMODE(key.stat().st_mode) == 0o600, key


def test_no_private_key_of_one_authority_is_in_a_folder_of_the_other(network: Network) -> None:
    secret: dict[bytes, str] = {}
    for authority in network.authorities:
        for key in authority.directory.glob("*.key"):
            secret[key.read_bytes()] = authority.name
    places = [(each.config.parent, each.authority) for each in network.validators]
    places += [(each.config.parent, each.authority) for each in network.gateways]
    for directory, authority_name in places:
        for file in directory.rglob("*.key"):
            assert secret.get(file.read_bytes(), authority_name) == authority_name


def test_an_existing_network_is_never_overwritten(network: Network) -> None:
    before = network.genesis.read_bytes()
    with pytest.raises(ConfigError, match="never overwritten"):
        init_network(network.directory, origin="comity.example/test", authorities=AUTHORITIES)
    assert network.genesis.read_bytes() == before


def test_a_network_can_be_read_again(network: Network) -> None:
    assert load_network(network.directory) == network


def test_ports_do_not_repeat(tmp_path: Path) -> None:
    for base_port in (22_000, None):
        made = init_network(
            tmp_path / str(base_port), origin="comity.example/ports", authorities=AUTHORITIES, base_port=base_port
        )
        ports = [
            address.port
            for validator in made.validators
            for address in (validator.peer_address, validator.service_address, validator.http_address)
        ]
        ports += [address.port for gateway in made.gateways for address in (gateway.http_address, gateway.grpc_address)]
        assert len(set(ports)) == len(ports) == 22


@pytest.mark.parametrize("validators", [2, 3, 5])
def test_further_validators_do_not_move_the_gateways_ports(tmp_path: Path, validators: int) -> None:
    made = init_network(
        tmp_path, origin="a.example/b", authorities=AUTHORITIES, base_port=7000, validators_per_authority=validators
    )

    assert [each.http_address.port for each in made.gateways] == [7006, 7014]


def test_a_network_requires_bound_statements_and_tokens_and_named_decisions(network: Network) -> None:
    parameters = Genesis.decode(network.genesis.read_bytes()).parameters

    assert parameters == {"bound_roles": "all", "named_decisions": 1}
    assert not any(load_gateway_config(each.config).unbound_tokens for each in network.gateways)


def test_nodes_can_be_called_by_their_own_names(tmp_path: Path) -> None:
    made = init_network(
        tmp_path / "n", origin="comity.example/names", authorities=AUTHORITIES, host="{name}", base_port=7000
    )
    config = load_validator_config(made.validators[0].config)
    assert config.peer_address.host == "0.0.0.0"
    assert {peer.address.host for peer in config.peers} == {
        "kz-kgd-2",
        "kz-kgd-3",
        "cn-gacc-1",
        "cn-gacc-2",
        "cn-gacc-3",
    }


@pytest.mark.parametrize(
    ("changes", "match"),
    [
        ({"authorities": [("kz-kgd", "KZ")]}, "at least two"),
        ({"authorities": [("kz-kgd", "KZ"), ("kz-kgd", "CN")]}, "twice"),
        ({"authorities": [("kz-kgd", "KZ"), ("cn-gacc", "KZ")]}, "twice"),
        ({"authorities": [("kz/kgd", "KZ"), ("cn-gacc", "CN")]}, "lower-case"),
        ({"authorities": [("kz-kgd", "kz"), ("cn-gacc", "CN")]}, "capital"),
        ({"origin": "has space"}, "origin"),
        ({"origin": "plus+sign"}, "origin"),
        ({"validators_per_authority": 0}, "validators_per_authority"),
        ({"parameters": {"bound_roles": "truck"}}, "bound_roles: every new network has all, got truck"),
        ({"parameters": {"named_decisions": 0}}, "named_decisions: every new network has 1, got 0"),
        ({"base_port": 65_530}, "not enough ports"),
    ],
)
def test_invalid_network_settings_are_refused(tmp_path: Path, changes: dict[str, object], match: str) -> None:
    options = {"origin": "comity.example/bad", "authorities": AUTHORITIES, "base_port": 23_000} | changes
    with pytest.raises(ConfigError, match=match):
        init_network(tmp_path / "net", **options)  # type: ignore[arg-type]
    assert not (tmp_path / "net").exists()


# --- identity: files that are not what the genesis record says -------------------------------------------------------


@pytest.fixture
def fresh(tmp_path: Path) -> Network:
    return init_network(tmp_path / "net", origin="comity.example/test", authorities=AUTHORITIES, base_port=24_000)


def copy(source: Path, target: Path) -> None:
    target.write_bytes(source.read_bytes())


def test_another_validators_cosigner_key_is_refused(fresh: Network) -> None:
    one, other = fresh.validators[0].config.parent, fresh.validators[1].config.parent
    copy(other / "cosigner.key", one / "cosigner.key")
    with pytest.raises(ConfigError, match=r"cosigner\.key"):
        load_identity(load_validator_config(fresh.validators[0].config))


def test_another_authoritys_log_key_is_refused(fresh: Network) -> None:
    copy(fresh.validators[-1].config.parent / "log.key", fresh.validators[0].config.parent / "log.key")
    with pytest.raises(ConfigError, match=r"log\.key"):
        load_identity(load_validator_config(fresh.validators[0].config))


def test_a_ca_that_the_genesis_record_does_not_name_is_refused(fresh: Network) -> None:
    directory = fresh.validators[0].config.parent / "ca"
    copy(directory / "kz-kgd.pem", directory / "cn-gacc.pem")
    with pytest.raises(ConfigError, match="is not the CA of cn-gacc"):
        load_identity(load_validator_config(fresh.validators[0].config))


def test_a_policy_that_one_side_alone_satisfies_is_refused(fresh: Network) -> None:
    path = fresh.validators[0].config.parent / "network.policy"
    path.write_text(path.read_text().replace("quorum both", "quorum kz"))
    with pytest.raises(ConfigError, match="met without cn-gacc"):
        load_identity(load_validator_config(fresh.validators[0].config))


def test_a_peer_that_the_genesis_record_does_not_name_is_refused(fresh: Network) -> None:
    path = fresh.validators[0].config
    path.write_text(path.read_text().replace('"cn-gacc-2"', '"cn-gacc-4"'))
    with pytest.raises(ConfigError, match="peers"):
        load_identity(load_validator_config(path))


# --- identity: keys that have taken the place of those of the genesis record -----------------------------------------


def new_ca() -> tuple[bytes, str]:
    """A certificate, and its hash."""
    ca = certificates.create_authority("cn-gacc", "CN", datetime.datetime.now(datetime.UTC))
    return ca.certificate_pem, certificates.certificate_sha256(ca.certificate_pem).hex()


def name_ca(config: Path, digest: str) -> None:
    """Say in the configuration which CA of the other side is in force."""
    before = 'ca_certificate = "ca/cn-gacc.pem"\n'
    config.write_text(config.read_text().replace(before, f'{before}ca_sha256 = "{digest}"\n'))


def test_a_file_may_hold_a_ca_beside_that_of_the_genesis_record(fresh: Network) -> None:
    config = fresh.validators[0].config
    pem, digest = new_ca()
    with (config.parent / "ca" / "cn-gacc.pem").open("ab") as file:
        file.write(pem)
    assert bytes.fromhex(digest) in load_identity(load_validator_config(config)).cas["cn-gacc"]
    with (config.parent / "ca" / "cn-gacc.pem").open("ab") as file:
        file.write(b"".join(new_ca()[0] for _ in range(certificates.MAX_CAS)))
    with pytest.raises(ConfigError, match="too many certificates"):
        load_identity(load_validator_config(config))


def test_another_ca_alone_is_accepted_only_if_the_configuration_names_it(fresh: Network) -> None:
    config = fresh.validators[0].config
    pem, digest = new_ca()
    (config.parent / "ca" / "cn-gacc.pem").write_bytes(pem)
    with pytest.raises(ConfigError, match="set it as ca_sha256"):
        load_identity(load_validator_config(config))
    before = config.read_text()
    name_ca(config, new_ca()[1])
    with pytest.raises(ConfigError, match="is not the CA of cn-gacc"):
        load_identity(load_validator_config(config))
    config.write_text(before)
    name_ca(config, digest)
    assert list(load_identity(load_validator_config(config)).cas["cn-gacc"]) == [bytes.fromhex(digest)]
    config.write_text(before)
    name_ca(config, digest.upper())
    with pytest.raises(ConfigError, match="expected a SHA-256"):
        load_validator_config(config)


def test_only_a_log_key_that_the_policy_file_names_is_accepted(fresh: Network) -> None:
    config = fresh.validators[0].config
    key = NoteSigner.generate()
    (config.parent / "log.key").write_bytes(key.to_pem())
    with pytest.raises(ConfigError, match="use an updated trust file"):
        load_identity(load_validator_config(config))
    genesis = Genesis.decode(fresh.genesis.read_bytes())
    voters = MembershipRegister.of_genesis(genesis).of(Role.VOTER)
    (config.parent / "network.policy").write_text(policy_of_members(genesis, "kz-kgd", voters, key.public_key))
    assert [each.public_key for each in load_identity(load_validator_config(config)).log_keys] == [key.public_key]


def test_the_next_log_key_must_be_new_and_not_the_other_sides(fresh: Network) -> None:
    config = fresh.validators[0].config
    home = config.parent
    config.write_text(config.read_text().replace('log = "log.key"\n', 'log = "log.key"\nlog_next = "next.key"\n'))
    copy(home / "log.key", home / "next.key")
    with pytest.raises(ConfigError, match="is the same key"):
        load_identity(load_validator_config(config))
    copy(fresh.validators[-1].config.parent / "log.key", home / "next.key")
    with pytest.raises(ConfigError, match="is the log key of another authority"):
        load_identity(load_validator_config(config))
    (home / "next.key").write_bytes(NoteSigner.generate().to_pem())
    assert len(load_identity(load_validator_config(config)).log_keys) == 2
    config.write_text(config.read_text().replace('log = "log.key"\n', ""))
    with pytest.raises(ConfigError, match=r"keys\.log: is missing"):
        load_identity(load_validator_config(config))


def test_a_newcomer_is_configured_with_the_newest_ca_of_the_existing_validator(fresh: Network, tmp_path: Path) -> None:
    """Its own ledger is empty: it knows the genesis record's alone, and nobody may have a certificate of that."""
    like = load_validator_config(fresh.validators[0].config)
    pem, digest = new_ca()
    with (fresh.validators[0].config.parent / "ca" / "cn-gacc.pem").open("ab") as file:
        file.write(pem)
    made = make_new_validator(
        tmp_path / "new",
        name="kz-kgd-4",
        like=like,
        authority_directory=fresh.authorities[0].directory,
        addresses=ValidatorAddresses("127.0.0.1", 24_900, 24_901, 24_902, "127.0.0.1"),
    )
    entries = {each.name: each.ca_sha256 for each in load_validator_config(made.config).authorities}
    assert entries == {"kz-kgd": None, "cn-gacc": bytes.fromhex(digest)}
    assert bytes.fromhex(digest) in load_identity(load_validator_config(made.config)).cas["cn-gacc"]


def test_a_network_requires_a_majority_of_each_side_from_genesis(tmp_path: Path) -> None:
    made = init_network(
        tmp_path / "net",
        origin="comity.example/test",
        authorities=AUTHORITIES,
        base_port=21_200,
        witness="un-observer",
    )
    files = [authority.policy for authority in made.authorities]
    files += [validator.config.parent / "network.policy" for validator in made.validators]
    for path in files:
        thresholds = {group.name: group.threshold for group in parse_policy(path.read_bytes()).groups}
        assert thresholds == {"kz": 2, "cn": 2, "both": 2}, path


@pytest.mark.parametrize(
    ("host", "says"),
    [("validator.invalid", "does not resolve on this machine"), ("192.0.2.1", "no address of this machine")],
)
def test_a_remote_host_fails_immediately_when_free_ports_are_searched(
    monkeypatch: pytest.MonkeyPatch, host: str, says: str
) -> None:
    """Port after port was tried, each with a look-up of the name that may take seconds."""
    asked: list[str] = []

    def look_up(name: str, *arguments: Any, **options: Any) -> Any:
        asked.append(name)
        if name.endswith(".invalid"):
            raise socket.gaierror(socket.EAI_NONAME, "unknown")
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", (name, 0))]

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    with pytest.raises(ConfigError, match=f"{says}.*--listen-host"):
        next(free_ports(None, host))
    assert asked == [host]
    assert next(free_ports(7000, host)) == 7000


def test_two_searches_in_one_process_choose_different_ports_although_none_is_bound_yet():
    one, other = (set(islice(free_ports(None, "127.0.0.1"), 100)) for _ in range(2))
    assert len(one | other) == 200
