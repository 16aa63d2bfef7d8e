"""The option by which a user states the encoding of a CSV file."""

import click

_OTHER_NAMES = {"gbk": "gb18030", "gb2312": "gb18030", "cp1251": "windows-1251", "kz-1048": "kz1048"}

encoding_option = click.option(
    "--encoding",
    default="",
    callback=lambda _context, _option, name: _OTHER_NAMES.get(name.lower(), name),
    metavar="NAME",
    help="Encoding of a CSV file that is not in UTF-8, such as kz1048 (Kazakh), windows-1251 or gb18030 (GBK).",
)
