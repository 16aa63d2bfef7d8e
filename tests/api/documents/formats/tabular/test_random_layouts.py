"""A known consignment, written in random layouts, is imported as that consignment or is not ready.

Pointing at its rows and columns always gives that consignment.

Ordinary layouts use headings and labels that exporters use. Awkward ones also use words that the importer does not
know, and leave out units and names. Both spell headings with random punctuation, and are model-written.

A pair has a header, a packing list with a row for each pallet, and names that go on in a second row. Sometimes the
packing list is that of another consignment, which must never be joined unasked.
"""

import random
import re
from dataclasses import dataclass
from decimal import Decimal
from itertools import pairwise

import pytest

from comity._api.documents.formats.interface import InputFile
from tests.support.formats.sheets import CONFIRM, as_csv, as_xlsx, imported

# By column: spellings in English, Russian and Chinese.
HEADINGS = {
    "no": ("No.|S/N|Item No.", "№|№ п/п", "序号|项号"),
    "article": ("Article|Part No.|SKU", "Артикул", "货号|料号"),
    "name": ("Description|Description of goods|Commodity", "Наименование|Товар", "品名|商品名称"),
    "hs": ("HS code|H.S. CODE", "Код ТН ВЭД", "海关编码|商品编号"),
    "per_carton": ("PCS/CTN|Qty per carton", "Кол-во в коробке|шт/кор", "每箱数量|装箱数"),
    "cartons": ("CTNS|Cartons|No. of packages", "Кол-во мест|Мест", "箱数|件数"),
    "quantity": ("Qty (pcs)|Q'TY/PCS|TTL QTY (PCS)", "Кол-во, шт|Количество, шт / Amount, pcs", "数量(个)|总数量(个)"),
    "price": ("Unit price (USD)|Price, USD", "Цена, USD", "单价(美元)"),
    "value": ("Amount (USD)|Total price, USD|TTL AMT (USD)", "Сумма, USD|Общая цена, USD", "金额(美元)|总价(USD)"),
    "carton_net": ("N.W./CTN (kg)|N.W.(KG)", "Нетто 1 места, кг|Нетто, кг", "单箱净重(kg)|净重(kg)"),
    "carton_gross": ("G.W./CTN (kg)|G.W.(KG)", "Брутто 1 места, кг|Брутто, кг", "单箱毛重(kg)|毛重(kg)"),
    "net": ("Net weight (kg)|T.N.W(KGS)|TTL N.W.(KG)", "Вес нетто, кг|Общий вес нетто, кг", "净重(千克)|总净重KG"),
    "gross": ("G.Weight (kg)|T.G.W(KGS)|TTL G.W.(KG)", "Вес брутто, кг|Общий вес брутто, кг", "毛重(千克)|总毛重KG"),
    "volume": ("CBM|Meas. (m3)", "Объём, м3", "体积"),
}
AWKWARD_HEADINGS = {
    "quantity": ["Menge", "Саны", "Qty", "PCS"],
    "value": ["Betrag", "Құны", "Total", "Ext. USD"],
    "net": ["T.N.W.", "Netto", "Weight, kg"],
    "gross": ["T.G.W.", "Brutto", "G.Weight", "Салмағы"],
}
TOTALS = ("TOTAL|TTL:|Grand total|SAY TOTAL", "Итого|Всего:|Общая сумма", "合计|总计|汇总")
SUBTOTALS, CHARGES, PALLETS = (
    ("Subtotal", "Подытог", "小计"),
    ("Freight", "Доставка", "运费"),
    ("Pallets", "Поддоны", "托盘"),
)
FOOTERS = ("Total gross weight", "Общий вес брутто", "总毛重")
CURRENCY_NOTES = ("All amounts in US dollars", "Валюта: USD", "币种：美元")
NAMES = ["Kettle", "Toaster", "Total station", "Freight lift", "Чайник", "Мука", "电水壶", "涤纶布", "Pallet jack"]
HEADERS = (
    "Seller: {seller}, 1 Main Road|Buyer:;{buyer}|Invoice No.: {number};Date: Nov 2, 2026|Truck: {truck};FCA Tacheng",
    "Инвойс № {number} от 02.11.2026|Продавец:;{seller}|Покупатель: {buyer}|Условия поставки: FCA Tacheng|А/м: {truck}",
    "卖方：{seller};发票号：{number}|买方 Buyer;{buyer};日期;2026年11月2日|车牌号;{truck};成交方式：FCA Tacheng",
)
CONTINUATIONS = ("of stainless steel", "в разобранном виде", "model 2026, white")
MEANINGS = {"no": "line_number", "name": "description", "hs": "tariff_code", "cartons": "packages", "net": "net_mass"}
MEANINGS |= {"gross": "gross_mass", "price": "unit_price"} | {name: name for name in ("article", "quantity", "value")}
SUMMED = ("cartons", "quantity", "value", "net", "gross")


