// The fields of a declaration besides its goods and totals: the parties, the terms, and whatever else its schema has.

import { useData } from "../../core/data.js";
import { countryOf, get } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { Button, Card, html, Loaded, Notice, Payload, plainLabel, TextField } from "../../ui/index.js";
import { useRef, useState } from "../../vendor/hooks.js";
import { SchemaField } from "../records/schema-fields.js";

const SCHEMA_PATH = "v1/schemas/declaration.lodge";
const INCOTERMS = ["EXW", "FCA", "CPT", "CIP", "DAP", "DPU", "DDP", "FAS", "FOB", "CFR", "CIF"];
// The lists of a content whose entries belong to the party that their role names.
const OF_A_PARTY = ["parties", "trusted_traders"];
// Fields that the form has elsewhere, or that sealing fills in.
const ELSEWHERE =
  `consignor consignee origin destination goods gross_mass_g net_mass_g packages value containers documents
  delivery_terms goods_list commitments envelope_sha256 attachments original`.split(/\s+/);

/** Says what a change has removed, and offers to keep it. */
export function ClearedNotice({ title, fields, parent, onKeep, onDrop }) {
  return html`
    <${Notice} tone="warning" role="status" title=${title}>
      <div class="cleared inline-facts">
        <${Payload} value=${fields} parent=${parent} />
        <div class="actions">
          <${Button} small data-keep onClick=${onKeep}>${t("cleared.keep")}<//>
          <${Button} small variant="quiet" onClick=${onDrop}>${t("close")}<//>
        </div>
      </div>
    <//>
  `;
}

/** Generated fields for what has no hand-made one, in the content or in one of its items. */
export function OtherFields({ form, path, except }) {
  const fields = (schema) => {
    const { content } = schema.properties;
    const { properties } = path === "content" ? content : content.properties.goods.items;
    return Object.entries(properties)
      .filter(([name]) => !except.includes(name))
      .map(
        ([name, each]) =>
          html`<${SchemaField} key=${name} form=${form} name="${path}.${name}" schema=${each} optional />`,
      );
  };
  return html`<${Loaded} result=${useData(SCHEMA_PATH, { load: () => get(SCHEMA_PATH, { anonymous: true }) })}>${fields}<//>`;
}

/** A form for one member of the entry of a list that has this role. The entry is made from `defaults` when needed. */
function entryForm(form, list, role, member, defaults = {}) {
  const entries = () => form.get(`content.${list}`) ?? [];
  const position = () => entries().findIndex((each) => each.role === role);
  const set = (_, value) => {
    const { [member]: _old, ...entry } = entries()[position()] ?? { role, ...defaults };
    const isBare = !value && Object.keys(entry).every((name) => name === "role" || name in defaults);
    const at = position() < 0 ? entries().length : position();
    form.set(
      `content.${list}`,
      entries().toSpliced(at, 1, ...(isBare ? [] : [{ ...entry, [member]: value || undefined }])),
    );
  };
  return form.intercepted({ get: () => entries()[position()]?.[member], set });
}

/** Return the values with another name for a party, and without the numbers and addresses of the one before. */
export function withPartyName(values, role, name) {
  const { content } = values;
  const renamed = { ...content, [role]: name || undefined };
  const isOther = content[role]?.trim() && content[role].trim() !== name.trim();
  const own = OF_A_PARTY.map((list) => [list, content[list]?.filter((each) => each.role === role) ?? []]);
  const found = own.filter(([, entries]) => entries.length);
  if (!isOther || !found.length) return { ...values, content: renamed };
  for (const [list] of found) renamed[list] = content[list].filter((each) => each.role !== role);
  const cleared = { ...values.cleared, [role]: { name: content[role], lists: Object.fromEntries(found) } };
  return { ...values, content: renamed, cleared };
}

/** The name and tax number of the consignor or the consignee. */
export function Party({ form, role, field }) {
  // Each keystroke changes the values as they were before the typing, so that the old name brings its details back.
  const typing = useRef(/** @type {{ from: any, last: any } | null} */ (null));
  const rename = (_, name) => {
    const from = typing.current?.last === form.values ? typing.current?.from : form.values;
    typing.current = { from, last: withPartyName(from, role, name) };
    form.replace(typing.current.last);
  };
  const leave = () => {
    typing.current = null;
  };
  const cleared = form.values.cleared?.[role];
  const drop = () => form.set(`cleared.${role}`, undefined);
  const keep = () => {
    for (const [list, entries] of Object.entries(cleared.lists)) {
      const present = form.get(`content.${list}`) ?? [];
      // What was entered since wins.
      const since = present.find((each) => each.role === role);
      const kept = entries.map((entry, at) => (at === 0 ? { ...entry, ...since } : entry));
      form.set(`content.${list}`, [...present.filter((each) => each !== since), ...kept]);
    }
    drop();
  };
  return html`
    <div class="form" onfocusout=${leave}>
      <${TextField} ...${field(`content.${role}`, `field.${role}`)} form=${form.intercepted({ set: rename })} maxLength=${300} />
      <${TextField} form=${entryForm(form, "parties", role, "business_number")} name="${role}_number" label=${t(`lodge.tax_number.${role}`)} optional maxLength=${64} />
      ${cleared && html`<${ClearedNotice} title=${t("cleared.party", { name: cleared.name })} fields=${cleared.lists} onKeep=${keep} onDrop=${drop} />`}
    </div>
  `;
}

export function Terms({ form, field }) {
  const country = countryOf(form.values.home);
  const [isExpanded, setExpanded] = useState(false);
  const setProcedure = (_, code) => {
    const { code: _old, ...rest } = form.get("content.procedure") ?? {};
    form.set(
      "content.procedure",
      code || rest.previous_code ? { kind: "export", country, ...rest, code: code || undefined } : undefined,
    );
  };
  const procedure = form.intercepted({ get: () => form.get("content.procedure.code"), set: setProcedure });
  const office = (role) =>
    html`<${TextField} form=${entryForm(form, "offices", role, "code", { country })} name="${role}_office" label=${t(`lodge.office.${role}`)} optional maxLength=${16} />`;
  return html`
    <${Card} title=${t("lodge.terms")}>
      <div class="stack">
        <div class="field-row">
          <${TextField} ...${field("content.delivery_terms.code", "field.delivery_terms")} optional=${!form.get("content.delivery_terms.place")} pattern="^[A-Z0-9]{1,8}$" suggestions=${INCOTERMS} />
          <${TextField} ...${field("content.delivery_terms.place", "lodge.delivery_place")} optional maxLength=${300} />
          <${TextField} form=${procedure} name="procedure_code" label=${plainLabel("procedure")} optional maxLength=${16} />
          ${office("declaration")}${office("exit")}
        </div>
        <details class="more" onToggle=${() => setExpanded(true)}>
          <summary>${t("form.more")}</summary>
          ${isExpanded && html`<div class="form"><${OtherFields} form=${form} path="content" except=${ELSEWHERE} /></div>`}
        </details>
      </div>
    <//>
  `;
}
