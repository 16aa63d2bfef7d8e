import { hasWord, language } from "../core/i18n.js";
import { dateTime, time } from "../core/format.js";
export { pair, t, word } from "../core/i18n.js";
export { date, dayOf, decimal as grouped, distance, duration, mass, number as written, utcOffsetMin } from "../core/format.js";
export { actionName as doing, countryName as country, eventName as happened, postName } from "../core/terms.js";
export const spoken = () => language.value;
export const isSaid = (prefix, name) => hasWord(`${prefix}.${name}`);
export const stop = () => (language.value === "zh" ? "。" : ". ");
export const clock = (ms, _, { date = true } = {}) => (date ? dateTime(ms) : time(ms));
