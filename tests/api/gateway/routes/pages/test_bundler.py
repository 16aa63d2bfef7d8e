"""A bundle does what its modules did."""

import shutil
import subprocess
from pathlib import Path

import pytest

from comity._api.gateway.routes.pages.bundler import bundle_scripts, bundle_styles, imported_modules

MODULES = {
    "app/main.js": """import "./vendor/first.js";
import * as all from "./ui/index.js";
import {
  count as total,
  Shape,
} from "./ui/shape.js";
import fallback from "./vendor/library.js";

const again = await all.later();
console.log(JSON.stringify([globalThis.order, Object.keys(all).sort(), total, Shape.name, fallback, again.default]));
globalThis.state = all.state;
""",
    "app/ui/index.js": 'export * from "./shape.js";\nexport { state } from "./state.js";\n',
    "app/ui/shape.js": """/** A comment. */
import { state } from "./state.js";

globalThis.order.push("shape");
const count = 2;
export { count };
/**
 * Another.
 */
export class Shape {}
export async function later() {
  return state && import("../vendor/late.js");
}
""",
    "app/ui/state.js": 'globalThis.order.push("state");\nexport const state = {};\n',
    "app/vendor/first.js": 'globalThis.order = ["first"];\n',
    "app/vendor/library.js": 'export default "library";\n',
    "app/vendor/late.js": 'export default "late";\n',
}
FILES = {name: text.encode() for name, text in MODULES.items()}
SAME_STATE = """await import("./app/main.js");
console.log(globalThis.state === (await import("./app/ui/state.js")).state);"""


def bundled() -> dict[str, bytes]:
    return FILES | bundle_scripts(FILES, "app/main.js", lambda name: "/vendor/" not in name)


def output_of(folder: Path, files: dict[str, bytes]) -> str:
    for name, content in {**files, "package.json": b'{"type": "module"}', "run.js": SAME_STATE.encode()}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
    return subprocess.run(["node", "run.js"], cwd=folder, capture_output=True, text=True, check=True).stdout


@pytest.mark.skipif(not shutil.which("node"), reason="no Node.js is installed")
def test_the_modules_run_once_in_their_order_with_their_exports(tmp_path: Path) -> None:
    expected = '[["first","state","shape"],["Shape","count","later","state"],2,"Shape","library","late"]\ntrue\n'
    assert output_of(tmp_path / "apart", FILES) == expected
    assert output_of(tmp_path / "joined", bundled()) == expected


def test_a_browser_then_waits_only_for_the_modules_of_others() -> None:
    assert imported_modules(bundled(), "app/main.js") == ["app/vendor/first.js", "app/vendor/library.js"]


def test_a_joined_sheet_still_finds_its_fonts() -> None:
    sheets = {"app/style.css": b'@import "styles/base.css";\n', "app/styles/base.css": b'src: url("../a.woff2");'}
    assert bundle_styles(sheets, "app/style.css") == b'src: url("./a.woff2");\n'
