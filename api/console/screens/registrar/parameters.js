// Names and values of the rules that both authorities govern, in units that people use.

import { decimal, mass, number } from "../../core/format.js";
import { hasWord, t } from "../../core/i18n.js";
import { postName } from "../../core/terms.js";
import { html, MassField, NumberField, TextField } from "../../ui/index.js";

const TIME_UNITS = /** @type {const} */ ([
  [86_400, "unit.d"],
  [3_600, "unit.h"],
  [60, "unit.min"],
  [1, "unit.s"],
]);
const timeUnitOf = (seconds) => TIME_UNITS.find(([size]) => seconds >= size && seconds % size === 0) ?? TIME_UNITS[3];
const unitName = (key) => t(key, { n: "" }).trim();

export const parameterName = (name) => (hasWord(`parameter.${name}`) ? t(`parameter.${name}`) : name);

/** A parameter's value, exactly. */
export function parameterValue(name, value) {
  if (typeof value !== "number") return name === "posts" ? value.split(" ").map(postName).join(", ") : value;
  if (name.endsWith("_g")) return mass(value);
  if (name.endsWith("_permille")) return `${number(value / 10)}%`;
  if (name.endsWith("_minutes")) return t("unit.min", { n: decimal(value) });
  if (name.endsWith("_m")) return t("unit.m", { n: decimal(value) });
  if (!name.endsWith("_s")) return decimal(value);
  const [size, key] = timeUnitOf(value);
  return t(key, { n: decimal(value / size) });
}

/** The field for a parameter's new value, in the unit of its present one. */
export function ParameterField({ parameter: { name, value, lowest, highest }, ...props }) {
  const check = (typed) => typed === value && t("propose.same");
  if (typeof value !== "number") return html`<${TextField} ...${props} check=${check} placeholder=${value} />`;
  const hint = `${parameterValue(name, lowest)} – ${parameterValue(name, highest)}`;
  const common = { ...props, check, hint, min: lowest, max: highest };
  if (name.endsWith("_g")) return html`<${MassField} ...${common} />`;
  const [size, key] = timeUnitOf(value);
  const units = {
    _s: [size, unitName(key)],
    _permille: [10, "%"],
    _minutes: [1, unitName("unit.min")],
    _m: [1, unitName("unit.m")],
  };
  const [scale, unit] = Object.entries(units).find(([suffix]) => name.endsWith(suffix))?.[1] ?? [1, ""];
  return html`<${NumberField} ...${common} scale=${scale} unit=${unit} echo=${(typed) => parameterValue(name, typed)} />`;
}
