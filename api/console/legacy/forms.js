// Builds a form from a payload's JSON Schema, and the payload from the form.
//
// Every schema field is editable, so a new contract version needs no new form. Required and
// prefilled fields come first; the rest are collapsed. The ledger validates the content, not this
// page.

import { make } from "./dom.js";
import { inFull, isMoment, momentField, readMoment, readNumber, shownNumber, unclear } from "./numbers.js";
import { authorityName } from "./parts.js";
import { asPhoto } from "./photos.js";
import { thumbprint } from "./signing.js";
import { isSaid, pair, spoken, t, word } from "./speech.js";

const FEW_CHOICES = 4;
const LONG_TEXT = 200;
const BASE16 = "base16";
const ALWAYS_SHOWN = ["photo_sha256", "note"];
const USUAL_WITHIN = { goods: ["mass_g"], documents: ["sha256"] };

// `schema.parent` is the name of the enclosing field: `code` is one thing in an incident and another in an office.
export const label = (name, schema = {}) => {
  const said = isSaid("field", `${schema.parent}.${name}`) ? t(`field.${schema.parent}.${name}`) : word("field", name);
  return said === name.replaceAll("_", " ") && schema.description && spoken() === "en" ? schema.description : said;
};

// Set `parent` on every nested field of a schema.
export function withParents(schema, parent) {
  for (const [name, each] of Object.entries(schema.properties ?? {})) {
    each.parent = parent;
    withParents(each.items ?? each, name);
  }
  return schema;
}

// Render a schema's fields. `values`: the displayed values, by name. `changed()` is called after
// each change, and `redraw()` after one that adds or removes fields. `needed`: optional fields that
// the ledger currently requires. `usual`: other fields to show first.
export function fields(schema, values, changed, redraw, needed = [], usual = []) {
  const required = new Set([...(schema.required ?? []), ...needed]);
  const either = new Set((schema.oneOf ?? []).flatMap((each) => each.required));
  const first = [];
  const further = [];
  for (const [name, each] of Object.entries(schema.properties ?? {})) {
    const shown = required.has(name) || values[name] !== undefined || [...ALWAYS_SHOWN, ...usual].includes(name) || either.has(name) || USUAL_WITHIN[each.parent]?.includes(name);
    (shown ? first : further).push(field(name, each, required.has(name), values, changed, redraw, either.has(name) ? "form.either" : "optional"));
  }
  return [first, further.length > 0 && make("details", {}, make("summary", {}, t("form.other")), further)];
}

