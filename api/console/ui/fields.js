// Form fields. Each takes `form`, `name` and `label`, and optionally `hint`, `optional`, and `check(value)`, which
// returns an error message. A field is required unless it is `optional`.

import { countryOptions } from "../core/countries.js";
import {
  currencyDigits,
  decimal,
  fileSize,
  fromLocalIso,
  localIso,
  money,
  number,
  ownCountry,
  zoneName,
} from "../core/format.js";
import { authorities } from "../core/gateway.js";
import { classes, html } from "../core/html.js";
import { language, t } from "../core/i18n.js";
import {
  FLEET,
  normaliseIdentifier,
  parseDecimal,
  parseDegrees,
  parseMass,
  parseNumber,
  plateDoubt,
  VEHICLE_ID,
  vehicleId,
} from "../core/parse.js";
import { useState } from "../vendor/hooks.js";
import { Button, Icon } from "./basics.js";
import { useCheck } from "./form.js";

/**
 * @import { Attributes, Content, ControlEvent } from "../core/html.js"
 * @import { CheckResult, FormState } from "./form.js"
 */

/**
 * @template V the field's value
 * @typedef {object} FieldProps
 * @property {FormState} form
 * @property {string} name
 * @property {string} label
 * @property {string} [what] names the field in an error message, if the label does not
 * @property {Content} [hint]
 * @property {boolean} [optional]
 * @property {boolean} [hideLabel]
 * @property {(value: V) => CheckResult} [check]
 */

/**
 * @typedef {object} TextOptions
 * @property {string} [pattern]
 * @property {boolean} [multiline]
 * @property {number} [maxLength]
 * @property {string[]} [suggestions]
 * @property {"text" | "password" | "date"} [type]
 * @property {string} [placeholder]
 * @property {boolean} [autofocus]
 *
 * @typedef {object} NumberOptions
 * @property {number} [scale]
 * @property {string} [unit]
 * @property {boolean} [round]
 * @property {(value: number) => string} [echo]
 * @property {(text: string) => { value?: number, either?: number[] }} [parse] instead of `parseNumber`
 * @property {number} [digits] how many decimals are shown
 * @property {number} [min]
 * @property {number} [max]
 *
 * @typedef {object} ListOptions
 * @property {() => unknown} [newItem]
 * @property {string} [addLabel]
 * @property {(name: string, index: number) => Content} children
 *
 * @typedef {FieldProps<number | string> & NumberOptions} NumberProps
 * @typedef {{ value: unknown, label: Content, hint?: Content }} Choice
 * @typedef {FieldProps<unknown> & { options: Choice[], inline?: boolean }} ChoiceProps
 */

/** @param {unknown} value */
const isBlank = (value) =>
  value === undefined || (Array.isArray(value) && !value.length) || (typeof value === "string" && !value.trim());

/**
 * Register a field's checks, and return its value, its error and the attributes of its control.
 * @template V
 * @param {FieldProps<V>} props
 * @param {(value: V) => CheckResult} [checkFormat]
 */
function useField({ form, name, label, what = label, hint, optional, check }, checkFormat) {
  const error = useCheck(form, name, () => {
    const value = form.get(name);
    // A browser reports a half-typed date as an empty one, which would be left out of the statement.
    const control = /** @type {HTMLInputElement | null} */ (document.getElementById(form.idOf(name)));
    if (control?.validity?.badInput) return t("form.unfinished_date", { what });
    if (isBlank(value)) return !optional && t("sign.missing", { what });
    return checkFormat?.(value) || check?.(value);
  });
  const id = form.idOf(name);
  const described = classes(hint && `${id}-hint`, error && `${id}-error`);
  const control = { id, name, "aria-describedby": described, "aria-invalid": error ? "true" : undefined };
  return { value: /** @type {V | undefined} */ (form.get(name)), error, control };
}

/** @param {{ props: FieldProps<never>, field: ReturnType<typeof useField>, isGroup?: boolean, children: Content }} props */
function Frame({ props: { label, hint, optional, hideLabel }, field: { error, control }, isGroup, children }) {
  const title = [label, optional && html` <span class="optional">(${t("optional")})</span>`];
  const titleClass = classes("label", hideLabel && "sr-only");
  const body = html`
    ${hint && html`<span class="hint" id="${control.id}-hint">${hint}</span>`}
    ${error && html`<span class="field-error" id="${control.id}-error">${error}</span>`}
    ${children}
  `;
  const style = classes("field", error && "invalid");
  if (!isGroup)
    return html`<div class=${style}><label class=${titleClass} for=${control.id}>${title}</label>${body}</div>`;
  return html`
    <fieldset class=${style} id=${control.id} aria-describedby=${control["aria-describedby"]}>
      <legend class=${titleClass}>${title}</legend>${body}
    </fieldset>
  `;
}

