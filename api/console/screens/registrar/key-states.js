// Words a participant's roles and the state of its keys.

import { DAY_MS } from "../../core/format.js";
import { hasWord, t, word } from "../../core/i18n.js";
import { Badge, html } from "../../ui/index.js";

const EXPIRING_MS = 14 * DAY_MS;
export const TONES = {
  none: "neutral",
  active: "success",
  expiring: "warning",
  suspended: "warning",
  expired: "neutral",
  revoked: "danger",
};

export const rolesOf = ({ roles }) =>
  roles.map((role) => (hasWord(`role.${role}`) ? t(`role.${role}`) : role)).join(", ");

/** An expired key keeps the state `active` on the ledger, which checks the expiry on each use. */
export function keyState({ state, valid_until_ms }) {
  const left_ms = (valid_until_ms ?? Number.POSITIVE_INFINITY) - Date.now();
  if (state === "revoked") return state;
  if (left_ms <= 0) return "expired";
  return state === "active" && left_ms < EXPIRING_MS ? "expiring" : state;
}

export const KeyStatus = ({ state }) => html`<${Badge} tone=${TONES[state] ?? "neutral"}>${word("key", state)}<//>`;