function field(name, schema, required, values, changed, redraw, remark) {
  const title = [label(name, schema), !required && make("span", { class: "faint" }, ` (${t(remark)})`), schema.$comment && make("span", { class: "faint" }, ` ${t("form.lasting")}`)];
  const set = (value) => {
    if (value === "" || value === undefined) delete values[name];
    else values[name] = value;
    changed();
  };
  if (schema.type === "boolean") return choices(name, title, required, [[true, t("yes")], [false, t("no")]], values[name], set);
  // An optional choice must be clearable, so it uses a drop-down list with an empty entry.
  if (schema.enum && schema.enum.length <= FEW_CHOICES && required) return choices(name, title, required, schema.enum.map((each) => [each, schema.named?.[each] ? pair(choice(name, each), schema.named[each]) : choice(name, each)]), values[name], set);
  if (schema.enum) {
    const options = schema.enum.map((each) => make("option", { value: each, selected: each === values[name] }, choice(name, each)));
    return make("label", {}, title, make("select", { name, required, onchange: ({ target }) => set(target.value) }, make("option", { value: "" }), options));
  }
  if (schema.type === "array") return list(name, title, schema, values, changed, redraw);
  if (schema.type === "object") {
    values[name] ??= required ? {} : undefined;
    const inner = values[name] ?? {};
    const keep = () => {
      if (Object.keys(inner).length) values[name] = inner;
      else if (!required) delete values[name];
      changed();
    };
    return make("fieldset", {}, make("legend", {}, title), fields(schema, inner, keep, redraw));
  }
  if (name === "statement") return make("p", {}, title, ": ", make("a", { href: `#/entry/${values[name]}` }, t("entry.open")));
  if (name === "kid" && values[name]) {
    const digits = make("span", { class: "digits" });
    void thumbprint(values[name]).then((text) => { digits.textContent = text; });
    return make("p", {}, title, ": ", digits);
  }
  if (name.endsWith("sha256")) {
    const chosen = make("span", { class: "faint" }, values[name]?.name ?? "");
    const input = make("input", { type: "file", name, accept: schema.isPhoto ? "image/jpeg, image/png" : undefined });
    const take = () => {
      set(input.files[0] ?? undefined);
      chosen.textContent = input.files[0]?.name ?? "";
    };
    // Reset the input: browsers fire no change event when the same, possibly edited, file is chosen
    // again.
    input.addEventListener("click", () => { input.value = ""; });
    for (const event of ["change", "cancel"]) input.addEventListener(event, take);
    return make("label", { class: "file" }, make("span", {}, title), make("br"), input, make("span", { class: "button quiet" }, t("form.choose")), chosen);
  }
  const example = schema.examples?.[0];
  const hint = example && make("span", { class: "faint" }, t("form.example", { text: example }));
  const attributes = { name, required, value: values[name] ?? "", oninput: ({ target }) => set(target.value), autocomplete: "off", spellcheck: "false" };
  if (schema.type === "integer") return isMoment(name) ? moment(name, title, required, values, set) : number(name, title, attributes, values, set, hint);
  const long = (schema.maxLength ?? 0) > LONG_TEXT;
  if (!long) attributes.onchange = ({ target }) => { set(target.value = spelled(target.value, schema)); };
  return make("label", {}, title, long ? make("textarea", { ...attributes, rows: 2, spellcheck: "true", maxlength: schema.maxLength }) : make("input", { ...attributes, maxlength: schema.maxLength }), hint);
}

// A numeric field. Once parsed, the value is stored in payload form, so that a change of language
// cannot reinterpret it. If the input has a thousands or decimal separator, the parsed value is
// shown immediately.
function number(name, title, attributes, values, set, hint) {
  const taken = make("span", { class: "taken", "aria-live": "polite" });
  const oninput = ({ target: { value: text } }) => {
    const { value } = readNumber(name, text);
    set(value ?? text.trim());
    taken.textContent = value === undefined ? (/[.,]\d{3}/.test(text) ? unclear(label(name), name, text) : "") : /\D/.test(text) ? `= ${inFull(name, value)}` : "";
  };
  const value = typeof values[name] === "number" ? shownNumber(name, values[name]) : attributes.value;
  return make("label", {}, title, make("input", { ...attributes, value, inputmode: "decimal", oninput }), taken, hint);
}

// A time field, in this country's official time like all times on the page.
function moment(name, title, required, values, set) {
  const value = typeof values[name] === "number" ? momentField(values[name]) : "";
  return make("label", {}, title, make("input", { type: "datetime-local", name, required, value, oninput: ({ target }) => set(target.value && readMoment(target.value)) }));
}

export const choice = (name, value) => (name === "home" || name === "partner" ? authorityName(value) : name === "state" ? word("seal.state", value) : name === "code" ? word("incident", value) : name === "roles" ? word("role", value) : word("value", value));

function choices(name, title, required, options, chosen, set) {
  const group = `${name}-${crypto.randomUUID()}`;
  const radios = options.map(([value, text]) => make("label", { class: "choice" }, make("input", { type: "radio", name: group, "data-name": name, required, checked: value === chosen, onchange: () => set(value) }), ` ${text}`));
  return make("fieldset", {}, make("legend", {}, title), radios);
}

