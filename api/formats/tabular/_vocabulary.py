"""Recognises headings, units, currencies and total rows in English, Russian and Chinese.

The word lists, here and in the folder `codes`, are model-written.
"""

from __future__ import annotations

import re
import unicodedata
from dataclasses import dataclass
from decimal import Decimal
from functools import lru_cache

MAX_HEADING_CHARS = 200
KILOGRAMS = {
    "kg": Decimal(1),
    "t": Decimal(1000),
    "q": Decimal(100),
    "g": Decimal("0.001"),
    "lb": Decimal("0.45359237"),
    "mg": Decimal("0.000001"),
    "short_ton": Decimal("907.18474"),
    "long_ton": Decimal("1016.0469088"),
}

_MASS_UNITS = {
    "kg": r"kgs?|kgm|kilo(gram)?s?|кг|килограмм\w*|千克|公斤",
    "t": r"t|mts?|tne|(metric )?(tonne|ton)s?|т|тн(?![ .]*вэд)(?<!сэқ тн)|тонн\w*|公?吨",
    "q": r"quintals?|ц|центнер\w*",
    "g": r"g|grams?|г|гр|грамм\w*|克",
    "lb": r"lbs?|磅",
    "mg": r"mg|milligrams?|мг|миллиграмм\w*|毫克",
    "short_ton": r"(short|us) tons?|коротк\w+ тонн\w*|[短美]吨",
    "long_ton": r"(long|imperial|uk) tons?|длинн\w+ тонн\w*|[长英]吨",
}
# Other countries' dollars: the words that can stand before `dollar` or `$`, and the Chinese names.
_OTHER_DOLLARS = {
    "AUD": (r"a(?=\$)|au|australian|австралийск\w+", "澳(大利亚)?[元币]"),
    "CAD": (r"c(?=\$)|ca|canadian|канадск\w+", "加(拿大)?[元币]"),
    "HKD": (r"hk|hong ?kong|гонконгск\w+", "港[元币]"),
    "NZD": (r"nz|new zealand|новозеландск\w+", "新西兰元|纽[元币]"),
    "SGD": (r"(?<!u\.)s(?=\$)|sg|singapore|сингапурск\w+", "新加坡元"),
    "TWD": (r"nt|(new )?taiwan|тайваньск\w+", "新?台币"),
}
# On this corridor, the dollar sign means US dollars and the yuan sign does not mean yen.
_CURRENCIES = {
    **{
        code: rf"({code.lower()}|{before}) ?(\$|dollars?|долл\w*)|(\$ ?)?{code.lower()}|{chinese}"
        for code, (before, chinese) in _OTHER_DOLLARS.items()
    },
    "USD": r"usd|(u\.?s ?)?\$|(us )?dollars?|долл\w*( сша)?|美元|美金",
    "CNY": r"cny|rmb|¥|yuan|юан\w+|人民币元?|(?<![^\W\d额价值计位万])元",  # after a country, 元 is its currency
    "KZT": r"kzt|₸|tenge|тенге|теңге|тг|坚戈",
    "RUB": r"rub|₽|руб\w*|卢布",
    "EUR": r"eur|euros?|€|евро|欧元",
    "BYN": r"byn|бел\w*\.? ?руб\w*",
    "JPY": r"jpy|日元",
    "KRW": r"krw|韩元",
    **{code: code.lower() for code in ("AED", "CHF", "GBP", "TRY", "UZS")},
}


def _any_word(patterns: dict[str, str]) -> re.Pattern[str]:
    """Match whole words. Chinese has no spaces, so there a word may follow anything, but must end the phrase."""
    choices = "|".join(f"(?P<{name}>{pattern})" for name, pattern in patterns.items())
    return re.compile(rf"(?<![a-zа-я])(?:{choices})(?!\w)")


