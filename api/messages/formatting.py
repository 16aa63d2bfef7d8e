"""Formats terms, labels and masses in each language of the catalogue."""

from comity._api.messages import catalogue, render

_GRAMS_A_KILOGRAM = 1000
_THOUSANDS = {"en": ",", "zh": ""}
DAY_FIRST = ("ru", "kk")


def translate(language: str, key: str, **values: object) -> str:
    """Translate a key of the catalogue, and fill in its placeholders."""
    return render(language, key, values)


def word(language: str, prefix: str, name: str) -> str:
    """Translate a contract term, falling back to its own name."""
    key = f"{prefix}.{name}"
    return translate(language, key) if key in catalogue("verify") else name.replace("_", " ")


def labelled(language: str, label: str, text: str) -> str:
    return f"{label}：{text}" if language == "zh" else f"{label}: {text}"


def mass(mass_g: int, language: str = "en") -> str:
    """Format a mass in kilograms with gram precision, as both customs services' forms do."""
    if mass_g < 0:
        return f"-{mass(-mass_g, language)}"
    kilograms, grams = divmod(mass_g, _GRAMS_A_KILOGRAM)
    return translate(language, "unit.kg", n=number_text(kilograms, f"{grams:03}".rstrip("0"), language)).replace(
        " ", "\u00a0"
    )


def decimal(scaled: int, digits: int, language: str) -> str:
    """Format a number whose last `digits` digits are decimals, without trailing zeros."""
    whole, fraction = divmod(abs(scaled), 10**digits)
    sign = "-" if scaled < 0 else ""
    return sign + number_text(whole, str(fraction).zfill(digits).rstrip("0"), language)


def number_text(whole: int, fraction: str, language: str) -> str:
    """Format a number for a language. `fraction` contains its decimal digits, if any."""
    thousands = f"{whole:,}".replace(",", _THOUSANDS.get(language, "\u00a0"))
    return f"{thousands}{',' if language in DAY_FIRST else '.'}{fraction}" if fraction else thousands


def tonnes(mass_g: int) -> str:
    """Format a mass as tonnes with three decimals, rounded down to the kilogram."""
    return f"{mass_g // 1_000_000:,}.{mass_g // 1000 % 1000:03}"
