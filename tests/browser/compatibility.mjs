// Fails if a page uses a feature that one of the oldest supported browsers lacks, by MDN's compatibility data.
// Usage: node compatibility.mjs [TSCONFIG FOLDER...]    The default is the console and the verifier.
//
// CSS inside `@supports` is exempt, and so is a statement under the comment `// feature-detected: NAME`. Of a vendored
// script only the syntax is checked, because libraries test for newer functions before they call them.

import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import * as css from "css-tree";
import { transformSync } from "esbuild";
import { SyntaxKind } from "typescript/ast";
import { API } from "typescript/sync";
import { POLYFILLS } from "./polyfills.mjs";

const data = createRequire(import.meta.url)("@mdn/browser-compat-data");

const OLDEST = { chrome: 109, firefox: 115 };
const ESBUILD_TARGETS = Object.entries(OLDEST).map(([name, version]) => name + version);
// A browser that ignores these shows a page that works as well.
const HARMLESS_CSS = ["field-sizing", "size", "subgrid"];
const HARMLESS_ATTRIBUTES = ["playsinline"];

const [project = "tsconfig.json", ...named] = process.argv.slice(2);
const folders = named.length ? named : ["api/console", "api/verify"];
const problems = new Set();

function lacking(feature) {
  const support = feature?.__compat?.support ?? {};
  const covers = (version) => (range) =>
    !range.flags &&
    !range.prefix &&
    !range.alternative_name &&
    Number.parseFloat(String(range.version_added).replace("≤", "")) <= version &&
    !(Number.parseFloat(range.version_removed) <= version);
  return Object.keys(OLDEST).filter((name) => support[name] && ![support[name]].flat().some(covers(OLDEST[name])));
}

function check(place, name, feature) {
  const browsers = lacking(feature).map((browser) => `${browser} ${OLDEST[browser]}`);
  if (browsers.length) problems.add(`${place}: ${name} is missing in ${browsers.join(", ")}`);
}

// --- style sheets

function cssFunction(name, group = data.css.types) {
  if (Object.hasOwn(group, name)) return group[name];
  const groups = Object.entries(group).filter(([key]) => key !== "__compat");
  return groups.map(([, inner]) => cssFunction(name, inner)).find(Boolean);
}

function checkStyleSheet(path, text) {
  css.walk(css.parse(text, { positions: true, parseCustomProperty: true }), function (node) {
    const place = `${path}:${node.loc?.start.line}`;
    const property = data.css.properties[node.property ?? this.declaration?.property];
    if (node.type === "Atrule" && node.name === "supports") return css.walk.skip;
    const isPrefixed = /^-(moz|webkit)-/.test(node.name);
    if (isPrefixed || HARMLESS_CSS.includes(node.property ?? node.name)) return css.walk.skip;
    if (node.type === "Atrule") check(place, `@${node.name}`, data.css["at-rules"][node.name]);
    if (node.type === "Declaration") check(place, node.property, property);
    if (node.type === "Identifier") check(place, node.name, property?.[node.name]);
    if (node.type === "Function") check(place, `${node.name}()`, cssFunction(node.name));
    if (node.type === "Dimension") check(place, node.unit, data.css.types.length[node.unit]);
    if (node.type === "Feature") check(place, node.name, data.css["at-rules"].media[node.name]);
    if (node.type.startsWith("Pseudo")) check(place, `:${node.name}`, data.css.selectors[node.name]);
    const isNested = node.type === "Rule" && this.rule;
    if (isNested || node.type === "NestingSelector") check(place, "nesting", data.css.selectors.nesting);
    // The parser keeps as raw text what it does not understand, such as a nested rule without an ampersand.
    if (node.type === "Raw" && node.value.includes("{")) problems.add(`${place}: nesting, or invalid CSS`);
    return undefined;
  });
}

// --- markup, and selectors in scripts

