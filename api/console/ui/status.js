// Status badges: one colour for each state, on every screen.

import { html } from "../core/html.js";
import { hasWord, word } from "../core/i18n.js";
import { Badge } from "./basics.js";

const STATES_BY_TONE = {
  danger:
    "held disputed overdue discrepancy recovery aborted rejected refused revoked broken missing given_up withdrawn recognition_refused recognition_withdrawn declined",
  warning:
    "unloaded under_control suspended sent_back returned offered at_border opened expired released_on_guarantee exhausted recognition_suspended",
  success: "released cleared recognised discharged arrived active intact final valid in_force issued approved enacted",
  info: "started handed_over lodged registered accepted declared recorded signed awaiting_recognition requested",
};
const TONES = new Map(
  Object.entries(STATES_BY_TONE).flatMap(([tone, states]) => states.split(" ").map((state) => [state, tone])),
);

/** @param {string} state */
export const toneOf = (state) => TONES.get(state) ?? "neutral";

/**
 * @param {string} of `movement`, `declaration`, `recognition`, `import`, `seal`, `key`, or a contract's name
 * @param {string} state
 */
export function stateName(of, state) {
  const prefixes = [`${of === "escort" ? "movement" : of}.state`, of === "registry" ? "key" : of];
  return word(prefixes.find((prefix) => hasWord(`${prefix}.${state}`)) ?? "state", state);
}

/** @param {{ of: string, state: string }} props */
export const Status = ({ of, state }) => html`<${Badge} tone=${toneOf(state)}>${stateName(of, state)}<//>`;
