"""SM2 and GOST R 34.10-2012: the examples of the standards, OpenSSL and its GOST engine, attacks."""

import contextlib
import ctypes.util
import random
import subprocess
import warnings
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature, encode_dss_signature

from comity._ledger.algorithms import botan, gost3410, key_info, pkcs8, sm2
from comity._ledger.algorithms.streebog import streebog512
from comity._ledger.algorithms.weierstrass import Curve, TimingLeakWarning
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.keys.pkcs12 import private_key_pem
from tests.support.ledger.kazakh_keys import PASSWORD, kazakh_pkcs8, kazakh_pkcs12
from tests.support.waiting import PATIENCE_S

BOTH = pytest.mark.parametrize("module", [sm2, gost3410], ids=["SM2", "GOST"])


def number(text: str) -> int:
    return int(text.replace(" ", ""), 16)


# --- the standards ---------------------------------------------------------------------------------------------------


def test_sm2_gives_the_signature_of_the_standard() -> None:
    # GB/T 32918.5-2017, annex A.
    signer = sm2.Signer(bytes.fromhex("3945208f7b2144b13f36e38ac6d39f95889393692860b51a42fb81ef4df7c5b8"))
    assert signer.material.hex() == (
        "09f9df311e5421a150dd7d161e4bc5c672179fad1833fc076bb08ff356f35020"
        "ccea490ce26775a52dc6ea718cc1aa600aed05fbf35e084a6632f6072da9ad13"
    )
    e = sm2._digest(signer.material, b"message digest")
    assert e == number("f0b43e94ba45accaace692ed534382eb17e6ab5a19ce7b31f4486fdfc0d28640")
    signature = signer._sign(e, number("59276e27d506861a16680f3ad9c02dccef3cc1fa3cdbe4ce6d54b80deac1bc21"))
    assert signature is not None
    assert signature.hex() == (
        "f5a03b0648d2c4630eeac513e1bb81a15944da3827d5b74143ac7eaceee720b3"
        "b1b6aa29df212fd8763182bc0d421ca1bb9038fd1f7f42d4840b69c485bbc1aa"
    )
    sm2.verify(signer.material, b"message digest", signature)


def test_gost_gives_the_signature_of_the_standard() -> None:
    # GOST R 34.10-2012, annex A.2, which has a curve of its own; RFC 7091 has the other example, of 256 bits.
    curve = Curve(
        p=number(
            "4531acd1fe0023c7550d267b6b2fee80922b14b2ffb90f04d4eb7c09b5d2d15d"
            "f1d852741af4704a0458047e80e4546d35b8336fac224dd81664bbf528be6373"
        ),
        a=7,
        b=number(
            "1cff0806a31116da29d8cfa54e57eb748bc5f377e49400fdd788b649eca1ac43"
            "61834013b2ad7322480a89ca58e0cf74bc9e540c2add6897fad0a3084f302adc"
        ),
        order=number(
            "4531acd1fe0023c7550d267b6b2fee80922b14b2ffb90f04d4eb7c09b5d2d15d"
            "a82f2d7ecb1dbac719905c5eecc423f1d86e25edbe23c595d644aaf187e6e6df"
        ),
        x=number(
            "24d19cc64572ee30f396bf6ebbfd7a6c5213b3b3d7057cc825f91093a68cd762"
            "fd60611262cd838dc6b60aa7eee804e28bc849977fac33b4b530f1b120248a9a"
        ),
        y=number(
            "2bb312a43bd2ce6e0d020613c857acddcfbf061e91e5f2c3f32447c259f39b2c"
            "83ab156d77f1496bf7eb3351e1ee4e43dc1a18b91b24640b6dbb92cb1add371e"
        ),
    )
    assert curve.has(curve.x, curve.y)
    secret = number(
        "0ba6048aadae241ba40936d47756d7c93091a0e8514669700ee7508e508b1020"
        "72e8123b2200a0563322dad2827e2714a2636b7bfd18aadfc62967821fa18dd4"
    )
    public = curve.multiple(secret)
    assert public is not None
    assert public[0] == number(
        "115dc5bc96760c7b48598d8ab9e740d4c4a85a65be33c1815b5c320c854621dd"
        "5a515856d13314af69bc5b924c8b4ddff75c45415c1d9dd9dd33612cd530efe1"
    )
    e = number(
        "3754f3cfacc9e0615c4f4a7c4d8dab531b09b6f9c170c533a71d147035b0c591"
        "7184ee536593f4414339976c647c5d5a407adedb1d560c4fc6777d2972075b8c"
    )
    k = number(
        "0359e7f4b1410feacc570456c6801496946312120b39d019d455986e364f3658"
        "86748ed7a44b3e794434006011842286212273a6d14cf70ea3af71bb1ae679f1"
    )
    found = gost3410.signed(curve, secret, e, k)
    assert found == (
        number(
            "2f86fa60a081091a23dd795e1e3c689ee512a3c82ee0dcc2643c78eea8fcacd3"
            "5492558486b20f1c9ec197c90699850260c93bcbcd9c5c3317e19344e173ae36"
        ),
        number(
            "1081b394696ffe8e6585e7a9362d26b6325f56778aadbc081c0bfbe933d52ff5"
            "823ce288e8c4f362526080df7f70ce406a6eeb1f56919cb92a9853bde73e5b4a"
        ),
    )
    assert gost3410.holds(curve, public, e, *found)
    assert not gost3410.holds(curve, public, e + 1, *found)


