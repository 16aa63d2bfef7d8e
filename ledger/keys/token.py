"""Signs with Ed25519 and P-256 keys in a PKCS #11 hardware token, using python-pkcs11.

Guarantees: every signature is verified before it is returned. If a token is absent, or does not respond within
`ANSWER_S`, `KeyUnavailable` is raised: nothing was signed, and the call can be retried. A PIN that the token has
refused is not tried again, because tokens lock themselves after a few wrong PINs.

Private keys are never exported or imported.

Each PKCS #11 library is called from one dedicated thread. It may not allow concurrent calls, and some libraries block
for ever when a token is removed. A helper process would be one more thing that can hang.

### When the token is offline

If its token is removed, or is silent for 5 s, a validator keeps ordering and executing, but stops cosigning. It sets
`comity_key_unavailable`, tries again every second, and resumes by itself. At its start, it waits for the token. If the
token's library hangs, restart the validator.

After a wrong PIN, a validator exits with status 2. Without their token, commands exit with status 3, and running
bridges and mirrors wait.
"""

import contextlib
import queue
import secrets
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from dataclasses import dataclass
from functools import cache, partial
from hashlib import sha256
from typing import TYPE_CHECKING, Any

from comity._ledger.algorithms import EDDSA, ES256, PrivateKey, PublicKey, es256
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.keys.token_uri import PIN_VARIABLE, TokenUri
from comity._ledger.paths import is_file

if TYPE_CHECKING:
    import pkcs11

ANSWER_S = 5.0
_KEY_ID_BYTES = 16
# The object identifiers of the two curves, as used in CKA_EC_PARAMS.
_CURVES = {EDDSA: bytes.fromhex("06032b6570"), ES256: bytes.fromhex("06082a8648ce3d030107")}
# CKA_EC_POINT wraps the point in an OCTET STRING; for Ed25519 some tokens return the bare bytes.
_POINTS = {EDDSA: (b"\x04\x20", 32), ES256: (b"\x04\x41\x04", 64)}


class KeyUnavailable(Exception):
    """The hardware token is absent or does not respond. Nothing was signed, and the call can be retried.

    It is not a `LedgerError`, so that code which validates input cannot mistake it for a verdict on that input.
    """


class PinRefused(KeyUnavailable):
    """The hardware token refused the PIN. Only a different PIN will be tried again."""


@dataclass(frozen=True, slots=True)
class TokenDescription:
    """A hardware token's identity, and the algorithms for which it can sign and generate keys."""

    label: str
    manufacturer: str
    model: str
    serial: str
    slot_id: int
    signs: tuple[int, ...]
    makes: tuple[int, ...]


