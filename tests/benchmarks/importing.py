"""Time and memory of `comity import` for 99 and 999 items in each format: ``python -m tests.benchmarks.importing``.

Each run is the whole command in a new process: it reads the file, seals prices and the original, signs, and writes
the statement with its report. Nothing is sent. The sizes take turns, and the medians are compared. Judge the time by
the clock only on a quiet machine; processor time suffers less from other load.

Exit status 1 if a target is missed.
"""

import argparse
import copy
import csv
import io
import json
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import Any

import openpyxl
from lxml import etree

from comity._ledger.algorithms import PrivateKey
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.support.paths import ROOT

FEW, MANY = 99, 999
TARGET_S, TARGET_MB, TARGET_RATIO = 3.0, 200, 12
EXAMPLES = ROOT / "docs" / "examples"
COMITY = (sys.executable, "-m", "comity._nodes.cli")
EDDSA = -8
# A child's peak memory starts at its parent's size, so a bare interpreter starts and measures the command.
MEASURE = """
import os, sys, time
begin = time.perf_counter()
_, status, usage = os.wait4(os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ), 0)
print(time.perf_counter() - begin, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6)
sys.exit(os.waitstatus_to_exitcode(status))
"""
PARTIES = ("consignor.name=Seller", "consignee.name=Buyer", "dispatch_country=KZ", "destination_country=CN")


def _code(number: int) -> str:
    """A different subheading for each item, which makes the summary of the goods list as large as it can be."""
    return f"84{number:04}0000"


def _repeated(example: str, tag: str, count: int, item: Callable[[int], dict[str, Any]], **head: Any) -> bytes:
    """Return an example with `count` copies of its first item, and these texts in the elements of these names."""
    root = etree.parse(EXAMPLES / example).getroot()
    first, *others = root.iter(f"{{*}}{tag}")
    parent = first.getparent()
    for each in (first, *others):
        parent.remove(each)
    for name, text in head.items():
        root.find(f".//{{*}}{name}").text = str(text)
    for number in range(1, count + 1):
        parent.append(element := copy.deepcopy(first))
        for name, text in item(number).items():
            element.find(f".//{{*}}{name}").text = str(text)
    return etree.tostring(root, encoding="UTF-8", xml_declaration=True)


def r055(count: int) -> bytes:
    def item(number: int) -> dict[str, Any]:
        return {
            "ConsignmentItemOrdinal": number,
            "CommodityCode": _code(number),
            "GoodsDescriptionText": f"Запасная часть для зерноочистительной машины, артикул {number}",
            "UnifiedGrossMassMeasure": 21,
            "UnifiedNetMassMeasure": 20,
            "CargoQuantity": 1,
            "CAValueAmount": 100,
        }

    head = {"GoodsQuantity": count, "CargoQuantity": count, "CAValueAmount": 100 * count}
    return _repeated("wheat-r055.xml", "GDGoodsItemDetails", count, item, **head)


def decmessage(count: int) -> bytes:
    def item(number: int) -> dict[str, Any]:
        figures = {"GQty": 20, "FirstQty": 20, "DeclPrice": 5, "DeclTotal": 100}
        return {"GNo": number, "CodeTS": _code(number), "GName": f"谷物清选机零件 {number}", **figures}

    return _repeated("cn-export.xml", "DecList", count, item, GrossWet=21 * count, NetWt=20 * count, PackNo=count)


def _rows(count: int) -> list[list[Any]]:
    headings = ["No.", "Article", "Description", "Model", "HS code", "Origin", "Qty", "Unit", "Cartons"]
    headings += ["Net weight, kg", "Gross weight, kg", "Unit price", "Amount, USD", "Carton no.", "Volume, m3"]
    rows: list[list[Any]] = [["Invoice and packing list"], [], headings]
    for number in range(1, count + 1):
        names = [f"A-{number}", f"Spare part {number} of a seed cleaner", f"SC-{number}", _code(number), "China"]
        rows.append([number, *names, 8, "pcs", 1, 20.25, 21.5, 12.5, 100, f"C{number}", 0.04])
    return [*rows, [None, None, "Total", *[None] * 3, 8 * count, None, count, 20.25 * count, 21.5 * count]]


def as_csv(count: int) -> bytes:
    text = io.StringIO()
    csv.writer(text).writerows(_rows(count))
    return text.getvalue().encode()


def as_xlsx(count: int) -> bytes:
    workbook, saved = openpyxl.Workbook(), io.BytesIO()
    for row in _rows(count):
        workbook.worksheets[0].append(row)
    workbook.save(saved)
    return saved.getvalue()


FORMATS = {"r055": r055, "decmessage": decmessage, "xlsx": as_xlsx, "csv": as_csv}


