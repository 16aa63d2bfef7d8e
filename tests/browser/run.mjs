// Verifies each case of a JSON file with the page's own modules, under Node: node run.mjs CASES.json

import { webcrypto } from "node:crypto";
import { readFile } from "node:fs/promises";

globalThis.crypto ??= webcrypto;
const { verify } = await import("../../api/verify/checks.js");
const { answers, lead } = await import("../../api/verify/assessment_text.js");
const { boxesOf, outcomeOf } = await import("../../api/verify/boxes.js");
const { LANGUAGES } = await import("../../api/verify/languages.js");
const { describeBalance, describeGoods } = await import("../../api/verify/timeline.js");
const bytes = (text) => (text === null ? null : Uint8Array.from(Buffer.from(text, "base64")));
const cases = JSON.parse(await readFile(process.argv[2], "utf8"));
const reports = [];
for (const { policy, file, statement, now } of cases) {
  const { holds, checks, kind, summary, notChecked, told, account, balance, documents, assessment, form, signed } =
    await verify(bytes(file), {
      policy: bytes(policy),
      statement: bytes(statement),
      now,
    });
  const spoken = [
    summary,
    ...notChecked,
    ...checks.map(({ detail }) => detail),
    ...told.map(({ what }) => what),
    ...(account ?? []).map(describeGoods),
  ].filter((each) => each.in);
  const said = Object.fromEntries(
    Object.keys(LANGUAGES).map((language) => [language, spoken.map((each) => each.in(language))]),
  );
  const inWords = (language) => [lead(assessment, language), answers(assessment, language).map(Object.values)];
  reports.push({
    assessment,
    payload: signed?.lines ?? null,
    answers: Object.fromEntries(Object.keys(LANGUAGES).map((language) => [language, inWords(language)])),
    boxes:
      form && Object.keys(LANGUAGES).map((each) => [outcomeOf(form, each), boxesOf(form, each).map(Object.values)]),
    said,
    holds,
    kind,
    summary,
    notChecked,
    account,
    balance,
    equation: account?.length ? describeBalance(balance, "en") : null,
    documents: documents?.flat().map((each) => each.in("en")),
    told: told.map(({ index, by }) => [index, by]),
    checks: checks.map(({ name, verdict, detail }) => [name, verdict, detail]),
  });
}
process.stdout.write(JSON.stringify(reports));