class _Library:
    """A PKCS #11 library and the one thread that calls it. Use its other methods only inside `call`."""

    def __init__(self, path: str) -> None:
        self.path = path
        self._library: Any = None
        # Incremented whenever the library is initialised, which invalidates all earlier handles.
        self.generation = 0
        self._sessions: dict[int, pkcs11.Session] = {}
        self._refused: dict[str, bytes] = {}
        self._calls: queue.SimpleQueue[tuple[Future[Any], Callable[[], Any]]] = queue.SimpleQueue()
        self._busy_since_s: float | None = None
        threading.Thread(target=self._work, name="pkcs11", daemon=True).start()

    def _work(self) -> None:
        while True:
            answer, call = self._calls.get()
            if not answer.set_running_or_notify_cancel():
                continue
            self._busy_since_s = time.monotonic()
            try:
                answer.set_result(call())
            except BaseException as error:
                answer.set_exception(error)
            self._busy_since_s = None

    def call[T](self, what: Callable[[], T]) -> T:
        """Run `what` in the library's thread. Raises KeyUnavailable on a timeout, or whatever `what` raises."""
        since_s = self._busy_since_s
        if since_s is None or time.monotonic() - since_s < ANSWER_S:
            answer: Future[T] = Future()
            self._calls.put((answer, what))
            try:
                return answer.result(ANSWER_S)
            except TimeoutError:
                if answer.done():
                    raise
                answer.cancel()
        raise KeyUnavailable(f"{self.path}: the token has not responded for {ANSWER_S:.0f} s")

    def begin(self, *, anew: bool = False) -> None:
        """Load the library. With `anew`, reinitialise it, so that it detects tokens inserted since."""
        if self._library is not None and not anew and self._library.initialized:
            return
        self.generation += 1
        self._sessions.clear()
        if self._library is None:
            if not is_file(self.path):
                raise Malformed("no_module", f"{self.path}: PKCS #11 library not found")
            self._library = _pkcs11().lib(self.path)
            return
        with contextlib.suppress(_pkcs11().PKCS11Error):
            self._library.finalize()
        self._library.initialize()

    def tokens(self) -> list[pkcs11.Token]:
        """Return the tokens that are present and initialised."""
        self.begin()
        flag = _pkcs11().constants.TokenFlag.TOKEN_INITIALIZED
        return [each for each in self._library.get_tokens() if each.flags & flag]

    def token(self, uri: TokenUri) -> pkcs11.Token:
        """Return the single token that matches the URI."""
        present = self.tokens()
        found = [each for each in present if _matches_uri(each, uri)]
        if not found:
            others = ", ".join(sorted(each.label for each in present))
            raise KeyUnavailable(
                f"{uri}: the token is not present; {f'found {others}' if others else 'no tokens found'}"
            )
        if len(found) > 1:
            raise Malformed("bad_pkcs11_uri", f"{uri}: matches {len(found)} tokens: add ;serial= to select one")
        return found[0]

    def session(self, uri: TokenUri, *, write: bool = False) -> pkcs11.Session:
        """Return an open session with the URI's token, logged in if there is a PIN. All sessions share one login."""
        token = self.token(uri)
        slot = token.slot.slot_id
        known = self._sessions.get(slot)
        if known is not None and (known.rw or not write):
            return known
        try:
            with self.pin(uri, needed=known is None) as pin:
                session = token.open(rw=write, user_pin=pin)
        except _pkcs11().exceptions.UserAlreadyLoggedIn:
            session = token.open(rw=write)
        self._sessions[slot] = session  # a read-write session replaces a read-only one
        return session

    @contextlib.contextmanager
    def pin(self, uri: TokenUri, *, needed: bool = True) -> Iterator[str | None]:
        """Yield the PIN for one login. If the token refuses it, it is never yielded again."""
        errors, serial = _pkcs11().exceptions, self.token(uri).serial.hex()
        try:
            pin = uri.pin() if needed else None
        except OSError as error:
            raise KeyUnavailable(f"{uri}: the PIN cannot be read: {error.strerror or error}") from error
        digest = sha256((pin or "").encode()).digest()
        if pin is not None and self._refused.get(serial) == digest:
            raise PinRefused(f"{uri}: the token has refused this PIN before; it is not tried again")
        try:
            yield pin
        except (errors.PinIncorrect, errors.PinInvalid, errors.PinLenRange) as error:
            self._refused[serial] = digest
            raise PinRefused(f"{uri}: the token refused the PIN") from error
        except (errors.PinLocked, errors.PinExpired) as error:
            raise PinRefused(f"{uri}: the PIN is locked or has expired: reset it with the token's own tool") from error

    def public_key(self, uri: TokenUri, private: Any) -> Any:
        """Return the public key with the private key's CKA_ID, because smart cards label the two differently."""
        constants = _pkcs11().constants
        attribute, kind = constants.Attribute, constants.ObjectClass.PUBLIC_KEY
        if key_id := private[attribute.ID]:
            found = list(self.session(uri).get_objects({attribute.CLASS: kind, attribute.ID: key_id}))
            if len(found) == 1:
                return found[0]
        return self.key(uri, kind)

    def key(self, uri: TokenUri, kind: Any) -> Any:
        """Return the private or public key object that the URI names."""
        constants = _pkcs11().constants
        wanted: dict[Any, Any] = {constants.Attribute.CLASS: kind}
        if uri.object:
            wanted[constants.Attribute.LABEL] = uri.object
        if uri.id:
            wanted[constants.Attribute.ID] = uri.id
        found = list(self.session(uri).get_objects(wanted))
        if not found:
            hint = "" if uri.pin() else f"; private keys are hidden without a PIN: set pin-source= or {PIN_VARIABLE}"
            what = "private" if kind == constants.ObjectClass.PRIVATE_KEY else "public"
            raise Malformed("no_such_key", f"{uri}: the token has no such {what} key{hint}")
        if len(found) > 1:
            raise Malformed("bad_pkcs11_uri", f"{uri}: matches {len(found)} keys: add ;id= to select one")
        return found[0]


