// Opens the sealed fields of verified certificates with disclosures (contracts/proofs/disclosed_fields.py).

import { contentOf } from "./boxes.js";
import { decode, encodedMembers, equal, Malformed } from "./cbor.js";
import { leafHash, sha256, Untrue } from "./trees.js";

const MAX_DISCLOSURE_BYTES = 5 * 1024 * 1024;
const NO_HASH = new Uint8Array();
const PARTIES = ["consignor", "consignee"];

const byName = (commitments = []) => new Map(commitments.map((row) => [row.get("name"), row.get("sha256")]));

// Add to the form of each report the fields that the disclosures open. Throws if one is false, or belongs to none.
export async function disclose(reports, disclosures) {
  for (const raw of disclosures) {
    const [format, signed, , openings, list, ...rest] = decode(raw, MAX_DISCLOSURE_BYTES);
    if (format !== (list ? 2 : 1) || rest.length || !Array.isArray(openings))
      throw new Malformed("expected [1, statement, proof, openings]");
    const id = await leafHash(signed);
    const entryIn = ({ certificate }) => certificate.statements.find(({ statement }) => equal(statement.id, id));
    const owners = reports.filter(entryIn);
    if (!owners.length) throw new Untrue("the disclosure is not for any statement in this certificate");
    const { subject, payload } = entryIn(owners[0]).statement;
    const listHash = list && (await sha256(list));
    const commitments = commitmentsIn(payload, list, listHash);
    const encoded = encodedMembers(encodedMembers(raw)[3]);
    const forms = owners.filter(({ form }) => form).map(({ form }) => [form, contentOf(form, subject)]);
    for (const [at, [, name, value]] of openings.entries()) {
      const hash = await sha256(encoded[at]);
      if (!equal(hash, commitments.get(name) ?? NO_HASH)) throw new Untrue(`${name} does not open its commitment`);
      for (const [form, content] of forms) addField(form, content, { ucr: subject, name, value }, hash, listHash);
    }
  }
}

function commitmentsIn(payload, list, listHash) {
  const content = payload.get("content") ?? payload.get("figures");
  const own = content?.get("commitments") ?? [];
  if (!list) return byName(own);
  if (!equal(listHash, content?.get("goods_list")?.get("sha256") ?? NO_HASH))
    throw new Untrue("the goods list is not that of the statement");
  return byName([...decode(list, MAX_DISCLOSURE_BYTES)[4], ...own]);
}

// Keep a field in force, and a party of another version in place of a sealed one.
function addField({ disclosed }, content, field, hash, listHash) {
  const { ucr, name } = field;
  const key = `${ucr} ${name}`;
  const present = byName(content?.commitments).get(name);
  const isListed = listHash && equal(listHash, content?.goods_list?.get("sha256") ?? NO_HASH);
  if (equal(hash, present ?? NO_HASH) || (isListed && name.startsWith("goods/")))
    disclosed.set(key, { ...field, isInForce: true });
  else if (PARTIES.includes(name) && present && !disclosed.has(key)) disclosed.set(key, { ...field, isInForce: false });
}
