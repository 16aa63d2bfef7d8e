"""Compares what certificates and verdicts cost the servers with release 0.9.0, in processor time.

Both releases serve the same ledger in turn, as real processes. It has one statement in each block, as at a real post:
fifty single trucks, and one lot with an import for each truck. Both give each reader the same records.
"""

import argparse
import asyncio
import gc
import shutil
import sys
import tempfile
import time
from dataclasses import replace
from hashlib import sha256
from io import BytesIO
from pathlib import Path
from types import SimpleNamespace

import httpx
import psutil
from pypdf import PdfReader

from comity._api.documents.certificates.pages import render
from comity._api.documents.certificates.pdf import verified_document
from comity._api.documents.certificates.typography import make_paragraph
from comity._nodes.config import load_validator_config
from comity._nodes.validator.ordering.blocks import encode_block
from tests.benchmarks.baseline import check_out
from tests.support.harnesses.served_gateway import bearer
from tests.support.load import workload as w
from tests.support.load.block_executor import BlockExecutor
from tests.support.load.long_ledger import give_order, make_final
from tests.support.load.processes import ORIGIN, RunningNetwork
from tests.support.load.shape import Shape
from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S, wait_until

RELEASE = "3b5e5db3"
SIDES = ("kz-kgd", "cn-gacc")
LANES = 10
PASSES = 5
LOT_LANE = 500
CARRIER = "kz/carrier/c-1"
DECLARANT = "kz/declarant/d-1"
PDF = "application/pdf"
WARM_UP_PDFS = 50


def lot_steps(trucks, iat_s):
    """Yield the statements of a bulk lot on manned trucks."""
    declaration = w._declaration(LOT_LANE, 0, SIDES)
    ucr = declaration[0].sub
    content = declaration[0].payload["content"]
    content |= {"gross_mass_g": trucks * w.MASS_G, "containers": []}
    content["goods"][0]["mass_g"] = trucks * w.MASS_G
    yield from declaration
    for serial in range(trucks):
        for step in w._crossing(LOT_LANE, serial, SIDES, iat_s):
            payload = dict(step.payload)
            if step.kind == "escort.plan":
                del payload["truck"]
                payload |= {"declarations": [ucr], "manned": True, "vehicle": f"fleet/LOT-{serial}"}
            if step.kind == "escort.seal":
                del payload["seals"][0]["container"]
            if "containers" in payload:
                payload["containers"] = []
            if "/truck/" not in step.iss:
                yield replace(step, payload=payload)
        number = w._number("CN", 900_000 + serial, leaves=False)
        figures = {"figures": {"goods": [{"hs": "100199", "mass_g": w.MASS_G}]}}
        for event, fields in (("declare", figures), ("release", {}), ("clear", {})):
            yield w._Step(f"declaration.{event}_import", "cn-gacc/system", ucr, {"number": number, **fields})


def write_ledger(network, trucks, passes=PASSES):
    load = w.Workload(network, LANES, seed=3)
    singles = load.enrolments()[0] + load.rounds(w.STEPS_PER_PASS * passes)
    lot = list(lot_steps(trucks, load._signers.iat_s)) if trucks else []
    statements = singles + [w._sign(load._signers, step, f"lot/{serial}") for serial, step in enumerate(lot)]
    first, second = (load_validator_config(each.config).data / "ledger" for each in network.validators)
    start_ms = time.time_ns() // 10**6
    leader = network.validators[0].name
    executor = BlockExecutor(network, first)
    executor.execute([encode_block(leader, start_ms + serial, [raw]) for serial, raw in enumerate(statements)])
    make_final(network, executor.chain)
    executor.close()
    shutil.copytree(first, second)
    for validator in network.validators:
        give_order(network, validator.name)
    return SimpleNamespace(
        signers=load._signers,
        singles=[w._crossing(lane, serial, SIDES, 0)[0].sub for serial in range(PASSES) for lane in range(0, LANES, 2)],
        lot=[step.sub for step in lot if step.kind == "escort.plan"],
        lot_ms=start_ms + len(singles),
    )


