// Withholds the signature from a contract version that would stop the border. The gateway says which ones are safe.

import { useData } from "../core/data.js";
import { get } from "../core/gateway.js";

/** @import { Statement } from "../core/outbox.js" */

const PATH = "v1/governance";

/** @param {any} changes */
const versionsIn = (changes) => (changes ?? []).flatMap((/** @type {any} */ change) => change.contract ?? []);

/** @param {Statement} statement */
const mayActivate = ({ kind, payload }) =>
  kind === "governance.approve" || (kind === "governance.propose" && versionsIn(payload.changes).length > 0);

/**
 * @param {Statement[]} statements
 * @param {{ open: any[], supported_versions?: Record<string, number> }} governance
 */
function unsupported(statements, { open, supported_versions = {} }) {
  return statements
    .flatMap(({ subject, payload }) => versionsIn(payload.changes ?? open.find(({ id }) => id === subject)?.changes))
    .filter(({ name, to }) => !(to <= supported_versions[name]))
    .map(({ name, to }) => `${name} ${to}`);
}

/**
 * `lacking` names the versions that must wait. `isSafe` asks once more, and throws if the gateway does not answer.
 * @param {Statement[]} statements
 */
export function useActivation(statements) {
  const checked = statements.filter(mayActivate);
  const { data } = useData(checked.length ? PATH : null, { every_ms: 3_000 });
  return {
    lacking: data ? unsupported(checked, data) : [],
    isSafe: async () => !checked.length || !unsupported(checked, await get(PATH)).length,
  };
}