def test_streebog_gives_the_digests_of_the_standard() -> None:
    # RFC 6986 section 10; it writes the first byte last.
    first = b"012345678901234567890123456789012345678901234567890123456789012"
    assert streebog512(first)[::-1].hex() == (
        "486f64c1917879417fef082b3381a4e211c324f074654c38823a7b76f830ad00"
        "fa1fbae42b1285c0352f227524bc9ab16254288dd6863dccd5b9f54a1ad0541b"
    )
    second = bytes.fromhex(
        "fbe2e5f0eee3c820fbeafaebef20fffbf0e1e0f0f520e0ed20e8ece0ebe5f0f2"
        "f120fff0eeec20f120faf2fee5e2202ce8f6f3ede220e8e6eee1e8f0f2d1202c"
        "e8f0f2e5e220e5d1"
    )[::-1]
    assert streebog512(second)[::-1].hex() == (
        "28fbc9bada033b1460642bdcddb90c3fb3e56c497ccd0f62b8a2ad4935e85f03"
        "7613966de4ee00531ae60f3b5a47f8dae06915d5f2f194996fcabf2622e6881e"
    )


# --- OpenSSL ---------------------------------------------------------------------------------------------------------


def openssl(*arguments: object) -> bytes:
    return subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True, timeout=PATIENCE_S).stdout


@cache
def can(*arguments: str) -> bool:
    try:
        return bool(openssl(*arguments))
    except OSError, subprocess.CalledProcessError:
        return False


def need_openssl(module: Any) -> None:
    if module is sm2 and not can("genpkey", "-algorithm", "SM2"):
        pytest.skip("OpenSSL 3 with SM2 is not installed: SM2 is checked by the examples of the standard alone")
    if module is gost3410 and not can("dgst", "-engine", "gost", "-md_gost12_512", "/dev/null"):
        pytest.skip(
            "OpenSSL's GOST engine is not installed (Debian: libengine-gost-openssl): GOST is checked by the examples "
            "of the standards alone"
        )


IDENTITY = ("-pkeyopt", f"distid:{sm2.IDENTITY.decode()}")


def signed_by_openssl(module: Any, key: Path, message: Path) -> bytes:
    if module is gost3410:
        return openssl("dgst", "-engine", "gost", "-md_gost12_512", "-sign", key, message)
    made = openssl("pkeyutl", "-sign", "-rawin", "-digest", "sm3", *IDENTITY, "-inkey", key, "-in", message)
    return b"".join(each.to_bytes(32, "big") for each in decode_dss_signature(made))


def holds_for_openssl(module: Any, key: Path, message: Path, signature: bytes) -> bool:
    file = message.with_suffix(".sig")
    if module is gost3410:
        file.write_bytes(signature)
        call: tuple[object, ...] = ("dgst", "-engine", "gost", "-md_gost12_512", "-prverify", key, "-signature", file)
        call = (*call, message)
    else:
        file.write_bytes(encode_dss_signature(*(int.from_bytes(signature[at : at + 32], "big") for at in (0, 32))))
        call = ("pkeyutl", "-verify", "-rawin", "-digest", "sm3", *IDENTITY, "-inkey", key, "-in", message)
        call = (*call, "-sigfile", file)
    try:
        openssl(*call)
    except subprocess.CalledProcessError:
        return False
    return True