/**
 * With a `pattern`, the text is an identifier, and is respelled to match (`normaliseIdentifier`). `suggestions` are
 * offered while typing. `type` may also be `password` or `date`.
 * @param {FieldProps<string> & TextOptions} props
 */
export function TextField(props) {
  const { form, name, label, what = label, pattern, multiline, maxLength, suggestions, type = "text" } = props;
  /** @param {string} text */
  const matches = (text) => !pattern || new RegExp(pattern, "u").test(normaliseIdentifier(text, pattern));
  const field = useField(props, (text) => !matches(text) && t("form.wrong_format", { what }));
  /** @param {ControlEvent} event */
  const respell = ({ target }) => form.set(name, normaliseIdentifier(target.value, pattern));
  const attributes = {
    ...field.control,
    value: field.value ?? "",
    maxlength: pattern ? undefined : maxLength,
    placeholder: props.placeholder,
    autocomplete: "off",
    /** @param {ControlEvent} event */
    onInput: ({ target }) => form.set(name, target.value),
    onChange: type === "text" ? respell : undefined,
  };
  const listId = suggestions && `${field.control.id}-list`;
  const control = multiline
    ? html`<textarea rows="2" ...${attributes} />`
    : html`<input type=${type} spellcheck=${false} list=${listId} autofocus=${props.autofocus} ...${attributes} />`;
  return html`
    <${Frame} props=${props} field=${field}>
      ${control}
      ${suggestions && html`<datalist id=${listId}>${suggestions.map((each) => html`<option value=${each} />`)}</datalist>`}
    <//>
  `;
}

/**
 * The value is a whole number: what was typed, times `scale`. It is stored once it is understood, so that a change of
 * language cannot reinterpret it; until then the value is the text. `echo(value)` confirms how it was understood.
 * @param {NumberProps} props
 */
export function NumberField(props) {
  const {
    form,
    name,
    label,
    what = label,
    scale = 1,
    unit,
    round,
    echo,
    min = 0,
    max = Number.MAX_SAFE_INTEGER,
  } = props;
  const [typed, setTyped] = useState({ text: "", value: /** @type {unknown} */ (undefined), language: "" });
  const parse = props.parse ?? ((text) => parseNumber(text, { scale, unit, round }));
  const field = useField(props, (value) => {
    if (typeof value === "number") {
      if (value < min) return t("form.too_small", { what, n: number(min / scale) });
      return value > max && t("form.too_large", { what, n: number(max / scale) });
    }
    if (parseNumber(value, { scale, unit, round: true }).value !== undefined)
      return t("form.too_precise", { what, text: value, step: number(1 / scale, 6) });
    const [one, other] = (parse(value).either ?? []).map((each) => number(each));
    return t(one ? "form.two_numbers" : "form.no_number", { what, text: value, one, other });
  });
  const { value } = field;
  const formatted = typeof value === "number" ? number(value / scale, props.digits) : (value ?? "");
  const isTyped = typed.value === value && typed.language === language.value;
  const text = isTyped ? typed.text : formatted;
  /** @param {ControlEvent} event */
  const onInput = ({ target }) => {
    const parsed = parse(target.value).value ?? (target.value.trim() || undefined);
    setTyped({ text: target.value, value: parsed, language: language.value });
    form.set(name, parsed);
  };
  return html`
    <${Frame} props=${props} field=${field}>
      <span class="number-input">
        <input inputmode="decimal" autocomplete="off" ...${field.control} value=${text} onInput=${onInput} />
        ${unit && html`<span class="unit">${unit}</span>`}
        <span class="echo" aria-live="polite">${echo && isTyped && typeof value === "number" && /\D/.test(text) && `= ${echo(value)}`}</span>
      </span>
    <//>
  `;
}

/**
 * The value is exact decimal text, such as `24.5`. Until what was typed is understood, it is `{ typed }`.
 * @param {FieldProps<string | { typed: string }>} props
 */
