"""Two authorities set up a network, each in a folder of its own: what fails leaves everything as it was."""

import stat
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.tlog.note import parse_note
from comity._nodes.config import Address, ConfigError, load_gateway_config, load_validator_config
from comity._nodes.setup.provisioning.founding import FoundingCeremony, make_part
from comity._nodes.setup.provisioning.founding_documents import Agreement, parse_part
from comity._nodes.setup.provisioning.rehearsal_network import load_network
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.transport.certificates import PeerDirectory
from tests.nodes.setup.provisioning.node_folders_support import tree
from tests.support.nodes.parts import TERMS

NOW_MS = TERMS.time_ms + 60_000
AUTHORITIES = {"kz-kgd": ("KZ", "203.0.113.11"), "cn-gacc": ("CN", "198.51.100.11")}


def made(root: Path, name: str) -> Path:
    country, host = AUTHORITIES[name]
    return make_part(
        root,
        name=name,
        country=country,
        validators=[Address(host, 7000), Address(host, 7003)],
        gateways=[Address("10.0.0.5", 8080)],
        listen_host="0.0.0.0",
    )


@pytest.fixture
def parts(tmp_path: Path) -> dict[str, Path]:
    return {name: made(tmp_path / name, name) for name in AUTHORITIES}


def agreed(parts: dict[str, Path], name: str) -> tuple[FoundingCeremony, Agreement, str]:
    """As one side sees it, and what the other side reads out."""
    (other,) = set(parts) - {name}
    ceremony = FoundingCeremony.load(parts[name].parent)
    agreement = ceremony.agreement(TERMS, [parse_part(parts[other].read_bytes())], NOW_MS)
    return ceremony, agreement, agreement.codes[other]


# --- each at home ----------------------------------------------------------------------------------------------------


def test_the_part_has_no_private_key_and_key_files_are_private(parts: dict[str, Path]) -> None:
    for path in parts.values():
        part, note = parse_part(path.read_bytes()), parse_note(path.read_bytes())
        leaves = [part.ca_certificate, *(key.public_key for key in part.keys), *(s.signature for s in note.signatures)]
        keys = list(path.parent.rglob("*.key"))
        assert len(keys) == 5 + 2 * 3 + 1
        for key in keys:
            assert stat.S_IMODE(key.stat().st_mode) == 0o600, key
            assert not any(secret(key) in each for each in leaves)


def secret(path: Path) -> bytes:
    key = load_pem_private_key(path.read_bytes(), None)
    if isinstance(key, EllipticCurvePrivateKey):
        return key.private_numbers().private_value.to_bytes(32, "big")
    assert isinstance(key, Ed25519PrivateKey)
    return key.private_bytes_raw()


@pytest.mark.parametrize(
    ("options", "match"),
    [
        ({"name": "KZ"}, "lower-case"),
        ({"country": "kz"}, "capital letters"),
        ({"validators": []}, "validators: expected 1 to 9, got 0"),
        ({"validators": [Address("0.0.0.0", 7000)]}, "at which the other side reaches it"),
        ({"validators": [Address("a b", 7000)]}, "expected 'validator kz-kgd-1 HOST:PORT KEY'"),
        ({"validators": [Address("a", 65_534)]}, "would exceed 65535"),
        ({"validators": [Address("a", 7000), Address("a", 7002)]}, "a:7002 is one of the ports of kz-kgd-1"),
        ({"gateways": [Address("a", 7000)]}, "kz-kgd-gateway-1: a:7000 is one of the ports of kz-kgd-1"),
        ({"gateways": [Address("b", port) for port in range(1, 21, 2)]}, "gateways: expected 0 to 9, got 10"),
    ],
)
def test_an_unusable_part_is_not_created(tmp_path: Path, options: dict[str, object], match: str) -> None:
    usual = {"name": "kz-kgd", "country": "KZ", "validators": [Address("a", 7000)], "gateways": []}
    with pytest.raises(ConfigError, match=match):
        make_part(tmp_path / "kz", **(usual | options))  # type: ignore[arg-type]
    assert tree(tmp_path) == {}


def test_keys_that_may_have_been_handed_out_are_never_overwritten(parts: dict[str, Path]) -> None:
    before = tree(parts["kz-kgd"].parent)
    with pytest.raises(ConfigError, match="keys are never overwritten"):
        made(parts["kz-kgd"].parent, "kz-kgd")
    assert tree(parts["kz-kgd"].parent) == before


# --- together --------------------------------------------------------------------------------------------------------


