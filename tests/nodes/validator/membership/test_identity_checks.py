"""A validator refuses to start with keys, peers or policies that do not fit its genesis record."""

from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._ledger.algorithms import botan, gost3410, sm2
from comity._ledger.algorithms.weierstrass import Curve
from comity._ledger.tlog.cosignature import MlDsaCosigner
from comity._ledger.tlog.note import COSIGNATURE_V1, ED25519, NoteSigner, VerifierKey, format_vkey
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.trust import TrustFile
from comity._nodes.config import ConfigError, load_validator_config
from comity._nodes.config.validator import ExtraCosignatureSettings
from comity._nodes.validator.membership import identity as loading
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.membership.member_policy import policy_of_members
from comity._nodes.validator.transport.certificates import certificate_sha256
from tests.nodes.validator.membership.operators import Operators
from tests.nodes.validator.membership.roster_support import Log
from tests.support.harnesses.validator_processes import make_older_network
from tests.support.ledger.cosignature_national import GOST_KEY, SM2_KEY
from tests.support.ledger.signing_libraries import hide_libraries


@pytest.fixture(scope="module")
def operators(tmp_path_factory):
    return Operators(make_older_network(tmp_path_factory.mktemp("identity") / "net", validators_per_authority=1))


@pytest.fixture(scope="module")
def ours(operators):
    return load_validator_config(operators.processes.validator("kz-kgd-1").config)


@pytest.fixture(scope="module")
def theirs(operators):
    return load_validator_config(operators.processes.validator("cn-gacc-1").config)


def load(config, **changes):
    return load_identity(replace(config, **changes))


def refusal(config, **changes):
    with pytest.raises(ConfigError) as refused:
        load(config, **changes)
    return str(refused.value)


@pytest.fixture
def file_with(tmp_path):
    def write(content):
        path = tmp_path / f"file-{len(list(tmp_path.iterdir()))}"
        path.touch(0o600)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return path

    return write


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"origin": "other"}, "the genesis record says"),
        ({"peers": ()}, "expected the validators of the genesis record"),
        ({"authority": "cn-gacc"}, "each with its authority"),
        ({"authorities": ()}, "are not those of the genesis record"),
        ({"cosigner_key": None}, "keys.cosigner: is missing"),
        ({"log_key": None}, "only an observer may omit it"),
        ({"log_key": None, "name": "kz-kgd-9"}, "only an observer may omit it"),
        ({"name": "un-1", "authority": "un", "log_key": None}, "is neutral"),
        ({"name": "un-1", "authority": "un", "cosigner_key": None}, "is neutral"),
        ({"further": None, "sm2_key": Path("key")}, "expected a [further] table"),
    ],
)
def test_a_configuration_that_contradicts_the_network_is_refused(ours, changes, reason):
    assert reason in refusal(ours, **changes)


def test_an_oversized_file_is_refused_before_it_is_parsed(ours, monkeypatch):
    monkeypatch.setattr(loading, "MAX_FILE_BYTES", 10)
    assert "too large" in refusal(ours)


def test_a_neutral_party_has_its_own_ca_and_no_keys(ours):
    authorities = (*ours.authorities, replace(ours.authorities[0], name="un"))
    identity = load(ours, name="un-1", authority="un", authorities=authorities, cosigner_key=None, log_key=None)
    assert identity.log_keys == ()
    assert not identity.signs_with_hardware


def test_keys_in_files_are_not_taken_for_hardware_keys(ours):
    assert not load(ours).signs_with_hardware


def test_only_a_newcomer_may_have_a_log_key_that_nobody_names(ours):
    assert "is not the log key of" in refusal(ours, log_key=ours.cosigner_key)
    assert load(ours, name="kz-kgd-9", log_key=ours.cosigner_key).log_key is not None


def test_the_key_of_another_log_is_not_a_log_key_of_this_one(ours, file_with):
    key = format_vkey(VerifierKey("other.example", ED25519, load(ours).cosigner_key.public_key))
    policy = file_with(f"log {key}\n{ours.policy.read_text()}")
    assert "is not the log key of" in refusal(ours, log_key=ours.cosigner_key, policy=policy)


def test_the_next_log_key_is_neither_the_present_one_nor_the_other_sides(ours, theirs):
    assert "is the same key" in refusal(ours, log_key_next=ours.log_key)
    assert "of another authority" in refusal(ours, log_key_next=theirs.log_key)
    assert len(load(ours, name="kz-kgd-9", log_key=ours.cosigner_key, log_key_next=ours.log_key).log_keys) == 2


def test_a_next_log_key_needs_a_present_one(ours):
    neutral = replace(ours, name="un-1", authority="un", cosigner_key=None, log_key=None)
    assert "expected keys.log too" in refusal(neutral, log_key_next=ours.log_key)


