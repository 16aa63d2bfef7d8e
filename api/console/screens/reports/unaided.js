// The share of crossings that needed no person, and the causes by lane.

import { decimal, number } from "../../core/format.js";
import { hasWord, t, word } from "../../core/i18n.js";
import { html, Table } from "../../ui/index.js";

export function Unaided({ traffic: { trucks, unaided, causes } }) {
  if (!trucks) return html`<p class="muted">${t("unaided.none")}</p>`;
  if (unaided === null) return html`<p class="muted">—</p>`;
  const columns = [
    { title: t("unaided.lane"), value: ({ lane }) => lane || "—" },
    { title: t("unaided.cause"), value: ({ cause }) => word(hasWord(`cause.${cause}`) ? "cause" : "finding", cause) },
    { title: t("unaided.crossings"), type: "number", value: ({ crossings }) => crossings },
    { title: t("unaided.needed"), type: "number", value: ({ needed_person }) => needed_person },
  ];
  // Rounded down, so that 100 % means all of them.
  const share = number(Math.floor((1000 * unaided) / trucks) / 10, 1);
  return html`
    <p data-unaided><strong>${t("unaided.share", { share, unaided: decimal(unaided), trucks: decimal(trucks) })}</strong></p>
    ${causes.length > 0 && html`<${Table} label=${t("unaided.title")} columns=${columns} rows=${causes} pageSize=${6} />`}
  `;
}