function list(name, title, schema, values, changed, redraw) {
  const items = (values[name] ??= Array.from({ length: 0 }));
  if (!items.length) delete values[name];
  const inner = schema.items;
  if (inner.enum) {
    const toggle = (each, on) => {
      const next = inner.enum.filter((one) => (one === each ? on : (values[name] ?? []).includes(one)));
      if (next.length) values[name] = next;
      else delete values[name];
      changed();
    };
    const boxes = inner.enum.map((each) => make("label", { class: "choice" }, make("input", { type: "checkbox", "data-name": `${name}:${each}`, checked: items.includes(each), onchange: ({ target }) => toggle(each, target.checked) }), ` ${choice(name, each)}`));
    return make("fieldset", {}, make("legend", {}, title), boxes);
  }
  const rows = items.map((item, at) => {
    const remove = make("button", { type: "button", class: "quiet", onclick: () => {
      items.splice(at, 1);
      if (!items.length) delete values[name];
      changed();
      redraw();
    } }, t("form.remove"));
    if (inner.type === "object") return make("div", { class: "item" }, fields(inner, item, changed, redraw), remove);
    const input = (event) => {
      items[at] = event.target.value;
      changed();
    };
    return make("div", { class: "item" }, make("input", { value: item, "aria-label": label(name, schema), oninput: input }), remove);
  });
  const add = make("button", { type: "button", class: "quiet", "data-add": name, onclick: () => {
    values[name] = [...items, inner.type === "object" ? {} : ""];
    changed();
    redraw();
  } }, t("form.add", { what: label(name, schema) }));
  return make("fieldset", {}, make("legend", {}, title), rows, add);
}

// --- converting form values to a payload

// Seal, plate and container numbers are dictated and typed on Russian and Chinese keyboards. If
// normalising spaces and lower-case, full-width or Cyrillic letters gives a valid number, the field
// shows that number. Other input is unchanged.
const CYRILLIC = Object.fromEntries([..."АВЕКМНОРСТУХ"].map((letter, at) => [letter, "ABEKMHOPCTYX"[at]]));

export function spelled(text, { pattern }) {
  const typed = text.trim();
  const is = (each) => new RegExp(pattern, "u").test(each);
  if (!pattern || is(typed)) return typed;
  const bare = typed.normalize("NFKC").replace(/\s/g, "");
  const latin = bare.toUpperCase().replace(/[А-Я]/g, (letter) => CYRILLIC[letter] ?? letter);
  return [bare, latin, latin.replace(/^FLEET/, "fleet"), latin.replace(/-/g, ""), bare.toLowerCase()].find(is) ?? typed;
}

// The form cannot be signed: a required field is empty or a number is invalid. The message is for
// the user.
export class Unfinished extends Error {}
export const missing = (what) => new Unfinished(t("sign.missing", { what }));

// Build the payload from the form's values. `files` is called once for each chosen file, with its
// hash. `within` names the list item that the values belong to.
export async function payloadOf(schema, values, files, within = "") {
  const payload = {};
  for (const [name, each] of Object.entries(schema.properties ?? {})) {
    const value = values[name];
    if (value === undefined || value === "") {
      if (!(schema.required ?? []).includes(name)) continue;
      if (each.type !== "array" || each.minItems > 0) throw missing(within ? `${label(name, each)} (${within})` : label(name, each));
      payload[name] = [];
    } else payload[name] = await one(name, each, value, files);
  }
  return payload;
}

// A chosen file may have been deleted since, or its memory card removed.
const readable = (reading, name, schema) => reading.catch(() => { throw new Unfinished(t("form.unreadable", { what: label(name, schema) })); });

async function one(name, schema, value, files) {
  if (schema.type === "object") return payloadOf(schema, value, files, value.id);
  if (schema.type === "array") return Promise.all(value.filter((each) => each !== "").map((each) => one(name, schema.items, each, files)));
  if (value instanceof Blob) {
    const { isPhoto = false } = schema;
    const file = isPhoto ? await readable(asPhoto(value), name, schema) : value;
    if (!file) throw new Unfinished(t("form.no_photo", { what: label(name, schema) }));
    const bytes = new Uint8Array(await readable(file.arrayBuffer(), name, schema));
    const hash = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
    files.push({ name, type: file.type, bytes, hash, isPhoto });
    return hash;
  }
  if (schema.contentEncoding === BASE16) return Uint8Array.from(value.match(/../g) ?? [], (each) => parseInt(each, 16));
  if (schema.type !== "integer") return typeof value === "string" ? spelled(value, schema) : value;
  if (typeof value === "number") return value;
  const { value: understood } = readNumber(name, value);
  if (understood === undefined) throw new Unfinished(value.trim() ? unclear(label(name, schema), name, value) : missing(label(name, schema)).message);
  return understood;
}
