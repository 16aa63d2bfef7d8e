// Shows dangerous goods wherever their truck appears, because no driver is on board to warn
// emergency responders.

import { make } from "./dom.js";
import { get, Trouble } from "./gateway.js";
import { pair, t } from "./speech.js";

export const dangerWords = ({ un, class: named, packing_group }) => [t("dangerous.un", { n: un }), named && t("dangerous.class", { n: named }), packing_group && t("dangerous.group", { n: packing_group })].filter(Boolean).join(", ");

// Collect the dangerous goods from a declaration's items and its goods list.
const namedIn = ({ goods, goods_list: list }) => [...goods.map(({ dangerous }) => dangerous), ...(list?.dangerous ?? [])].filter(Boolean);

const line = (named) => named.length > 0 && make("p", { class: "bad danger" }, pair(t("field.dangerous"), [...new Set(named.map(dangerWords))].join("; ")));

export const dangerIn = (content) => line(namedIn(content));

// Cached dangerous goods by declaration. Entries expire because a declaration can be corrected
// while the truck is under way.
const contents = new Map();
const EVERY_MS = 60_000;

export async function findDangerous({ declarations }) {
  const asked = declarations.filter(({ ucr }) => Date.now() - (contents.get(ucr)?.at_ms ?? 0) > EVERY_MS);
  await Promise.all(asked.map(async ({ ucr }) => {
    try {
      const { record } = await get(`v1/declarations/${ucr.split("/").map(encodeURIComponent).join("/")}`);
      contents.set(ucr, { at_ms: Date.now(), named: namedIn(record.content) });
    } catch (error) {
      if (!(error instanceof Trouble)) throw error;
      // Cache a refusal (a user may see a movement but not its declarations); retry temporary
      // errors.
      if (!error.isForLater) contents.set(ucr, { at_ms: Date.now(), named: [] });
    }
  }));
}

export const dangerOn = ({ declarations }) => line(declarations.flatMap(({ ucr }) => contents.get(ucr)?.named ?? []));
