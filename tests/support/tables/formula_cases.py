"""Texts that a spreadsheet could run, each with the cell that every CSV writer must make of it."""

INERT_CELLS = {
    "=1+1": "'=1+1",
    " +7": "' +7",
    "-x": "'-x",
    "@SUM(A1)": "'@SUM(A1)",
    "＝1": "'＝1",
    "\u3000=1": "'\u3000=1",
    "\t=1": "'\t'=1",
    "ok;=1+2;x": "ok;'=1+2;x",
    'ok; "=1': "ok;' \"=1",
    "ok\n@a": "ok\n'@a",
    "ok\r\n-1;+2": "ok\r\n'-1;'+2",
    'say "hi",\nthen go': 'say "hi",\nthen go',
    "a=b, -c": "a=b, -c",
    "小麦": "小麦",
}
