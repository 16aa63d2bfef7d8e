"""Proposes what headings and row labels mean, in English, Russian and Chinese. `columns` and `rows` decide.

The word lists, here and in the folder `codes`, are model-written.
"""

import re
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from functools import lru_cache

from comity._api.documents.formats.questions import FIGURE_NAMES
from comity._api.messages import Message

MAX_HEADING_CHARS = 200
# What a column can hold, as messages name it.
MEANINGS = {
    "line_number": Message("sheet.is_line_number"),
    "article": Message("sheet.is_article"),
    "description": Message("sheet.is_description"),
    "specification": Message("sheet.is_specification"),
    "tariff_code": Message("sheet.is_tariff_code"),
    "origin": Message("sheet.is_origin"),
    **{name: text for name, text in FIGURE_NAMES.items() if name != "items"},
    "unit": Message("sheet.quantity_unit"),
    "unit_price": Message("sheet.is_unit_price"),
    "currency": Message("sheet.is_currency"),
    "net_mass_unit": Message("sheet.is_net_mass_unit"),
    "gross_mass_unit": Message("sheet.is_gross_mass_unit"),
    "none": Message("sheet.is_not_read"),
}
KILOGRAMS = {
    "kg": Decimal(1),
    "t": Decimal(1000),
    "q": Decimal(100),
    "g": Decimal("0.001"),
    "jin": Decimal("0.5"),
    "lb": Decimal("0.45359237"),
    "mg": Decimal("0.000001"),
    "short_ton": Decimal("907.18474"),
    "long_ton": Decimal("1016.0469088"),
}