def _signing_options(folder: Path) -> list[str]:
    (folder / "declarant.key").touch(0o600)
    (folder / "declarant.key").write_bytes(PrivateKey.generate(EDDSA).to_pem())
    options = ["--key", str(folder / "declarant.key"), "--as", "kz/declarant", "--ledger", "11" * 32]
    for authority in ("kz-kgd", "cn-gacc"):
        subprocess.run([*COMITY, "envelope", "new-key", str(folder / authority)], check=True, capture_output=True)
        options += ["--seal-to", f"{authority}={folder / authority}.pub"]
    return options


def _run(file: Path, count: int, options: list[str]) -> list[float]:
    """Return seconds by the clock, seconds of processor, and peak megabytes."""
    out = file.with_name("out")
    command = [sys.executable, "-S", "-c", MEASURE, *COMITY, "import", str(file), "--out", str(out), *options]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=300)
    if done.returncode:
        raise RuntimeError(f"{file.name} was not imported: {(done.stdout + done.stderr)[:2000]}")
    report = json.loads((out / f"{file.stem}.report.json").read_bytes())
    if len(report["payload"]["content"]["goods"]) != count or not report["sealed"] or not report["attached"]:
        raise RuntimeError(f"{file.name}: expected {count} items, sealed and signed")
    shutil.rmtree(out)
    return [float(figure) for figure in done.stdout.splitlines()[-1].split()]


def measure(name: str, folder: Path, signing: list[str], runs: int) -> dict[str, Any]:
    home, partner = ("cn-gacc", "kz-kgd") if name == "decmessage" else ("kz-kgd", "cn-gacc")
    options = [*signing, "--home", home, "--partner", partner]
    options += [f"--set={each}" for each in PARTIES if name in ("xlsx", "csv")]
    files = {count: folder / f"{count}.{name}" for count in (FEW, MANY)}
    for count, file in files.items():
        file.write_bytes(FORMATS[name](count))
    _run(files[FEW], FEW, options)  # compiles the modules
    taken = [{count: _run(file, count, options) for count, file in files.items()} for _ in range(runs)]
    result: dict[str, Any] = {}
    for count, file in files.items():
        clock_s, processor_s, peak_mb = zip(*(each[count] for each in taken), strict=True)
        result[str(count)] = {
            "file_bytes": file.stat().st_size,
            "clock_s": round(median(clock_s), 2),
            "processor_s": round(median(processor_s), 2),
            "peak_mb": round(max(peak_mb)),
        }
    few, many = result[str(FEW)], result[str(MANY)]
    ratios = {f"{kind}_ratio": round(many[f"{kind}_s"] / few[f"{kind}_s"], 1) for kind in ("clock", "processor")}
    met = many["clock_s"] < TARGET_S and many["peak_mb"] < TARGET_MB and max(ratios.values()) <= TARGET_RATIO
    return result | ratios | {"met": met}


def _line(name: str, result: dict[str, Any]) -> str:
    sizes = (
        "{count} items {clock_s:.2f} s (processor {processor_s:.2f} s) {peak_mb:3} MB".format(count=n, **result[str(n)])
        for n in (FEW, MANY)
    )
    ratio = f"ratio {result['clock_ratio']} ({result['processor_ratio']})"
    return f"{name:<11}{' | '.join(sizes)} | {ratio} | {'met' if result['met'] else 'MISSED'}\n"


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.importing", description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="of each format and size; 5 if not given")
    parser.add_argument("--only", choices=list(FORMATS), action="append", help="may be given again")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "importing.json")
    arguments = parser.parse_args()
    if arguments.runs < 1:
        parser.error("--runs: expected at least 1")
    report: dict[str, Any] = {"machine": describe_machine(), **describe_commit(), "formats": {}}
    sys.stdout.write(f"targets for {MANY} items: under {TARGET_S} s and {TARGET_MB} MB, ratio at most {TARGET_RATIO}")
    sys.stdout.write(f"; load before: {report['machine']['load_average_before']}\n")
    with tempfile.TemporaryDirectory(prefix="comity-importing-") as folder:
        signing = _signing_options(Path(folder))
        for name in arguments.only or FORMATS:
            report["formats"][name] = measure(name, Path(folder), signing, arguments.runs)
            sys.stdout.write(_line(name, report["formats"][name]))
            sys.stdout.flush()
    arguments.out.parent.mkdir(parents=True, exist_ok=True)
    arguments.out.write_text(json.dumps(report, indent=2) + "\n", encoding="utf-8")
    return 0 if all(each["met"] for each in report["formats"].values()) else 1


if __name__ == "__main__":
    raise SystemExit(main())
