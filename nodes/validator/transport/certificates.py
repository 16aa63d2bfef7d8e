"""TLS certificate authorities, node certificates, and authentication of the peer of a TLS connection.

Each authority has its own CA (ECDSA P-256), which certifies only its own machines. A certificate is for one node. Its
common name is the node's name, which is also among the alternative names; a gateway's certificate lists its address
there too.

Guarantees: a CA cannot certify a machine of the other authority. TLS alone accepts a certificate from any trusted CA,
so `PeerDirectory.identify` also checks that the issuer is the CA **of the authority to which the named node belongs**.

Certificates are not revoked. A node is excluded by removing its name from the other nodes' lists.
"""

import datetime
import ipaddress
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from comity._ledger.algorithms.pkcs8 import parse_private_key
from comity._ledger.errors import Malformed

CA_LIFETIME = datetime.timedelta(days=20 * 365)
NODE_LIFETIME = datetime.timedelta(days=5 * 365)
# The authorities' clocks differ, and a newly issued certificate must be valid everywhere immediately.
BACKDATING = datetime.timedelta(days=1)
MAX_CERTIFICATE_BYTES = 16 * 1024
# Size of the cache of verified certificates. A network has fewer, even counting renewals.
CERTIFICATE_CACHE_SIZE = 64
# CA certificates of one authority in one file: the current one, plus those of a rotation or two.
MAX_CAS = 4
# The exceptions, besides ValueError, that `cryptography` raises for an invalid certificate.
UNREADABLE = (
    UnsupportedAlgorithm,
    x509.InvalidVersion,
    x509.ExtensionNotFound,
    x509.DuplicateExtension,
    x509.UnsupportedGeneralNameType,
)


class PeerAuthenticationFailed(Exception):
    """A peer's TLS certificate does not prove the expected identity. The message gives the reason."""


@dataclass(frozen=True, slots=True)
class CertificateAuthority:
    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @property
    def certificate_pem(self) -> bytes:
        return self.certificate.public_bytes(serialization.Encoding.PEM)

    @property
    def key_pem(self) -> bytes:
        return private_key_pem(self.key)


def private_key_pem(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )


def certificate_sha256(pem: bytes) -> bytes:
    """Return the SHA-256 of a PEM certificate's DER encoding, which identifies a CA in the genesis record."""
    return x509.load_pem_x509_certificate(pem).fingerprint(hashes.SHA256())


def certificates_by_sha256(pem: bytes) -> dict[bytes, bytes]:
    """Return each certificate of a PEM file, keyed by the SHA-256 of its DER encoding. Raises ValueError."""
    found = x509.load_pem_x509_certificates(pem)
    if len(found) > MAX_CAS:
        raise ValueError(f"too many certificates: expected at most {MAX_CAS}, got {len(found)}")
    return {each.fingerprint(hashes.SHA256()): each.public_bytes(serialization.Encoding.PEM) for each in found}


def load_authority(certificate_pem: bytes, key_pem: bytes) -> CertificateAuthority:
    """Load a CA from its PEM certificate and private key. Raises ValueError.

    While one CA replaces another, the file has both, and the key decides.
    """
    candidates = x509.load_pem_x509_certificates(certificate_pem)
    try:
        key = parse_private_key(key_pem)
    except Malformed as error:
        raise ValueError(error.args[0]) from error
    for certificate in candidates:
        if isinstance(key, ec.EllipticCurvePrivateKey) and key.public_key() == certificate.public_key():
            return CertificateAuthority(certificate, key)
    raise ValueError("the private key does not match the certificate")


def certificate_pem(der: bytes) -> bytes:
    """Convert a certificate from DER to PEM, the form that TLS takes. Raises ValueError if it is invalid."""
    return x509.load_der_x509_certificate(der).public_bytes(serialization.Encoding.PEM)


def certificate_der(pem: bytes) -> bytes:
    """Convert a certificate from PEM to DER, the form in a membership change. Raises ValueError if it is invalid."""
    return x509.load_pem_x509_certificate(pem).public_bytes(serialization.Encoding.DER)


def check_ca(der: bytes) -> None:
    """Raise ValueError unless `der` is a self-signed CA certificate."""
    try:
        certificate = x509.load_der_x509_certificate(der)
        certificate.verify_directly_issued_by(certificate)
        constraints = certificate.extensions.get_extension_for_class(x509.BasicConstraints).value
    except InvalidSignature as error:
        raise ValueError("expected a self-signed certificate") from error
    except (TypeError, *UNREADABLE) as error:
        raise ValueError(f"cannot be read: {error}") from error
    if not constraints.ca:
        raise ValueError("expected a certificate with the CA flag set")