@cache
def _library(path: str) -> _Library:
    return _Library(path)


def _pkcs11() -> Any:
    """Import python-pkcs11 (the extra `pkcs11`). Raises ModuleNotFoundError."""
    import pkcs11
    import pkcs11.constants
    import pkcs11.exceptions

    return pkcs11


def _matches_uri(token: pkcs11.Token, uri: TokenUri) -> bool:
    serial = token.serial.decode(errors="replace").strip("\0 ")
    return all(
        wanted == got or not (wanted or name in uri.empty)
        for name, wanted, got in (
            ("token", uri.token, token.label),
            ("serial", uri.serial, serial),
            ("manufacturer", uri.manufacturer, token.manufacturer_id),
            ("model", uri.model, token.model),
        )
    ) and uri.slot_id in (None, token.slot.slot_id)


def _call[T](uri: TokenUri, what: Callable[[_Library], T], *, again: bool = True) -> T:
    """Run `what` on the URI's library. With `again`, retry once after reinitialising: the token may have been
    reinserted, or have ended the login, which hides its private keys without an error.
    """
    library = _library(uri.module())
    _pkcs11()  # report a missing package first

    def twice() -> T:
        errors = (_pkcs11().PKCS11Error, KeyUnavailable, Malformed)
        try:
            return what(library)
        except PinRefused:
            raise
        except errors as error:
            if not again or (isinstance(error, Malformed) and error.code != "no_such_key"):
                raise
            library.begin(anew=True)
            return what(library)

    try:
        return library.call(twice)
    except _pkcs11().PKCS11Error as error:
        message = ": ".join(filter(None, (type(error).__name__, str(error))))
        raise KeyUnavailable(f"{uri}: the token operation failed: {message}") from error


def _always_authenticates(key: Any) -> bool:
    """Return whether a key needs the PIN for every signature, as the signature keys of smart cards do."""
    try:
        return bool(key[_pkcs11().Attribute.ALWAYS_AUTHENTICATE])
    except _pkcs11().exceptions.AttributeTypeInvalid:
        return False


