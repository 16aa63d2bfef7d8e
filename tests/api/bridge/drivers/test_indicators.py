"""The serial formats of weighbridge indicators. The frames are model-written from the manuals' tables."""

import random

import pytest

from comity._api.bridge.drivers.indicators import DRIVERS, FrameReader
from comity._api.bridge.drivers.indicators.driver import OUT_OF_RANGE, Weighing
from tests.api.bridge.equipment_support import SCALE, devices


def toledo(status: bytes, digits: bytes, *, checksum: bool = False) -> bytes:
    frame = b"\x02" + status + digits + b"\r"
    return frame + bytes([-sum(frame) % 128]) if checksum else frame


def with_even_parity(data: bytes) -> bytes:
    return bytes(each | (each.bit_count() % 2) << 7 for each in data)


FRAMES = [
    ("xk3190", b"\x02+03340001F\x03", Weighing(None, shown_g=33_400_000)),
    ("xk3190", b"\x02+33400511B\x03", Weighing(None, shown_g=33_400_500)),
    ("xk3190", b"\x02-00002001F\x03", Weighing(None, shown_g=-20_000)),
    ("toledo", toledo(b"*0 ", b"033400000000"), Weighing(True, gross_g=33_400_000, tare_g=0)),
    ("toledo", toledo(b"18 ", b" 33400     0"), Weighing(False, gross_g=33_400_000, tare_g=0)),
    ("toledo", toledo(b"*1 ", b"018400015000", checksum=True), Weighing(True, net_g=18_400_000, tare_g=15_000_000)),
    ("toledo", with_even_parity(toledo(b"+0 ", b"334005000000", checksum=True)), Weighing(True, 33_400_500, None, 0)),
    ("toledo", toledo(b"*4 ", b"999999000000"), OUT_OF_RANGE),
    ("toledo", toledo(b"*1 ", b"018400", checksum=True), Weighing(True, net_g=18_400_000)),
    ("xk3190-a12", b"wn018400.0kg\r\n", Weighing(None, net_g=18_400_000)),
    ("cas", b"ST,GS,1\xe4,   33400 kg\r\n", Weighing(True, gross_g=33_400_000)),
    ("cas", b"ST,GS,1\xff,   33400 kg\r\n", Weighing(True, gross_g=33_400_000)),  # it reports no lamps
    ("cas", b"US,NT,\r\xa2,  18.400  t\r\n", Weighing(False, net_g=18_400_000)),
    ("cas", b"ST,GS,\x02\xe4,-     20\nkg\r\n", Weighing(True, gross_g=-20_000)),
    ("cas", b"ST,GS,1\xf4,   33400 kg\r\n", Weighing(False, gross_g=33_400_000)),  # held
    ("cas", b"ST,GS,1\xf5,   33400 kg\r\n", Weighing(False, gross_g=33_400_000)),  # held, and the truck has left
    ("cas", b"ST,GS,1\xb4,   33400 kg\r\n", Weighing(False, gross_g=33_400_000)),  # held, and the load moves
    ("cas", b"ST,GS,1\xe5,       0 kg\r\n", Weighing(True, gross_g=0)),
    ("cas", b"ST,GS,1\xba,       0 kg\r\n", Weighing(True, gross_g=0)),  # a lit lamp is 0
    ("cas", b"ST,GS,1\xbb,   33400 kg\r\n", Weighing(True, gross_g=33_400_000)),  # a lit lamp is 0
    ("cas", b"ST,GS,1\xab,   33400 kg\r\n", Weighing(False, gross_g=33_400_000)),  # the same, and held
    ("cas", b"ST,GS,1\x00,   33400 kg\r\n", Weighing(True, gross_g=33_400_000)),  # it has no lamps
    ("a&d", b"ST,GS,+0033400kg\r\n", Weighing(True, gross_g=33_400_000)),
    ("a&d", b"OL,GS,+       kg\r\n", OUT_OF_RANGE),
    ("mt-sics", b"S D      18400 kg\r\n", Weighing(False, net_g=18_400_000)),
    ("mt-sics", b"S +\r\n", OUT_OF_RANGE),
]


@pytest.mark.parametrize(("protocol", "frame", "weighing"), FRAMES)
@pytest.mark.parametrize("is_configured", [True, False])
def test_frames_are_read_wherever_the_stream_begins_and_splits(
    protocol: str, frame: bytes, weighing: Weighing, is_configured: bool
) -> None:
    for start in range(len(frame)):
        for size in (1, 7, 1000):
            reader, stream = FrameReader(protocol if is_configured else ""), (frame * 5)[start:]
            found = [each for at in range(0, len(stream), size) for each in reader.feed(stream[at : at + size])]
            assert len(found) >= 3
            assert set(found) == {weighing}


def test_every_toledo_checksum_is_accepted() -> None:
    """It may equal STX, CR or LF."""
    frames = [toledo(bytes([0x2A, 0x30, 0x20]), b"%06d%06d" % (n * 111, n * 1111), checksum=True) for n in range(900)]
    found = list(FrameReader().feed(b"".join(frames) + frames[0]))
    assert [each.gross_g for each in found] == [n * 111_000 for n in range(900)]


@pytest.mark.parametrize("frame", [b"\x02+03340001F\x03", toledo(b"*0 ", b"033400000000", checksum=True)])
def test_a_flipped_bit_never_gives_another_mass(frame: bytes) -> None:
    for bit in range(len(frame) * 8):
        damaged = (int.from_bytes(frame) ^ 1 << bit).to_bytes(len(frame))
        found = [each for each in FrameReader().feed(frame + damaged + frame * 2) if isinstance(each, Weighing)]
        assert {each.mass_g("Gross") for each in found} == {33_400_000}


