"""An OPC UA scale whose masses are fields of one structure. Run as a program, this file is that scale."""

import asyncio
import sys
from contextlib import asynccontextmanager

from asyncua import Server, ua
from asyncua.common.structures104 import new_struct, new_struct_field

from comity._api.bridge.drivers.weighbridge import OpcUaSource, Weighbridge
from tests.support.paths import ROOT
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, until

NAMESPACE = "urn:example:scale"


async def serve(url, *fields):
    server = Server()
    await server.init()
    server.set_endpoint(url)
    index = await server.register_namespace(NAMESPACE)
    doubles = [new_struct_field(name, ua.NodeId(ua.ObjectIds.Double)) for name in fields]
    data_type, _ = await new_struct(server, index, "WeightType", doubles)
    await server.load_data_type_definitions()
    value = ua.Variant(ua.WeightType(Gross=45_000.0, Net=30_000.0, Tare=15_000.0), ua.VariantType.ExtensionObject)
    weight = await server.nodes.objects.add_variable_with_id(
        ua.NodeId("Weight", index), ua.QualifiedName("Weight", index), value, datatype=data_type.nodeid
    )
    await weight.add_property(index, "WeightStable", True)
    async with server:
        print("ready", flush=True)  # noqa: T201
        await asyncio.to_thread(sys.stdin.read)


@asynccontextmanager
async def scale(url, fields):
    """The library keeps structures in a global table, so a server in this process would update the client's too."""
    pipe = asyncio.subprocess.PIPE
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-m", __name__, url, *fields, cwd=ROOT, stdin=pipe, stdout=pipe
    )
    try:
        assert await asyncio.wait_for(process.stdout.readline(), PATIENCE_S) == b"ready\n"
        yield
    finally:
        process.kill()
        await process.communicate()


async def test_the_gross_mass_is_read_after_the_scale_has_reordered_its_fields():
    url = f"opc.tcp://127.0.0.1:{free_port()}"
    masses_g = []
    for count, fields in enumerate([("Gross", "Net", "Tare"), ("Net", "Gross", "Tare")], start=1):
        async with scale(url, fields):
            bridge = Weighbridge(OpcUaSource(url, f"nsu={NAMESPACE};s=Weight"), masses_g.append, lambda _: None)
            reading = asyncio.create_task(bridge.run())
            await until(lambda count=count: len(masses_g) == count)
            reading.cancel()
            await asyncio.wait([reading])

    assert masses_g == [45_000_000, 45_000_000]


if __name__ == "__main__":
    asyncio.run(serve(*sys.argv[1:]))