# The console uses these patterns too, so they must also be valid in JavaScript.
MASS_SPELLINGS = {
    "kg": r"kgs?|kgm|kilo(gram)?s?|кг|килограмм\w*|千克|公斤",
    "t": r"t|mts?|tne|(metric )?(tonne|ton)s?|т|тн(?![ .]*вэд)(?<!сэқ тн)|тонн\w*|公?吨",
    "q": r"quintals?|ц|центнер\w*",
    "g": r"g|grams?|г|гр|грамм\w*|克",
    "lb": r"lbs?|磅",
    "jin": r"市?斤",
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
CURRENCY_SPELLINGS = {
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


_MASS_UNIT, _CURRENCY = _any_word(MASS_SPELLINGS), _any_word(CURRENCY_SPELLINGS)
_CONTAINERS = "bag|sack|pallet|package|мешок|кор|коробк[ау]|упак|паллет|袋|包|托"
_MASS_WORDS, _CURRENCY_WORDS = "|".join(MASS_SPELLINGS.values()), "|".join(CURRENCY_SPELLINGS.values())
_PIECES = r"pcs?|pieces?|sets?|pairs?|пар|шт|штук\w*|个|只|套|双"
_ABBREVIATIONS = (
    # Any punctuation may stand between the letters of an abbreviation.
    (re.compile(r"\bt\W*(?=[ng]\W*w(t|eight)?\b)|\bttl\b\.?"), "total "),
    (re.compile(r"\bn\W+(?=weight)"), "net "),
    (re.compile(r"\bg\W+(?=weight)"), "gross "),
    (re.compile(r"\bn\W*wt?\b|\bnett\b"), "net"),
    (re.compile(r"\bg\W*wt?\b"), "gross"),
    (re.compile(r"\bqn?\W*ty\b"), "quantity"),
    (re.compile(r"\bк(ол)?\W*во\b|\bкол\b"), "количество"),
    (re.compile(r"\bh\W*s\b"), "hs"),
    (re.compile(r"\bamt\b"), "amount"),
    (re.compile(rf"\b({_PIECES})\.? ?/ ?(?=({_CONTAINERS})\b)"), r"\1 per "),
    (re.compile(rf"(quantity|количество|数量|\b(?:{_PIECES})\.?) ?/ ?(?=({_PIECES})\b)"), r"\1 "),
    (re.compile(r"/ ?(?=(ctn|carton|box|pcs?|piece|unit|шт|ед|место)\b|[箱件个]\b)"), " per "),
    # `USD/t` and `kg/bag` are rates. In `Weight/kg` and `kg/кг`, the slash only separates.
    (re.compile(rf"(?<![a-zа-я])({_CURRENCY_WORDS})\.? ?/ ?(?=({_MASS_WORDS}|{_CONTAINERS})\b)"), r"\1 per "),
    (re.compile(rf"(?<![a-zа-я])({_MASS_WORDS})\.? ?/ ?(?=({_CONTAINERS})\b)"), r"\1 per "),
)
_PHRASE = re.compile(r"[a-z][a-z0-9 ]*|[а-яәғқңөұүһі][а-яәғқңөұүһі0-9 ]*|[\u3400-\u9fff]+")
_PER_UNIT = (
    r"\b(per|each|unit|single|за|ед|единиц\w*|одно\w+|1)\b|\bв (месте|коробке|упаковке)"
    r"|单[件个位箱台重]|每|装箱[数量率]"
)
_TOTAL = r"\b(total|общ\w+|всего|итого)\b|总|合计"
_PACKAGE = r"(packages?|pkgs?|cartons?|ctns?|cases|boxes|bags|drums|places)"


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
    _Rule("unit_price", r"price|цена", r"\bprice\b|цена|单价|价格"),
    _Rule("unit", r"units?|uom|u m|unit of measure\w*|ед|ед\w* изм\w*|единица|(计量|成交)?单位"),
    _Rule(
        "quantity",
        rf"quantity|(total )?({_PIECES})",
        r"\bquantity\b|количество|数量",
        r"\bper\b|每|\bв (месте|коробке|упаковке)",
    ),
    _Rule("article", r"sku|art|(article|art|part|material)( no| number| code)?|(item|product) code|артикул|料号|货号"),
    _Rule("specification", r"(model|spec\w*)( no| number)?|модель|характеристик\w+|规格|型号|规格型号|型号规格"),
    _Rule(
        "description",
        r"goods|commodity|product|item|name|товары?( работы услуги)?|груз|название|名称|货物|商品|描述",
        r"description|(goods|product|item|commodity) name|name of (the )?(goods|commodity|product)"
        r"|наименование|описание|название товара|品名|货描|(商品|货物|产品)(名称|描述)",
        r"supplier|seller|buyer|packag|manufactur|поставщик|продав|покупател|отправител|получател|упаков|изготов|производ",
        r"customs|清关|报关",
    ),
)
_TOTAL_LABEL = re.compile(
    r"(grand |sub ?|page )?totals?\b|(общий |под|промежуточный )?итого?\b|подытог\b"
    r"|(всего|sum|барлығы|жиыны)\b|[合总小共] ?计|总[金数]?[额量]"
)
_TOTAL_WORD = re.compile(
    r"\b((sub)?totals?|ttl|(под)?итого?|подытог|всего|сумма|общ\w+ (вес|масса|кол\w*|стоимость)|барлығы|жиыны|жалпы)\b"
    r"|^sum\b|[合总小共] ?计|汇总|总[金数]?[额量数]"
)
# Words that accompany `total` in a label, and name no goods.
_BESIDE_TOTAL = re.compile(
    r"g|grand|sub|say|for|of|with|the|invoice|contract|container|page|no|amount|value|weight|quantity|net|gross|fob|cif"
    r"|cfr|cpt|cip|dap|fca|exw|общ\w+|по|с|без|к|оплате|ндс|инвойсу|счету|контракту|количество|нетто|брутто|\d+|金额|重量"
)
_DISCOUNT = r"discount|rebate|deposit|prepayment|скидк\w+|предоплата|аванс|折扣|优惠|定金"
_CHARGE = (
    rf"{_DISCOUNT}|freight|shipping|delivery|insurance|vat|tax|handling|фрахт|доставка|перевозка|страхов\w+|ндс"
    r"|транспортные расходы|[海陆空]?运费|保险?费|税[费额]"
)
_PALLETS = r"pallets?|tare|пал+ет\w*|поддон\w*|тар[аыой]+|托盘|栈板"
# Words of headings that no rule knows: those of other numbers than a figure, and those that suggest one.
_OTHER_NUMBER = re.compile(
    r"\b(no|nr|id|code|number|date|year|volume|vol|cbm|m3|meas\w*|size|dimensions?|length|width|height|cm|mm|rate|tax"
    r"|vat|duty|freight|discount|tare|pallets?|ean|barcode|lot|batch|order|po|marks?|remarks?|notes?|код|номер|дата|год"
    r"|объем|м3|размер\w*|габарит\w*|длина|ширина|высота|см|мм|ставка|ндс|акциз\w*|налог\w*|скидк\w+|тар[аы]|пал+ет\w*"
    r"|поддон\w*|штрих\w*|партия|примечани\w+|таможенн\w+|статист\w+)\b|[号码率税]|日期|体积|尺寸|^[长宽高]$|托盘|皮重|备注"
)
_SUGGESTIONS = {
    "net_mass": re.compile(r"\bnet\b|нетто|净"),
    "gross_mass": re.compile(r"\bgross\b|брутто|毛"),
    "quantity": re.compile(rf"quantity|количество|数量|\b({_PIECES})\b"),
    "value": re.compile(r"\b(amount|amt|value|cost|price)\b|сумма|стоимость|цена|金额|价"),
}
_MASS_WORD = re.compile(r"\b(weight|wt|mass|вес|масса|салма\w+)\b|重")
_PER_PACKAGE = re.compile(r"per (ctn|carton|box|package|мест|кор|箱)|[每单]箱|装箱|\b(в|1|одно\w+) (мест|короб|упаков)")
# A single letter is a unit only at the end of its phrase. In `G.Weight` and `T.Qty` it abbreviates a word.
_INITIAL = re.compile(r"\b(?:[a-z](?=[^\w)\]]+[a-z])|[а-я](?=[^\w)\]]+[а-я]))")
_MASSES = frozenset({"net_mass", "gross_mass"})
_MULTIPLIER = re.compile(r"\b(thousands?|millions?|mln|mio|k|000s?|100(?! ?%)|1000|тыс\w*|млн)\b|[百万亿]|千(?!克)")
_PACKAGE_NUMBERS = re.compile(
    r"\b(c|ctns?|cartons?|box|case|pkg|package|pallet|bag) (nos?|numbers?|range)\b|[箱件]号|(номера?|no) (мест|короб)"
)
# Words that say nothing about what a figure is for. Whatever else a heading or a note has is not understood.
_PLAIN_WORDS = re.compile(
    r"\b(totals?|line|invoice|net|gross|weights?|wt|mass|quantit(y|ies)|amounts?|values?|prices?"
    r"|sum|cost|currency|units?|all|are|is|in|of|the|and|notes?|packing|list|memo|vat|tax|excl|incl|with|without|fob|cif"
    r"|cfr|cpt|cip|dap|fca|exw|общ\w+|всего|итого|вес[аы]?|масс[аы]|нетто|брутто|количество|сумм[аы]|стоимость|цен[аы]"
    r"|валюта|товар\w*|груза|все|указан\w*|в|с|без|ндс|сша|us|примечание|[a-zа-я]|\d+)\b"
    r"|[毛净]重|重量|数量|金额|单位|合计|币[种制别]|货值|成交|备注|装箱单|[总价值]"
)
_DITTO = re.compile(r"(?i)同上|ditto|do\.|то же|same as above|[-–— ]*(〃|[\"”“»«]{1,2}|''|//)[-–— ]*")


@lru_cache(maxsize=4096)
def _folded(text: str) -> str:
    folded = unicodedata.normalize("NFKC", text[:MAX_HEADING_CHARS]).casefold().replace("ё", "е").replace("_", " ")
    folded = re.sub(r"(?<=[a-zа-я])(?=[\u3400-\u9fff])|(?<=[\u3400-\u9fff])(?=[a-zа-я])", " ", folded)
    folded = re.sub("[à-öø-ɏḀ-ỿ\u0307]", "x", folded)  # an accent must not split a word: `Brüt` names no tonnes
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


@dataclass(frozen=True, slots=True)
class Proposal:
    """What a heading says. `meaning` is set only if it names one thing; `figures` are those that it could be about."""

    meaning: str = ""
    figures: frozenset[str] = frozenset()
    rank: int = 1
    is_rate: bool = False  # a figure for one piece or package
    is_per_package: bool = False
    is_other: bool = False  # probably none of the figures, but a volume, a tax or the like


@lru_cache(maxsize=4096)
def propose(labels: tuple[str, ...]) -> Proposal:
    meaning, rank = column_of(labels) or ("", 1)
    if meaning and meaning not in (*_SUGGESTIONS, "packages", "unit_price"):
        return Proposal(meaning, rank=rank)
    text = " ".join(labels)
    whole = " ".join(phrase for label in labels for phrase in _phrases(label))
    suggested = {name for name, pattern in _SUGGESTIONS.items() if pattern.search(whole)}
    has_currency, has_mass_unit = bool(currencies_in(text)), bool(mass_units_in(text))
    if meaning == "unit_price":
        is_rate = not says_total(text) or bool(re.search(_PER_UNIT, whole))
        return Proposal(meaning if is_rate else "value", frozenset({"value"}), is_rate=is_rate)
    if meaning == "value" and not has_currency and (has_mass_unit or "quantity" in suggested):
        # `Amount` and `Total` are also said of pieces and of kilograms.
        if re.search(rf"\b({_PIECES})\b", whole) or (has_mass_unit and "quantity" in suggested):
            return Proposal("quantity", frozenset({"quantity"}))
        return Proposal("", _MASSES | {"quantity"} if has_mass_unit else frozenset({"quantity", "value"}))
    if meaning in _MASSES and (has_currency or suggested >= _MASSES):
        return Proposal("", frozenset(suggested | ({"value"} if has_currency else set())))
    if meaning and not (meaning == "quantity" and _PER_PACKAGE.search(whole)):
        return Proposal(meaning, frozenset({meaning}))
    if has_currency:
        suggested = {"value"}
    elif has_mass_unit or _MASS_WORD.search(whole):
        suggested = set(suggested & _MASSES or _MASSES)
    if re.search(_PER_UNIT, whole):
        return Proposal("", frozenset(suggested), is_rate=True, is_per_package=bool(_PER_PACKAGE.search(whole)))
    if _OTHER_NUMBER.search(whole) or "%" in text:
        return Proposal("", frozenset(suggested), is_other=True)
    return Proposal("", frozenset(suggested))


def unexplained(text: str, figure: str) -> str:
    """Return what a heading or note says besides the name of a figure and its unit."""
    rest = _PLAIN_WORDS.sub(" ", " ".join(_phrases(text))).split()
    # Pieces are the unit of a quantity. Beside a mass or an amount, they say what it is for.
    return " ".join(word for word in rest if figure != "quantity" or not re.fullmatch(_PIECES, word))


def names_quantity(heading: str) -> bool:
    return bool(_SUGGESTIONS["quantity"].search(_folded(heading))) and not mass_units_in(heading)


def names_goods(text: str) -> bool:
    """Whether the text has a word, and not only codes and numbers."""
    has_word = any(re.fullmatch(r"\D*[^\W\d]\D*", word) for word in text[:MAX_HEADING_CHARS].split())
    return has_word or re.search(r"[^\W\d]{5}|[a-zа-я]{3}|[\u3400-\u9fff]", text[:MAX_HEADING_CHARS]) is not None


def is_ditto(text: str) -> bool:
    return len(text) < 20 and _DITTO.fullmatch(text) is not None


def mass_units_in(text: str) -> set[str]:
    return {str(found.lastgroup) for found in _MASS_UNIT.finditer(_INITIAL.sub("", _folded(text)))}


def unit_words_in(heading: str) -> list[str]:
    """Return the words of a heading that may name its unit. The first of several says what the column is."""
    found = re.findall(r"[^\W_]+", _INITIAL.sub("", unicodedata.normalize("NFKC", heading).casefold()))
    return found[1:] or found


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


def numbers_packages(heading: str) -> bool:
    return _PACKAGE_NUMBERS.search(" ".join(_phrases(heading))) is not None


def mentions_total(text: str) -> bool:
    return not text.isdigit() and _TOTAL_WORD.search(text[:60].casefold()) is not None


def is_total_label(text: str) -> bool:
    """Whether the text says "total" and nothing else. A `Total station` is a surveyor's instrument."""
    return _TOTAL_LABEL.match(text[:40].casefold()) is not None and all(map(_TOTAL_LABEL.fullmatch, _phrases(text)))


def is_total_phrase(text: str) -> bool:
    """Whether the text says "total", and otherwise only of what, as `Invoice total FOB` does."""
    rest = _TOTAL_WORD.sub(" ", " ".join(_phrases(text)))
    return mentions_total(text) and all(map(_BESIDE_TOTAL.fullmatch, rest.split()))


def _only(label: str) -> Callable[[str], bool]:
    """Return a test of whether a text is this label in each of its languages."""
    return lambda text: bool(phrases := _phrases(text)) and all(re.fullmatch(label, each) for each in phrases)


def _mentions(word: str) -> Callable[[str], bool]:
    return lambda text: re.search(word, _folded(text)) is not None


names_load = _only(
    r"(container|pallet|truck|wagon|контейнер|пал+ета?|поддон|вагон|集装箱号?|柜号|托盘)( no)?( \w*\d\w*)*"
)
is_tare_heading = _only(r"(total )?((weight|вес|масса) )?(tare|тар[аы]|皮重)( weight)?")
is_size_heading = _only(r"sizes?|(типо)?размер|尺[寸码]")
is_charge_label = _only(rf"((sea|ocean|air|road|less|стоимость) )?({_CHARGE})( (costs?|charges?|fees?))?( \d+)*")
is_tare_label = _only(rf"((weight of|вес|масса) )?({_PALLETS})( weight| tare|重量?)?( \d+)*")
is_group_heading = _only(r"weight|mass|вес|масса|重量")
is_subdivision = _only(r"total|per \w+|each|unit|всего|итого|общий|1 мест[оа]|[每单][箱件]|总计?|合计")
is_remarks_heading = _mentions(r"remark|note|comment|status|примечан|коммент|статус|备注|说明|状态")
includes_tare = _mentions(rf"(\b(with|incl\w*|с|включая|с учетом)\.? |[含带连])({_PALLETS})")
mentions_charge = _mentions(rf"\b({_CHARGE})\b")
names_part = _mentions(r"^\W*(of which|thereof|including|incl\b|в т\W*ч\b|в том числе|из них|其中)")
says_total = _mentions(_TOTAL)
mentions_tare = _mentions(_PALLETS)
mentions_discount = _mentions(_DISCOUNT)
