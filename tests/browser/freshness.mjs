// Asks a gateway about each case of a JSON file with the page's own modules, under Node: node freshness.mjs CASES.json
// The gateway is a function that gives each case's answers.

import { webcrypto } from "node:crypto";
import { readFile } from "node:fs/promises";

globalThis.crypto ??= webcrypto;
const { answers } = await import("../../api/verify/assessment_text.js");
const { verify } = await import("../../api/verify/checks.js");
const { askGateway, NoAnswer, verifyConsistency } = await import("../../api/verify/freshness.js");
const { Untrue } = await import("../../api/verify/trees.js");
const bytes = (text) => Uint8Array.from(Buffer.from(text, "hex"));
const cases = JSON.parse(await readFile(process.argv[2], "utf8"));

const files = {};
for (const [name, { policy, file, note, answer }] of Object.entries(cases.files)) {
  let isSent = false;
  globalThis.fetch = async (_, options) => {
    isSent ||= options?.method === "POST";
    const given = options?.method === "POST" ? answer : note;
    return typeof given === "number" ? new Response("", { status: given }) : new Response(bytes(given));
  };
  const report = await verify(bytes(file), { policy: bytes(policy) });
  try {
    const { assessment, notChecked } = await askGateway("http://there/", bytes(file), bytes(policy), report);
    const { current, comparisons } = assessment;
    files[name] = { isSent, current, comparisons, notChecked, answers: answers(assessment, "en") };
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    files[name] = { isSent, error: error.why.key };
  }
}

const trees = [];
for (const [oldSize, oldRoot, size, root, proof] of cases.trees) {
  const tree = (count, hash) => ({ size: BigInt(count), root: bytes(hash) });
  const verified = verifyConsistency(tree(oldSize, oldRoot), tree(size, root), proof.map(bytes));
  trees.push(
    await verified.then(
      () => true,
      (error) => (error instanceof Untrue ? false : String(error)),
    ),
  );
}
process.stdout.write(JSON.stringify({ files, trees }));