@BOTH
def test_openssl_takes_our_keys_and_signatures_and_we_take_its(module: Any, tmp_path: Path) -> None:
    need_openssl(module)
    ours, theirs, message = tmp_path / "ours.pem", tmp_path / "theirs.pem", tmp_path / "message"
    signer = module.Signer.generate()
    ours.write_bytes(signer.to_pem())
    made = ("-algorithm", "SM2") if module is sm2 else ("-engine", "gost", "-algorithm", "gost2012_512")
    openssl("genpkey", *made, *(() if module is sm2 else ("-pkeyopt", "paramset:A")), "-out", theirs)
    for content in (b"", b"a tree", b"x" * 64, bytes(range(200))):
        message.write_bytes(content)
        if module is gost3410:
            said = openssl("dgst", "-engine", "gost", "-md_gost12_512", "-binary", message)
            assert said == streebog512(content)
        for key in (ours, theirs):
            reader = module.Signer.from_pem(key.read_bytes())
            module.verify(reader.material, content, signed_by_openssl(module, key, message))
            signature = reader.sign(content)
            assert holds_for_openssl(module, key, message, signature)
            assert not holds_for_openssl(module, key, message, signature[:-1] + bytes((signature[-1] ^ 1,)))


# --- libraries and key files -----------------------------------------------------------------------------------------


