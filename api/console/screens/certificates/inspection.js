// The fields of an inspection result. It names the load that the form showed, and never follows a later one by itself.

import { useData } from "../../core/data.js";
import { t } from "../../core/i18n.js";
import { normaliseIdentifier } from "../../core/parse.js";
import { Button, Facts, html, Notice, useCheck } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useLayoutEffect } from "../../vendor/hooks.js";
import { SchemaField } from "../records/schema-fields.js";

// The key of a draft under which it keeps the load as its author saw it.
const INSPECTED = "#inspected";
const REFRESH_MS = 5_000;

const loadOf = ({ mrn, vehicle, trailer, containers, seals, declarations }) => ({
  mrn,
  vehicle,
  trailer,
  containers,
  seals: seals.filter(({ state }) => state === "intact").map(({ id }) => id),
  declarations: declarations.map(({ ucr }) => ucr),
});

function InspectedLoad({ form, pattern }) {
  const mrn = normaliseIdentifier(form.get("mrn") ?? "", pattern);
  const isComplete = new RegExp(pattern, "u").test(mrn);
  const { data, error } = useData(isComplete ? `v1/movements/${mrn}` : null, { every_ms: REFRESH_MS });
  const record = data?.record.mrn === mrn ? data.record : undefined;
  const shown = form.get(INSPECTED)?.mrn === mrn ? form.get(INSPECTED) : undefined;
  const takeOver = () => {
    form.fill(INSPECTED, record && loadOf(record));
    form.fill("inspection.load", record?.load_number);
  };
  useLayoutEffect(() => {
    if (!shown && (record || form.get(INSPECTED))) takeOver();
  });
  useCheck(form, INSPECTED, () => isComplete && !shown && !error && t("inspection.load.loading"));
  if (!shown) return error && html`<${Notice} tone="warning">${t("inspection.load.unknown")}<//>`;
  const facts = [
    [t("movement.vehicle"), vehicleName(shown.vehicle)],
    [t("field.trailer"), shown.trailer],
    [t("movement.containers"), shown.containers.join(", ")],
    [t("field.seals"), shown.seals.join(", ")],
    [t("field.declarations"), shown.declarations.join(", ")],
  ];
  const changed = html`
    <${Notice} tone="warning" role="alert" title=${t("inspection.load.changed")}>
      <${Button} small data-present onClick=${takeOver}>${t("inspection.load.present")}<//>
    <//>
  `;
  return html`
    <div id="inspected" class="stack">
      <${Notice} title=${t("inspection.load")}><${Facts} items=${facts} /><//>
      ${record && record.load_number !== form.get("inspection.load") && changed}
    </div>
  `;
}

/** `properties` are those of `document.issue`. */
export function Inspection({ form, properties: { mrn, inspection } }) {
  const { load: _load, ...typed } = inspection.properties;
  return html`
    <${SchemaField} form=${form} name="mrn" schema=${mrn} />
    <${InspectedLoad} form=${form} pattern=${mrn.pattern} />
    <${SchemaField} form=${form} name="inspection" schema=${{ ...inspection, properties: typed }} />
  `;
}
