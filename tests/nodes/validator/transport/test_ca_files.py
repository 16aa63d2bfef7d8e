"""Which certificates count as a CA, and which party a stranger's certificate is of."""

import datetime
from unittest.mock import Mock

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from comity._nodes.validator.transport import certificates

NOW = datetime.datetime.now(datetime.UTC)
OLD, NEW = (certificates.create_authority("kz-kgd", "KZ", NOW) for _ in range(2))


def without_ca_flag():
    """Return a certificate that `NEW` has issued under its own name, and that could be a node's."""
    name = NEW.certificate.subject
    (common,) = name.get_attributes_for_oid(x509.NameOID.COMMON_NAME)
    builder = x509.CertificateBuilder(
        name, name, NEW.key.public_key(), 1, NOW.replace(tzinfo=None), NOW.replace(tzinfo=None)
    )
    builder = builder.add_extension(x509.BasicConstraints(False, None), critical=True)
    return builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(common.value)]), critical=False).sign(
        NEW.key, hashes.SHA256()
    )


def test_a_file_has_a_limited_number_of_cas():
    with pytest.raises(ValueError, match="too many certificates"):
        certificates.certificates_by_sha256(OLD.certificate_pem * (certificates.MAX_CAS + 1))


def test_the_key_chooses_among_the_cas_of_a_file():
    assert (
        certificates.load_authority(OLD.certificate_pem + NEW.certificate_pem, NEW.key_pem).certificate
        == NEW.certificate
    )


def test_the_key_of_a_ca_is_an_elliptic_curve_key(monkeypatch):
    monkeypatch.setattr(certificates, "parse_private_key", lambda _: Mock(public_key=NEW.key.public_key))
    with pytest.raises(ValueError, match="does not match"):
        certificates.load_authority(NEW.certificate_pem, b"a key of another kind")


def test_a_self_signed_certificate_needs_the_ca_flag():
    with pytest.raises(ValueError, match="the CA flag"):
        certificates.check_ca(without_ca_flag().public_bytes(serialization.Encoding.DER))


def test_a_stranger_is_of_the_party_that_issued_its_certificate_unless_that_is_oversized():
    directory = certificates.PeerDirectory({}, {"old": OLD.certificate_pem, "new": NEW.certificate_pem})
    pem = without_ca_flag().public_bytes(serialization.Encoding.PEM)
    assert directory.stranger({"x509_pem_cert": [pem]})[1] == "new"
    with pytest.raises(certificates.PeerAuthenticationFailed):
        directory.stranger({"x509_pem_cert": [pem + b"\n" * certificates.MAX_CERTIFICATE_BYTES]})