def test_both_sides_get_the_same_record_and_nodes_that_know_each_other(parts: dict[str, Path]) -> None:
    for name in parts:
        ceremony, agreement, heard = agreed(parts, name)
        network = ceremony.conclude(agreement, [heard])
        assert load_network(network.directory) == network
    roots = [part.parent for part in parts.values()]
    for file in ("genesis.cbor", "policy/kz-kgd.policy", "policy/cn-gacc.policy"):
        assert (roots[0] / file).read_bytes() == (roots[1] / file).read_bytes()
    configs = {path.parent.name: load_validator_config(path) for root in roots for path in root.rglob("validator.toml")}
    assert len({load_identity(config).network for config in configs.values()}) == 1
    for name, config in configs.items():
        assert config.peer_address.host == "0.0.0.0"
        assert {(peer.name, str(peer.address)) for peer in config.peers} == {
            (f"{authority}-{number}", f"{host}:{port}")
            for authority, (_, host) in AUTHORITIES.items()
            for number, port in ((1, 7000), (2, 7003))
            if f"{authority}-{number}" != name
        }
        cas = {entry.name: entry.ca_certificate.read_bytes() for entry in config.authorities}
        directory = PeerDirectory({peer.name: peer.authority for peer in config.peers}, cas)
        for peer in config.peers:
            assert directory.identify_certificate(configs[peer.name].certificate.read_bytes()) == peer.name
    for root in roots:
        (gateway,) = root.rglob("gateway.toml")
        assert len(load_gateway_config(gateway).validators) == 2


def test_without_the_right_fingerprint_nothing_is_written(parts: dict[str, Path]) -> None:
    ceremony, agreement, heard = agreed(parts, "kz-kgd")
    before = tree(parts["kz-kgd"].parent)
    for wrong in ([], [agreement.codes["kz-kgd"]], [heard[::-1]], ["1"]):
        with pytest.raises(LedgerError):
            ceremony.conclude(agreement, wrong)
    assert tree(parts["kz-kgd"].parent) == before


def test_an_attacker_between_the_sides_is_noticed_by_both(parts: dict[str, Path], tmp_path: Path) -> None:
    """He gives each side a part of his own in the place of the other's: good signatures, wrong keys."""
    forged = {name: made(tmp_path / f"forged-{name}", name) for name in parts}
    seen = {}
    for name, other in (("kz-kgd", "cn-gacc"), ("cn-gacc", "kz-kgd")):
        ceremony = FoundingCeremony.load(parts[name].parent)
        seen[name] = ceremony, ceremony.agreement(TERMS, [parse_part(forged[other].read_bytes())], NOW_MS)
    for name, other in (("kz-kgd", "cn-gacc"), ("cn-gacc", "kz-kgd")):
        ceremony, agreement = seen[name]
        with pytest.raises(Untrue, match=f"is not what {other} reads out"):
            ceremony.conclude(agreement, [seen[other][1].codes[other]])


def test_a_network_is_made_once(parts: dict[str, Path]) -> None:
    """A second time would let a validator start as if it had never run."""
    ceremony, agreement, heard = agreed(parts, "kz-kgd")
    ceremony.conclude(agreement, [heard])
    for mark in parts["kz-kgd"].parent.rglob("first-start"):
        mark.unlink()
    before = tree(parts["kz-kgd"].parent)
    with pytest.raises(ConfigError, match="this folder belongs to a network"):
        FoundingCeremony.load(parts["kz-kgd"].parent).conclude(agreement, [heard])
    assert tree(parts["kz-kgd"].parent) == before


def test_files_left_by_a_power_cut_are_named(parts: dict[str, Path]) -> None:
    ceremony, agreement, heard = agreed(parts, "kz-kgd")
    left = parts["kz-kgd"].parent / "validators" / "kz-kgd-1" / "network.policy"
    left.write_text("half of a pol")
    with pytest.raises(ConfigError, match=f"remove them first: {left}$"):
        ceremony.conclude(agreement, [heard])
    left.unlink()
    ceremony.conclude(agreement, [heard])


def test_terms_dated_in_the_future_are_refused_before_fingerprints_are_compared(parts: dict[str, Path]) -> None:
    ceremony, agreement, _ = agreed(parts, "kz-kgd")
    with pytest.raises(Untrue, match="60 s after now, by this machine's clock"):
        ceremony.agreement(TERMS, agreement.parts, TERMS.time_ms - 60_000)


# --- folders that are not what they were -----------------------------------------------------------------------------


def test_a_replaced_own_part_is_detected(parts: dict[str, Path], tmp_path: Path) -> None:
    again = made(tmp_path / "again", "kz-kgd")
    parts["kz-kgd"].write_bytes(again.read_bytes())
    with pytest.raises(ConfigError, match=r"cosigner\.key: is not the key that .*kz-kgd\.part names"):
        FoundingCeremony.load(parts["kz-kgd"].parent)


def test_a_folder_without_a_part_is_refused(parts: dict[str, Path], tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match="is not a network folder"):
        FoundingCeremony.load(tmp_path)
    part = parts["kz-kgd"]
    kept = part.read_bytes()
    part.write_bytes(kept.replace(b"KZ\n", b"KG\n"))
    with pytest.raises(ConfigError, match=r"kz-kgd\.part: bad_signature"):
        FoundingCeremony.load(part.parent)
    part.unlink()
    with pytest.raises(ConfigError, match=r"kz-kgd\.part: cannot be read"):
        FoundingCeremony.load(part.parent)
    part.write_bytes(kept)
    (part.parent / "validators" / "kz-kgd-2" / "log.key").write_text("no key")
    with pytest.raises(ConfigError):
        FoundingCeremony.load(part.parent)
