"""A loopback relay before a server, with which a test cuts or stalls the way to it."""

import asyncio
from contextlib import asynccontextmanager, suppress
from urllib.parse import urlsplit


class Relay:
    def __init__(self, url):
        self._url, self._writers, self._is_cut = url, set(), False
        self._flowing = asyncio.Event()
        self._flowing.set()
        self.url, self.stalled = "", 0

    def cut(self):
        self._is_cut = True
        self._flowing.set()
        for writer in self._writers:
            writer.transport.abort()

    def stall(self):
        self._flowing.clear()

    def restore(self):
        self._is_cut = False
        self._flowing.set()

    async def _serve(self, reader, writer):
        if self._is_cut:
            return writer.transport.abort()
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", urlsplit(self._url).port)
        self._writers |= {writer, far_writer}
        if self._is_cut:
            self.cut()
        await asyncio.gather(self._pump(reader, far_writer), self._pump(far_reader, writer))
        self._writers -= {writer, far_writer}
        return None

    async def _pump(self, reader, writer):
        with suppress(OSError):
            while data := await reader.read(1 << 16):
                self.stalled += not self._flowing.is_set()
                await self._flowing.wait()
                if writer.is_closing():
                    break
                writer.write(data)
        writer.close()


@asynccontextmanager
async def relay_to(url):
    relay = Relay(url)
    server = await asyncio.start_server(relay._serve, "127.0.0.1", 0)
    relay.url = url.replace(f":{urlsplit(url).port}", f":{server.sockets[0].getsockname()[1]}")
    try:
        yield relay
    finally:
        server.close()
        relay.cut()
        await asyncio.sleep(0.01)  # lets the pumps end
