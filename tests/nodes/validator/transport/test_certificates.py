"""Authentication of TLS peers, starting with forged certificates."""

import base64
import datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from comity._nodes.validator.transport import certificates
from comity._nodes.validator.transport.certificates import PeerAuthenticationFailed, PeerDirectory

NOW = datetime.datetime.now(datetime.UTC)
KZ = certificates.create_authority("kz-kgd", "KZ", NOW)
CN = certificates.create_authority("cn-gacc", "CN", NOW)
MEMBERS = {"kz-kgd-1": "kz-kgd", "cn-gacc-1": "cn-gacc"}
DIRECTORY = PeerDirectory(MEMBERS, {"kz-kgd": KZ.certificate_pem, "cn-gacc": CN.certificate_pem})


def test_a_member_is_known_by_its_certificate() -> None:
    certificate, _ = certificates.issue(KZ, "kz-kgd-1", NOW)
    assert DIRECTORY.identify({"x509_pem_cert": [certificate]}) == "kz-kgd-1"


def test_a_cached_certificate_is_refused_once_its_ca_is_no_longer_trusted() -> None:
    successor = certificates.create_authority("kz-kgd", "KZ", NOW)
    directory = PeerDirectory(MEMBERS, {"kz-kgd": KZ.certificate_pem, "cn-gacc": CN.certificate_pem})
    certificate, _ = certificates.issue(KZ, "kz-kgd-1", NOW)
    renewed, _ = certificates.issue(successor, "kz-kgd-1", NOW)
    for _ in range(2):
        assert directory.identify_certificate(certificate) == "kz-kgd-1"
        with pytest.raises(PeerAuthenticationFailed):
            directory.identify_certificate(renewed)
    directory.set_trusted_cas({"kz-kgd": successor.certificate_pem, "cn-gacc": CN.certificate_pem})
    with pytest.raises(PeerAuthenticationFailed, match="not issued by the CA of kz-kgd"):
        directory.identify_certificate(certificate)
    assert directory.identify_certificate(renewed) == "kz-kgd-1"


def test_the_certificate_cache_is_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(certificates, "CERTIFICATE_CACHE_SIZE", 2)
    directory = PeerDirectory(MEMBERS, {"kz-kgd": KZ.certificate_pem, "cn-gacc": CN.certificate_pem})
    renewals = [certificates.issue(KZ, "kz-kgd-1", NOW)[0] for _ in range(5)]
    assert {directory.identify_certificate(each) for each in renewals * 2} == {"kz-kgd-1"}
    assert len(directory._verified) <= 2


def test_a_ca_cannot_certify_a_machine_into_the_other_authority() -> None:
    forged, _ = certificates.issue(KZ, "cn-gacc-1", NOW)
    with pytest.raises(PeerAuthenticationFailed, match="not issued by the CA of cn-gacc"):
        DIRECTORY.identify_certificate(forged)


def test_a_ca_with_the_other_authoritys_name_is_not_trusted() -> None:
    impostor = certificates.create_authority("cn-gacc", "CN", NOW)
    forged, _ = certificates.issue(impostor, "cn-gacc-1", NOW)
    with pytest.raises(PeerAuthenticationFailed, match="not issued by the CA of cn-gacc"):
        DIRECTORY.identify_certificate(forged)


def test_a_non_member_certified_by_a_trusted_ca_is_refused() -> None:
    gateway, _ = certificates.issue(KZ, "kz-kgd-gateway-1", NOW)
    with pytest.raises(PeerAuthenticationFailed, match="not a member"):
        DIRECTORY.identify_certificate(gateway)


def test_a_node_cannot_issue_certificates() -> None:
    certificate, key = certificates.issue(KZ, "kz-kgd-1", NOW)
    private = serialization.load_pem_private_key(key, None)
    assert isinstance(private, ec.EllipticCurvePrivateKey)
    node = certificates.CertificateAuthority(x509.load_pem_x509_certificate(certificate), private)
    forged, _ = certificates.issue(node, "cn-gacc-1", NOW)
    with pytest.raises(PeerAuthenticationFailed, match="not issued by"):
        DIRECTORY.identify_certificate(forged)


def test_a_certificate_whose_names_differ_is_refused() -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    certificate = (
        x509.CertificateBuilder()
        .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "kz-kgd-1")]))
        .issuer_name(KZ.certificate.subject)
        .public_key(key.public_key())
        .serial_number(1)
        .not_valid_before(NOW)
        .not_valid_after(NOW + datetime.timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("cn-gacc-1")]), critical=False)
        .sign(KZ.key, hashes.SHA256())
    )
    with pytest.raises(PeerAuthenticationFailed, match="one common name that is also an alternative name"):
        DIRECTORY.identify_certificate(certificate.public_bytes(serialization.Encoding.PEM))


def test_two_common_names_are_refused() -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    names = [x509.NameAttribute(NameOID.COMMON_NAME, name) for name in ("kz-kgd-1", "cn-gacc-1")]
    certificate = (
        x509.CertificateBuilder()
        .subject_name(x509.Name(names))
        .issuer_name(KZ.certificate.subject)
        .public_key(key.public_key())
        .serial_number(1)
        .not_valid_before(NOW)
        .not_valid_after(NOW + datetime.timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("kz-kgd-1")]), critical=False)
        .sign(KZ.key, hashes.SHA256())
    )
    with pytest.raises(PeerAuthenticationFailed, match="one common name that is also an alternative name"):
        DIRECTORY.identify_certificate(certificate.public_bytes(serialization.Encoding.PEM))


@pytest.mark.parametrize("pems", [[], [b"one", b"two"]])
def test_anything_but_exactly_one_certificate_is_refused(pems: list[bytes]) -> None:
    with pytest.raises(PeerAuthenticationFailed, match="expected one certificate"):
        DIRECTORY.identify({"x509_pem_cert": pems})


def of_a_version_to_come(pem: bytes) -> bytes:
    version_3, version_4 = bytes.fromhex("a003020102"), bytes.fromhex("a003020103")
    der = certificates.certificate_der(pem).replace(version_3, version_4, 1)
    return b"-----BEGIN CERTIFICATE-----\n" + base64.encodebytes(der) + b"-----END CERTIFICATE-----\n"


@pytest.mark.parametrize(
    "pem",
    [
        *(b"", b"garbage", b"-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n"),
        of_a_version_to_come(KZ.certificate_pem),
    ],
)
def test_a_malformed_certificate_is_refused(pem: bytes) -> None:
    with pytest.raises(PeerAuthenticationFailed, match="cannot be read"):
        DIRECTORY.identify_certificate(pem)


def test_an_oversized_certificate_is_not_parsed() -> None:
    with pytest.raises(PeerAuthenticationFailed, match="too large"):
        DIRECTORY.identify_certificate(b"x" * (certificates.MAX_CERTIFICATE_BYTES + 1))