def test_a_validator_with_a_file_of_changes_need_not_list_every_founder(ours, file_with):
    assert load(ours, peers=(), membership=file_with("")).notes == ()


def test_a_replaced_ca_is_trusted_once_its_hash_is_confirmed(ours):
    first, second = ours.authorities
    confirmed = certificate_sha256(second.ca_certificate.read_bytes())
    replaced = replace(first, ca_certificate=second.ca_certificate, ca_sha256=confirmed)
    assert list(load(ours, authorities=(replaced, second)).cas[first.name]) == [confirmed]


@pytest.mark.parametrize(("quorum", "reason"), [("none", "got none"), ("kz", "is met without cn-gacc")])
def test_the_policy_must_require_both_authorities(ours, file_with, quorum, reason):
    policy = file_with(ours.policy.read_text().replace("quorum both", f"quorum {quorum}"))
    assert reason in refusal(ours, policy=policy)


def test_a_trust_file_brings_its_changes_and_its_history(ours, operators, monkeypatch):
    trust = SimpleNamespace(changes=(operators.sign([Log().add()]),), history=b"history", majority=False)
    monkeypatch.setattr(loading, "_policy", lambda *_: (parse_policy(ours.policy.read_bytes()), trust))
    identity = load(ours)
    assert identity.notes == trust.changes
    assert identity.key_history == b"history"


@pytest.mark.parametrize(
    ("origin", "url", "reason"),
    [
        ("other.example", "https://a.example", "expected a log line"),
        (None, "", "nobody could be asked"),
        (None, "ftp://a.example", "expected a url of https"),
    ],
)
def test_a_policy_of_extra_cosigners_names_this_log_and_somebody_to_ask(ours, file_with, origin, url, reason):
    log = format_vkey(VerifierKey(origin or ours.origin, ED25519, NoteSigner.generate().public_key))
    policy = file_with(f"log {log}\n{outside_witness(url)}quorum none\n")
    assert reason in refusal(ours, further=SimpleNamespace(policy=policy))


def outside_witness(url):
    key = format_vkey(VerifierKey("outside", COSIGNATURE_V1, NoteSigner.generate().public_key))
    return f"witness outside {key} {url}\n"


def test_a_trust_file_is_no_policy_of_extra_cosigners(ours, operators, file_with):
    policy = file_with(TrustFile(operators.genesis, "kz-kgd").encode())
    assert "is a trust file" in refusal(ours, further=SimpleNamespace(policy=policy))


def test_our_extra_key_must_be_in_the_policy_of_extra_cosigners_if_there_is_one(ours, file_with):
    key = MlDsaCosigner.generate()
    config = replace(ours, ml_dsa_key=file_with(key.to_pem()))
    naming = file_with(f"witness own {format_vkey(key.verifier(ours.name))}\n{ours.policy.read_text()}")
    omitting = file_with(outside_witness("https://a.example") + ours.policy.read_text())
    assert load(config, further=SimpleNamespace(policy=None)).further_keys
    assert load(config, further=SimpleNamespace(policy=naming)).further_keys
    assert "expected a witness line" in refusal(config, further=SimpleNamespace(policy=omitting))


def test_only_an_authority_has_a_policy(operators):
    with pytest.raises(ConfigError, match="is not an authority"):
        policy_of_members(operators.genesis, "un", [])


def test_national_keys_without_their_libraries_are_refused_before_a_secret_is_used(ours, file_with, monkeypatch):
    keys = {"sm2_key": file_with(SM2_KEY.to_pem()), "gost_key": file_with(GOST_KEY.to_pem())}
    hide_libraries(monkeypatch)
    monkeypatch.delattr(Curve, "multiple")

    refused = refusal(ours, further=ExtraCosignatureSettings(), **keys)

    assert "keys.sm2" in refused
    assert sm2.missing_library() in refused
    assert "keys.gost" in refused
    assert "libbotan-2-19" in refused
    assert load(ours, further=ExtraCosignatureSettings()).further_keys == ()


@pytest.mark.parametrize(("minor", "remedy"), [(14, "-m pip install"), (15, "on Python 3.14")])
def test_the_remedy_for_sm2_is_one_that_works_on_this_python(monkeypatch, minor, remedy):
    hide_libraries(monkeypatch)
    monkeypatch.setattr(sm2, "sys", SimpleNamespace(version_info=(3, minor, 0)))
    assert remedy in sm2.missing_library()


def test_a_named_botan_that_cannot_be_loaded_is_refused(ours, tmp_path, monkeypatch):
    monkeypatch.setenv(botan.LIBRARY_VARIABLE, str(tmp_path / "absent.so"))
    monkeypatch.setattr(botan, "load", botan.load.__wrapped__)
    monkeypatch.setattr(gost3410, "_load_botan", gost3410._load_botan.__wrapped__)
    assert "absent.so" in refusal(ours, further=ExtraCosignatureSettings(), gost_key=tmp_path / "gost.key")
