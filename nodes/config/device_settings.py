"""Reads the credentials in a bridge's configuration. A wrong file is named with its key and line."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from comity._api.bridge.drivers.opcua import MODES, POLICIES, OpcUaAccess, is_node_id
from comity._api.runtime.credentials import CredentialError, read_certificates, read_key_pair, read_password
from comity._nodes.config.table import ConfigTable


@contextmanager
def _naming_keys(table: ConfigTable, files: dict[str, Path]) -> Iterator[None]:
    try:
        yield
    except CredentialError as error:
        key = next(key for key, path in files.items() if path == error.path)
        raise table.fault(key, str(error)) from error


def read_login(table: ConfigTable) -> tuple[str, str]:
    """Read `username` and the content of `password_file`; "" where absent."""
    username = table.text("username", "")
    if "password_file" not in table:
        return username, ""
    if not username:
        raise table.fault("password_file", "requires username")
    file = table.file("password_file")
    with _naming_keys(table, {"password_file": file}):
        return username, read_password(file)


def read_tls_files(table: ConfigTable) -> tuple[Path | None, Path | None, Path | None]:
    """Read and check `ca_certificate`, `certificate` and `certificate_key`."""
    keys = ("ca_certificate", "certificate", "certificate_key")
    files = {key: table.file(key) for key in keys if key in table}
    for key, needed in (("certificate", "ca_certificate"), ("certificate_key", "certificate")):
        if key in files and needed not in files:
            raise table.fault(key, f"requires {needed}")
    ca, certificate, key_file = (files.get(key) for key in keys)
    with _naming_keys(table, files):
        if ca is not None:
            read_certificates(ca)
        if certificate is not None:
            read_key_pair(certificate, key_file or certificate)  # one file may have both
    return ca, certificate, key_file


def read_node_id(table: ConfigTable, key: str) -> str:
    node = table.text(key)
    if not is_node_id(node):
        raise table.fault(key, f"expected a node id such as ns=2;s=Open or nsu=urn:plc;i=7, got {node!r}")
    return node


def read_opcua_access(table: ConfigTable) -> OpcUaAccess | None:
    """Read the settings for logging in to an OPC UA server, if there are any. Certificates may be PEM or DER."""
    username, password = read_login(table)
    keys = ("certificate", "certificate_key", "server_certificate")
    if "security" not in table:
        for key in (*keys, "security_mode"):
            if key in table:
                raise table.fault(key, f"requires security: {' or '.join(POLICIES)}")
        return OpcUaAccess(username=username, password=password) if username else None
    policy = table.choice("security", tuple(POLICIES))
    mode = table.choice("security_mode", MODES) if "security_mode" in table else MODES[0]
    files = {key: table.file(key) for key in keys}
    with _naming_keys(table, files):
        chain, private = read_key_pair(files["certificate"], files["certificate_key"], allow_der=True)
        server = read_certificates(files["server_certificate"], allow_der=True)[0]
        if not isinstance(private, RSAPrivateKey):
            raise CredentialError(files["certificate_key"], f"expected an RSA key, which {policy} requires")
        uri = _application_uri(chain[0], files["certificate"])
    return OpcUaAccess(
        policy,
        mode,
        chain[0].public_bytes(Encoding.DER),
        private.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption()),
        server.public_bytes(Encoding.DER),
        uri,
        username,
        password,
    )


def _application_uri(certificate: x509.Certificate, path: Path) -> str:
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        return names.get_values_for_type(x509.UniformResourceIdentifier)[0]
    except x509.ExtensionNotFound, IndexError, ValueError:
        raise CredentialError(path, "expected a URI among its alternative names, which OPC UA requires") from None
