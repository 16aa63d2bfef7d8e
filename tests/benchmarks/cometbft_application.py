"""Comity's executor as a CometBFT application: what a user would build instead of our ordering and finality.

Each node has one of these processes. It verifies every signature once, when the statement enters the
memory pool, and executes and stores each block as a validator does. It cosigns nothing, and serves no reader.

The protocol is ABCI 2.0 over a Unix socket: Protocol Buffers messages, each after its length.
"""

import asyncio
import pickle
import sys
from pathlib import Path

from google.protobuf.empty_pb2 import Empty
from google.protobuf.unknown_fields import UnknownFieldSet

from comity._api.runtime.logs import configure_logs
from comity._ledger.tlog.entry import MAX_BLOCK_STATEMENTS
from comity._nodes.validator.ordering.blocks import encode_block
from tests.support.load.block_executor import BlockExecutor

# Field numbers in a request. In a response, each is one higher.
CHECK_TX, PREPARE_PROPOSAL, PROCESS_PROPOSAL, FINALIZE_BLOCK = 8, 16, 17, 20
PROPOSAL_ACCEPTED = b"\x08\x01"


def varint(number):
    encoded = bytearray()
    while number > 0x7F:
        encoded.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*encoded, number])


def field(number, content):
    return varint(number << 3 | 2) + varint(len(content)) + content


def fields(message):
    found = {}
    for each in UnknownFieldSet(Empty.FromString(message)):
        found.setdefault(each.field_number, []).append(each.data)
    return found


async def read_message(reader):
    length = shift = 0
    while True:
        (byte,) = await reader.readexactly(1)
        length, shift = length | (byte & 0x7F) << shift, shift + 7
        if byte < 0x80:
            return await reader.readexactly(length)


class Application:
    def __init__(self, network, directory):
        self._executor = BlockExecutor(network, directory, lists=False)
        self._proposer = network.validators[0].name
        self._unchecked = []

    async def serve(self, reader, writer):
        while True:
            ((kind, (request,)),) = fields(await read_message(reader)).items()
            response = field(kind + 1, self._respond(kind, request))
            writer.write(varint(len(response)) + response)

    def _respond(self, kind, request):
        if kind == CHECK_TX:
            if not self._unchecked:  # those that have arrived together are checked together
                asyncio.get_running_loop().call_soon(self._check)
            self._unchecked += fields(request)[1]
        elif kind == PREPARE_PROPOSAL:
            return b"".join(field(1, raw) for raw in fields(request).get(2, ()))
        elif kind == PROCESS_PROPOSAL:
            return PROPOSAL_ACCEPTED
        elif kind == FINALIZE_BLOCK:
            return self._execute(fields(request))
        return b""

    def _check(self):
        self._executor.checks.expect(self._unchecked)
        self._unchecked = []

    def _execute(self, block):
        """A rejected statement raises, which closes the connection and so stops the node."""
        raws, time = block.get(1, []), fields(block[6][0])
        time_ms = time[1][0] * 1000 + time.get(2, [0])[0] // 1_000_000
        parts = [raws[start : start + MAX_BLOCK_STATEMENTS] for start in range(0, len(raws), MAX_BLOCK_STATEMENTS)]
        self._executor.execute([encode_block(self._proposer, time_ms, part) for part in parts])
        return field(2, b"") * len(raws) + field(5, self._executor.chain.root)


async def main(home):
    application = Application(pickle.loads((home.parent / "network.pickle").read_bytes()), home / "ledger")
    server = await asyncio.start_unix_server(application.serve, home / "abci")
    await server.serve_forever()


if __name__ == "__main__":
    configure_logs("error")
    asyncio.run(main(Path(sys.argv[1])))