def create_authority(name: str, country: str, now: datetime.datetime) -> CertificateAuthority:
    """Create a self-signed CA that may issue only end-entity certificates."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name(
        [
            x509.NameAttribute(NameOID.COUNTRY_NAME, country),
            x509.NameAttribute(NameOID.ORGANIZATION_NAME, name),
            x509.NameAttribute(NameOID.COMMON_NAME, f"{name} certificate authority"),
        ]
    )
    certificate = (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(subject)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - BACKDATING)
        .not_valid_after(now + CA_LIFETIME)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(_key_usage(ca=True), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .sign(key, hashes.SHA256())
    )
    return CertificateAuthority(certificate, key)


def _key_usage(*, ca: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=not ca,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=ca,
        crl_sign=ca,
        encipher_only=False,
        decipher_only=False,
    )


def issue(
    authority: CertificateAuthority, name: str, now: datetime.datetime, *, extra_names: Iterable[str] = ()
) -> tuple[bytes, bytes]:
    """Issue a node's certificate and return it with its new private key, both as PEM.

    `extra_names` are additional DNS names or IP addresses, as a gateway needs.
    """
    key = ec.generate_private_key(ec.SECP256R1())
    issuer = authority.certificate.subject
    organisation = issuer.get_attributes_for_oid(NameOID.ORGANIZATION_NAME)
    names: list[x509.GeneralName] = [x509.DNSName(name)]
    for extra in extra_names:
        try:
            names.append(x509.IPAddress(ipaddress.ip_address(extra)))
        except ValueError:
            names.append(x509.DNSName(extra))
    certificate = (
        x509.CertificateBuilder()
        .subject_name(x509.Name([*organisation, x509.NameAttribute(NameOID.COMMON_NAME, name)]))
        .issuer_name(issuer)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - BACKDATING)
        .not_valid_after(now + NODE_LIFETIME)
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(_key_usage(ca=False), critical=True)
        .add_extension(
            x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]), critical=False
        )
        .add_extension(x509.SubjectAlternativeName(names), critical=False)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(authority.key.public_key()), critical=False)
        .sign(authority.key, hashes.SHA256())
    )
    return certificate.public_bytes(serialization.Encoding.PEM), private_key_pem(key)


def certificate_expiry_ms(auth_context: Mapping[str, Iterable[bytes]]) -> int:
    """Return when the certificate of an authenticated TLS peer expires, in Unix milliseconds."""
    certificate = x509.load_pem_x509_certificate(next(iter(auth_context["x509_pem_cert"])))
    return int(certificate.not_valid_after_utc.timestamp()) * 1000


class PeerDirectory:
    """The nodes that may connect, and the CA that must have issued each one's certificate."""

    def __init__(self, members: Mapping[str, str], ca_certificates: Mapping[str, bytes]) -> None:
        """`members` maps node names to authority names.

        `ca_certificates` maps each authority to its trusted CA certificates as PEM: one, several, or empty if none is
        trusted.
        """
        self._members = dict(members)
        self._cas: dict[str, list[x509.Certificate]] = {}
        # Cache of certificates verified under the current CAs. A node presents the same one with every call.
        self._verified: dict[bytes, str] = {}
        self.set_trusted_cas(ca_certificates)

    def set_trusted_cas(self, ca_certificates: Mapping[str, bytes]) -> None:
        """Replace the trusted CA certificates and clear the cache of verified certificates."""
        self._cas = {name: x509.load_pem_x509_certificates(pem) if pem else [] for name, pem in ca_certificates.items()}
        self._verified.clear()

    def identify(self, auth_context: Mapping[str, Iterable[bytes]]) -> str:
        """Return the name of the node at the other end of a TLS connection. Raises PeerAuthenticationFailed."""
        pems = list(auth_context.get("x509_pem_cert", ()))
        if len(pems) != 1:
            raise PeerAuthenticationFailed(f"expected one certificate, got {len(pems)}")
        return self.identify_certificate(pems[0])

    def identify_certificate(self, pem: bytes) -> str:
        """Verify a certificate, whose private key TLS has already checked, and return its node name. Raises
        PeerAuthenticationFailed.
        """
        if len(pem) > MAX_CERTIFICATE_BYTES:
            raise PeerAuthenticationFailed(
                f"certificate too large: limit {MAX_CERTIFICATE_BYTES} bytes, got {len(pem)}"
            )
        cached = self._verified.get(pem)
        if cached is not None:
            return cached
        name = self._verify(pem)
        if len(self._verified) >= CERTIFICATE_CACHE_SIZE:
            self._verified.clear()
        self._verified[pem] = name
        return name

    def stranger(self, auth_context: Mapping[str, Iterable[bytes]]) -> tuple[str, str]:
        """Return the peer's name and the party whose CA certified it, even for a non-member.

        Raises PeerAuthenticationFailed.
        """
        pems = [pem for pem in auth_context.get("x509_pem_cert", ()) if len(pem) <= MAX_CERTIFICATE_BYTES]
        certificate, name = self._parse_with_name(b"".join(pems))
        for party in self._cas:
            if self._is_issued_by(certificate, party):
                return name, party
        raise PeerAuthenticationFailed(f"certificate of {name!r} is not issued by a trusted CA")

    def _verify(self, pem: bytes) -> str:
        certificate, name = self._parse_with_name(pem)
        authority = self._members.get(name)
        if authority is None:
            raise PeerAuthenticationFailed(f"{name!r} is not a member of this network")
        if not self._is_issued_by(certificate, authority):
            raise PeerAuthenticationFailed(f"certificate of {name!r} is not issued by the CA of {authority}")
        return name

    def _parse_with_name(self, pem: bytes) -> tuple[x509.Certificate, str]:
        try:
            certificate = x509.load_pem_x509_certificate(pem)
            common = [item.value for item in certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)]
            extension = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
            alternative = extension.value.get_values_for_type(x509.DNSName)
        except (ValueError, *UNREADABLE) as error:
            raise PeerAuthenticationFailed(f"certificate cannot be read: {error}") from error
        if len(common) != 1 or not isinstance(common[0], str) or common[0] not in alternative:
            raise PeerAuthenticationFailed(
                f"certificate has common names {common} and alternative names {alternative}: expected one common "
                "name that is also an alternative name"
            )
        return certificate, common[0]

    def _is_issued_by(self, certificate: x509.Certificate, party: str) -> bool:
        for ca in self._cas[party]:
            try:
                certificate.verify_directly_issued_by(ca)
            except ValueError, TypeError, InvalidSignature:
                continue
            return True
        return False
