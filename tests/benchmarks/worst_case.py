"""Measures each contract's costliest statement and each role's request: `python -m tests.benchmarks.worst_case`.

Each is built at the documented limits and at a tenth of them, so a cost that grows faster than its job has a ratio far
above ten. A statement is signed, executed, stored in LevelDB and listed. A request passes through the gateway and its
validator's service, without a network. All times are processor times.
"""

import argparse
import asyncio
import gc
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from comity._api.runtime.logs import configure_logs
from comity._contracts.declaration.additions import MAX_IMPORTS_KEPT
from comity._contracts.declaration.consignment import MAX_UNDER_WAY
from comity._contracts.declaration.content_schemas import MAX_LISTED_ITEMS
from comity._contracts.document.payloads import MAX_GOODS_LINES
from comity._contracts.escort.payloads.fields import MAX_DECLARATIONS
from comity._contracts.escort.rules.goods_lines import MAX_TRUCK_LINES
from comity._contracts.governance.payloads import MAX_CHANGES
from comity._contracts.registry.record import MAX_KEYS
from comity._nodes.validator.indexes.log_index import MAX_NAMES_SCANNED
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from tests.benchmarks import daily_costs
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost, gateway_of
from tests.support.harnesses.memory_post import AGRO, CITES, CN, GATE, KZ, KZ_REGISTRAR, STEPPE, T1, T, present

BLOCK_STATEMENTS = 500
NAMES_PER_DECLARATION = 18
AUDITOR = "kz/auditor"


class BulkBorder(IndexedPost):
    """A border that fills large blocks, to reach a limit quickly."""

    def fill(self, steps):
        for start in range(0, len(steps), BLOCK_STATEMENTS):
            statements = [
                self.book.sign(kind, signer, subject, present(payload), age_s=0)
                for kind, signer, subject, payload in steps[start : start + BLOCK_STATEMENTS]
            ]
            self.book.block(statements, step_ms=0)
        self.list_all()

    def list_all(self):
        while self.lists.list_waiting():
            pass

    def cost_ms(self, send):
        """Return what `send` costs, with the listing that it causes."""
        self.list_all()
        gc.collect()
        began_s = time.process_time()
        send()
        self.list_all()
        return 1000 * (time.process_time() - began_s)

    def statement_ms(self, *step):
        return self.cost_ms(lambda: self.must(*step))

    def request_ms(self, path, caller, **query):
        async def measure():
            async with gateway_of(self) as ask:
                await ask("counts")  # the first request also builds the application
                began_s = time.process_time()
                await ask(path, who=caller, **query)
                return 1000 * (time.process_time() - began_s)

        return asyncio.run(measure())


def ordinary_ms(border):
    """Return the mean cost of a statement in ten ordinary crossings."""
    before = border.height
    cost_ms = border.cost_ms(lambda: [border.trip(border.declare(), "discharged") for _ in range(10)])
    return cost_ms / (border.height - before)