export function DecimalField(props) {
  const { form, name, label, what = label } = props;
  const [last, setLast] = useState({ text: "", value: /** @type {unknown} */ (undefined), language: "" });
  const field = useField(props, (value) => {
    if (typeof value === "string") return false;
    const { typed } = value;
    const [one, other] = (parseDecimal(typed).either ?? []).map(decimal);
    return t(one ? "form.two_numbers" : "form.no_number", { what, text: typed, one, other });
  });
  const { value } = field;
  const formatted = typeof value === "string" ? decimal(value) : (value?.typed ?? "");
  const text = last.value === value && last.language === language.value ? last.text : formatted;
  /** @param {ControlEvent} event */
  const onInput = ({ target }) => {
    const typed = target.value.trim();
    const parsed = typed ? (parseDecimal(typed).value ?? { typed }) : undefined;
    setLast({ text: target.value, value: parsed, language: language.value });
    form.set(name, parsed);
  };
  return html`
    <${Frame} props=${props} field=${field}>
      <span class="number-input"><input inputmode="decimal" autocomplete="off" ...${field.control} value=${text} onInput=${onInput} /></span>
    <//>
  `;
}

/** @param {string} key */
const unitName = (key) => t(key, { n: "" }).trim();

/**
 * Spell a quantity out without separators, such as "33400 kg 500 g".
 * @param {number} value
 * @param {number} scale
 * @param {string} large
 * @param {string} small
 */
function inWholeUnits(value, scale, large, small) {
  const [whole, rest] = [Math.trunc(value / scale), value % scale];
  return [(whole || !rest) && t(large, { n: whole }), rest && t(small, { n: rest })].filter(Boolean).join(" ");
}

/**
 * Typed in kilograms, or with another unit of mass; the value is in grams.
 * @param {NumberProps} props
 */
export const MassField = (props) =>
  html`<${NumberField} scale=${1000} unit=${unitName("unit.kg")} parse=${parseMass}
    echo=${(/** @type {number} */ grams) => inWholeUnits(grams, 1000, "unit.kg", "unit.g")} ...${props} />`;

/**
 * Typed in decimal degrees; the value is in millionths.
 * @param {NumberProps} props
 */
export const DegreesField = (props) =>
  html`<${NumberField} scale=${1_000_000} digits=${6} unit="°" parse=${parseDegrees} ...${props} />`;

/**
 * Typed in kilometres an hour; the value is in millimetres a second.
 * @param {NumberProps} props
 */
export const SpeedField = (props) =>
  html`<${NumberField} scale=${1_000_000 / 3_600} digits=${1} round unit=${unitName("unit.km_h")} ...${props} />`;

/**
 * Typed in minutes; the value is in seconds.
 * @param {NumberProps} props
 */
export const MinutesField = (props) =>
  html`<${NumberField} scale=${60} round unit=${unitName("unit.min")}
    echo=${(/** @type {number} */ seconds) => inWholeUnits(seconds, 60, "unit.min", "unit.s")} ...${props} />`;

/**
 * Typed as an ordinary amount of `currency`; the value is in its minor units.
 * @param {NumberProps & { currency?: string }} props
 */
export const MoneyField = ({ currency = "", ...props }) =>
  html`<${NumberField} scale=${10 ** currencyDigits(currency)} unit=${currency}
    echo=${(/** @type {number} */ amount) => money({ amount, currency })} ...${props} />`;

/**
 * Typed in the authority's official time; the value is in milliseconds since 1970.
 * @param {FieldProps<number>} props
 */
export function MomentField(props) {
  const field = useField(props);
  /** @param {ControlEvent} event */
  const onInput = ({ target }) => props.form.set(props.name, target.value && fromLocalIso(target.value));
  return html`
    <${Frame} props=${props} field=${field}>
      <span class="with-unit">
        <input type="datetime-local" ...${field.control} value=${field.value ? localIso(field.value) : ""} onInput=${onInput} />
        <span class="unit">${zoneName()}</span>
      </span>
    <//>
  `;
}

/**
 * A plate or fleet number in any spelling, beside its country. The value is the ledger's id, such as `KZ/777ABC18`.
 * `known` are ids to suggest, and `usual` is the one whose country is chosen at first.
 * @param {FieldProps<string> & { known?: string[], usual?: string }} props
 */
