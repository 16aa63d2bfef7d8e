"""The real OPC UA driver, with a stand-in for a controller that takes the command and then fails."""

from contextlib import nullcontext
from types import SimpleNamespace
from unittest import mock

from comity._api.bridge.drivers import barrier


async def open_barrier(write_status="", readings=(True,), rise_timeout_s=0):
    """Each of the limit switch's `readings` is a value, or the name of a status that comes with True."""
    from asyncua import ua  # slow to import

    def answer(value):
        return ua.UaStatusCodeError(getattr(ua.StatusCodes, value)) if isinstance(value, str) else value

    def data_values(reading):
        status = ua.StatusCode(getattr(ua.StatusCodes, reading if isinstance(reading, str) else "Good"))
        return [ua.DataValue(ua.Variant.from_python(bool(reading)), status)]

    node = SimpleNamespace(write_data_value=mock.AsyncMock(side_effect=[answer(write_status or None)]))
    client = SimpleNamespace(
        get_node=lambda _: node, read_attributes=mock.AsyncMock(side_effect=map(data_values, readings))
    )
    with mock.patch.multiple(
        barrier, session=lambda *_: nullcontext(client), _RISE_TIMEOUT_S=rise_timeout_s, _RISE_POLL_S=0
    ):
        await barrier.OpcUaBarrier("opc.tcp://127.0.0.1", "s=Open", opened_node="s=IsOpen").open()