@dataclass
class Layout:
    data: bytes
    goods: list[InputFile]
    items: list[dict]
    tare: int
    keys: dict  # that point at everything
    invoice: str = ""  # its number, if the sheets have a header
    is_unrelated: bool = False


def consignment(rng, awkward):
    items = []
    for number, name in enumerate(rng.sample(NAMES, rng.randint(1, 6)), 1):
        cartons, per_carton = rng.randint(1, 60), rng.choice([1, 4, 6, 12])
        net, price = Decimal(rng.randint(20, 300)) / 10, Decimal(rng.randint(50, 9000)) / 100
        gross = net + Decimal(rng.randint(1, 20)) / 10
        item = {"cartons": cartons, "per_carton": per_carton, "carton_net": net, "carton_gross": gross, "price": price}
        item |= {"quantity": cartons * per_carton, "net": net * cartons, "gross": gross * cartons}
        item |= {"value": price * item["quantity"], "volume": Decimal(rng.randint(1, 99)) / 10}
        if items and rng.random() < (0.25 if awkward else 0.05):
            item = dict(items[-1])  # another name, with the same figures
        items.append(item | {"no": number, "name": name, "article": f"A-{number}", "hs": f"85167{number}0000"})
    return items


def punctuated(rng, heading):
    """Write the dots, hyphens and apostrophes between letters, and what comes before a unit, in any other way."""
    heading = re.sub(
        r"(?<=[^\W\d])[.'-](?=[^\W\d])", lambda _: rng.choice([".", ". ", "-", "_", "/", " ", "·"]), heading
    )
    unit = rng.choice([r" (\1)", r"[\1]", r", \1", r" - \1", r"\n\1", r"（\1）", r": \1"])
    return re.sub(r"(?: ?\(|, )(\w+)\)?$", unit, heading)


def header(language, number, **other):
    usual = {"seller": "Sample Trade", "buyer": "Sample Retail", "truck": "G00018"}
    text = HEADERS[language].format(number=number, **usual | other)
    return [row.split(";") for row in text.split("|")]


def pallets(rng, items):
    """Split each item into rows, as a packing list does."""
    rows = []
    for item in items:
        cuts = sorted(rng.sample(range(1, item["cartons"]), min(rng.randint(0, 3), item["cartons"] - 1)))
        for start, end in pairwise([0, *cuts, item["cartons"]]):
            figures = {"quantity": "per_carton", "net": "carton_net", "gross": "carton_gross"}
            rows.append(
                item | {name: item[one] * (end - start) for name, one in figures.items()} | {"cartons": end - start}
            )
    return rows