class TokenSigner:
    """A signer whose private key stays in a hardware token."""

    __slots__ = ("_generation", "_key", "_needs_pin", "_public", "alg", "material", "uri")

    def __init__(self, uri: TokenUri) -> None:
        if not uri.names_a_key:
            raise Malformed("bad_pkcs11_uri", f"{uri}: names a token and no key: add ;object= or ;id=")
        self.uri = uri
        self._generation = -1
        self._key: Any = None
        self._needs_pin = False
        self.alg, self.material = _call(uri, self._read)
        self._public = PublicKey.from_material(self.alg, self.material)

    def _read(self, library: _Library) -> tuple[int, bytes]:
        constants = _pkcs11().constants
        types = {_pkcs11().KeyType.EC_EDWARDS: EDDSA, _pkcs11().KeyType.EC: ES256}
        private = library.key(self.uri, constants.ObjectClass.PRIVATE_KEY)
        alg = types.get(private.key_type)
        if alg is not None:
            prefix, length = _POINTS[alg]
            point = library.public_key(self.uri, private)[constants.Attribute.EC_POINT]
            material = point if len(point) == length else point.removeprefix(prefix)
            if len(material) == length:
                return alg, material
        raise Malformed("unknown_algorithm", f"{self.uri}: is neither an Ed25519 nor a P-256 key")

    def _sign(self, message: bytes, library: _Library) -> bytes:
        if self._generation != library.generation:
            self._key = library.key(self.uri, _pkcs11().ObjectClass.PRIVATE_KEY)
            self._needs_pin = _always_authenticates(self._key)
            self._generation = library.generation
        if not self._needs_pin:
            return self._sign_with(message, None)
        with library.pin(self.uri) as pin:
            return self._sign_with(message, pin)

    def _sign_with(self, message: bytes, pin: str | None) -> bytes:
        mechanisms = _pkcs11().Mechanism
        if self.alg == EDDSA:
            return bytes(self._key.sign(message, mechanism=mechanisms.EDDSA, pin=pin))
        # Hash here, because few tokens support ECDSA combined with hashing.
        return es256.normalise_signature(self._key.sign(sha256(message).digest(), mechanism=mechanisms.ECDSA, pin=pin))

    def sign(self, message: bytes) -> bytes:
        """Return a verified, canonical signature. Raises KeyUnavailable."""
        try:
            signature = _call(self.uri, partial(self._sign, message))
            self._public.verify(message, signature)
        except Malformed as error:
            raise KeyUnavailable(str(error)) from error  # the key existed when this signer was created
        except Untrue as error:
            raise KeyUnavailable(f"{self.uri}: the token gave a signature that does not verify") from error
        return signature

    def to_pem(self) -> bytes:
        raise Misuse(f"{self.uri}: a key in a hardware token cannot be exported")


def token_key(uri: TokenUri) -> PrivateKey:
    """Load the hardware key that a URI names. Raises KeyUnavailable, or Malformed if there is no usable key."""
    signer = TokenSigner(uri)
    return PrivateKey(signer.alg, signer)


def make_token_key(uri: TokenUri, alg: int) -> PrivateKey:
    """Generate a non-exportable key in a hardware token. Raises KeyUnavailable, or Malformed if the key exists."""
    if not uri.object:
        raise Malformed("bad_pkcs11_uri", f"{uri}: expected ;object= with the name of the new key")

    def make(library: _Library) -> None:
        module = _pkcs11()
        attribute, kinds = module.constants.Attribute, module.constants.ObjectClass
        session = library.session(uri, write=True)
        for name, value in ((attribute.LABEL, uri.object), (attribute.ID, uri.id)):
            if value and list(session.get_objects({attribute.CLASS: kinds.PRIVATE_KEY, name: value})):
                raise Malformed("key_exists", f"{uri}: this key already exists; it was not overwritten")
        kind = {EDDSA: module.KeyType.EC_EDWARDS, ES256: module.KeyType.EC}[alg]
        curve = session.create_domain_parameters(kind, {attribute.EC_PARAMS: _CURVES[alg]}, local=True)
        curve.generate_keypair(
            id=uri.id or secrets.token_bytes(_KEY_ID_BYTES),
            label=uri.object,
            store=True,
            capabilities=module.MechanismFlag.SIGN | module.MechanismFlag.VERIFY,
            private_template={attribute.SENSITIVE: True, attribute.EXTRACTABLE: False, attribute.PRIVATE: True},
        )

    _call(uri, make, again=False)
    return token_key(uri)


def describe_token(uri: TokenUri) -> TokenDescription:
    """Return the identity and capabilities of the URI's token. Needs no PIN. Raises KeyUnavailable or Malformed."""

    def describe(library: _Library) -> TokenDescription:
        token = library.token(uri)
        has = token.slot.get_mechanisms()
        names = _pkcs11().Mechanism
        signs = {EDDSA: names.EDDSA, ES256: names.ECDSA}
        makes = {EDDSA: names.EC_EDWARDS_KEY_PAIR_GEN, ES256: names.EC_KEY_PAIR_GEN}
        return TokenDescription(
            token.label,
            token.manufacturer_id,
            token.model,
            token.serial.decode(errors="replace").strip("\0 "),
            token.slot.slot_id,
            tuple(alg for alg, mechanism in signs.items() if mechanism in has),
            tuple(alg for alg, mechanism in makes.items() if mechanism in has),
        )

    return _call(uri, describe)
