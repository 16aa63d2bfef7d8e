"""Key files laid out as public implementations describe those of Kazakhstan's national CA. None is a real one."""

import hmac

from asn1crypto import core, pkcs12
from cryptography.hazmat.decrepit.ciphers.algorithms import TripleDES
from cryptography.hazmat.primitives.ciphers import Cipher, modes

from comity._ledger.keys.pkcs12 import _derive

PASSWORD = "a rehearsal"


def _tagged(tag: int, *parts: bytes) -> bytes:
    body = b"".join(parts)
    return bytes((tag, len(body))) + body


def kazakh_pkcs8(secret: bytes) -> bytes:
    key, curve, digest = (core.ObjectIdentifier(f"1.2.398.3.10.1.{end}").dump() for end in ("1.2.2", "1.2.2.1", "3.3"))
    algorithm = _tagged(0x30, key, _tagged(0x30, curve, digest))
    return _tagged(0x30, b"\x02\x01\x00", algorithm, _tagged(0x04, _tagged(0x04, secret)))


def kazakh_pkcs12(secret: bytes) -> bytes:
    """With indefinite lengths and a chunked content, as Java's Bouncy Castle writes them."""
    salt, plain = bytes(20), kazakh_pkcs8(secret)
    key, iv, mac_key = (_derive("sha1", PASSWORD, salt, 2, use, size) for use, size in ((1, 24), (2, 8), (3, 20)))
    padding = 8 - len(plain) % 8
    encrypted = Cipher(TripleDES(key), modes.CBC(iv)).encryptor().update(plain + bytes((padding,)) * padding)
    scheme = {"algorithm": "pkcs12_sha1_tripledes_3key", "parameters": {"salt": salt, "iterations": 2}}
    bag = {
        "bag_id": "pkcs8_shrouded_key_bag",
        "bag_value": {"encryption_algorithm": scheme, "encrypted_data": encrypted},
    }
    safe = pkcs12.AuthenticatedSafe([{"content_type": "data", "content": pkcs12.SafeContents([bag]).dump()}]).dump()
    digest = {"digest_algorithm": {"algorithm": "sha1"}, "digest": hmac.digest(mac_key, safe, "sha1")}
    mac = pkcs12.MacData({"mac": digest, "mac_salt": salt, "iterations": 2}).dump()
    chunks = b"".join(_tagged(0x04, safe[at : at + 100]) for at in range(0, len(safe), 100))
    data = core.ObjectIdentifier("1.2.840.113549.1.7.1").dump()
    return b"\x30\x80\x02\x01\x03\x30\x80" + data + b"\xa0\x80\x24\x80" + chunks + bytes(6) + mac + bytes(2)
