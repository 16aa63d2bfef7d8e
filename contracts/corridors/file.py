"""Reads and writes the corridor file, the form of a corridor that people edit.

## The corridor file

Both sides agree on one file when they [found the network](docs/guides/install.md#a-network-of-two-authorities), and can
[change it together](docs/guides/governance.md#change-the-corridor).

```toml
[[countries]]
code = "RU"
zone = "+09:00"
languages = ["ru"]

[[countries]]
code = "CN"
zone = "+08:00"
languages = ["zh"]

[[posts]]
code = "RU/KANIKURGAN"
names = { en = "Kani-Kurgan", ru = "Кани-Курган", zh = "卡尼库尔干" }
position = [50.205, 127.64]

[[posts]]
code = "CNHEK"
names = { en = "Heihe", ru = "Хэйхэ", zh = "黑河" }
position = [50.18, 127.57]

[[routes]]
posts = ["RU/KANIKURGAN", "CNHEK"]
via = [[50.193, 127.6]]
corridor_m = 500
limit_to_border_min = 120
limit_to_destination_min = 120
```

- `zone` is the official time at the country's posts. It decides when a day begins, and how times are shown and typed.
  It is a fixed offset, so change the file for summer time.
- `languages` are the country's languages, the preferred one first. A printed crossing certificate repeats its title in
  them. Comity's own texts exist only in `en`, `ru`, `kk` and `zh`.
- A post's `code` is its UN/LOCODE. A post without one gets a local code: its country, and up to 16 of `A-Z`, `0-9` and
  `-`. In a statement, a local code carries the position in micro-degrees, as in `RU/KANIKURGAN@50205000,127640000`. The
  options of `comity movement` and `comity enrol` add that for you.
- `names` are by language. A reader whose language is missing sees the English name, or else the country's own.
- `position` is a latitude and a longitude in degrees. `via` lists up to 48 points between the posts, in their order.
- A route's `posts` face each other. A route serves both directions, and every post needs one.
- A route's `corridor_m` says how far a truck may stray from it. This distance and the route's two time limits are the
  defaults for a plan. They must be within the ledger's parameters `corridor_m` and `leg_limit_s`.

A corridor has at most 64 posts, and 14 KiB in its stored form. The ledger rejects a plan whose posts share no route, or
that puts a post at another position (outcome 313). The parameters `posts` and `zones` follow the file, and cannot be
proposed on their own.
"""

import json
import re
import unicodedata
from pathlib import Path
from typing import Any, NoReturn

from comity._contracts.kernel.corridor import (
    Corridor,
    Country,
    InvalidCorridor,
    Point,
    Post,
    Route,
    check_corridor,
    format_offset,
)
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_table import TomlTable, read_limited
from comity._ledger.parsing.toml_text import TomlText

MAX_CORRIDOR_FILE_BYTES = 256 * 1024
_UDEG = 1_000_000
_LONGEST_LEG_MIN = 30 * 24 * 60
_WIDEST_M = 100_000
_match_zone = re.compile(r"(?:UTC ?)?([+-])([0-9]{1,2})(?::?([0-5][0-9]))?").fullmatch


class _Table(TomlTable):
    def refuse(self, key: str, message: str) -> NoReturn:
        raise InvalidCorridor(self.field(key), message)


def read_corridor_file(path: Path) -> Corridor:
    """Read a corridor file. Raises UnparsableInput, with the line of the fault."""
    return parse_corridor_file(read_limited(path, MAX_CORRIDOR_FILE_BYTES))


def parse_corridor_file(data: bytes | str) -> Corridor:
    """Parse the text of a corridor file. Raises UnparsableInput, with the line of the fault."""
    document = TomlText(data)
    root = _Table("", document.values)
    try:
        corridor = Corridor(
            tuple(map(_country, root.tables("countries"))),
            tuple(map(_post, root.tables("posts"))),
            tuple(map(_route, root.tables("routes"))),
        )
        root.end()
        check_corridor(corridor)
    except InvalidCorridor as error:
        raise UnparsableInput(f"{error.field}: {error.problem}", document.line_of(error.field)) from error
    return corridor


