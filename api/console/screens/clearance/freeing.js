// The form in which the importing side frees trucks after an objection.

import { useData } from "../../core/data.js";
import { subjectPath } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { Facts, FormError, html, Notice, RadioField } from "../../ui/index.js";
import { objectionText } from "../../ui/lot-question.js";
import { useLayoutEffect } from "../../vendor/hooks.js";
import { truckLabel, useTrucks } from "./trucks.js";

// What the officer was shown, which is what gets signed.
const SEEN = "#objections";
const EXTENT = "#extent";
const [SO_FAR, FOR_GOOD] = ["so_far", "for_good"];
const UNFOLDED_TRUCKS = 10;

/** Keep the objections in the form. If they change while it is open, the officer must choose again. */
function useObjections(form, ucr) {
  useTrucks(ucr);
  const { data } = useData(`v1/declarations/${subjectPath(ucr)}/objections`);
  useLayoutEffect(() => {
    // This also runs on a return from the review, which must keep the choice and any error.
    const seen = form.get(SEEN);
    const isNew = data && (data.objections !== seen?.objections || data.handover !== seen?.handover);
    if (!isNew) return;
    form.fill(SEEN, data);
    form.fill(EXTENT, undefined);
  }, [data?.objections, data?.handover]);
  return form.get(SEEN);
}

function Waiting({ ucr, mrns }) {
  const list = mrns.map((mrn) => html`<div>${truckLabel(ucr, mrn)}</div>`);
  if (mrns.length <= UNFOLDED_TRUCKS) return list;
  return html`<details><summary>${t("table.rows", { n: mrns.length })}</summary><div class="long-choices">${list}</div></details>`;
}

function Objections({ ucr, seen: { open, waiting } }) {
  const items = open.map((each) => [
    t("freeing.objection"),
    objectionText(each, each.mrn && truckLabel(ucr, each.mrn)),
  ]);
  const trucks = waiting.length > 0 && [t("freeing.waiting"), html`<${Waiting} ucr=${ucr} mrns=${waiting} />`];
  return html`<${Facts} items=${[...items, trucks]} />`;
}

function extents(ucr, { handover }) {
  const forGood = { value: FOR_GOOD, label: t("freeing.for_good"), hint: t("freeing.for_good.hint") };
  if (!handover) return [forGood];
  const soFar = { value: SO_FAR, label: t("freeing.so_far"), hint: pair(t("freeing.last"), truckLabel(ucr, handover)) };
  return [soFar, forGood];
}

function Extent({ form, record: { ucr } }) {
  const seen = useObjections(form, ucr);
  if (!seen) return null;
  return html`
    <${Notice}>${t("freeing.about")}<//>
    <${Objections} ucr=${ucr} seen=${seen} />
    <${RadioField} form=${form} name=${EXTENT} label=${t("freeing.question")} options=${extents(ucr, seen)} />
  `;
}

function freeingStep(form, fields) {
  const { objections, handover } = form.get(SEEN);
  const extent = { ...(handover && { handover }), ...(form.get(EXTENT) === FOR_GOOD && { close: true }) };
  return {
    kind: "declaration.free_trucks",
    payload: { objections, ...extent, ...fields },
  };
}

/** @type {import("../records/profiles.js").FormDesign} */
export const FREEING = {
  fields: { close: Extent, note: {} },
  omit: ["objections", "handover"],
  statements: ({ note }, { form }) => {
    if (!form.get(EXTENT)) throw new FormError(t("freeing.question"));
    return [freeingStep(form, note ? { note } : {})];
  },
};
