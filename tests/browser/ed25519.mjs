// Checks each [key, message, signature] of a JSON file with Node's own Ed25519, and then as in a browser without one.

import { readFileSync } from "node:fs";
import { isValidKey, isValidSignature } from "../../api/verify/ed25519.js";

const cases = JSON.parse(readFileSync(process.argv[2], "utf8")).map((each) =>
  each.map((hex) => Buffer.from(hex, "hex")),
);
const verifyAll = () => Promise.all(cases.map((each) => isValidSignature(...each)));
const native = await verifyAll();
crypto.subtle.importKey = () => Promise.reject(new DOMException("Unrecognized name", "NotSupportedError"));
const library = await verifyAll();
process.stdout.write(JSON.stringify({ keys: cases.map(([key]) => isValidKey(key)), native, library }));