def genesis_sha256(running):
    return sha256(running.network.genesis.read_bytes()).hexdigest()


def measure(running, ledger):
    """Return the servers' milliseconds for each kind of request, the pages of a lot's PDF, and a certificate."""
    address = next(each.http_address for each in running.network.gateways if each.authority == SIDES[0])

    def get(who, path, accept="*/*"):
        token = bearer(w._key_of(ledger.signers, who), who, aud=ORIGIN, genesis_sha256=genesis_sha256(running))
        return http.get(path, headers={"authorization": f"Bearer {token}", "accept": accept})

    def used_s():
        return sum(seconds for name, seconds in running.usage().cpu_s.items() if name != "load generator")

    def cost_ms(who, paths, accept="*/*"):
        get(who, paths[0], accept).raise_for_status()  # the first request also imports libraries
        before_s = used_s()
        for path in paths[1:]:
            get(who, path, accept).raise_for_status()
        return 1000 * (used_s() - before_s) / len(paths[1:])

    singles = [f"movements/{mrn}/certificate?language=ru&second=zh" for mrn in ledger.singles]
    lot = [f"movements/{mrn}/certificate?language=ru&second=zh" for mrn in ledger.lot[-3:]]
    with httpx.Client(base_url=f"http://{address}/v1/", timeout=PATIENCE_S, trust_env=False) as http:
        wait_until(lambda: get(CARRIER, "trips").is_success and get(CARRIER, singles[0]).is_success)
        figures = {
            "a certificate, ms": cost_ms(CARRIER, singles),
            "a bilingual PDF, ms": cost_ms(CARRIER, singles[:11], PDF),
            "a certificate in the lot, ms": cost_ms(DECLARANT, lot),
            "its bilingual PDF, pages": len(PdfReader(BytesIO(get(DECLARANT, lot[0], PDF).content)).pages),
            "50 single trips, ms": cost_ms("kz-kgd/system", [f"trips?limit=50&until_ms={ledger.lot_ms}"] * 6),
            "50 trips of the lot, ms": cost_ms(DECLARANT, ["trips?limit=50"] * 6),
        }
        return figures, get(CARRIER, singles[0]).content


def memory_after_mb(policy, certificate, serials):
    """Print certificates in Chinese, each with a character of its own, and return this process's memory."""
    for serial in serials:
        text = chr(0x8000 + serial)
        page = SimpleNamespace(footer="", texts=[text].copy, flowables=lambda text=text: [make_paragraph(text)])
        document = verified_document(policy, certificate, (), ("zh",), annex=False)
        render([document, page], ("zh",), title="", author="", sha256_hex="")
    gc.collect()
    return psutil.Process().memory_info().rss / 10**6


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--trucks", type=int, default=300, help="in the lot")
    parser.add_argument("--pdfs", type=int, default=500, help="differing Chinese PDFs over which to watch the memory")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        check_out(RELEASE, folder / "release")
        running = RunningNetwork(folder, shape=Shape(validators=1))
        ledger = write_ledger(running.network, options.trucks)
        for gateway in running.network.gateways:  # the earlier release does not know this setting
            gateway.config.write_text(gateway.config.read_text().replace("unbound_tokens = false\n", ""))
        results = []
        for tree in (ROOT, folder / "release"):
            running.tree = tree
            try:
                asyncio.run(running.start())
                figures, certificate = measure(running, ledger)
            finally:
                running.stop()
            results.append(figures)
        policy = running.network.authorities[0].policy.read_bytes()
    now, before = results
    for what, figure in now.items():
        sys.stdout.write(f"{what}: {figure:.0f}, against {before[what]:.0f} ({figure / before[what]:.2f} times)\n")
    first_mb = memory_after_mb(policy, certificate, range(WARM_UP_PDFS))
    last_mb = memory_after_mb(policy, certificate, range(WARM_UP_PDFS, WARM_UP_PDFS + options.pdfs))
    sys.stdout.write(f"memory: {first_mb:.1f} MB, and {last_mb:.1f} MB after {options.pdfs} further PDFs\n")


if __name__ == "__main__":
    main()
