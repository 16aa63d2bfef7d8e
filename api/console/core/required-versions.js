// Refuses statements about freight on a ledger that lacks the contract versions of this release's forms. The gateway
// says which versions and statements those are.

import { GatewayError, get, health } from "./gateway.js";
import { t } from "./i18n.js";

// Versions only rise, so the gateway is not asked again.
let isUpToDate = false;

/**
 * Return the refusal of this kind of statement, if there is one. Signing goes on while the gateway is away, and the
 * ledger then judges the statement.
 * @param {string} kind
 */
export async function outdatedLedger(kind) {
  if (isUpToDate || health.value.away) return null;
  try {
    const { outdated } = await get("v1/governance", { anonymous: true, timeout_ms: 3_000 });
    isUpToDate = !outdated;
    if (!outdated?.kinds.includes(kind)) return null;
    const versions = Object.entries(outdated.versions).map((each) => each.join(" "));
    const text = t("ledger.outdated", { versions: versions.join(", ") });
    return new GatewayError("outdated_ledger", text.charAt(0).toUpperCase() + text.slice(1));
  } catch (error) {
    if (!(error instanceof GatewayError)) throw error;
    return null;
  }
}

/**
 * Throw the refusal of this kind of statement, if there is one.
 * @param {string} kind
 */
export async function requireVersions(kind) {
  const refusal = await outdatedLedger(kind);
  if (refusal) throw refusal;
}
