// Names the other exports that an import covers. Each has its own copy of the import, and needs its own decision.

import { useData } from "../../core/data.js";
import { get, getAll } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { ErrorNotice, html, Notice, RecordLink } from "../../ui/index.js";
import { declarationPath } from "./goods.js";
import { importByKey } from "./import-steps.js";
import { ImportStatus } from "./trucks.js";

async function fetchOtherExports(ucr, number) {
  const found = await getAll("v1/lookup", "found", { number });
  const others = found.filter(({ contract, subject }) => contract === "declaration" && subject !== ucr);
  const views = await Promise.all(
    [...new Set(others.map(({ subject }) => declarationPath(subject)))].map((path) => get(path)),
  );
  return views.map(({ record }) => record).filter((record) => importByKey(record, number));
}

export function OtherExports({ record: { ucr }, number }) {
  const { data = [], error } = useData(`exports-of/${number}/${ucr}`, { load: () => fetchOtherExports(ucr, number) });
  if (!data.length) return html`<${ErrorNotice} error=${error} />`;
  const line = (other) =>
    html`<div class="other-export"><${RecordLink} contract="declaration" subject=${other.ucr} /> <${ImportStatus} declared=${importByKey(other, number)} /></div>`;
  return html`<${Notice} tone="warning" title=${t("imports.shared", { number })}>${data.map(line)}<//>`;
}