def table(rng, items, columns, language, awkward, tare, above=None, gap=0):
    def spelled(spellings):
        return rng.choice(spellings[language].split("|"))

    def label(usual, *unknown):
        return rng.choice(unknown) if awkward and rng.random() < 0.5 else usual

    def summed(text, rows):
        return {"name": text, "role": "total"} | {name: sum(row.get(name, 0) for row in rows) for name in SUMMED}

    headings = {name: spelled(HEADINGS[name]) for name in columns}
    if rng.random() < 0.2:
        headings = {name: f"{text}\n{HEADINGS[name][2].split('|')[0]}" for name, text in headings.items()}
    for name in (each for each in columns if each in AWKWARD_HEADINGS and awkward and rng.random() < 0.15):
        headings[name] = rng.choice(AWKWARD_HEADINGS[name])
    if rng.random() < 0.5:
        headings = {name: punctuated(rng, text) for name, text in headings.items()}
    rows, extras = [], []
    cut = rng.randint(1, len(items) - 1) if len(items) > 1 and rng.random() < 0.25 else 0
    for group in (items[:cut], items[cut:]) if cut else (items,):
        rows += [*group, *([summed(label(SUBTOTALS[language], "Zwischensumme", None), group)] if cut else [])]
    if "value" in columns and rng.random() < 0.25:
        extras.append(
            {
                "name": label(CHARGES[language], "Fracht", "Комиссия"),
                "value": rng.choice([150, 900, -40]),
                "role": "charge",
            }
        )
    if "gross" in columns and tare:
        extras.append({"name": label(PALLETS[language], "Paletten"), "gross": tare, "role": "tare"})
    rows += extras
    if rng.random() < 0.8:
        rows.append(summed(label(spelled(TOTALS), "Gesamt", "Toplam", None), items + extras))
    above = above or rng.choice([[], [["PACKING LIST"], []], [["Seller:", "Sample Trade"], ["Invoice No. 77"]]])
    below = rng.choice([[], [[], ["Signature"]]])
    if "gross" in columns and rng.random() < 0.3:
        gross = sum(item["gross"] for item in items) + tare
        below = [*below, [], [f"{FOOTERS[language]}: {gross} kg"]]
        if awkward and rng.random() < 0.5:  # only the footer has the pallets
            rows = [row for row in rows if row.get("gross") not in (tare, gross) or row in items]
    if "value" in columns and rng.random() < 0.2:
        above = [*above, [CURRENCY_NOTES[language]]]
        if rng.random() < 0.5:
            headings = {name: re.sub(r"\W*(USD|美元)[)\]）]?", "", text) for name, text in headings.items()}
    is_bare = "cartons" in columns and not any(
        re.search(r"T[\W_]|TTL|Общ|总", headings[name]) for name in ("net", "gross")
    )
    keys = {"unit": "pcs", "mass_unit": "kg", "currency": "USD"}
    if awkward and is_bare and "per_carton" not in columns and not tare and rng.random() < 0.4:
        # The masses are those of one carton, and nothing says so.
        keys |= {"multiply.net_mass": "packages", "multiply.gross_mass": "packages"}
        rows = [row | {"net": row["carton_net"], "gross": row["carton_gross"]} for row in items]
    if "value" in columns:  # the invoice breaks long names
        rows = [part for row in rows for part in broken(row)]
    numbered = dict(enumerate(rows, len(above) + 2 + gap))
    keys |= {f"headings.#{chr(65 + at)}": MEANINGS.get(name, "none") for at, name in enumerate(columns)}
    keys |= {f"rows.#{at}": row["role"] for at, row in numbered.items() if "role" in row}
    keys["items"] = ",".join(str(at) for at, row in numbered.items() if "role" not in row)
    if tare and "gross" in columns and "tare" not in keys.values():
        keys[f"rows.#{max(numbered) + len(below)}"] = "total_with_tare"
    keys["heading_row"] = str(len(above) + 1 + gap // 2)
    return [*above, list(headings.values()), *([row.get(name) for name in columns] for row in rows), *below], keys


def broken(row):
    first, _, rest = (row["name"] or "").partition(" + ")
    return [row | {"name": first}, {"name": rest, "role": "continuation"}] if rest else [row]


def pair(seed, awkward):
    rng = random.Random(seed)
    items, language = consignment(rng, awkward), rng.randrange(3)
    for item in (each for each in items if rng.random() < 0.2):
        item["name"] += f" + {CONTINUATIONS[language]}"
    tare, number = rng.choice([0, 0, 0, 120]), rng.choice(["", f"XJ-{seed}", f"{seed}/26"])
    naming = ["name", *(name for name in ("no", "article", "hs") if rng.random() < 0.6)]
    invoice = [*naming, "quantity", "value", *(["price"] if rng.random() < 0.7 else [])]
    packing = [*naming, "quantity", "cartons", "net", "gross", *rng.choice([[], ["volume"]])]
    listed, their_number, is_unrelated = items, number, rng.random() < 0.15
    other = {}
    if is_unrelated and number and rng.random() < 0.7:  # the same load, a week later or for somebody else
        other = rng.choice([{}, {"seller": "Other Trade"}, {"buyer": "Other Retail"}, {"truck": "G00777"}])
        their_number = "-" if other else f"7{number}"
    elif is_unrelated:
        listed = consignment(rng, awkward)
    rows = pallets(rng, [item | {"name": item["name"].replace(" + ", " ")} for item in listed])
    rows = [row | {"no": at} for at, row in enumerate(rng.sample(rows, len(rows)), 1)]
    first = table(rng, items, invoice, language, awkward, tare, number and header(language, number))
    second = table(rng, rows, packing, language, awkward, tare, number and header(language, their_number, **other))
    first, second = rng.choice([(first, second), (first, second), (second, first)])
    return two_lists(first, second, "sheet" if rng.random() < 0.3 else "file", items, tare, number, is_unrelated)


def saved_as_csv(rows):
    """Excel writes a byte order mark. Without it, a heading such as N·W could also be GBK, and raises a question."""
    return as_csv(rows, ";", "utf-8-sig")


def two_lists(first, second, scope, items, tare, *rest):
    keys = {f"{scope}{at}.{key}": text for at, each in enumerate((first, second), 1) for key, text in each[1].items()}
    if scope == "sheet":
        return Layout(as_xlsx(first[0], Second=second[0]), [], items, tare, keys, *rest)
    return Layout(saved_as_csv(first[0]), [InputFile(saved_as_csv(second[0]))], items, tare, keys, *rest)


def layout(seed, awkward):
    rng = random.Random(seed)
    items, language = consignment(rng, awkward), rng.randrange(3)
    tare = rng.choice([0, 0, 0, 120])
    naming = ["name", *(name for name in ("no", "article", "hs") if rng.random() < 0.6)]
    invoice = ["quantity", "value", *(["price"] if rng.random() < 0.7 else [])]
    packing = ["cartons", "net", "gross", *rng.choice([[], ["volume"], ["per_carton", "carton_net", "carton_gross"]])]
    form = rng.choice(["one", "one", "one", "merged", "sheets", "files"])
    if form in ("one", "merged"):
        columns = naming + rng.sample(invoice + packing, len(invoice + packing))
        rows, keys = table(rng, items, columns, language, awkward, tare, gap=2 * (form == "merged"))
        if form == "one":
            return Layout(saved_as_csv(rows), [], items, tare, keys)
        above = int(keys["heading_row"]) - 2
        # Every heading is merged over two rows, and a title over all columns.
        rows.insert(above + 1, [])
        merged = [f"{letter}{above + 2}:{letter}{above + 3}" for letter in "ABCDEFGHIJKLMNOP"[: len(columns)]]
        return Layout(as_xlsx([["INVOICE"], *rows], merged=["A1:F1", *merged]), [], items, tare, keys)
    first = table(rng, items, naming + invoice, language, awkward, tare)
    shuffled = [item | {"no": number} for number, item in enumerate(rng.sample(items, len(items)), 1)]
    second = table(rng, shuffled, naming + packing, language, awkward, tare)
    return two_lists(first, second, form.removesuffix("s"), items, tare)


def is_asked(seed, awkward, write=layout):
    """Return whether the layout needs pointing. With it or without, it must give the true consignment."""
    written = write(seed, awkward)
    result = imported(written.data, goods=written.goods)
    if result.questions:
        assert not result.ready, seed
        if not written.is_unrelated:
            assert_true(imported(written.data, written.keys | CONFIRM, goods=written.goods), written, seed)
        return True
    assert_true(result, written, seed)
    return False


def assert_true(result, written, seed):
    assert (result.problems, written.is_unrelated) == ((), False), seed
    content = result.payload["content"]
    if written.invoice:
        assert content["documents"] == [{"kind": "invoice", "number": written.invoice, "date": "2026-11-02"}], seed
        assert content["vehicles"] == [{"id": "G00018"}], seed
        assert content["delivery_terms"] == {"code": "FCA", "place": "Tacheng"}, seed
        parties = [each["text"] for each in result.sheets[0]["header"] if each["field"].startswith("consign")]
        assert parties == ["Sample Trade", "Sample Retail"], seed
    assert [
        (
            item["description"], item["packages"], item["quantities"][0]["amount"], item["quantities"][0]["unit"],
            item["mass_g"], item["gross_mass_g"], item["value"],
        )
        for item in content["goods"]
    ] == [
        (
            item["name"].replace(" + ", " "), item["cartons"], str(item["quantity"]), "H87",
            item["net"] * 1000, item["gross"] * 1000, {"amount": item["value"] * 100, "currency": "USD"},
        )
        for item in written.items
    ], seed  # fmt: skip
    assert content["gross_mass_g"] == (sum(item["gross"] for item in written.items) + written.tare) * 1000, seed
    assert content["value"]["amount"] == sum(item["value"] for item in written.items) * 100, seed


@pytest.mark.parametrize("awkward", [False, True])
def test_a_layout_gives_the_true_consignment_or_a_question(awkward):
    for seed in range(20):
        is_asked(seed, awkward)
        is_asked(seed, awkward, pair)


@pytest.mark.parametrize("count", [100, 300])
def test_nine_in_ten_ordinary_layouts_need_no_question(count):
    assert 10 * sum(is_asked(seed, awkward=False) for seed in range(count)) <= count


@pytest.mark.parametrize("count", [75, 300])
def test_no_awkward_layout_gives_another_consignment(count):
    assert 0 < sum(is_asked(seed, awkward=True) for seed in range(count)) < count


@pytest.mark.parametrize("count", [70, 200])
def test_six_in_seven_ordinary_pairs_need_no_question(count):
    """A packing list without a total is asked whether its gross mass is that of one package."""
    asked = {seed: is_asked(seed, False, pair) for seed in range(count)}
    related = [seed for seed in asked if not pair(seed, False).is_unrelated]
    assert len(related) < len(asked)
    assert 7 * sum(map(asked.get, related)) <= len(related)


@pytest.mark.parametrize("count", [50, 200])
def test_no_awkward_pair_gives_another_consignment(count):
    assert 0 < sum(is_asked(seed, True, pair) for seed in range(count)) < count
