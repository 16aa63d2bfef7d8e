"""Keys and signatures through the C interface of Botan 2 or 3 (https://botan.randombit.net/handbook/api_ref/ffi.html).

Botan's own Python module is the same thin layer, but it is not on PyPI and so cannot be installed into a virtual
environment. The library is found where the system finds libraries, or at the path in COMITY_BOTAN_LIBRARY.
"""

import ctypes
import ctypes.util
import os
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache

from comity._ledger.errors import Misuse

LIBRARY_VARIABLE = "COMITY_BOTAN_LIBRARY"
_NAMES = ("botan-3", "botan-2")


@cache
def load() -> Botan | None:
    """Return the installed library, or None. Raises Misuse if COMITY_BOTAN_LIBRARY names something that cannot be
    loaded.
    """
    path = os.environ.get(LIBRARY_VARIABLE) or next(filter(None, map(ctypes.util.find_library, _NAMES)), None)
    try:
        return None if path is None else Botan(ctypes.CDLL(path))
    except (OSError, AttributeError) as error:
        raise Misuse(f"{path}: expected the Botan library ({LIBRARY_VARIABLE} names it): {error}") from error


class Botan:
    """The loaded library. Private keys are passed as PKCS #8 and live in Botan only during a call."""

    def __init__(self, library: ctypes.CDLL) -> None:
        self._library = library
        self.major_version: int = library.botan_version_major()

    def generate(self, algorithm: str, curve: str, size_bytes: int) -> bytes:
        """Generate a key, and return its secret number, big-endian."""
        with self._rng() as rng, self._object("privkey", "create", algorithm.encode(), curve.encode(), rng) as key:
            return self._field(key, b"x", size_bytes)

    def public_point(self, pkcs8: bytes, size_bytes: int) -> tuple[bytes, bytes]:
        """Return x and y of a private key's public point, big-endian."""
        with self._rng() as rng, self._key(pkcs8, rng) as key:
            return self._field(key, b"public_x", size_bytes), self._field(key, b"public_y", size_bytes)

    def sign(self, pkcs8: bytes, padding: str, message: bytes, size_bytes: int) -> bytes:
        """Sign a message. `size_bytes` is the length of the algorithm's signatures."""
        signature, length = ctypes.create_string_buffer(size_bytes), ctypes.c_size_t(size_bytes)
        with (
            self._rng() as rng,
            self._key(pkcs8, rng) as key,
            self._object("pk_op_sign", "create", key, padding.encode(), ctypes.c_uint32(0)) as operation,
        ):
            self._call("pk_op_sign_update", operation, message, ctypes.c_size_t(len(message)))
            self._call("pk_op_sign_finish", operation, rng, signature, ctypes.byref(length))
        return signature.raw[: length.value]

    def _field(self, key: ctypes.c_void_p, name: bytes, size_bytes: int) -> bytes:
        length = ctypes.c_size_t()
        with self._object("mp", "init") as number:
            self._call("privkey_get_field", number, key, name)
            self._call("mp_num_bytes", number, ctypes.byref(length))
            buffer = ctypes.create_string_buffer(length.value)
            self._call("mp_to_bin", number, buffer)
        return buffer.raw.rjust(size_bytes, b"\0")

    @contextmanager
    def _rng(self) -> Iterator[ctypes.c_void_p]:
        with self._object("rng", "init", b"system") as rng:
            yield rng

    @contextmanager
    def _key(self, pkcs8: bytes, rng: ctypes.c_void_p) -> Iterator[ctypes.c_void_p]:
        with self._object("privkey", "load", rng, pkcs8, ctypes.c_size_t(len(pkcs8)), None) as key:
            yield key

    @contextmanager
    def _object(self, kind: str, constructor: str, *arguments: object) -> Iterator[ctypes.c_void_p]:
        handle = ctypes.c_void_p()
        self._call(f"{kind}_{constructor}", ctypes.byref(handle), *arguments)
        try:
            yield handle
        finally:
            self._call(f"{kind}_destroy", handle)

    def _call(self, name: str, *arguments: object) -> None:
        code = getattr(self._library, f"botan_{name}")(*arguments)
        if code != 0:
            raise Misuse(f"botan_{name} failed with code {code}: expected a build of Botan with GOST R 34.10")
