"""A validator starts with a policy file or a log key that is newer than its folder, if its own data confirms them."""

from dataclasses import replace

import pytest

from comity._contracts.governance.authority_keys import AuthorityKeys
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.key_periods import KeyPeriod
from comity._ledger.tlog.membership import Role, parse_step
from comity._ledger.tlog.note import NoteSigner
from comity._ledger.tlog.trust import TrustFile
from comity._nodes.config import ConfigError, load_validator_config
from comity._nodes.validator.membership.identity import check_against_own_data, load_identity
from comity._nodes.validator.membership.member_policy import policy_of_members
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.storage.record_names import LEDGER
from tests.nodes.validator.membership.operators import Operators, promote
from tests.support.harnesses.validator_processes import make_network

NO_KEYS = AuthorityKeys({}, {})


@pytest.fixture
def operators(tmp_path):
    return Operators(make_network(tmp_path / "net", validators_per_authority=1))


@pytest.fixture
def config(operators):
    return load_validator_config(operators.processes.validator("kz-kgd-1").config)


def test_a_policy_that_names_later_validators_needs_no_file_of_changes(operators, config):
    made = operators.make("kz-kgd-2", "kz-kgd-1")
    for step in (parse_step(made.config.with_name("member").read_text().strip()), promote("kz-kgd-2")):
        operators.notes.append(operators.sign([step]))
        operators.register = operators.register.after(operators.register.change([step]))
    config.policy.write_text(policy_of_members(operators.genesis, "kz-kgd", operators.register.of(Role.VOTER)))
    with pytest.raises(ConfigError, match="use an updated trust file"):
        load_identity(config)
    (config.data / LEDGER).mkdir(parents=True)
    identity, roster = load_identity(config), Roster(operators.genesis, MemoryStore())
    with pytest.raises(ConfigError, match="not a validator of this network"):
        check_against_own_data(config, identity, roster, NO_KEYS)
    roster.learn(operators.notes)
    check_against_own_data(config, identity, roster, NO_KEYS)


def test_a_log_key_that_the_own_ledger_names_needs_no_new_policy(operators, config):
    key = NoteSigner.generate()
    config.path.with_name("log.key").write_bytes(key.to_pem())
    (config.data / LEDGER).mkdir(parents=True)
    identity, roster = load_identity(config), Roster(operators.genesis, MemoryStore())

    def owned_by(authority):
        return AuthorityKeys({authority: (KeyPeriod(authority, key.public_key, 5),)}, {})

    check_against_own_data(config, identity, roster, owned_by("kz-kgd"))
    for keys in (NO_KEYS, owned_by("cn-gacc")):
        with pytest.raises(ConfigError, match="is not the log key of kz-kgd"):
            check_against_own_data(config, identity, roster, keys)


def test_a_trust_file_of_this_network_is_taken_as_the_policy(operators, config):
    plain = load_identity(config).policy
    config.policy.write_bytes(operators.processes.network.authorities[0].policy.with_suffix(".trust").read_bytes())
    assert load_identity(config).policy == plain
    config.policy.write_bytes(TrustFile(replace(operators.genesis, time_ms=1), "kz-kgd").encode())
    with pytest.raises(ConfigError, match="another network"):
        load_identity(config)
