// Says for each pair of trust files whether the page takes the second as an update: node updates.mjs PAIRS.json

import { webcrypto } from "node:crypto";
import { readFile } from "node:fs/promises";

globalThis.crypto ??= webcrypto;
const { continues, parseAnyPolicy } = await import("../../api/verify/trust.js");
const parsed = (text) => parseAnyPolicy(new TextEncoder().encode(text));
const taken = {};
for (const [name, [held, offered]] of Object.entries(JSON.parse(await readFile(process.argv[2], "utf8"))))
  taken[name] = continues(await parsed(held), await parsed(offered));
process.stdout.write(JSON.stringify(taken));