def groupage(border, part):
    """Yield the costs of a truck with as many tariff codes as it may carry, and a certificate per declaration."""
    ucrs = []
    code_count = min(MAX_LISTED_ITEMS, MAX_TRUCK_LINES // MAX_DECLARATIONS)
    codes = sorted(f"{1001 + each % MAX_GOODS_LINES}{each // MAX_GOODS_LINES:02}" for each in range(code_count))
    lines = [{"hs": str(1001 + each), "mass_g": T} for each in range(MAX_GOODS_LINES)]
    count = part(MAX_DECLARATIONS)
    for number in map(str, range(count)):
        border.certificate(MAX_GOODS_LINES, number, goods=lines)
        summary = {"sha256": bytes(32), "items": code_count, "mass_g": 30 * T // count, "hs": codes}
        cited = [CITES["documents"][0] | {"number": number}]
        ucrs.append(border.declare(30 / count, goods=None, goods_list=summary, documents=cited))
    request = {"departure": "kz-kgd", "vehicle": "KZ/123ABC02", "declarations": ucrs}
    yield "`trip`: a request for 20 declarations", border.statement_ms("trip.request", STEPPE, "REQUEST-1", request)
    mrn = border.trip(ucrs, "offered")
    yield "`escort`: a handover of 2,000 goods lines", border.cost_ms(lambda: border.on(mrn, "handed_over"))


def large_lot(border, part):
    """Yield the costs of a lot that has all its trucks under way on one certificate, and an import for each."""
    certificate = border.certificate(33_000)
    ucr = border.wheat(33_000)
    mrns = [border.trip(ucr, None) for _ in range(part(MAX_UNDER_WAY))]
    border.fill([(f"escort.{event}", who, mrn, body) for mrn in mrns for _, event, who, body in border._steps[mrn][:4]])
    figures = {"goods": [{"hs": WHEAT, "mass_g": 30 * T}]}
    numbers = [c.make_cn_number(900_000 + each) for each in range(part(MAX_IMPORTS_KEPT))]
    *imports, last = [("declaration.declare_import", CN, ucr, {"number": each, "figures": figures}) for each in numbers]
    border.fill(imports)
    yield "`declaration`: a lot's last import", border.statement_ms(*last)
    yield "terminal: its expected trucks", border.request_ms("lanes/trucks", GATE)
    yield "declarant: a lot and its trucks", border.request_ms("lookup", AGRO, ucr=ucr)
    yield "carrier: its trips, with verdicts", border.request_ms("trips", STEPPE)
    yield "auditor: the lot's trips, with verdicts", border.request_ms("trips", AUDITOR, ucr=ucr)
    suspension = ("document.suspend", PLANTS, certificate, {"reason_code": "health"})
    yield "`document`: a suspension under 1,000 trucks", border.statement_ms(*suspension)
    yield "officer: the queue after that", border.request_ms("work", KZ)


def many_headings(border, part):
    """Yield the cost of an export whose imports have nearly all tariff headings between them."""
    border.certificate(30)
    ucr = border.wheat(30)
    border.trip(ucr, "offered")
    headings = [each for each in range(101, 101 + part(9_600)) if each // 100 != 77]
    imports = []
    for first in range(0, len(headings), 800):
        goods = [{"hs": f"{each:04}00", "mass_g": 1} for each in headings[first : first + 800]]
        payload = {"number": c.make_cn_number(900_000 + first), "figures": {"goods": goods}}
        imports.append(("declaration.declare_import", CN, ucr, payload))
    yield "`declaration`: imports with 9,500 headings", border.cost_ms(lambda: border.fill(imports))


def similar_names(border, part):
    """Yield the cost of a search that finds nothing among names that all begin like its text."""
    steps = []
    for number in range(part(MAX_NAMES_SCANNED) // NAMES_PER_DECLARATION):
        names = (f"Soft milling wheat in bulk, silo {number}/{each}" for each in range(NAMES_PER_DECLARATION))
        content = border.content(18, goods=[{"hs": WHEAT, "description": name, "mass_g": T} for name in names])
        payload = {"home": "kz-kgd", "partner": "cn-gacc", "content": content}
        steps.append(("declaration.lodge", AGRO, c.make_ucr(number + 1), payload))
    border.fill(steps)
    text = "Soft milling wheat in bulk, silo none"
    yield "truck: a search among 20,000 names", border.request_ms("lookup", T1, q=text)


def small_contracts(border, part):
    """Yield the costs of the contracts whose statements touch only a few small records."""
    kind = {
        "from": 0,
        "title": "A kind",
        "applies_to": "goods",
        "unit": "none",
        "issued_by": "agency",
        "valid_days": 30,
    }
    changes = [{"document_kind": kind | {"name": f"kind_{chr(97 + each)}"}} for each in range(part(MAX_CHANGES))]
    proposal = ("governance.propose", KZ_REGISTRAR, "kz-kgd/9", {"title": "kinds", "changes": changes})
    yield "`governance`: a proposal of 16 changes", border.statement_ms(*proposal)
    keys = [c.key_of(f"key {each}").cose_key for each in range(part(MAX_KEYS - 1))]
    costs_ms = [border.statement_ms("registry.rotate", KZ_REGISTRAR, T1, {"key": key}) for key in keys]
    yield "`registry`: a participant's last key", costs_ms[-1]
    yield "`equipment`: a tare", border.statement_ms("equipment.register", KZ, "KZ/123ABC02", {"tare_g": 15 * T})
    snow = {"condition": "snow", "allowance_g": 100_000, "hours": 3}
    yield "`weather`: an allowance", border.statement_ms("weather.declare", KZ, "SNOW-1", snow)


CASES = {each.__name__: each for each in (groupage, large_lot, many_headings, similar_names, small_contracts)}


def on_new_border(measure, **required):
    with tempfile.TemporaryDirectory() as folder, closing(open_checksummed(Path(folder) / "ledger")) as store:
        return measure(BulkBorder(NEWEST_ESCORT, store=store, **required))


def costs_of(case, divisor):
    """Return the case's costs by title, with each limit divided by `divisor`."""
    return on_new_border(lambda border: dict(case(border, lambda limit: max(1, limit // divisor))), phytosanitary="all")


def write_statement_costs(names):
    ordinary = on_new_border(ordinary_ms)
    sys.stdout.write(f"An ordinary statement costs {ordinary:.1f} ms.\n\n")
    sys.stdout.write(
        "| | a tenth, ms | the limit, ms | ratio | ordinary statements |\n| --- | --- | --- | --- | --- |\n"
    )
    for name in names:
        tenth = costs_of(CASES[name], 10)
        for title, full in costs_of(CASES[name], 1).items():
            cells = f"{tenth[title]:,.0f} | {full:,.0f} | {full / tenth[title]:.1f} | {full / ordinary:,.0f}"
            sys.stdout.write(f"| {title} | {cells} |\n")
            sys.stdout.flush()


def write_daily_costs():
    sys.stdout.write("\n| a day's budget, spent on | statements | written, MB | processor, s | rebuild, s |\n")
    sys.stdout.write("| --- | --- | --- | --- | --- |\n")
    for title in daily_costs.DAYS:
        sys.stdout.write(f"{daily_costs.day_row(title)}\n")
        sys.stdout.flush()


def main():
    everything = [*CASES, "days", "midnight"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=everything, action="append", help="measure only this case")
    parser.add_argument("--certificates", type=int, default=8_400, help="how many expire at midnight")
    arguments = parser.parse_args()
    configure_logs("error")
    chosen = arguments.only or everything
    if names := [each for each in chosen if each in CASES]:
        write_statement_costs(names)
    if "days" in chosen:
        write_daily_costs()
    if "midnight" in chosen:
        sys.stdout.write(f"\n{daily_costs.midnight_line(arguments.certificates)}\n")


if __name__ == "__main__":
    main()