def _country(table: _Table) -> Country:
    code, zone = table.text("code"), table.text("zone")
    found = _match_zone(zone)
    if found is None:
        table.refuse("zone", f"expected an offset from UTC such as +05:00, got {zone!r:.40}")
    minutes = 60 * int(found[2]) + int(found[3] or 0)
    country = Country(code, minutes if found[1] == "+" else -minutes, table.texts("languages"))
    table.end()
    return country


def _post(table: _Table) -> Post:
    code, listed = table.text("code"), table.subtable("names")
    names = {each: unicodedata.normalize("NFC", listed.text(each)).strip() for each in sorted(listed.left())}
    post = Post(code, names, _point(table, "position", table.take("position", list, "[latitude, longitude]")))
    table.end()
    return post


def _point(table: _Table, key: str, value: list[Any]) -> Point:
    # Written as a range, the comparison also refuses `nan`.
    if len(value) != 2 or not all(type(each) in (int, float) and -180 <= each <= 180 for each in value):
        table.refuse(key, f"expected [latitude, longitude] in degrees, such as [46.672, 82.735], got {value!r:.60}")
    return round(value[0] * _UDEG), round(value[1] * _UDEG)


def _route(table: _Table) -> Route:
    posts = table.texts("posts")
    if len(posts) != 2:
        table.refuse("posts", f"expected the codes of two posts, got {len(posts)}")
    via = table.take_list("via", list, "a list of [latitude, longitude]") if "via" in table else []
    route = Route(
        (posts[0], posts[1]),
        tuple(_point(table, "via", each) for each in via),
        table.number("corridor_m", 1, _WIDEST_M),
        60 * table.number("limit_to_border_min", 1, _LONGEST_LEG_MIN),
        60 * table.number("limit_to_destination_min", 1, _LONGEST_LEG_MIN),
    )
    table.end()
    return route


def format_corridor_file(corridor: Corridor) -> str:
    """Return the corridor file. What a ledger without such a file does not know is left as a comment."""
    lines: list[str] = []
    for country in corridor.countries:
        lines += ["", "[[countries]]", f'code = "{country.code}"', f'zone = "{format_offset(country.utc_offset_min)}"']
        lines.append(f"languages = {_quoted(country.languages)}")
    for post in corridor.posts:
        names = ", ".join(f"{language} = {_quoted(name)}" for language, name in sorted(post.names.items()))
        lines += ["", "[[posts]]", f'code = "{post.code}"', f"names = {{ {names} }}"]
        lines.append(f"position = {_degrees(post.position)}" if post.position else "# position = [LATITUDE, LONGITUDE]")
    for route in corridor.routes:
        lines += ["", "[[routes]]", f"posts = {_quoted(route.posts)}"]
        lines += [f"via = [{', '.join(map(_degrees, route.via))}]"] if route.via else []
        lines.append(f"corridor_m = {route.corridor_m}")
        lines.append(f"limit_to_border_min = {route.limit_to_border_s // 60}")
        lines.append(f"limit_to_destination_min = {route.limit_to_destination_s // 60}")
    if not corridor.routes:
        keys = ("corridor_m", "limit_to_border_min", "limit_to_destination_min")
        lines += ["", "# [[routes]]", '# posts = ["CODE", "CODE"]', *(f"# {each} = NUMBER" for each in keys)]
    return "\n".join(lines[1:]) + "\n"


def _quoted(value: object) -> str:
    """JSON and TOML spell texts without control characters, and lists of them, alike."""
    return json.dumps(value, ensure_ascii=False)


def _degrees(point: Point) -> str:
    return "[" + ", ".join(f"{each / _UDEG:.6f}".rstrip("0").removesuffix(".") for each in point) + "]"
