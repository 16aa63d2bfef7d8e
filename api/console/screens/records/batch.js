// Takes a spreadsheet, and signs a statement for each of its rows.

import { concat } from "../../core/bytes.js";
import { GatewayError, get } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { addSent, sign } from "../../core/outbox.js";
import { errorText } from "../../core/terms.js";
import { DropZone, failureText, html, useAction } from "../../ui/index.js";
import { useRef } from "../../vendor/hooks.js";
import { UnreadableFile } from "./unreadable.js";

const SEQUENCE_STATEMENTS = 50;

export async function readList(path, body) {
  const options = { method: "POST", body, type: "application/octet-stream", timeout_ms: 60_000 };
  return (await get(path, options)).rows;
}

/** Send one sequence of statements, and return each one's status, with the reason if it has failed. */
export async function sendSequence(statements) {
  const options = { method: "POST", body: concat(...statements), type: "application/cbor-seq", anonymous: true };
  const outcomeOf = ({ state, problem }) => {
    if (!problem) return { status: state === "final" ? "final" : "recorded" };
    if (state === "unavailable") return { status: "given_up", failure: t("enrol.try_again") };
    return {
      status: "refused",
      failure: failureText({
        state: "refused",
        outcome: problem.outcome ?? "",
        detail: problem.detail ?? problem.title,
      }),
    };
  };
  try {
    return (await get("v1/statements?wait=final", { ...options, timeout_ms: 60_000 })).results.map(outcomeOf);
  } catch (error) {
    if (!(error instanceof GatewayError)) throw error;
    return statements.map(() => ({ status: "given_up", failure: `${errorText(error)} ${t("enrol.try_again")}` }));
  }
}

/**
 * Sign and send the rows, and report each row's status as it changes. They bypass the outbox, which sends one statement
 * at a time: after an interruption, the same file shows which rows are still missing.
 */
export async function signAll(rows, statementOf, report) {
  const statements = await Promise.all(rows.map((row) => sign(statementOf(row))));
  const results = new Map(rows.map((row) => [row, { status: "signed" }]));
  report(new Map(results));
  for (let first = 0; first < rows.length; first += SEQUENCE_STATEMENTS) {
    const outcomes = await sendSequence(statements.slice(first, first + SEQUENCE_STATEMENTS).map(({ raw }) => raw));
    for (const [at, outcome] of outcomes.entries()) results.set(rows[first + at], outcome);
    const sent = outcomes.map(({ status: state }, at) => {
      const { kind, subject } = statementOf(rows[first + at]);
      return { ...statements[first + at], kind, subject, state };
    });
    await addSent(sent.filter(({ state }) => state === "final" || state === "recorded"));
    report(new Map(results));
  }
}

export function ListDrop({ onFile, children }) {
  const dropped = useRef(null);
  const { run, busy, error } = useAction((/** @type {any} */ file, /** @type {string} */ encoding) => {
    dropped.current = file;
    return onFile(file, encoding);
  });
  return html`
    <div class="stack">
      <${DropZone} id="list" accept=".xlsx,.csv,.tsv,.txt" onFiles=${([file]) => file && run(file, "")}>
        <strong>${t(busy ? "lodge.reading" : "enrol.drop")}</strong> <span class="hint">${t("enrol.formats")}</span>
      <//>
      <${UnreadableFile} error=${error} onEncoding=${(encoding) => run(dropped.current, encoding)} />
      ${children}
    </div>
  `;
}
