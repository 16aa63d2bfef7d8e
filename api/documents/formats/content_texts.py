"""Walks through the texts of a payload."""

from collections.abc import Collection, Iterator, Mapping


def texts_of(value: object, path: str, skipped: Collection[str] = ()) -> Iterator[tuple[str, str]]:
    """Yield each text with its path, such as `content.goods[0].description`, except those within `skipped`."""
    if path in skipped:
        return
    if isinstance(value, str):
        yield path, value
    elif isinstance(value, Mapping):
        for name, member in value.items():
            yield from texts_of(member, f"{path}.{name}".lstrip("."), skipped)
    elif isinstance(value, list | tuple):
        for position, element in enumerate(value):
            yield from texts_of(element, f"{path}[{position}]", skipped)
