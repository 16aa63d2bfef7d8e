// Copies the pages' libraries from node_modules to their vendor folders, with their licences.
// With --check it writes nothing, and fails if a copy differs from the pinned package.

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";
import { POLYFILLS } from "./polyfills.mjs";

const MODULES = new URL("../../node_modules/", import.meta.url);
const PACKAGES = ["preact", "htm", "leaflet", "uplot", "lucide-static", "@fontsource-variable/inter", "core-js"];
const ICONS = `
  archive arrow-down arrow-up badge-check bell bell-off calendar camera chart-column chevron-down chevron-left
  chevron-right circle-alert circle-check circle-help circle-x clipboard-check clock copy download eye file-check
  file-text fingerprint flag flask-conical history inbox info key-round layout-dashboard list lock log-out map menu
  network package paperclip pen-line plus printer qr-code radio-tower refresh-cw route scale scan-line scroll-text
  search send settings shield-alert shield-check trash-2 triangle-alert truck upload user user-plus users vote
  wifi-off x
`
  .trim()
  .split(/\s+/);

const bytes = (path) => readFileSync(new URL(path, MODULES));
const text = (path) => String(bytes(path)).replace(/\n?\/\/# sourceMappingURL=.*/, "");

function icon(name) {
  const shapes = text(`lucide-static/icons/${name}.svg`).matchAll(/<(?!svg)(\w+) ([^>]*)\/>/g);
  const attributes = (source) => Object.fromEntries([...source.matchAll(/([\w-]+)="([^"]*)"/g)].map((m) => m.slice(1)));
  return `  "${name}": ${JSON.stringify([...shapes].map(([, tag, source]) => [tag, attributes(source)]))},\n`;
}

function licence(name, file = "LICENSE") {
  const { version } = JSON.parse(text(`${name}/package.json`));
  return `===== ${name} ${version} =====\n\n${text(`${name}/${file}`).replaceAll("\r", "").trim()}\n`;
}

// Join what a module imports into one file, without the code that it does not use.
function bundle(contents, more = {}) {
  const root = fileURLToPath(new URL("..", MODULES));
  const options = { bundle: true, format: "esm", minify: true, write: false, legalComments: "none", ...more };
  return buildSync({ ...options, absWorkingDir: root, stdin: { contents, resolveDir: root } }).outputFiles[0].text;
}

const kebabCase = (name) => name.replace(/(?<=.)[A-Z]/g, "-$&").toLowerCase();
const polyfills = POLYFILLS.map((names) => `import "core-js/modules/es.${names.map(kebabCase).join(".")}.js";`);

// The page's security policy forbids markup from strings, so Leaflet is made to insert text instead.
const leaflet = text("leaflet/dist/leaflet.js").replaceAll(".innerHTML=", ".textContent=");

const files = {
  "LICENSES.txt": PACKAGES.map((name) => licence(name)).join("\n"),
  "core-js.js": bundle(polyfills.join("\n")),
  "core-js.d.ts": "export {};\n",
  "preact.js": text("preact/dist/preact.mjs"),
  "preact.d.ts": 'export * from "preact";\n',
  "hooks.js": text("preact/hooks/dist/hooks.mjs").replace('from"preact"', 'from"./preact.js"'),
  "hooks.d.ts": 'export * from "preact/hooks";\n',
  "htm.js": text("htm/dist/htm.module.js"),
  "htm.d.ts":
    "declare const htm: { bind(h: Function): (strings: TemplateStringsArray, ...values: any[]) => any };\nexport default htm;\n",
  "leaflet.js": `/* Modified: assigns textContent where the original assigns markup. */\n${leaflet}\nexport default globalThis.leaflet;\n`,
  "leaflet.d.ts": 'import * as L from "leaflet";\nexport default L;\n',
  "leaflet.css": text("leaflet/dist/leaflet.css").replaceAll("\r", ""),
  "uplot.js": `${text("uplot/dist/uPlot.iife.min.js")}\nexport default uPlot;\n`,
  "uplot.d.ts": 'import uPlot from "uplot";\nexport default uPlot;\n',
  "uplot.css": text("uplot/dist/uPlot.min.css"),
  "icons.js": `export default {\n${ICONS.map(icon).join("")}};\n`,
  "icons.d.ts": "declare const icons: Record<string, [string, Record<string, string>][]>;\nexport default icons;\n",
};
for (const script of ["latin", "cyrillic", "cyrillic-ext"]) {
  files[`inter-${script}.woff2`] = bytes(`@fontsource-variable/inter/files/inter-${script}-wght-normal.woff2`);
}

const PDF_LIB = "@cantoo/pdf-lib";
const ED25519 = 'export { ed25519 } from "@noble/curves/ed25519.js";\n';
const ZXING = 'export { prepareZXingModule, readBarcodes } from "zxing-wasm/reader";\n';
// The library would download its WebAssembly. It is embedded instead, and the means of downloading are taken out.
const zxing = bundle(`${ZXING}export { default as WASM_BASE64 } from "zxing-wasm/reader/zxing_reader.wasm";`, {
  loader: { ".wasm": "base64" },
  define: { fetch: "undefined", XMLHttpRequest: "undefined" },
});
// The package has only its own licence. Swagger UI's is the plain text of the same licence as zxing-cpp's.
const ZXING_CPP_LICENCE = `===== zxing-cpp, as compiled into zxing-wasm =====\n\n${text("swagger-ui-dist/LICENSE").trim()}\n`;
const ofVerifier = {
  "LICENSES.txt": [
    licence("@noble/curves"),
    licence("@noble/hashes"),
    licence("zxing-wasm"),
    ZXING_CPP_LICENCE,
    // The others are part of this library's bundle.
    licence(PDF_LIB, "LICENSE.md"),
    licence(PDF_LIB, "src/packages/upng/LICENSE"),
    licence("tslib", "LICENSE.txt"),
    ...["culori", "fflate", "html-entities", "node-html-better-parser"].map((name) => licence(name)),
  ].join("\n"),
  "noble-curves.js": bundle(ED25519),
  "noble-curves.d.ts": ED25519,
  "zxing.js": zxing,
  "zxing.d.ts": `${ZXING}export const WASM_BASE64: string;\n`,
  "pdf-lib.js": text(`${PDF_LIB}/dist/pdf-lib.esm.min.js`),
  "pdf-lib.d.ts": `export * from "${PDF_LIB}";\n`,
};

const SWAGGER = "swagger-ui-dist";
const ofApiPage = {
  // The last file has the notices of the libraries in its bundle.
  "LICENSES.txt": ["LICENSE", "NOTICE", "swagger-ui-bundle.js.LICENSE.txt"]
    .map((file) => licence(SWAGGER, file))
    .join("\n"),
  "swagger-ui.js": text(`${SWAGGER}/swagger-ui-bundle.js`),
  "swagger-ui.css": text(`${SWAGGER}/swagger-ui.css`).replace(/\/\*# sourceMappingURL=.*/, ""),
};

copy("api/console/vendor", files);
copy("api/docs/vendor", ofApiPage);
copy("api/verify/vendor", ofVerifier);

function copy(path, files) {
  const folder = new URL(`../../${path}/`, import.meta.url);
  if (process.argv.includes("--check")) {
    const present = readdirSync(folder);
    const matches = (name) =>
      present.includes(name) && name in files && readFileSync(new URL(name, folder)).equals(Buffer.from(files[name]));
    const wrong = [...new Set([...present, ...Object.keys(files)])].filter((name) => !matches(name));
    if (wrong.length) {
      console.error(`${path} differs from the pinned packages in ${wrong.join(", ")}: run make vendor`);
      process.exit(1);
    }
  } else {
    mkdirSync(folder, { recursive: true });
    for (const [name, content] of Object.entries(files)) writeFileSync(new URL(name, folder), content);
  }
}