def test_pounds_are_not_taken_for_kilograms() -> None:
    assert {type(each) for each in FrameReader().feed(toledo(b"*  ", b"073600000000") * 3)} == {bytes}


def test_a_mass_that_is_expanded_tenfold_is_refused() -> None:
    assert {type(each) for each in FrameReader().feed(toledo(b"*00", b"334000000000") * 3)} == {bytes}


def test_an_earlier_net_mass_is_not_given_out_after_the_indicator_has_reported_an_error() -> None:
    answers = b"TA A 0 kg\r\nS S 33400 kg\r\nTA I\r\nS S Error 10b\r\nTA A 0 kg\r\n"
    assert list(FrameReader("mt-sics").feed(answers)) == [b"S S Error 10b"]


def test_a_net_mass_is_not_added_to_a_tare_that_changed_meanwhile() -> None:
    reader = FrameReader("mt-sics")
    assert list(reader.feed(b"TA A 0 kg\r\nS S 33400 kg\r\nTA A 15000 kg\r\n")) == []
    (weighing,) = reader.feed(b"S S 18400 kg\r\nTA A 15000 kg\r\n")
    assert (weighing.mass_g("Gross"), weighing.mass_g("Net")) == (33_400_000, 18_400_000)


def test_no_command_goes_to_an_indicator_of_another_make() -> None:
    """Toledo's continuous mode takes the letter T as the command to tare."""
    reader = FrameReader()
    assert reader.request() == b""
    list(reader.feed(toledo(b"*0 ", b"033400000000") * 3))
    assert reader.request() == b""


@pytest.mark.parametrize("protocol", ["", *DRIVERS])
def test_noise_gives_no_mass_and_is_not_kept(protocol: str) -> None:
    reader, rng = FrameReader(protocol), random.Random(1)
    found = [each for _ in range(200) for each in reader.feed(rng.randbytes(100))]
    assert {type(each) for each in found} == {bytes}
    assert len(reader.unread) < 200


def tenzo(text):
    """The checksum is the remainder of a long division, as the protocol defines it."""
    remainder = int(text + "00", 16)
    while remainder > 0xFF:
        remainder ^= 0b101101001 << remainder.bit_length() - 9
    return b"\xff%s\xff\xff" % bytes([*bytes.fromhex(text), remainder]).replace(b"\xff", b"\xff\xfe")


def test_tenzo_m_is_asked_and_every_checksum_is_accepted():
    reader = FrameReader("tenzo-m")
    assert reader.request() == tenzo("01c3") == bytes.fromhex("ff01c3e3ffff")
    stream = b"".join(reader.request() + tenzo(f"01c3{n % 100:02}{n // 100:02}0310") for n in range(2000))
    assert b"\xff\xfe" in stream
    assert [each.gross_g for each in reader.feed(stream)] == [(30_000 + n) * 1000 for n in range(2000)]
    assert list(reader.feed(tenzo("02c300340310"))) == []
    damaged = tenzo("01c300340310").replace(b"\x34", b"\x35")
    assert list(reader.feed(damaged)) == [damaged]


LETTERED = (
    r"""format = { frame = "\u0002{sign}{mass:7}{unit}{kind}{status}\r\n", units = { K = "kg" }, gross = ["G"], """
)
LETTERED += 'stable = [" "], moving = ["M"], overload = ["O"] }'


@pytest.mark.parametrize(
    ("settings", "frame", "expected"),
    [
        ('unit = "t"', b"\x02+00150021D\x03", Weighing(None, shown_g=15_000_000)),
        ('protocol = "xk3190-d2"', b"=.0043300", Weighing(None, shown_g=33_400_000)),
        ('protocol = "xk3190-d2"', b"=00.1000-", Weighing(None, shown_g=-1000)),
        ("", b"=0043300", None),
        ('protocol = "tenzo-m"\nunit = "t"\naddress = 7', tenzo("07c340330082"), Weighing(False, gross_g=-33_400_000)),
        ('protocol = "tenzo-m"', tenzo("01c399999918"), OUT_OF_RANGE),
        (
            'unit = "t"\nformat = { frame = "{mass}\\r\\n", decimals = 2 }',
            b"3340\r\n",
            Weighing(None, shown_g=33_400_000),
        ),
        (LETTERED, b"\x02   33400KGM\r\n", Weighing(False, gross_g=33_400_000)),
        (LETTERED, b"\x02   73600LG \r\n", None),
        (LETTERED, b"\x02   3400KG \r\n", None),
    ],
)
def test_a_configured_indicator_gives_its_mass_wherever_the_stream_begins(settings, frame, expected):
    source = devices(SCALE + settings).weighbridge
    for start in range(len(frame)):
        reader = FrameReader(source.format or source.protocol, source.unit, source.address)
        found = {each for byte in (frame * 4)[start:] for each in reader.feed(bytes([byte]))}
        assert {each for each in found if isinstance(each, Weighing)} == {expected} - {None}


def test_tenzo_m_without_its_crc_is_read_only_when_the_settings_say_so():
    reader = FrameReader("tenzo-m-no-crc")
    frame = bytes.fromhex("ff01c300340310ffff")
    assert reader.request() == bytes.fromhex("ff01c3ffff")
    assert list(reader.feed(reader.request() + frame)) == [Weighing(True, gross_g=33_400_000)]
    assert list(FrameReader("tenzo-m").feed(frame)) == [frame]
