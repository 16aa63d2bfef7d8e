"""Deterministic CBOR: RFC 8949 section 4.2.1 (core deterministic encoding), limited to the values that the ledger
hashes.

Guarantees: each value has exactly one encoding. `decode` accepts only what `encode` produces: `encode(decode(x)) == x`,
or `x` is refused. Map keys are unique and in bytewise order of their encodings, integers and lengths are as short as
possible, lengths are definite, text is valid UTF-8, and nothing follows the item. Values are integers, text, bytes,
booleans, null, arrays, and maps whose keys are text or integers.

Tags, floats, undefined and other simple values are not supported. `ledger.statement` reads the one tag of a statement.

`decode` has a fast path: cbor2 builds the value, and the length of its deterministic encoding is compared with the
input. Input without tags and indefinite lengths cannot be shorter than that encoding. So if it is no longer, and the
keys are in order, it is that encoding. All other input goes to the strict decoder in this module, which alone decides
what is refused and why. `encode` is written here because cbor2's `canonical=True` puts shorter keys first (RFC 7049),
which gives a different order when text and integer keys are mixed.

A value in memory can be sixty times as large as its encoding: an empty array is one byte, but a whole Python list. So
items are counted before any is built, unless the input has fewer bytes than the item limit.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Any

import cbor2

from comity._ledger.errors import Malformed, Misuse

# What `decode` returns.
type Value = "int | str | bytes | bool | list[Value] | dict[str | int, Value] | None"
# What `encode` takes: the same, and tuples; a mapping must be a dict.
type Encodable = (
    "int | str | bytes | bool | Sequence[Encodable] | Mapping[str, Encodable] | Mapping[int, Encodable] |"
    " Mapping[str | int, Encodable] | None"
)

MAX_CBOR_BYTES = 1 << 20
MAX_CBOR_DEPTH = 16  # nested arrays and maps
# Items in one value, including the value itself: every array, map, element and key counts as one. Greater than the
# number of statements in a block.
MAX_CBOR_ITEMS = 1 << 17
# A map's key set is cached only if the number of keys plus their characters is at most this.
MAX_CACHED_KEY_SET_SIZE = 256
MIN_INT = -(1 << 63)
MAX_INT = (1 << 64) - 1

_UNSIGNED, _NEGATIVE, _BYTES, _TEXT, _ARRAY, _MAP, _TAG, _SIMPLE = range(8)
_FLOATS = (0xF9, 0xFA, 0xFB)
_QUOTES = "'\""


def _long_head(major: int, argument: int) -> bytes:
    """Return the initial byte and argument of an item (RFC 8949 section 3), in the shortest form."""
    if argument < 24:
        return bytes((major << 5 | argument,))
    if argument < 1 << 8:
        return bytes((major << 5 | 24, argument))
    if argument < 1 << 16:
        return bytes((major << 5 | 25,)) + argument.to_bytes(2, "big")
    if argument < 1 << 32:
        return bytes((major << 5 | 26,)) + argument.to_bytes(4, "big")
    return bytes((major << 5 | 27,)) + argument.to_bytes(8, "big")


# Nearly all arguments are below 256, so their heads are precomputed.
_HEADS = [[_long_head(major, argument) for argument in range(256)] for major in range(6)]
_UNSIGNED_HEADS, _BYTES_HEADS, _TEXT_HEADS = _HEADS[_UNSIGNED], _HEADS[_BYTES], _HEADS[_TEXT]
_ARRAY_HEADS = _HEADS[_ARRAY]


def head(major: int, argument: int) -> bytes:
    """Return the head of an item of a major type (0 to 5), in the shortest form."""
    return _HEADS[major][argument] if argument < 256 else _long_head(major, argument)


def encode(value: Encodable) -> bytes:
    """Return the deterministic encoding of a value. Raises Misuse if the value cannot be encoded."""
    if type(value) is tuple:  # records and their parts
        length = len(value)
        start = _ARRAY_HEADS[length] if length < 256 else _long_head(_ARRAY, length)
        return start + _encode_items(value, MAX_CBOR_DEPTH - 1)
    return _encode(value, MAX_CBOR_DEPTH)


def _encode(value: Any, depth: int) -> bytes:
    kind = type(value)  # exact types: bool is an int, and subclasses may override behaviour
    if kind is str:
        try:
            text: bytes = value.encode()
        except UnicodeEncodeError as error:
            raise Misuse("text contains a surrogate, which UTF-8 cannot encode") from error
        length = len(text)
        return (_TEXT_HEADS[length] if length < 256 else _long_head(_TEXT, length)) + text
    if kind is int:
        if value >= 0:
            if value <= MAX_INT:
                return head(_UNSIGNED, value)
        elif value >= MIN_INT:
            return head(_NEGATIVE, -1 - value)
        raise Misuse(f"integer is out of range: expected -2^63 to 2^64-1, got {value}")
    if kind is bytes:
        content: bytes = value
        length = len(content)
        return (_BYTES_HEADS[length] if length < 256 else _long_head(_BYTES, length)) + content
    if kind is dict or kind is list or kind is tuple:
        if depth == 0:
            raise Misuse(f"value is nested too deeply: expected at most {MAX_CBOR_DEPTH} levels")
        return _encode_container(value, depth - 1)
    if value is True:
        return b"\xf5"
    if value is False:
        return b"\xf4"
    if value is None:
        return b"\xf6"
    raise Misuse(f"type has no deterministic encoding: got {kind.__name__}")


@lru_cache(4096)
def _encode_short_key(key: str) -> bytes:
    return _encode(key, 0)


def _encode_key(key: str | int) -> bytes:
    """Return the encoding of a map key. Short text keys are cached, because records use few distinct ones."""
    return _encode_short_key(key) if type(key) is str and len(key) < 32 else _encode(key, 0)


def _encode_container(
    value: dict[object, object] | list[object] | tuple[object, ...],
    depth: int,
) -> bytes:
    if type(value) is not dict:
        return _encode_array(value, depth)
    pairs = []
    for key, item in value.items():
        if type(key) is not str and type(key) is not int:
            raise Misuse(f"map key must be text or an integer: got {type(key).__name__}")
        pairs.append((_encode_key(key), _encode(item, depth)))
    pairs.sort()
    return head(_MAP, len(value)) + b"".join([part for pair in pairs for part in pair])


def _encode_array(value: Any, depth: int) -> bytes:
    return head(_ARRAY, len(value)) + _encode_items(value, depth)


def encode_sequence(values: Sequence[Encodable]) -> bytes:
    """Return the concatenated encodings of values (RFC 8742), for building an array in parts."""
    return _encode_items(values, MAX_CBOR_DEPTH - 1)


# Cache of encoded short texts (roles, states, ids of active participants). Cleared when it is full.
_text_cache: dict[str, bytes] = {}
TEXT_CACHE_SIZE = 8192
MAX_CACHED_TEXT_CHARS = 64


def _encode_and_cache_text(text: str) -> bytes:
    encoded = _encode(text, 0)
    if len(text) <= MAX_CACHED_TEXT_CHARS:
        if len(_text_cache) >= TEXT_CACHE_SIZE:
            _text_cache.clear()
        _text_cache[text] = encoded
    return encoded


def _encode_items(value: Any, depth: int) -> bytes:
    """Encode the elements of an array. Short texts, hashes and numbers are handled inline for speed."""
    parts: list[bytes] = []
    add = parts.append
    cached = _text_cache.get
    for item in value:
        kind = type(item)
        if kind is str:
            add(cached(item) or _encode_and_cache_text(item))
        elif kind is int and 0 <= item < 1 << 64:
            if item < 256:
                add(_UNSIGNED_HEADS[item])
            elif item < 1 << 32:
                add(_long_head(_UNSIGNED, item))
            else:  # milliseconds
                add(b"\x1b" + item.to_bytes(8, "big"))
        elif kind is bytes:
            length = len(item)
            add(_BYTES_HEADS[length] if length < 256 else _long_head(_BYTES, length))
            add(item)
        elif item is None:
            add(b"\xf6")
        elif (kind is tuple or kind is list) and depth:
            add(_encode_array(item, depth - 1))
        else:
            add(_encode(item, depth))
    return b"".join(parts)


class _NeedsStrictDecoding(Exception):
    """The fast path cannot confirm that the input is canonical; the strict decoder must decide."""


class _NoTags(dict[int, object]):
    """A tag table that makes cbor2 refuse every tag, including shared references and regular expressions."""

    def get(self, key: int, default: object = None) -> object:
        raise _NeedsStrictDecoding(key)

    __getitem__ = __missing__ = get


_NO_TAGS: Any = _NoTags()


def _head_length(argument: int) -> int:
    if argument < 24:
        return 1
    if argument < 1 << 8:
        return 2
    if argument < 1 << 16:
        return 3
    return 5 if argument < 1 << 32 else 9


@lru_cache(1024)
def _ordered_keys_length(*keys: str | int) -> int:
    """Return the total encoded length of a map's keys, or 0 unless they are unique and in canonical order.

    Cached, because payloads have few distinct key sets. A text never equals an integer, so cache keys cannot collide.
    """
    total = 0
    previous = b""
    for key in keys:
        encoded = _encode(key, 0)
        if encoded <= previous:
            return 0
        previous = encoded
        total += len(encoded)
    return total


def _keys_length(value: dict[Any, object]) -> int:
    """Return the total encoded length of a decoded map's keys. Raises _NeedsStrictDecoding for invalid or unordered
    keys.
    """
    size = len(value)
    for key in value:
        if type(key) is str:
            size += len(key)
        elif type(key) is not int or not MIN_INT <= key <= MAX_INT:
            raise _NeedsStrictDecoding
    known = _ordered_keys_length if size <= MAX_CACHED_KEY_SET_SIZE else _ordered_keys_length.__wrapped__
    length = known(*value)
    if not length:
        raise _NeedsStrictDecoding
    return length


def _deterministic_length(value: Any, depth: int) -> int:
    """Return the length of a value's deterministic encoding. Raises _NeedsStrictDecoding if it has none, or keys are
    unordered.
    """
    kind = type(value)
    if kind is dict:
        if not depth:
            raise _NeedsStrictDecoding
        total = _head_length(len(value))
        if not value:
            return total
        return total + _keys_length(value) + _lengths(value.values(), depth - 1)
    if kind is list:
        if not depth:
            raise _NeedsStrictDecoding
        return _head_length(len(value)) + _lengths(value, depth - 1)
    return _lengths((value,), depth)


def _lengths(items: Iterable[Any], depth: int) -> int:
    """Return the total encoded length of items. Short texts, hashes and numbers are handled inline for speed."""
    total = 0
    for value in items:
        kind = type(value)
        if kind is str:
            length = len(value) if value.isascii() else len(value.encode())
            total += length + (1 if length < 24 else _head_length(length))
        elif kind is int:
            if value < 24:
                total += 1 if value >= -24 else _negative_length(value)
            elif value < 1 << 32:
                total += 5 if value >= 1 << 16 else 3 if value >= 1 << 8 else 2
            elif value <= MAX_INT:
                total += 9
            else:
                raise _NeedsStrictDecoding
        elif kind is bytes:
            length = len(value)
            total += length + (1 if length < 24 else _head_length(length))
        elif kind is dict or kind is list:
            total += _deterministic_length(value, depth)
        elif value is True or value is False or value is None:
            total += 1
        else:
            raise _NeedsStrictDecoding
    return total


def _negative_length(value: int) -> int:
    if value < MIN_INT:
        raise _NeedsStrictDecoding
    return _head_length(-1 - value)


# The length of an item without its nested items, by initial byte; 0 for strings whose length follows.
_ITEM_BYTES = [
    1 + (information if major in (_BYTES, _TEXT) else 0)
    if information < 24
    else (0 if major in (_BYTES, _TEXT) else 1 + (1 << (information - 24)))
    if information < 28
    else 1
    for major in range(8)
    for information in range(32)
]


def verify_item_count(data: bytes, max_items: int) -> None:
    """Raise Malformed if the input has more than `max_items` items. Counts heads only; the decoder checks the
    structure.
    """
    steps, position = _ITEM_BYTES, 0
    try:
        for _ in range(max_items):
            initial = data[position]
            step = steps[initial]
            if not step:
                if initial & 31 == 24:
                    step = 2 + data[position + 1]
                elif initial & 31 == 25:
                    step = 3 + (data[position + 1] << 8 | data[position + 2])
                else:
                    content = position + 1 + (1 << ((initial & 31) - 24))
                    step = content - position + int.from_bytes(data[position + 1 : content], "big")
            position += step
        data[position]
    except IndexError:
        return
    raise Malformed("too_many", f"cbor has too many items: expected at most {max_items}")


def decode(data: bytes, *, max_bytes: int = MAX_CBOR_BYTES, max_items: int = MAX_CBOR_ITEMS) -> Value:
    """Decode a value. Raises Malformed unless the bytes are its deterministic encoding and within the limits."""
    if len(data) > max_bytes:
        raise Malformed("too_large", f"cbor is too large: expected at most {max_bytes} bytes, got {len(data)}")
    if len(data) > max_items:
        verify_item_count(data, max_items)
    try:
        fast = _build(data)
        if _deterministic_length(fast, MAX_CBOR_DEPTH) == len(data):
            return fast
    except cbor2.CBORDecodeError, _NeedsStrictDecoding, UnicodeError:
        pass
    return decode_strictly(data)


def _build(data: bytes) -> Value:
    value: Value = cbor2.loads(data, max_depth=MAX_CBOR_DEPTH + 1, allow_indefinite=False, semantic_decoders=_NO_TAGS)
    return value


def decode_lenient(data: bytes, *, max_bytes: int = MAX_CBOR_BYTES) -> Value:
    """Decode a value without checking that its encoding is canonical. The caller must re-encode and compare."""
    if len(data) > max_bytes:
        raise Malformed("too_large", f"cbor is too large: expected at most {max_bytes} bytes, got {len(data)}")
    try:
        return _build(data)
    except cbor2.CBORDecodeError, _NeedsStrictDecoding:
        return decode_strictly(data)


def decode_strictly(data: bytes) -> Value:
    """Decode like `decode`, but byte by byte without the fast path. Slower, and reports the position of an error."""
    try:
        value, end = _decode(data, 0, MAX_CBOR_DEPTH)
    except IndexError as error:
        raise Malformed("malformed_cbor", f"cbor is truncated: got {len(data)} bytes") from error
    if end != len(data):
        raise Malformed("malformed_cbor", f"bytes follow the cbor item: expected {end} bytes, got {len(data)}")
    return value


def _argument(data: bytes, start: int, information: int) -> tuple[int, int]:
    """Read an argument of more than five bits; return it and where it ends."""
    if information == 24:
        argument = data[start]
        if argument < 24:
            raise Malformed("non_canonical_cbor", f"argument is not in its shortest form at byte {start}")
        return argument, start + 1
    if information > 27:
        if information == 31:
            raise Malformed("non_canonical_cbor", f"indefinite length at byte {start - 1}")
        raise Malformed("malformed_cbor", f"reserved additional information {information} at byte {start - 1}")
    width = 1 << (information - 24)
    end = start + width
    if end > len(data):
        raise Malformed("malformed_cbor", f"cbor is truncated: got {len(data)} bytes")
    argument = int.from_bytes(data[start:end], "big")
    if argument >> (width * 4) == 0:
        raise Malformed("non_canonical_cbor", f"argument is not in its shortest form at byte {start}")
    return argument, end


def _decode(data: bytes, start: int, depth: int) -> tuple[Value, int]:
    initial = data[start]
    major = initial >> 5
    argument = initial & 31
    end = start + 1
    if argument >= 24 and major < 6:
        argument, end = _argument(data, end, argument)
    if major in (_TEXT, _BYTES):
        stop = end + argument
        content = data[end:stop]
        if len(content) != argument:
            raise Malformed("malformed_cbor", f"string is truncated at byte {start}: expected {argument} bytes")
        if major == _BYTES:
            return content, stop
        try:
            return str(content, "utf-8"), stop
        except UnicodeDecodeError as error:
            raise Malformed("malformed_cbor", f"text is not utf-8 at byte {start}") from error
    if major == _UNSIGNED:
        return argument, end
    if major in (_MAP, _ARRAY):
        if depth == 0:
            raise Malformed("unsupported_cbor", f"nested too deeply at byte {start}: at most {MAX_CBOR_DEPTH} levels")
        if argument > len(data) - end:
            raise Malformed("malformed_cbor", f"container is truncated at byte {start}: expected {argument} items")
        return (_decode_map if major == _MAP else _decode_array)(data, end, argument, depth - 1)
    if major == _NEGATIVE:
        value = -1 - argument
        if value < MIN_INT:
            raise Malformed("unsupported_cbor", f"integer is out of range at byte {start}: expected at least -2^63")
        return value, end
    return _decode_simple(initial, start), end


def _add_to_path(error: Malformed, step: str) -> None:
    """Note the key or index under which a float was found, so that its signer can be told the field."""
    if error._float_path is not None:
        error._float_path = step + error._float_path


def _decode_simple(initial: int, start: int) -> Value:
    if initial == 0xF5:
        return True
    if initial == 0xF4:
        return False
    if initial == 0xF6:
        return None
    if initial >> 5 == _TAG:
        raise Malformed("unsupported_cbor", f"unsupported tag at byte {start}")
    error = Malformed("unsupported_cbor", f"float, undefined or other simple value at byte {start}: got {initial:#04x}")
    error._float_path = "" if initial in _FLOATS else None
    raise error


def _decode_array(data: bytes, start: int, count: int, depth: int) -> tuple[list[Value], int]:
    items: list[Value] = []
    for index in range(count):
        try:
            item, start = _decode(data, start, depth)
        except Malformed as error:
            _add_to_path(error, f"[{index}]")
            raise
        items.append(item)
    return items, start


def _decode_map(data: bytes, start: int, count: int, depth: int) -> tuple[dict[str | int, Value], int]:
    items: dict[str | int, Value] = {}
    previous = b""
    for _ in range(count):
        key, end = _decode(data, start, 0)
        encoded = data[start:end]
        if encoded <= previous:
            fault = "repeated" if encoded == previous else "out of order"
            raise Malformed("non_canonical_cbor", f"map key is {fault} at byte {start}")
        if type(key) is not str and type(key) is not int:
            raise Malformed("unsupported_cbor", f"map key is neither text nor an integer at byte {start}")
        previous = encoded
        try:
            items[key], start = _decode(data, end, depth)
        except Malformed as error:
            _add_to_path(error, f".{ascii(key).strip(_QUOTES):.40}")
            raise
    return items, start
