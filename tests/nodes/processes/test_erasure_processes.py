"""After erasure, no disk names a person whose declaration was amended twice, corrected by customs and mirrored.

Only plain text in signed statements remains, as the command warns. The test runs real processes and searches all files
of both sides: ledgers, Raft logs, snapshots, attachments and their indexes, logs, and what an auditor had fetched
before the erasure.
"""

import asyncio
import base64
import gzip
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

from comity._ledger.store.leveldb import plyvel
from comity._ledger.store.leveldb_log import BLOCK_BYTES, HEADER_BYTES
from tests.nodes.processes.sealed_data_support import CONTENT, enrol, must
from tests.support.commands import assert_refused, run_command
from tests.support.contracts import large
from tests.support.harnesses.validator_processes import gateway_of, running

PERSON = "Айгүл Серікбаева"
# Named in a reason: never to be erased, so it shows that the search finds what is there.
NAMED_OPENLY = "Жеңіс Қаратаев"
# ZIP, xz, Zstandard, bzip2, PDF.
PACKED = (b"PK\x03\x04", b"\xfd7zXZ", b"\x28\xb5\x2f\xfd", b"BZh", b"%PDF")
UCR = "KZ26-000001"
DECLARANT = ("--as", "kz/declarant/agro", "--key", "declarant.key")
SYSTEM = ("--as", "kz-kgd/system", "--key", "kz-system.key")
CN_SYSTEM = ("--as", "cn-gacc/system", "--key", "cn-system.key")


def registrar(authority: str) -> tuple[str, ...]:
    return "--as", f"{authority}/registrar", "--key", f"border/authorities/{authority}/registrar.key"


def spellings(name: str) -> dict[str, bytes]:
    """How a name may stand in a file that is not compressed."""
    raw = name.encode()
    escaped = json.dumps(name)[1:-1].encode()
    found = {
        "UTF-8": raw,
        "UTF-16 LE": name.encode("utf-16-le"),
        "UTF-16 BE": name.encode("utf-16-be"),
        "JSON": escaped,
        "JSON, upper case": escaped.upper().replace(b"\\U", b"\\u"),
        "base16": raw.hex().encode(),
        "address": quote(name).encode(),
    }
    for before in range(3):  # base64 has three ways, by where the name begins
        encoded = base64.b64encode(bytes(before) + raw)
        found[f"base64 {before}"] = encoded[4 * (before > 0) : len(encoded) - 4]
    return found


def files(folder: Path) -> Iterator[tuple[str, bytes]]:
    for path in sorted(each for each in folder.rglob("*") if each.is_file()):
        yield str(path), path.read_bytes()


def uncut(log: bytes) -> bytes:
    """A log of LevelDB without the headers that cut long records, also those that count no more."""
    parts, offset = [], 0
    while offset + HEADER_BYTES <= len(log):
        room = BLOCK_BYTES - offset % BLOCK_BYTES
        length = int.from_bytes(log[offset + 4 : offset + 6], "little")
        if room >= HEADER_BYTES:
            parts.append(log[offset + HEADER_BYTES : offset + HEADER_BYTES + length])
        offset += HEADER_BYTES + length if room >= HEADER_BYTES else room
    return b"".join(parts)