export function VehicleField(props) {
  const { form, name, label, what = label, known = [], usual } = props;
  // A confirmation is of one plate, so another one is queried again.
  const confirmation = () => `${name}#unusual ${form.get(name)}`;
  const field = useField(props, (id) => {
    if (!VEHICLE_ID.test(id)) return t("form.wrong_format", { what });
    const doubt = !form.get(confirmation()) && plateDoubt(id, name);
    return doubt ? t(doubt, { plate: id }) : false;
  });
  const isQueried = (field.error || form.get(confirmation())) && plateDoubt(field.value ?? "", name);
  const [typed, setTyped] = useState({ text: "", id: /** @type {string | undefined} */ (undefined) });
  const [first] = useState((field.value ?? usual ?? ownCountry()).split("/")[0]);
  const [chosen, setChosen] = useState("");
  /** @param {string} id */
  const plateOf = (id) => id.slice(id.indexOf("/") + 1);
  const text = typed.id === field.value ? typed.text : plateOf(field.value ?? "");
  const near = authorities().map(({ country }) => country);
  /** @type {(plate: string, register: string) => void} */
  const enter = (plate, register) => {
    // Unless a country was chosen, a vehicle that has travelled before is meant.
    const same = register ? [] : known.filter((each) => vehicleId(plate, each.split("/")[0], near) === each);
    const meant = same.length === 1 ? same[0] : vehicleId(plate, register, near, first);
    const id = plate.trim() ? meant : undefined;
    setTyped({ text: plate, id });
    form.set(name, id);
  };
  /** @param {ControlEvent} event */
  const choose = ({ target }) => {
    setChosen(target.value);
    enter(plateOf(field.value ?? ""), target.value);
  };
  const registers = countryOptions().toSpliced(near.length, 0, { value: FLEET, label: t("form.fleet_number") });
  const listId = `${field.control.id}-list`;
  return html`
    <${Frame} props=${props} field=${field}>
      <span class="plate-input">
        <input autocomplete="off" spellcheck=${false} list=${listId} ...${field.control} value=${text}
          onInput=${(/** @type {ControlEvent} */ { target }) => enter(target.value, chosen)} />
        <select name="${name}#country" aria-label=${t("form.registered_in")} value=${field.value?.split("/")[0] ?? (chosen || first)} onChange=${choose}>
          ${registers.map(({ value, label: country }) => html`<option value=${value}>${country}</option>`)}
        </select>
      </span>
      <datalist id=${listId}>${known.map((each) => html`<option value=${plateOf(each)} />`)}</datalist>
      ${isQueried && html`<${CheckboxField} form=${form} name=${confirmation()} label=${t("form.unusual_plate")} />`}
    <//>
  `;
}

/**
 * `options` are `{ value, label }`, with text as values.
 * @param {FieldProps<string> & { options: { value: string, label: string }[] }} props
 */
export function SelectField(props) {
  const field = useField(props);
  return html`
    <${Frame} props=${props} field=${field}>
      <select ...${field.control} value=${field.value ?? ""} onChange=${(/** @type {ControlEvent} */ { target }) => props.form.set(props.name, target.value)}>
        <option value="">${t("form.select")}</option>
        ${props.options.map(({ value, label }) => html`<option value=${value}>${label}</option>`)}
      </select>
    <//>
  `;
}

/**
 * @param {object} props
 * @param {ChoiceProps} props.props
 * @param {"radio" | "checkbox"} props.type
 * @param {(value: unknown) => boolean} props.isChosen
 * @param {(value: unknown, isOn: boolean) => unknown} props.choose returns the field's new value
 */
function Choices({ props, type, isChosen, choose }) {
  const field = useField(props);
  /** @param {Choice} choice */
  const option = ({ value, label, hint }) => html`
    <label class="choice">
      <input type=${type} name=${field.control.id} data-name=${props.name} value=${String(value)} checked=${isChosen(value)}
        onChange=${(/** @type {ControlEvent} */ { target }) => props.form.set(props.name, choose(value, target.checked))} />
      <span>${label}${hint && html`<span class="hint">${hint}</span>`}</span>
    </label>
  `;
  return html`
    <${Frame} props=${props} field=${field} isGroup>
      <div class=${classes("choices", props.inline && "inline")}>${props.options.map(option)}</div>
    <//>
  `;
}

/**
 * `options` are `{ value, label, hint }`. `inline` puts short ones in a row.
 * @param {ChoiceProps} props
 */
export function RadioField(props) {
  /** @param {unknown} value */
  const isChosen = (value) => value === props.form.get(props.name);
  return html`<${Choices} props=${props} type="radio" isChosen=${isChosen} choose=${(/** @type {unknown} */ value) => value} />`;
}

