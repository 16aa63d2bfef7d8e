"""Decodes protocol buffers from outside, after counting what they would build.

An empty element of a repeated field is two bytes on the wire and some fifty in memory, so a limit on bytes alone lets
a small compressed message take a gigabyte. Counting needs no memory, and stops at the limit.
"""

from functools import cache, partial
from typing import Any

import grpc
from google.protobuf.descriptor import ServiceDescriptor
from google.protobuf.message import DecodeError, Message
from google.protobuf.message_factory import GetMessageClass

# Twice the entries of the largest Raft append, each of which has four fields.
MAX_REPEATED_ELEMENTS = 131_072
MAX_FIELDS = 524_288
_VARINT, _FIXED64, _DELIMITED, _FIXED32 = 0, 1, 2, 5
_SMALLEST_FIELD_BYTES = 2
# By whether the client and the server stream.
_HANDLERS: dict[tuple[bool, bool], Any] = {
    (False, False): grpc.unary_unary_rpc_method_handler,
    (False, True): grpc.unary_stream_rpc_method_handler,
    (True, False): grpc.stream_unary_rpc_method_handler,
    (True, True): grpc.stream_stream_rpc_method_handler,
}


def decode_bounded[Decoded: Message](message_type: type[Decoded], data: bytes) -> Decoded:
    """Decode a message. Raises DecodeError if it is malformed, or has too many fields or repeated elements."""
    if len(data) > _SMALLEST_FIELD_BYTES * MAX_REPEATED_ELEMENTS:
        try:
            _check_counts(message_type.DESCRIPTOR, data)
        except IndexError as error:
            raise DecodeError("message is truncated") from error
    return message_type.FromString(data)


def add_bounded_service(server: grpc.aio.Server, service: ServiceDescriptor, servicer: object) -> None:
    """Serve like the generated `add_*Servicer_to_server`, but decode requests with `decode_bounded`."""
    handlers = {
        method.name: _HANDLERS[method.client_streaming, method.server_streaming](
            getattr(servicer, method.name),
            request_deserializer=partial(decode_bounded, GetMessageClass(method.input_type)),
            response_serializer=GetMessageClass(method.output_type).SerializeToString,
        )
        for method in service.methods
    }
    server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler(service.full_name, handlers),))


@cache
def _layout(descriptor: Any) -> dict[int, tuple[bool, Any]]:
    """Return, by field number, whether the field is repeated, and the descriptor of its message if it is one."""
    return {field.number: (field.is_repeated, field.message_type) for field in descriptor.fields}


def _check_counts(descriptor: Any, data: bytes) -> None:
    """Walk the wire format. No schema here has packed numbers, which would count as one element."""
    open_messages = [(_layout(descriptor), len(data))]
    position = fields = elements = 0
    while open_messages:
        layout, end = open_messages[-1]
        if position > end:
            raise DecodeError("a field is longer than its message")
        if position == end:
            open_messages.pop()
            continue
        tag, position = _varint(data, position)
        repeated, nested = layout.get(tag >> 3, (False, None))
        fields, elements, wire_type = fields + 1, elements + repeated, tag & 7
        if fields > MAX_FIELDS or elements > MAX_REPEATED_ELEMENTS:
            raise DecodeError(f"expected at most {MAX_FIELDS} fields and {MAX_REPEATED_ELEMENTS} repeated elements")
        if wire_type == _DELIMITED:
            size, position = _varint(data, position)
            if nested is None:
                position += size
            else:
                open_messages.append((_layout(nested), position + size))
        elif wire_type == _VARINT:
            position = _varint(data, position)[1]
        elif wire_type in (_FIXED64, _FIXED32):
            position += 8 if wire_type == _FIXED64 else 4
        else:
            raise DecodeError(f"unexpected wire type {wire_type}")


def _varint(data: bytes, position: int) -> tuple[int, int]:
    """Return the number at a position, and the position after it."""
    value = data[position]
    if value < 0x80:
        return value, position + 1
    value &= 0x7F
    for index in range(1, 10):
        byte = data[position + index]
        value |= (byte & 0x7F) << 7 * index
        if byte < 0x80:
            return value, position + index + 1
    raise DecodeError("a number is longer than ten bytes")
