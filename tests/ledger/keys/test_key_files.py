"""The limits of key files, and the choice of the key in a PKCS #12 file."""

import hmac

import pytest
from asn1crypto import pkcs12

from comity._ledger.algorithms import PrivateKey
from comity._ledger.algorithms.pkcs8 import MAX_PEM_BYTES, der_of
from comity._ledger.errors import Malformed
from comity._ledger.keys.loader import private_key
from comity._ledger.keys.pkcs12 import MAX_KDF_ITERATIONS, MAX_PKCS12_BYTES, _derive, private_key_pem
from tests.support.ledger.kazakh_keys import PASSWORD, kazakh_pkcs8, kazakh_pkcs12

SECRET = bytes(range(1, 65))


def test_the_limit_of_a_key_file_counts_its_bytes_before_they_are_decoded(tmp_path):
    text = PrivateKey.generate().to_pem().decode().ljust(MAX_PEM_BYTES, "\n")
    (tmp_path / "a.key").write_text(text, "utf-8-sig")
    with pytest.raises(Malformed, match="too_large"):
        private_key(tmp_path / "a.key")


def key_bag(**scheme):
    bag = pkcs12.Pfx.load(kazakh_pkcs12(SECRET)).authenticated_safe[0]["content"].native
    value = pkcs12.SafeContents.load(bag)[0]["bag_value"].untag()
    if scheme:
        value = {"encryption_algorithm": scheme, "encrypted_data": value["encrypted_data"].native}
    return {"bag_id": "pkcs8_shrouded_key_bag", "bag_value": value}


def container(bags, *other_safes):
    plain = {"content_type": "data", "content": pkcs12.SafeContents(bags).dump()}
    safes = pkcs12.AuthenticatedSafe([*other_safes, plain]).dump()
    key = _derive("sha1", PASSWORD, b"salt", 1, 3, 20)
    digest = {"digest_algorithm": {"algorithm": "sha1"}, "digest": hmac.digest(key, safes, "sha1")}
    mac = {"mac": digest, "mac_salt": b"salt", "iterations": 1}
    return pkcs12.Pfx({"version": 3, "auth_safe": {"content_type": "data", "content": safes}, "mac_data": mac}).dump()


def test_the_key_is_found_among_other_bags_and_encrypted_certificates():
    scheme = {"algorithm": "pkcs12_sha1_rc2_40", "parameters": {"salt": b"salt", "iterations": 1}}
    content = {"content_type": "data", "content_encryption_algorithm": scheme, "encrypted_content": bytes(8)}
    certificates = {"content_type": "encrypted_data", "content": {"version": 0, "encrypted_content_info": content}}
    data = container([{"bag_id": "safe_contents", "bag_value": []}, key_bag()], certificates)
    assert der_of(private_key_pem(data, PASSWORD)) == kazakh_pkcs8(SECRET)


@pytest.mark.parametrize("count", [0, 2])
def test_a_pkcs12_file_must_have_exactly_one_key(count):
    with pytest.raises(Malformed, match=f"expected one encrypted private key .*, got {count}"):
        private_key_pem(container([key_bag()] * count), PASSWORD)


@pytest.mark.parametrize(
    ("algorithm", "iterations", "says"),
    [
        ("pkcs12_sha1_rc2_40", 2, "got pkcs12_sha1_rc2_40"),
        ("pkcs12_sha1_tripledes_3key", 0, "iterations, got 0"),
        ("pkcs12_sha1_tripledes_3key", MAX_KDF_ITERATIONS + 1, "iterations, got 1000001"),
    ],
)
def test_another_cipher_or_an_unreasonable_cost_is_refused_by_name(algorithm, iterations, says):
    bag = key_bag(algorithm=algorithm, parameters={"salt": bytes(20), "iterations": iterations})
    with pytest.raises(Malformed, match=says):
        private_key_pem(container([bag]), PASSWORD)


def test_an_oversized_pkcs12_file_is_refused():
    with pytest.raises(Malformed, match="too_large"):
        private_key_pem(kazakh_pkcs12(SECRET).ljust(MAX_PKCS12_BYTES + 1, b"\0"), PASSWORD)
