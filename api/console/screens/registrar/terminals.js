// What a terminal needs: the fields of a new one, and the list of those that an earlier release left incomplete.

import { useData } from "../../core/data.js";
import { get } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { submit } from "../../core/outbox.js";
import { href } from "../../core/router.js";
import { actionName } from "../../core/terms.js";
import { Button, Card, CheckboxesField, html, Loaded, Notice, RadioField, RecordLink, Table } from "../../ui/index.js";
import { PLACE_PATTERN, PlaceField, PostField } from "../records/named-fields.js";

const TERMINAL_GAPS = "v1/terminal-gaps";
const STEPS_OF_KIND = {
  yard: ["weigh_in", "load", "seal", "arrive", "weigh_out"],
  lane: ["weigh_in", "load", "seal", "reach_border", "offer", "accept", "arrive", "weigh_out"],
};
const REMEDIES = { steps: "registry.assign_steps", place: "registry.assign_post", customs_id: "registry.assign_steps" };

/** Each kind has fields of its own, so that a step which was chosen for a lane never stays with a yard. */
export function TerminalFields({ form }) {
  const kind = form.get("terminal");
  const kinds = Object.keys(STEPS_OF_KIND).map((value) => ({
    value,
    label: t(`terminal.${value}`),
    hint: t(`terminal.${value}.hint`),
  }));
  const steps = STEPS_OF_KIND[kind]?.map((value) => ({ value, label: t(`value.steps.${value}`) }));
  return html`
    <${RadioField} form=${form} name="terminal" label=${t("terminal.kind")} options=${kinds} />
    ${kind && html`<${CheckboxesField} key=${kind} form=${form} name="${kind}_steps" label=${t("field.steps")} options=${steps} optional=${kind === "lane"} />`}
    ${kind === "yard" && html`<${PlaceField} form=${form} name="yard_place" label=${t("terminal.place")} />`}
    ${kind === "lane" && html`<${PostField} form=${form} name="lane_post" label=${t("field.post")} pattern=${PLACE_PATTERN} optional />`}
  `;
}

/** The payload's fields for the values of `TerminalFields`. The step `control` makes a terminal one of customs. */
export const terminalPayload = ({ terminal, yard_steps, yard_place, lane_steps = [], lane_post }) =>
  terminal === "yard"
    ? { steps: yard_steps, post: yard_place }
    : { steps: [...lane_steps, "control"], post: lane_post || undefined };

/** A new network requires steps before its first terminal. The review announces that with `StepsRequirement`. */
export async function requireStepsIfDue() {
  const { require_steps: subject } = await get(TERMINAL_GAPS);
  if (!subject) return;
  await submit({ kind: "registry.require_steps", subject, payload: { reason: "Every terminal has its steps." } });
}

export function StepsRequirement() {
  const { data } = useData(TERMINAL_GAPS);
  return data?.require_steps && html`<${Notice} tone="info">${t("terminal.require_steps.too")}<//>`;
}

export function IncompleteTerminals() {
  const { data, error } = useData(TERMINAL_GAPS, { every_ms: 15_000 });
  if (!data) return error && html`<${Loaded} result=${{ error }} />`;
  const rows = data.terminals.map(({ id, lacks }) => ({
    id,
    text: t(`terminal.lacks.${lacks}`),
    kind: REMEDIES[lacks],
  }));
  if (data.require_steps)
    rows.push({ id: data.require_steps, text: t("terminal.require_steps"), kind: "registry.require_steps" });
  const columns = [
    { title: t("keys.who"), cell: ({ id }) => html`<${RecordLink} contract="registry" subject=${id} />` },
    { title: t("terminal.remedy"), value: ({ text }) => text },
    {
      title: t("review.action"),
      type: "actions",
      cell: ({ id, kind }) => html`<${Button} small href=${href("sign", kind, id)}>${actionName(kind)}<//>`,
    },
  ];
  return (
    rows.length > 0 &&
    html`<${Card} id="incomplete-terminals" title=${t("terminal.incomplete")} count=${rows.length} flush><${Table} plain label=${t("terminal.incomplete")} columns=${columns} rows=${rows} rowKey=${({ id }) => id} rowTone=${() => "warning"} /><//>`
  );
}
