"""Vehicle ids whose plates may have Cyrillic letters, as version 6 of `escort` accepts them.

A letter that looks like a Latin one is always written as that, so that two cameras cannot give one truck two ids. The
letters are listed, because Python's Unicode tables change between releases.
"""

from comity._contracts.kernel.identifiers import IdentifierError, Vehicle, parse_vehicle

# The capitals of Russian, Kazakh, Kyrgyz, Mongolian, Tajik and Uzbek that have no look-alike.
CYRILLIC_LETTERS = "БГДЁЖИЙЛПФЦЧШЩЪЫЬЭЮЯӘҒҚҢӨҰҮӢӮҲҶЎ"
_AS_ANY_LETTER = str.maketrans(dict.fromkeys(CYRILLIC_LETTERS, "A"))


def parse_any_vehicle(text: str) -> Vehicle:
    """Parse what `parse_vehicle` does, and a plate with these letters too: `MN/1234YБA`."""
    if text.startswith("fleet/"):
        return parse_vehicle(text)
    try:
        country = parse_vehicle(text[:3] + text[3:].translate(_AS_ANY_LETTER)).country
    except IdentifierError as error:
        expected = error.expected.replace(" or a Chinese", ", a Cyrillic capital unlike those, or a Chinese")
        raise IdentifierError(error.kind, error.position, expected, error.got) from error
    return Vehicle(country, text[3:], None)