@BOTH
def test_with_a_library_our_arithmetic_never_sees_a_secret(module: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    if (sm2._load_gmssl() if module is sm2 else botan.load()) is None:
        pytest.skip("gmssl-pyx or Botan (Debian: libbotan-2-19) is not installed")
    chosen = [number.to_bytes(module.SECRET_BYTES, "big") for number in (1, 2, 1 << 200)]
    points = [module.CURVE.multiple(int.from_bytes(each, "big")) for each in chosen]
    monkeypatch.delattr(Curve, "multiple")
    monkeypatch.delattr(module, "secrets")
    order = "big" if module is sm2 else "little"
    with warnings.catch_warnings(action="error", category=TimingLeakWarning):
        for secret, point in zip(chosen, points, strict=True):
            signer = module.Signer(secret if module is sm2 else secret[::-1])
            assert signer.material == b"".join(each.to_bytes(module.SECRET_BYTES, order) for each in point)
        for _ in range(8):
            signer = module.Signer.from_pem(module.Signer.generate().to_pem())
            module.verify(signer.material, b"a tree", signer.sign(b"a tree"))


@BOTH
def test_without_a_library_it_still_signs_and_warns(module: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "_load_gmssl" if module is sm2 else "_load_botan", lambda: None)
    with pytest.warns(TimingLeakWarning, match="install"):
        signer = module.Signer.from_pem(module.Signer.generate().to_pem())
    module.verify(signer.material, b"a tree", signer.sign(b"a tree"))


def test_a_botan_whose_signatures_do_not_verify_is_not_used(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(botan.Botan, "sign", lambda *_: bytes(gost3410.SIGNATURE_BYTES))
    assert gost3410._load_botan.__wrapped__() is None


@pytest.fixture
def installed_botan() -> botan.Botan | None:
    if not any(map(ctypes.util.find_library, ("botan-2", "botan-3"))):
        pytest.skip("Botan (Debian: libbotan-2-19) is not installed")
    return botan.load()


def test_an_installed_botan_is_found_and_its_errors_are_raised(installed_botan: Any) -> None:
    with pytest.raises(Misuse, match="botan_privkey_create failed"):
        installed_botan.generate("no such algorithm", "gost_512A", 64)


def test_a_machine_without_botan_is_no_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv(botan.LIBRARY_VARIABLE, raising=False)
    monkeypatch.setattr(ctypes.util, "find_library", lambda _: None)
    monkeypatch.setattr(botan, "load", botan.load.__wrapped__)
    assert gost3410._load_botan.__wrapped__() is None


@pytest.mark.parametrize("start", ["302e020100300506032b6570", "3030020100300706032b65700500"], ids=["absent", "null"])
def test_a_key_without_parameters_is_parsed(start: str) -> None:
    private_key = b"\x04\x20" + bytes(32)
    assert key_info.parse(bytes.fromhex(start + "0422") + private_key) == ("1.3.101.112", (), private_key)


def test_a_key_file_of_an_unknown_version_is_refused() -> None:
    with pytest.raises(Malformed, match="PKCS #8"):
        key_info.parse(kazakh_pkcs8(bytes(64)).replace(b"\x02\x01\x00", b"\x02\x01\x02", 1))


@pytest.mark.parametrize(
    ("algorithm", "curve"),
    [("1.2.840.10045.2.1", "1.2.840.10045.3.1.7"), ("1.3.132.1.12", "1.2.156.10197.1.301")],
    ids=["P-256", "for key agreement"],
)
def test_an_sm2_key_needs_both_its_algorithm_and_its_curve(algorithm: str, curve: str) -> None:
    pem = pkcs8.pem_of_der(key_info.encode_ec(algorithm, curve, bytes(range(1, 33))))
    with pytest.raises(Malformed, match="no sm2 key"):
        sm2.Signer.from_pem(pem)


@pytest.mark.parametrize(
    "parameters", [(), ("1.2.643.7.1.2.1.2.1", "1.2.643.7.1.1.2.3", "1.2.3")], ids=["no curve", "one too many"]
)
def test_a_gost_key_names_its_curve_and_at_most_its_hash(parameters: tuple[str, ...]) -> None:
    der = key_info.encode(key_info.KeyInfo("1.2.643.7.1.1.1.2", parameters, bytes(range(1, 65))))
    with pytest.raises(Malformed, match="parameter set A"):
        gost3410.Signer.from_pem(pkcs8.pem_of_der(der))


def test_key_files_are_written_as_the_releases_read_them() -> None:
    secret = bytes(range(1, 65))
    start = "3068020100302106082a85030701010102301506092a850307010201020106082a850307010102030440"
    assert pkcs8.der_of(gost3410.Signer(secret).to_pem()) == bytes.fromhex(start) + secret
    signer = sm2.Signer(secret[:32])
    start = "308187020100301306072a8648ce3d020106082a811ccf5501822d046d306b0201010420"
    expected = f"{start}{secret[:32].hex()}a14403420004{signer.material.hex()}"
    assert pkcs8.der_of(signer.to_pem()).hex() == expected


def test_an_sm2_key_is_read_without_its_public_part_and_refused_with_a_wrong_one() -> None:
    secret = bytes(range(1, 33))
    signer = sm2.Signer(secret)
    bare = bytes.fromhex("3041020100301306072a8648ce3d020106082a811ccf5501822d042730250201010420") + secret
    assert sm2.Signer.from_pem(pkcs8.pem_of_der(bare)).material == signer.material
    with pytest.raises(Malformed, match="does not belong"):
        sm2.Signer.from_pem(pkcs8.pem_of_der(pkcs8.der_of(signer.to_pem())[:-64] + sm2.Signer.generate().material))


def test_gost_keys_are_read_with_kazakh_oids_and_without_the_hash() -> None:
    secret = bytes(range(1, 65))
    without_hash = bytes.fromhex("305e020100301706082a85030701010102300b06092a85030701020102010440") + secret
    for der in (kazakh_pkcs8(secret), without_hash):
        assert gost3410.Signer.from_pem(pkcs8.pem_of_der(der)).material == gost3410.Signer(secret).material
    with pytest.raises(Malformed, match="parameter set A"):
        gost3410.Signer.from_pem(pkcs8.pem_of_der(without_hash.replace(b"\x02\x01\x04\x40", b"\x02\x02\x04\x40")))


def test_a_kazakh_signature_is_r_then_s_each_little_endian() -> None:
    signer = gost3410.Signer.generate()
    ours = signer.sign(b"a tree")
    s, r = (int.from_bytes(half, "big") for half in (ours[:64], ours[64:]))
    kazakh = r.to_bytes(64, "little") + s.to_bytes(64, "little")
    gost3410.verify(signer.material, b"a tree", kazakh[::-1])
    with pytest.raises(Untrue):  # a cosignature has one spelling
        gost3410.verify(signer.material, b"a tree", kazakh)


@pytest.mark.parametrize(("mac", "password"), [("sha1", "Qwerty12"), ("sha256", "құпия сөз " * 5)])
def test_a_key_is_taken_from_a_pkcs12_file_that_openssl_wrote(tmp_path: Path, mac: str, password: str) -> None:
    need_openssl(gost3410)
    signer, key = gost3410.Signer.generate(), tmp_path / "key.pem"
    key.write_bytes(signer.to_pem())
    options = ("-engine", "gost", "-nocerts", "-keypbe", "PBE-SHA1-3DES", "-macalg", mac, "-inkey", key)
    data = openssl("pkcs12", "-export", *options, "-passout", f"pass:{password}")
    assert gost3410.Signer.from_pem(private_key_pem(data, password)).material == signer.material
    with pytest.raises(Malformed, match="password is wrong"):
        private_key_pem(data, "another")


def test_a_damaged_key_file_is_malformed_or_gives_a_key_and_a_damaged_pkcs12_file_never_another() -> None:
    rng, secret = random.Random(1), bytes(range(1, 65))
    container = kazakh_pkcs12(secret)
    files = ((gost3410, kazakh_pkcs8(secret)), (sm2, pkcs8.der_of(sm2.Signer(secret[:32]).to_pem())))

    def damaged(data: bytes, within: int) -> bytes:
        at = rng.randrange(within)
        return data[:at] + bytes((data[at] ^ 1 << rng.randrange(8),)) + data[at + 1 :]

    for _ in range(150):
        with contextlib.suppress(Malformed):
            assert pkcs8.der_of(private_key_pem(damaged(container, len(container)), PASSWORD)) == kazakh_pkcs8(secret)
        for module, der in files:
            with contextlib.suppress(Malformed):
                module.Signer.from_pem(pkcs8.pem_of_der(damaged(der, 44)))


# --- attacks ---------------------------------------------------------------------------------------------------------


@BOTH
def test_a_signature_holds_for_its_message_and_key_alone(module: Any) -> None:
    signer, other = module.Signer.generate(), module.Signer.generate()
    signature = signer.sign(b"a tree")
    module.verify(signer.material, b"a tree", signature)
    half = len(signature) // 2
    order = module.CURVE.order
    forged: list[tuple[bytes, bytes, bytes]] = [
        (signer.material, b"another tree", signature),
        (other.material, b"a tree", signature),
        *((signer.material, b"a tree", each) for each in (b"", signature[:-1], signature + b"\0", bytes(2 * half))),
        (signer.material, b"a tree", signature[half:] + signature[:half]),
        (signer.material, b"a tree", bytes(half) + signature[half:]),
        (signer.material, b"a tree", signature[:half] + bytes(half)),
        (signer.material, b"a tree", order.to_bytes(half, "big") + signature[half:]),
    ]
    for bit in range(0, 8 * len(signature), 37):
        flipped = int.from_bytes(signature, "big") ^ 1 << bit
        forged.append((signer.material, b"a tree", flipped.to_bytes(len(signature), "big")))
    for key, message, claimed in forged:
        with pytest.raises(Untrue):
            module.verify(key, message, claimed)


@BOTH
def test_a_signature_with_a_zero_byte_before_its_second_number_is_refused(module: Any) -> None:
    signer = module.Signer.generate()
    signature = signer.sign(b"a tree")
    half = len(signature) // 2
    with pytest.raises(Untrue):
        module.verify(signer.material, b"a tree", signature[:half] + b"\0" + signature[half:])


def test_an_sm2_key_with_a_zero_byte_before_its_second_number_is_refused() -> None:
    with pytest.raises(Malformed, match="expected 64 bytes, got 65"):
        sm2.check_key(sm2.CURVE.x.to_bytes(32, "big") + sm2.CURVE.y.to_bytes(33, "big"))


@BOTH
def test_what_is_no_point_of_the_curve_is_no_key(module: Any) -> None:
    good = module.Signer.generate().material
    wrong = [b"", good[:-1], good + b"\0", bytes(len(good)), good[:-1] + bytes((good[-1] ^ 1,)), b"\xff" * len(good)]
    for key in wrong:
        with pytest.raises(Malformed):
            module.check_key(key)


@BOTH
def test_a_key_is_read_as_it_was_written_and_no_other_is(module: Any) -> None:
    signer = module.Signer.generate()
    assert module.Signer.from_pem(signer.to_pem()).material == signer.material
    other = (gost3410 if module is sm2 else sm2).Signer.generate().to_pem()
    for pem in (b"", b"no pem", other, signer.to_pem().replace(b"M", b"N", 1), signer.to_pem()[:60]):
        with pytest.raises(Malformed):
            module.Signer.from_pem(pem)
    for secret in (bytes(module.SECRET_BYTES), b"\xff" * module.SECRET_BYTES, b"\1"):
        with pytest.raises(Misuse):
            module.Signer(secret)


@BOTH
def test_the_two_ways_to_multiply_agree(module: Any) -> None:
    curve = module.CURVE
    for factor in (1, 2, 3, curve.order - 1, 0x1234567890ABCDEF << 90):
        point = curve.multiple(factor)
        assert point == curve.combined(factor, 0, (curve.x, curve.y))
        assert point is not None
        assert curve.has(*point)
    assert curve.multiple(curve.order) is None
    assert curve.combined(5, curve.order - 5, (curve.x, curve.y)) is None
    assert curve.combined(2, 3, (curve.x, curve.y)) == curve.multiple(5)