_MASS_UNIT, _CURRENCY = _any_word(_MASS_UNITS), _any_word(_CURRENCIES)
_CONTAINERS = "bag|sack|pallet|package|мешок|кор|коробк[ау]|упак|паллет|袋|包|托"
_MASS_WORDS, _CURRENCY_WORDS = "|".join(_MASS_UNITS.values()), "|".join(_CURRENCIES.values())
_ABBREVIATIONS = (
    (re.compile(r"\bn ?[./] ?wt?\b|\bnw\b|\bnett\b"), "net"),
    (re.compile(r"\bg ?[./] ?wt?\b|\bgw\b"), "gross"),
    (re.compile(r"\bq['’ ]?ty\b|\bqnty\b"), "quantity"),
    (re.compile(r"\bкол[- .]?во\b|\bк-во\b|\bкол\b"), "количество"),
    (re.compile(r"\bh\.? ?s\b"), "hs"),
    (re.compile(r"/ ?(?=(ctn|carton|box|pcs?|piece|unit|шт|ед|место)\b|[箱件个]\b)"), " per "),
    # `USD/t` and `kg/bag` are rates. In `Weight/kg` and `kg/кг`, the slash only separates.
    (re.compile(rf"(?<![a-zа-я])({_CURRENCY_WORDS})\.? ?/ ?(?=({_MASS_WORDS}|{_CONTAINERS})\b)"), r"\1 per "),
    (re.compile(rf"(?<![a-zа-я])({_MASS_WORDS})\.? ?/ ?(?=({_CONTAINERS})\b)"), r"\1 per "),
)
_PHRASE = re.compile(r"[a-z][a-z0-9 ]*|[а-яәғқңөұүһі][а-яәғқңөұүһі0-9 ]*|[\u3400-\u9fff]+")
_PER_UNIT = r"\b(per|each|unit|single|за|ед|единиц\w*|одно\w+|1)\b|单[件个位箱台重]|每|\bв (месте|коробке|упаковке)"
_TOTAL = r"\b(total|общ\w+|всего|итого)\b|总|合计"
_PACKAGE = r"(packages?|pkgs?|cartons?|ctns?|cases|boxes|bags|places)"


@dataclass(frozen=True, slots=True)
class _Rule:
    """A heading matches if one of its phrases is `exactly` this, or it `contains` that, `unless` it has the third."""

    column: str
    exactly: str
    contains: str = ""
    unless: str = ""
    preferred: str = _TOTAL  # decides between two columns that match


# The first rule that matches decides.
_RULES = (
    _Rule("line_number", r"no|nr|n|s n|sn|(item|line|serial|sr|s) no|line|pos|(no? )?п ?п|номер( п п)?|поз|序号|项号"),
    _Rule(
        "tariff_code",
        r"hs|hscode|hts|tariff",
        r"\b(hs|hts|tariff|commodity|customs) ?(codes?|no|number)\b"
        r"|тн ?вэд|tn ?ved|сэқ тн|(商品|海关|hs ?)编[码号]|税则?号",
        r"description|наименование|описание",
    ),
    _Rule("origin", r"origin|coo|made in|страна", r"\borigin\b|происхожд|原产|产地", r"certificate|сертификат|证"),
    _Rule("net_mass", r"(total )?net", r"\bnet (weight|wt|mass)|(weight|mass) .*\bnet\b|нетто|净重", _PER_UNIT),
    _Rule(
        "gross_mass", r"(total )?gross", r"\bgross (weight|wt|mass)|(weight|mass) .*\bgross\b|брутто|毛重", _PER_UNIT
    ),
    _Rule(
        "packages",
        rf"(total )?{_PACKAGE}|места?|总?[件箱]数|包装件?数量?",
        rf"(number|no|quantity) of {_PACKAGE}|{_PACKAGE} (quantity|count)|quantity {_PACKAGE}"
        r"|(количество|число) (грузовых )?(мест|коробок|упаковок|мешков)",
        _PER_UNIT,
    ),
    _Rule("currency", r"currency( code)?|валюта|币[制种别]|货币"),
    _Rule(
        "value",
        r"(line )?total|amount|value|sum|всего|итого|сумма|стоимость|总值|货值",
        r"\bamount\b|\b(total|invoice|line) (price|value|cost)|сумма|стоимость|金额|总价",
        rf"{_PER_UNIT}|(vat|tax|duty|freight|discount) amount|сумма (ндс|акциза|налога|скидки)|таможенн|статист",
    ),
    _Rule("unit_price", r"price|цена", r"\bprice\b|цена|单价"),
    _Rule("unit", r"units?|uom|u m|unit of measure\w*|ед|ед\w* изм\w*|единица|(计量|成交)?单位"),
    _Rule("quantity", r"quantity", r"\bquantity\b|количество|数量", r"\bper\b|每|\bв (месте|коробке|упаковке)"),
    _Rule("article", r"sku|art|(article|art|part|material)( no| number| code)?|(item|product) code|артикул|料号|货号"),
    _Rule("specification", r"(model|spec\w*)( no| number)?|модель|характеристик\w+|规格|型号|规格型号|型号规格"),
    _Rule(
        "description",
        r"goods|commodity|product|item|name|товары?( работы услуги)?|название|名称|货物|商品",
        r"description|(goods|product|item|commodity) name|name of (the )?(goods|commodity|product)"
        r"|наименование|описание|название товара|品名|货描|(商品|货物|产品)(名称|描述)",
        r"supplier|seller|buyer|packag|manufactur|поставщик|продав|покупател|отправител|получател|упаков|изготов|производ",
        r"customs|清关|报关",
    ),
)
_TOTAL_LABEL = re.compile(
    r"(grand |sub ?|page )?totals?\b|(общий |под|промежуточный )?итого?\b|(всего|sum|барлығы|жиыны)\b"
    r"|[合总小共] ?计|总[金数]?[额量]"
)
_MULTIPLIER = re.compile(r"\b(thousands?|millions?|mln|mio|k|000s?|100(?! ?%)|1000|тыс\w*|млн)\b|[百万亿]|千(?!克)")
_GROUP = re.compile(r"weight|mass|вес|масса|重量")