function checkMarkup(path, text) {
  const placeOf = (match) => `${path}:${text.slice(0, match.index).split("\n").length}`;
  for (const match of text.matchAll(/(?<![\w.])<([a-z]+)(?=[\s>])([^<>]*)/g)) {
    const element = data.html.elements[match[1]];
    check(placeOf(match), `<${match[1]}>`, element);
    for (const [, name] of match[2].replace(/"[^"]*"|\$\{[^}]*\}?/g, "").matchAll(/\s([a-z]+)(?=[=\s]|$)/g))
      if (element && !HARMLESS_ATTRIBUTES.includes(name))
        check(placeOf(match), `the attribute ${name}`, element[name] ?? data.html.global_attributes[name]);
  }
  for (const match of text.matchAll(/(?:querySelector(?:All)?|closest|matches)\((["'`])(.*?)\1/g))
    for (const [, name] of match[2].matchAll(/:([a-z-]+)/g))
      check(placeOf(match), `:${name}`, data.css.selectors[name]);
}

// --- scripts

function checkSyntax(path, text) {
  // esbuild counts property escapes as missing wherever a browser lacks the newest version of Unicode.
  const supported = { "regexp-unicode-property-escapes": true };
  const compiled = (target) => transformSync(text, { target, supported, minifyWhitespace: true }).code;
  const target = path.endsWith("requirements.js") ? "es5" : ESBUILD_TARGETS;
  if (compiled(target) !== compiled("esnext")) problems.add(`${path}: its syntax is too new`);
}

const BUILTINS = { ...data.javascript.builtins, ...data.javascript.builtins.Intl };
const TYPE_ALIASES = { ReadonlyArray: "Array", ReadonlySet: "Set", ReadonlyMap: "Map", IteratorObject: "Iterator" };

const POLYFILLED = POLYFILLS.map(([type, name]) => BUILTINS[type][name]);

function memberOf(type, name) {
  const plain = TYPE_ALIASES[type] ?? type.replace(/Constructor$/, "");
  const owners = [BUILTINS[plain], data.api[plain], /\dArray$/.test(plain) && BUILTINS.TypedArray];
  return owners.map((owner) => owner?.[name] ?? owner?.[`${name}_static`]).find((found) => found?.__compat);
}

// Where the type is unknown, a method counts as missing if all the built-in types that have it lack it.
function methodOfAnyType(name) {
  const owners = ["Array", "Map", "Set", "String", "Promise", "TypedArray", "Uint8Array"].map((type) => BUILTINS[type]);
  const methods = [...owners, data.api.Element, data.api.HTMLElement].map((owner) => owner[name]);
  const known = methods.filter((method) => method?.__compat);
  return known.every((method) => lacking(method).length) ? known[0] : undefined;
}

const isOfBrowser = (symbol) => symbol.declarations.some(({ path }) => /\/lib\.[\w.]+\.d\.ts$/.test(path));

function featureOf(node, symbol, checker) {
  const isMember = node.parent.kind === SyntaxKind.PropertyAccessExpression && node.parent.name === node;
  if (!symbol?.declarations.length) {
    const isCalled = isMember && node.parent.parent.expression === node.parent && node.parent.parent.arguments;
    const isGlobal = isMember && ["globalThis", "window"].includes(node.parent.expression.text);
    if (isGlobal) return BUILTINS[node.text] ?? data.api[node.text];
    return isCalled ? methodOfAnyType(node.text) : undefined;
  }
  if (!isOfBrowser(symbol)) return undefined;
  const global = BUILTINS[node.text] ?? data.api[node.text] ?? data.api.Window[node.text];
  if (!isMember) return global;
  // MDN files a mixin's members under the interfaces that include it.
  const receiver = checker.getNonNullableType(checker.getTypeAtLocation(node.parent.expression));
  const types = [checker.getParentOfSymbol(symbol)?.name, receiver.getSymbol()?.name, node.parent.expression.text];
  const members = types.filter(Boolean).map((type) => memberOf(type, node.text));
  return members.find(Boolean) ?? global;
}

function checkNames(path, { program, checker }) {
  const source = program.getSourceFile(resolve(path));
  const names = [];
  const collect = (node) => {
    if (node.kind === SyntaxKind.Identifier) names.push(node);
    node.forEachChild(collect);
  };
  collect(source);
  const lines = source.text.split("\n");
  for (const [at, symbol] of checker.getSymbolAtLocation(names).entries()) {
    const node = names[at];
    const feature = featureOf(node, symbol, checker);
    const isPolyfilled = path.startsWith("api/console") && POLYFILLED.includes(feature);
    if (isPolyfilled || !lacking(feature).length) continue;
    const line = source.text.slice(0, node.end).split("\n").length;
    const isDetected = lines[line - 2]?.includes(`// feature-detected: ${node.text}`);
    if (!isDetected) check(`${path}:${line}`, node.text, feature);
  }
}

const api = new API({ cwd: process.cwd() });
const [compiled] = api.createSnapshot({ openProjects: [resolve(project)] }).getProjects();
for (const folder of folders) {
  for (const name of readdirSync(folder, { recursive: true }).filter((each) => /\.(css|html|js)$/.test(each))) {
    const path = join(folder, name);
    const text = readFileSync(path, "utf8");
    if (name.endsWith(".js")) checkSyntax(path, text);
    if (name.startsWith("vendor")) continue;
    if (name.endsWith(".css")) checkStyleSheet(path, text);
    else checkMarkup(path, text);
    if (name.endsWith(".js")) checkNames(path, compiled);
  }
}
api.close();
if (problems.size) {
  console.error([...problems].join("\n"));
  process.exit(1);
}
