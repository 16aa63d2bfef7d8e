// Verifies each journey of a JSON file with the page's own modules, under Node: node journeys.mjs CASES.json

import { webcrypto } from "node:crypto";
import { readFile } from "node:fs/promises";

globalThis.crypto ??= webcrypto;
const { verifyJourney } = await import("../../api/verify/journey.js");
const { LANGUAGES } = await import("../../api/verify/languages.js");
const { answers, lead } = await import("../../api/verify/assessment_text.js");
const bytes = (text) => Uint8Array.from(Buffer.from(text, "hex"));
const reports = {};
for (const [name, [file, ...policies]] of Object.entries(JSON.parse(await readFile(process.argv[2], "utf8")))) {
  const report = await verifyJourney(bytes(file), policies.map(bytes));
  const texts = [report.summary, ...report.notChecked, ...report.checks.map(({ detail }) => detail)];
  const said = Object.keys(LANGUAGES).flatMap((language) => texts.map((each) => each.in?.(language) ?? each));
  const worded = Object.keys(LANGUAGES).map((each) => [
    each,
    [lead, answers].map((say) => say(report.assessment, each)),
  ]);
  reports[name] = { ...report, said, worded: Object.fromEntries(worded) };
}
process.stdout.write(JSON.stringify(reports));
