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
 * @param {any[]} open
 */
const proposedVersions = (statements, open) =>
  statements.flatMap(({ subject, payload }) =>
    versionsIn(payload.changes ?? open.find(({ id }) => id === subject)?.changes),
  );

/**
 * The versions that belong in the same proposal, and are neither in it nor in force.
 * @param {Statement[]} statements
 * @param {{ open: any[], contracts: any[], activated_together?: Record<string, number>[] }} governance
 */
function missingCompanions(statements, { open, contracts, activated_together = [] }) {
  const proposed = proposedVersions(statements, open);
  const after = new Map(contracts.map(({ name, version }) => [name, version]));
  for (const { name, to } of proposed) after.set(name, to);
  return activated_together
    .filter((group) => proposed.some(({ name, to }) => to >= group[name]))
    .flatMap(Object.entries)
    .filter(([name, version]) => after.get(name) > 0 && after.get(name) < version)
    .map(([name, version]) => `${name} ${version}`);
}

/**
 * @param {Statement[]} statements
 * @param {{ open: any[], supported_versions?: Record<string, number> }} governance
 */
function unsupported(statements, { open, supported_versions = {} }) {
  return proposedVersions(statements, open)
    .filter(({ name, to }) => !(to <= supported_versions[name]))
    .map(({ name, to }) => `${name} ${to}`);
}

/**
 * `lacking` names the versions that must wait, and `companions` those that the proposal must have too. `isSafe` asks
 * once more, and throws if the gateway does not answer.
 * @param {Statement[]} statements
 */
export function useActivation(statements) {
  const checked = statements.filter(mayActivate);
  const { data } = useData(checked.length ? PATH : null, { every_ms: 3_000 });
  return {
    lacking: data ? unsupported(checked, data) : [],
    companions: data ? missingCompanions(checked, data) : [],
    isSafe: async () => {
      if (!checked.length) return true;
      const latest = await get(PATH);
      return !unsupported(checked, latest).length && !missingCompanions(checked, latest).length;
    },
  };
}
