// Generates form fields from a payload's JSON Schema, and the payload from their values. A new contract or version
// therefore needs no new form.

import { fromHex } from "../../core/bytes.js";
import { corridor } from "../../core/corridor.js";
import { countryOptions } from "../../core/countries.js";
import { asPhoto, asUpload } from "../../core/files.js";
import { authorities } from "../../core/gateway.js";
import { hasWord, language, t } from "../../core/i18n.js";
import { normaliseIdentifier } from "../../core/parse.js";
import { authorityName } from "../../core/terms.js";
import {
  CheckboxesField,
  CheckboxField,
  DecimalField,
  DegreesField,
  FileField,
  FormError,
  html,
  ListField,
  MassField,
  MinutesField,
  MomentField,
  MoneyField,
  NumberField,
  plainLabel,
  RadioField,
  SelectField,
  SpeedField,
  TextField,
  unitOptions,
  useCheck,
  VehicleField,
  valueName,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { FirmField, KindsField, PlaceField, PostField, ROLES_OF_FIELD } from "./named-fields.js";

/** A contract's schema states a default only in the description of the field. */
const hasDefault = ({ description }) => description?.includes("by default");

const MAX_RADIO_OPTIONS = 4;
const LONG_TEXT_CHARS = 200;
const SIGNED_BY_DEVICES = ["passage"];
const USUALLY_FILLED = ["photo_sha256", "note", "mass_g"];
const HEX_DIGEST = "^[0-9a-f]{64}$";

const isFile = (name, schema) => schema.contentEncoding === "base16" && /sha256$/.test(name);
const isPhoto = (name, schema) => name === "photo_sha256" || schema.isPhoto;
const isDate = (schema) => /^date\b/.test(schema.title ?? "");
const isEmpty = (value) =>
  value === undefined ||
  (typeof value === "string" && !value.trim()) ||
  (typeof value === "object" && !(value instanceof Blob) && Object.values(value).every(isEmpty));

/** The last two names of a path such as `seals.0.id`: the field's and its parent's. */
function namesIn(path) {
  const names = path.split(".").filter((step) => !/^\d+$/.test(step));
  return { name: names.at(-1) ?? "", parent: names.at(-2) ?? "" };
}

function hintOf(name, schema) {
  if (schema.examples && schema.title !== "participant id") return t("form.example", { text: schema.examples[0] });
  if (schema.$comment && schema.maxLength > LONG_TEXT_CHARS) return t("form.permanent");
  // A contract that is newer than this page has only its own English description.
  return !hasWord(`field.${name}`) && language.value === "en" ? schema.description : undefined;
}

function IntegerField({ schema, field, ...props }) {
  const limits = { min: schema.minimum, max: Math.min(schema.maximum ?? Infinity, Number.MAX_SAFE_INTEGER) };
  if (field.endsWith("_g")) return html`<${MassField} ...${limits} ...${props} />`;
  if (field.endsWith("_udeg")) return html`<${DegreesField} ...${limits} ...${props} />`;
  if (field.endsWith("_mm_s")) return html`<${SpeedField} ...${limits} ...${props} />`;
  if (/^(limit|overlap)\w*_s$/.test(field)) return html`<${MinutesField} ...${limits} ...${props} />`;
  if (field.endsWith("_ms")) return html`<${MomentField} ...${props} />`;
  if (field !== "amount") return html`<${NumberField} ...${limits} ...${props} />`;
  const currency = props.form.get(props.name.replace(/amount$/, "currency"))?.toUpperCase();
  // The typed amount is scaled by the currency's minor unit, so the currency comes first.
  return (
    currency?.length === 3 &&
    html`<${MoneyField} key=${currency} ...${limits} ...${props} label=${t("form.amount")} currency=${currency} />`
  );
}

function CurrencyField(props) {
  const amount = props.name.replace(/currency$/, "amount");
  const set = (name, value) => {
    props.form.set(name, value);
    // An amount is held in minor units, which differ between currencies.
    if (value?.toUpperCase() !== props.current?.toUpperCase()) props.form.set(amount, undefined);
  };
  const form = Object.assign(Object.create(props.form), { set });
  return html`<${TextField} ...${props} form=${form} pattern="^[A-Z]{3}$" suggestions=${Intl.supportedValuesOf("currency")} />`;
}

function ObjectField({ form, name, schema, label, optional }) {
  const isSkipped = optional && isEmpty(form.get(name));
  return html`
    <fieldset class="field group">
      <legend class="label">${label}${optional && html` <span class="optional">(${t("optional")})</span>`}</legend>
      <div class="list-fields"><${SchemaFields} form=${form} schema=${schema} path=${name} allOptional=${isSkipped} /></div>
    </fieldset>
  `;
}

function ArrayField({ schema, field, parent, ...props }) {
  const { items } = schema;
  const optional = props.optional || !schema.minItems;
  if (items.title === "kind of document") return html`<${KindsField} ...${props} hint=${undefined} />`;
  if (items.enum) {
    const options = items.enum.map((value) => ({ value, label: valueName(field, value, parent) }));
    return html`<${CheckboxesField} inline ...${props} optional=${optional} options=${options} />`;
  }
  const row = (name, at) =>
    items.properties
      ? html`<${SchemaFields} form=${props.form} schema=${items} path=${name} where="${props.label} ${at + 1}" />`
      : html`<${SchemaField} form=${props.form} name=${name} schema=${items} label="${props.label} ${at + 1}" hideLabel />`;
  return html`<${ListField} ...${props} optional=${optional} addLabel=${t("form.add_row")} newItem=${() => (items.properties ? {} : undefined)}>${row}<//>`;
}

/** The control for a text that names something on the ledger, or nothing for any other text. */
function namedControl(field, schema, props) {
  const plain = { ...props, hint: undefined };
  if (schema.title === "vehicle") return html`<${VehicleField} ...${plain} />`;
  if (schema.title === "unit code")
    return html`<${SelectField} ...${plain} options=${unitOptions(props.form.get(props.name))} />`;
  if (field === "post") {
    const suggestions = corridor.value.posts.map(({ place }) => place);
    return html`<${PlaceField} ...${props} suggestions=${suggestions} />`;
  }
  if (/^(exit|entry)_post$/.test(field)) return html`<${PostField} ...${props} pattern=${schema.pattern ?? "^"} />`;
  if (Object.hasOwn(ROLES_OF_FIELD, field) && schema.title === "participant id")
    return html`<${FirmField} ...${plain} roles=${ROLES_OF_FIELD[field]} />`;
  return schema.pattern === "^[A-Z]{2}$" && html`<${SelectField} ...${plain} options=${countryOptions()} />`;
}

/** The control for one schema. `name` is its path in the form; other props go to the control. */
export function SchemaField({ schema, where, ...given }) {
  const { name: field, parent } = namesIn(given.name);
  const label = given.label ?? plainLabel(field, parent);
  /** @type {Record<string, any>} */
  const props = { hint: hintOf(field, schema), what: where ? `${label} (${where})` : label, ...given, label };
  const choose = (options) => {
    const Control = options.length <= MAX_RADIO_OPTIONS && !props.optional ? RadioField : SelectField;
    return html`<${Control} options=${options} ...${props} />`;
  };
  if (schema.type === "object") return html`<${ObjectField} schema=${schema} ...${props} />`;
  if (schema.type === "array")
    return html`<${ArrayField} schema=${schema} field=${field} parent=${parent} ...${props} />`;
  if (schema.type === "integer") return html`<${IntegerField} schema=${schema} field=${field} ...${props} />`;
  if (schema.type === "boolean") {
    // An empty box leaves the field out, so it cannot say no where the ledger's default may be yes.
    if (props.optional && !hasDefault(schema)) return html`<${CheckboxField} ...${props} />`;
    const options = [true, false].map((value) => ({ value, label: t(value ? "yes" : "no") }));
    return html`<${RadioField} options=${options} ...${props} />`;
  }
  if (schema.enum) return choose(schema.enum.map((value) => ({ value, label: valueName(field, value, parent) })));
  if (field === "home" || field === "partner") {
    return choose(authorities().map(({ name }) => ({ value: name, label: authorityName(name) })));
  }
  if (isFile(field, schema)) {
    const photo = isPhoto(field, schema);
    return html`<${FileField} ...${props} accept=${photo ? "image/*" : undefined} hint=${!photo && t("form.hash_only")} />`;
  }
  const named = namedControl(field, schema, props);
  if (named) return named;
  if (schema.title === "decimal number") return html`<${DecimalField} ...${props} hint=${given.hint} />`;
  if (isDate(schema)) return html`<${TextField} type="date" ...${props} hint=${given.hint} />`;
  if (field === "currency") return html`<${CurrencyField} ...${props} current=${props.form.get(props.name)} />`;
  const pattern = schema.contentEncoding && schema.maxLength === 64 ? HEX_DIGEST : schema.pattern;
  const multiline = schema.maxLength > LONG_TEXT_CHARS;
  return html`<${TextField} pattern=${multiline ? undefined : pattern} multiline=${multiline} maxLength=${schema.maxLength} ...${props} />`;
}

/** Requires exactly one of several fields, as a schema's `oneOf` does. */
function ExactlyOne({ form, paths }) {
  const labels = paths.map((path) => plainLabel(namesIn(path).name)).join(" / ");
  const filled = () => paths.filter((path) => !isEmpty(form.get(path))).length;
  const error = useCheck(form, `${paths[0]}#one`, () => filled() !== 1 && t("form.exactly_one", { what: labels }));
  return error && html`<p class="field-error" id=${form.idOf(`${paths[0]}#one`)} tabindex="-1">${error}</p>`;
}

/**
 * The fields of an object's schema, except those in `except`. Required and filled-in fields come first, and the rest
 * are folded away. With `allOptional`, the object is one that may be left out as a whole.
 */
export function SchemaFields({
  form,
  schema,
  path = "",
  except = /** @type {string[]} */ ([]),
  allOptional,
  where,
  fold,
}) {
  const pathOf = (name) => (path ? `${path}.${name}` : name);
  const required = schema.required ?? [];
  const alternatives = (schema.oneOf ?? []).flatMap((each) => each.required ?? []);
  const names = Object.keys(schema.properties).filter(
    (name) => ![...except, ...SIGNED_BY_DEVICES].includes(name) && !schema.properties[name].deprecated,
  );
  names.sort((one, other) => Number(other === "currency") - Number(one === "currency"));
  const isUsual = (name) => required.includes(name) || (!fold && [...alternatives, ...USUALLY_FILLED].includes(name));
  const field = (name) =>
    html`<${SchemaField} key=${name} form=${form} name=${pathOf(name)} schema=${schema.properties[name]} where=${where}
      optional=${allOptional || !required.includes(name)} />`;
  const folded = names.length > 3 || fold ? names.filter((name) => !isUsual(name)) : [];
  // What the user entered earlier is unfolded. What came with the record is not: a declaration has dozens of fields.
  const [isFilled] = useState(!form.isUntouched && folded.some((name) => !isEmpty(form.get(pathOf(name)))));
  const isChoice = alternatives.length > 0 && !allOptional && alternatives.every((name) => names.includes(name));
  return html`
    ${isChoice && html`<${ExactlyOne} form=${form} paths=${alternatives.map(pathOf)} />`}
    ${names.filter((name) => !folded.includes(name)).map(field)}
    ${
      folded.length > 0 &&
      html`<details class="more" open=${isFilled || undefined}>
        <summary>${t("form.more")}</summary><div class="form">${folded.map(field)}</div>
      </details>`
    }
  `;
}

async function fileValue(path, schema, chosen, files) {
  const { name, parent } = namesIn(path);
  const what = plainLabel(name, parent);
  // A chosen file may have been deleted since, or its memory card removed.
  const unreadable = () => {
    throw new FormError(t("form.unreadable", { what }), path);
  };
  const file = isPhoto(name, schema) ? await asPhoto(chosen).catch(unreadable) : chosen;
  if (!file) throw new FormError(t("form.no_photo", { what }), path);
  const upload = await asUpload(file).catch(unreadable);
  if (isPhoto(name, schema)) files.push(upload);
  return upload.hash;
}

/**
 * Convert a form's values to a payload. Empty optional fields are left out.
 * @param {import("../../core/outbox.js").Upload[]} files receives the photos to upload
 */
export async function buildPayload(schema, value, files, path = "") {
  const within = (step) => (path ? `${path}.${step}` : String(step));
  if (schema.type === "object") {
    const payload = {};
    for (const [name, inner] of Object.entries(schema.properties)) {
      const isRequiredList = inner.type === "array" && schema.required?.includes(name);
      if (isEmpty(value[name]) && !isRequiredList) continue;
      payload[name] = await buildPayload(inner, value[name] ?? [], files, within(name));
    }
    return payload;
  }
  if (schema.type === "array") {
    const items = [...value.entries()].filter(([, each]) => !isEmpty(each));
    return Promise.all(items.map(([at, each]) => buildPayload(schema.items, each, files, within(at))));
  }
  if (value instanceof Blob) return fileValue(path, schema, value, files);
  if (schema.contentEncoding === "base16") return fromHex(normaliseIdentifier(value, schema.pattern));
  return typeof value === "string" ? normaliseIdentifier(value, schema.pattern) : value;
}