/**
 * Like `RadioField`, but the value is the list of all chosen values.
 * @param {ChoiceProps} props
 */
export function CheckboxesField(props) {
  const chosen = props.form.get(props.name) ?? [];
  /** @type {(changed: unknown, isOn: boolean) => unknown[] | undefined} */
  const choose = (changed, isOn) => {
    const values = props.options
      .map(({ value }) => value)
      .filter((each) => (each === changed ? isOn : chosen.includes(each)));
    return values.length ? values : undefined;
  };
  return html`<${Choices} props=${props} type="checkbox" isChosen=${(/** @type {unknown} */ value) => chosen.includes(value)} choose=${choose} />`;
}

/**
 * One box. The value is true or absent.
 * @param {FieldProps<true>} props
 */
export function CheckboxField({ form, name, label, hint }) {
  useCheck(form, name, () => false);
  return html`
    <label class="choice alone">
      <input type="checkbox" name=${name} checked=${Boolean(form.get(name))}
        onChange=${(/** @type {ControlEvent} */ { target }) => form.set(name, target.checked || undefined)} />
      <span>${label}${hint && html`<span class="hint">${hint}</span>`}</span>
    </label>
  `;
}

/**
 * An area that takes files by drop or by click, and calls `onFiles` with a list of them.
 * @param {{ onFiles: (files: File[]) => void, compact?: boolean, children?: Content } & Attributes} props
 */
export function DropZone({ onFiles, compact, children, ...attributes }) {
  const [isOver, setOver] = useState(false);
  /** @type {(isInside: boolean) => (event: DragEvent) => void} */
  const hover = (isInside) => (event) => {
    event.preventDefault();
    setOver(isInside);
    if (event.type === "drop") onFiles([...(event.dataTransfer?.files ?? [])]);
  };
  /** @param {ControlEvent} event */
  const choose = ({ target }) => {
    onFiles([...(target.files ?? [])]);
    // Otherwise, choosing the same file again after editing it would fire no event.
    target.value = "";
  };
  return html`
    <label class=${classes("drop-zone", compact && "compact", isOver && "over")}
      onDragOver=${hover(true)} onDragLeave=${hover(false)} onDrop=${hover(false)}>
      <input type="file" class="sr-only" ...${attributes} onChange=${choose} />
      <${Icon} name="upload" /><span>${children ?? t("form.drop")}</span>
    </label>
  `;
}

/**
 * The value is a `File`.
 * @param {FieldProps<File> & { accept?: string }} props
 */
export function FileField(props) {
  const { form, name, accept } = props;
  const field = useField(props);
  const chosen = field.value instanceof Blob && field.value;
  return html`
    <${Frame} props=${props} field=${field}>
      ${
        chosen &&
        html`<span class="chosen-file">
          <${Icon} name="paperclip" /><span>${chosen.name}</span><span class="muted">${fileSize(chosen.size)}</span>
          <${Button} small variant="quiet" onClick=${() => form.set(name, undefined)}>${t("form.remove")}<//>
        </span>`
      }
      <${DropZone} compact accept=${accept} ...${field.control} onFiles=${(/** @type {File[]} */ [file]) => file && form.set(name, file)} />
    <//>
  `;
}

/**
 * A list of rows that can be added and removed. `children(name, index)` renders the fields of one row.
 * @param {FieldProps<unknown[]> & ListOptions} props
 */
export function ListField(props) {
  const { form, name, label, newItem = () => ({}), addLabel = t("form.add", { what: label }), children } = props;
  const field = useField(props);
  const items = field.value ?? [];
  /** @param {number} at */
  const remove = (at) => form.set(name, items.length > 1 ? items.toSpliced(at, 1) : undefined);
  /** @type {(item: unknown, at: number) => Content} */
  const row = (_, at) => html`
    <div class="list-row">
      <div class="list-fields">${children(`${name}.${at}`, at)}</div>
      <${Button} variant="quiet" icon="x" aria-label="${t("form.remove")} ${at + 1}" onClick=${() => remove(at)} />
    </div>
  `;
  return html`
    <${Frame} props=${props} field=${field} isGroup>
      ${items.map(row)}
      <div><${Button} small icon="plus" data-add=${name} onClick=${() => form.set(name, [...items, newItem()])}>${addLabel}<//></div>
    <//>
  `;
}
