"""The option by which a user states the encoding of a CSV file."""

from __future__ import annotations

import click

encoding_option = click.option(
    "--encoding",
    default="",
    metavar="NAME",
    help="Encoding of a CSV file that is not in UTF-8, such as kz1048 (Kazakh), windows-1251 or gb18030.",
)


def with_encoding_advice(refusal: object) -> str:
    """Return the text of a file's refusal, with the option if it asks for the encoding."""
    return f"{refusal}; the option is --encoding" if "`encoding`" in str(refusal) else str(refusal)
