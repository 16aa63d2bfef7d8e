// The share of crossings that needed no person, and each lane's causes, stops, readings and scale.

import { decimal, number, percent } from "../../core/format.js";
import { hasWord, t, word } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { Button, html, Table } from "../../ui/index.js";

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

export function Blocked({ traffic: { blocked } }) {
  if (!blocked.length) return html`<p class="muted">${t("blocked.none")}</p>`;
  const columns = [
    { title: t("lanes.lane"), value: ({ lane }) => lane },
    ...["stops", "median_s", "worst_s"].map((name) => ({
      title: t(`blocked.${name}`),
      type: "number",
      value: (row) => row[name],
    })),
  ];
  return html`<${Table} label=${t("blocked.title")} columns=${columns} rows=${blocked} pageSize=${6} />`;
}

function scaleText({ scale: { offset_ppm, listed, reason } }) {
  if (reason) return t(`scale.${reason}`);
  const offset = `${["−", "", "+"][Math.sign(offset_ppm) + 1]}${percent(Math.abs(offset_ppm) / 1e6, 2)}`;
  return listed ? t("scale.check", { offset }) : offset;
}

const relianceButton = ({ lane, scale }) =>
  scale.listed && html`<${Button} small href=${href("reliance", lane)}>${t("recall.reliance")}<//>`;

export function Devices({ traffic: { lanes } }) {
  if (!lanes.length) return html`<p class="muted">${t("lane_devices.none")}</p>`;
  const poorShare = ({ poorly_read, trucks }) => poorly_read / trucks;
  const columns = [
    { title: t("lanes.lane"), value: ({ lane }) => lane },
    { title: t("unaided.crossings"), type: "number", value: ({ trucks }) => trucks },
    { title: t("lane_devices.poor"), type: "number", value: poorShare, cell: (row) => percent(poorShare(row)) },
    { title: t("lane_devices.scale"), type: "number", value: ({ scale }) => scale.offset_ppm, cell: scaleText },
    { title: t("review.action"), type: "actions", cell: relianceButton },
  ];
  const rows = lanes.toSorted((one, other) => other.scale.listed - one.scale.listed);
  return html`<${Table} label=${t("lane_devices.title")} columns=${columns} rows=${rows} pageSize=${12}
    rowTone=${({ scale }) => scale.listed && "warning"} />`;
}