@lru_cache(maxsize=4096)
def _folded(text: str) -> str:
    folded = unicodedata.normalize("NFKC", text[:MAX_HEADING_CHARS]).casefold().replace("ё", "е").replace("_", " ")
    folded = re.sub(r"(?<=[a-zа-я])(?=[\u3400-\u9fff])|(?<=[\u3400-\u9fff])(?=[a-zа-я])", " ", folded)
    for pattern, word in _ABBREVIATIONS:
        folded = pattern.sub(word, folded)
    return folded


def _phrases(text: str) -> list[str]:
    """Split a heading by language, without its units and punctuation: `Qty (kg) 数量` gives `quantity` and `数量`."""
    bare = _CURRENCY.sub(" ", _MASS_UNIT.sub(" ", _folded(text))).replace("#", " no ")
    return [" ".join(phrase.split()) for phrase in _PHRASE.findall(re.sub(r"[^\w]", " ", bare))]


@lru_cache(maxsize=4096)
def column_of(labels: tuple[str, ...]) -> tuple[str, int] | None:
    """Return what a column with these headings holds, and a rank: the lower, the more certain."""
    phrases = [phrase for label in labels for phrase in _phrases(label)]
    whole = " ".join(phrases)
    for rule in _RULES:
        if rule.unless and re.search(rule.unless, whole):
            continue
        exact = any(re.fullmatch(rule.exactly, phrase) for phrase in phrases)
        # `Total` above `net` and `gross` is not the value, and `Goods` above `QrCode` is not the description.
        if exact and rule.column in ("value", "description") and len(labels) > 1:
            exact = all(not _phrases(each) or (column_of((each,)) or ("",))[0] == rule.column for each in labels)
        if exact or (rule.contains and re.search(rule.contains, whole)):
            weak = rule.column == "description" and not re.search(rule.contains, whole)
            return rule.column, 2 if weak else 0 if re.search(rule.preferred, whole) else 1
    return None


def mass_units_in(text: str) -> set[str]:
    return {str(found.lastgroup) for found in _MASS_UNIT.finditer(_folded(text))}


def currencies_in(text: str) -> set[str]:
    return {str(found.lastgroup) for found in _CURRENCY.finditer(_folded(text))}


def as_mass_unit(text: str) -> str:
    """Return the unit of mass that the whole text names, or an empty string."""
    found = _MASS_UNIT.fullmatch(_folded(text).strip(" ."))
    return str(found.lastgroup) if found else ""


def as_currency(text: str) -> str:
    """Return the currency that the whole text names, or an empty string."""
    found = _CURRENCY.fullmatch(" ".join(_folded(text).replace(".", " ").split()))
    return str(found.lastgroup) if found else ""


def multiplier_in(text: str) -> str:
    """Return the word by which a heading says that its figures are in hundreds or more, if it has one."""
    found = _MULTIPLIER.search(_folded(text))
    return found[0] if found else ""


def is_group_heading(text: str) -> bool:
    """Whether this can stand above `net` and `gross`."""
    phrases = _phrases(text)
    return bool(phrases) and all(_GROUP.fullmatch(phrase) for phrase in phrases)


def starts_with_total(text: str) -> bool:
    return _TOTAL_LABEL.match(text[:40].casefold()) is not None


def is_total_label(text: str) -> bool:
    """Whether the text says "total" and nothing else. A `Total station` is a surveyor's instrument."""
    return starts_with_total(text) and all(_TOTAL_LABEL.fullmatch(phrase) for phrase in _phrases(text))