def contents(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Every file as it is, unpacked and uncut where it is packed or cut, and every record of each LevelDB."""
    for path, data in files(folder):
        yield path, data
        assert not data.startswith(PACKED), f"{path} is packed in a way that this search does not unpack"
        if data.startswith(b"\x1f\x8b"):
            yield f"{path}, unpacked", gzip.decompress(data)
        if path.endswith(".log"):
            yield f"{path}, uncut", uncut(data)
    for current in sorted(folder.rglob("CURRENT")):
        database = plyvel.DB(str(current.parent))
        for key, value in database:
            yield f"{current.parent}: {key[:40]!r}", key + b"\0" + value
        database.close()


def where(folder: Path, name: str) -> list[str]:
    looked_for = spellings(name)
    return [
        f"{place} ({spelling})"
        for place, data in contents(folder)
        for spelling, each in looked_for.items()
        if each in data
    ]


def content(version: int) -> dict[str, Any]:
    """Goods for a list beside the statement, which names the person openly; the consignee is sealed."""
    goods = large.items(120)
    goods[7]["description"] = f"household goods of {PERSON}"
    return {**CONTENT, "consignee": PERSON, "goods": goods, "gross_mass_g": CONTENT["gross_mass_g"] + version}


def say(kind: str, who: tuple[str, ...], gateway: str, payload: dict[str, Any] | Path | None = None) -> None:
    """Sign a statement about the declaration, and have it taken."""
    given: tuple[str, ...] = ()
    if isinstance(payload, dict):
        Path("payload.json").write_text(json.dumps(payload))
        given = ("--payload", "payload.json")
    elif payload is not None:
        given = ("--payload", str(payload))
    Path("said.cose").unlink(missing_ok=True)
    must(
        "sign",
        *who,
        "--kind",
        kind,
        "--about",
        UCR,
        *given,
        "--open",
        "--ledger",
        "border/genesis.cbor",
        "--out",
        "said.cose",
    )
    must("submit", "said.cose", "--open", "--gateway", gateway, "--wait", "final")


def say_sealed(kind: str, who: tuple[str, ...], gateway: str, version: int, **more: Any) -> None:
    """The same with a content whose consignee is sealed, and whose goods stand in a list; both are left first."""
    Path("open.json").write_text(json.dumps({**more, "content": content(version)}))
    files = {name: f"{version}.{name}" for name in ("cbor", "envelope", "openings", "goods")}
    sealing = ("--payload", "open.json", "--about", UCR, "--hide", "consignee", "--hide", "value")
    keys = ("--gateway", gateway, "--policy", "border/policy/kz-kgd.policy")
    out = ("--out", files["cbor"], "--envelope", files["envelope"], "--openings", files["openings"])
    must("envelope", "seal", *sealing, *keys, *who, *out, "--goods-list", files["goods"])
    for kind_of_file in ("envelope", "goods"):
        must("attachment", "put", files[kind_of_file], "--kind", kind_of_file, "--gateway", gateway, *who)
    say(kind, who, gateway, Path(files["cbor"]))


def tell_the_story(kz: str, cn: str) -> None:
    for authority, gateway in (("kz-kgd", kz), ("cn-gacc", cn)):
        short = authority[:2]
        enrol(Path("border"), authority, f"{authority}/system", f"{short}-system.key", "customs.system", gateway)
        must("envelope", "new-key", f"{short}-envelope.key")
        publish = ("--gateway", gateway, "--authority", authority, "--public-key", f"{short}-envelope.key.pub")
        must("envelope", "publish-key", *publish, *registrar(authority))
    enrol(Path("border"), "kz-kgd", "kz/declarant/agro", "declarant.key", "declarant", kz)
    say_sealed("declaration.lodge", DECLARANT, kz, 1, home="kz-kgd", partner="cn-gacc")
    say("declaration.register", SYSTEM, kz)
    say("declaration.accept", SYSTEM, kz, {"number": "55301/221126/0000001"})
    for version in (2, 3):
        say_sealed("declaration.request_amendment", DECLARANT, kz, version, reason="another scale")
        shown = must("declaration", "show", UCR, "--gateway", kz, *SYSTEM)
        request = re.search(r"(?m)^ *amendment.statement: (\w+)$", shown)[1]
        named = ("--amendment", request, "--version", str(version - 1))
        must("declaration", "accept-amendment", UCR, *named, "--gateway", kz, *SYSTEM)
    say("declaration.release", SYSTEM, kz, {"version": 3})
    say_sealed("declaration.correct", SYSTEM, kz, 4, reason=f"weighed by {NAMED_OPENLY}")
    must("attachment", "mirror", "--from", kz, "--to", cn, *CN_SYSTEM, "--position", "border/mirrored")


def audit_it(kz: str) -> None:
    """What auditors fetch and keep while the person is still in files beside the ledger."""
    kept, policy = "border/auditor", ("--policy", "border/policy/kz-kgd.policy")
    Path(kept).mkdir()
    must("export", f"{kept}/archive", "--gateway", kz, *policy, *registrar("kz-kgd"))
    mirror = ("mirror", f"{kept}/mirror", "--once", "--gateway", kz, *policy, *registrar("kz-kgd"))
    subprocess.run([sys.executable, "-m", "comity._nodes.cli", *mirror], check=True)  # it handles signals
    must("audit", f"{kept}/archive", *policy, "--save", f"{kept}/last.audit", "--html", f"{kept}/report.html")


def hold_it_for_a_court(kz: str) -> None:
    """On the declarant: nothing about its declaration goes, by whichever way somebody tries."""
    declarant, at_kz = "kz/declarant/agro", ("--gateway", kz, *registrar("kz-kgd"))
    must("hold", declarant, "--reason", "order 12", *at_kz)
    found = run_command("erase", UCR, "--list", "--json", *at_kz)
    kept = {each["sha256"] for each in json.loads(found.output)["attachments"] if each["state"] == "kept"}
    assert len(kept) == 8
    for words in (("erase", declarant, "--yes"), ("erase", UCR, "--yes"), ("attachment", "delete", min(kept))):
        refused = run_command(*words, *at_kz)
        assert_refused(refused, "order 12")
    assert run_command("erase", UCR, "--list", "--json", *at_kz).output == found.output
    must("hold", declarant, "--lift", "--reason", "closed", "--yes", *at_kz)
    assert "2 found, 0 in force" in must("hold", "--list", "--gateway", kz, *registrar("cn-gacc"))


def erase_it(kz: str, cn: str) -> None:
    erased = json.loads(must("erase", UCR, "--yes", "--json", "--gateway", kz, "--ask", cn, *registrar("kz-kgd")))
    assert sorted(each["kind"] for each in erased["attachments"]) == ["envelope"] * 4 + ["goods"] * 4
    assert erased["asked"] == "cn-gacc"
    asked = run_command("erase", "--requests", "--gateway", cn, *registrar("cn-gacc"))
    assert (asked.exit_code, f"asked, open  {UCR}  by kz-kgd/registrar" in asked.output) == (1, True), asked.output
    must("erase", UCR, "--yes", "--gateway", cn, *registrar("cn-gacc"))
    for gateway, who in ((kz, "cn-gacc"), (cn, "kz-kgd")):  # each sees what the other has done
        shown = json.loads(must("erase", UCR, "--requests", "--json", "--gateway", gateway, *registrar(who)))
        done = [each for each in shown["erasures"] if each["erased"] is not None]
        assert (len(done), len(done[0]["erased"]), done[0]["holds"]) == (1, 8, True)


@pytest.mark.processes
async def test_an_erased_person_is_on_no_disk_of_either_side(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    border = tmp_path / "border"
    async with running(border, validators_per_authority=1) as network:
        async with gateway_of(network, "kz-kgd") as kz, gateway_of(network, "cn-gacc") as cn:
            await asyncio.to_thread(tell_the_story, kz, cn)
            # What opens with an authority's key has the name, too, and nothing shows it but the bytes themselves.
            envelopes = [
                data for path, data in files(tmp_path) if path.endswith(tuple(f"/{n}.envelope" for n in range(5)))
            ]
            for gateway in network.network.gateways:  # the search finds what there is to find, on both sides
                kept = [each for _, each in files(gateway.config.parent)]
                assert sum(PERSON.encode() in each for each in kept) == len(envelopes) == 4, gateway.name
                assert all(any(envelope in each for each in kept) for envelope in envelopes), gateway.name
            await asyncio.to_thread(audit_it, kz)
            await asyncio.to_thread(hold_it_for_a_court, kz)
            await asyncio.to_thread(erase_it, kz, cn)
        network.stop()
        assert where(border, PERSON) == []
        assert not any(envelope in each for _, each in files(border) for envelope in envelopes)
        # What was said openly is found wherever entries are, so the search misses none of these places.
        places = where(border, NAMED_OPENLY)
        for part in ("kz-kgd-1/data/ledger", "kz-kgd-1/data/order", "cn-gacc-1/data/ledger", "cn-gacc-1/data/order"):
            assert any(part in place for place in places), part
        for part in ("auditor/archive", "auditor/mirror"):
            assert any(part in place for place in places), part
