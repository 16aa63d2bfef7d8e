// Shows the partner's import declarations for one export, and where their unsealed figures differ
// from the export's.

import { make } from "./dom.js";
import { entryLink, table, when } from "./parts.js";
import { grouped, mass, spoken, t, word } from "./speech.js";

const MAX_CODES_SHOWN = 5;

// Formats decimal text without converting it to a number, which would lose digits.
function decimal(text) {
  const [whole, fraction] = text.split(".");
  return grouped(whole) + (fraction ? `${["ru", "kk"].includes(spoken()) ? "," : "."}${fraction}` : "");
}

const quantity = (amount, unit) => (unit === "KGM" ? t("unit.kg", { n: decimal(amount) }) : `${decimal(amount)} ${unit}`);
export const quantitiesOf = ({ quantities = [] }) => quantities.map(({ amount, unit }) => quantity(amount, unit)).join("; ");
export const fullCode = (code, extension) => (extension ? `${code} ${extension}` : code);

function goodsOf({ figures, figures_statement: statement }) {
  if (!figures) return "—";
  const lines = figures.goods.slice(0, MAX_CODES_SHOWN).map((item) => [fullCode(item.hs, item.extension), mass(item.mass_g) || quantitiesOf(item)].filter(Boolean).join(": "));
  if (figures.goods.length > MAX_CODES_SHOWN) lines.push(`… ${t("declaration.items", { items: figures.goods.length })}`);
  return lines.map((line) => make("div", {}, entryLink(statement, line)));
}

function differenceRow({ field, kind, hs, unit, exported, imported }) {
  const figure = (amount) => (amount === null ? "—" : field === "value" ? decimal(amount) : quantity(amount, unit));
  // The next import declaration may make up for a shortfall, but not for an excess.
  const what = make("span", { class: ["excess", "not_exported"].includes(kind) ? "bad" : "" }, word("difference", kind));
  return [hs || t("differences.whole"), [what, field === "value" && make("div", { class: "faint" }, `${t("field.value")}, ${unit}. ${t("field.amount")}`)], figure(exported), figure(imported)];
}

export function importsOf({ imports = [], differences = [] }) {
  if (!imports.length) return null;
  const rows = imports.map((each) => [each.number, entryLink(each.since.statement, `${word("import.state", each.state)}, ${when(each.since.time_ms)}`), goodsOf(each)]);
  return [
    make("h2", {}, t("imports")),
    table([t("declaration.number"), t("declaration.status"), t("declaration.goods")], rows, { label: t("imports"), class: "imports" }),
    imports.some(({ figures }) => figures) && [
      make("h2", {}, t("differences")),
      differences.length ? table([t("field.hs"), t("field.findings"), t("value.export"), t("value.import")], differences.map(differenceRow), { label: t("differences"), class: "differences" }) : make("p", {}, t("differences.none")),
      make("p", { class: "faint" }, t("differences.scope")),
    ],
  ];
}
