// Compares two contents of a declaration, field by field.

/** @typedef {{ path: (string | number)[], before?: any, after?: any }} Change a number in a path counts from 1 */

const isMap = (value) => typeof value === "object" && value !== null && !Array.isArray(value);
const isAbsent = (value) => value === undefined || value === null || value.length === 0;

/** Text that is equal for equal values, whatever the order of their members and the form of their bytes. */
const canonical = (value) =>
  JSON.stringify(isAbsent(value) ? null : value, (_, each) => {
    if (!isMap(each)) return each;
    const members = Object.entries(each).filter(([, member]) => !isAbsent(member));
    return each.hex ?? Object.fromEntries(members.sort(([one], [other]) => (one < other ? -1 : 1)));
  });

/**
 * Return, for each entry of `after`, its position in `before`, or -1 if it is new. Entries are paired by the first key
 * under which they agree, so that removing one does not make all later ones look changed.
 */
function match(before, after, keys) {
  const sources = after.map(() => -1);
  const unpaired = new Set(before.keys());
  for (const key of keys) {
    const waiting = new Map();
    const pair = (at, from) => {
      sources[at] = from;
      unpaired.delete(from);
    };
    // Among equal entries, one that has kept its place is the same one.
    for (const [at, entry] of after.entries()) {
      if (sources[at] < 0 && unpaired.has(at) && key(before[at]) === key(entry)) pair(at, at);
    }
    for (const from of unpaired) waiting.set(key(before[from]), [...(waiting.get(key(before[from])) ?? []), from]);
    for (const [at, entry] of after.entries()) {
      const from = sources[at] < 0 ? waiting.get(key(entry))?.shift() : undefined;
      if (from !== undefined) pair(at, from);
    }
  }
  return sources;
}

export const matchItems = (before, after) =>
  match(before, after, [
    canonical,
    ({ hs, description }) => `${hs} ${description}`,
    ({ description }) => description,
    ({ hs }) => hs,
    () => "",
  ]);

function listChanges(before, after, path) {
  const isGoods = path.at(-1) === "goods";
  const identity = ({ role, kind, name, country }) => role ?? kind ?? name ?? country;
  const sources = isGoods ? matchItems(before, after) : match(before, after, [canonical, identity]);
  const step = (entry, at) => [...path, entry.role ?? at + 1];
  const kept = sources.filter((from) => from >= 0);
  // Documents and certificates refer to items by their numbers.
  const isReordered = isGoods && kept.some((from, at) => from < kept[at - 1]);
  const numbers = (positions) => positions.map((at) => at + 1).join(", ");
  const order = { path: [...path, "order"], before: numbers(kept.toSorted((a, b) => a - b)), after: numbers(kept) };
  return [
    ...after.flatMap((entry, at) => changesOf(before[sources[at]], entry, step(entry, at))),
    ...before.flatMap((entry, at) => (kept.includes(at) ? [] : [{ path: step(entry, at), before: entry }])),
    ...(isReordered ? [order] : []),
  ];
}

/**
 * Return each value that differs. An entry that was added to a list, or removed from it, is one change.
 * @returns {Change[]}
 */
export function changesOf(before, after, path = []) {
  if (canonical(before) === canonical(after)) return [];
  // The ledger shows packages that were left out as 0.
  if (path.at(-1) === "packages" && !before && !after) return [];
  const hasFields = (value) => isMap(value) && !("hex" in value || "amount" in value);
  if (hasFields(before) && hasFields(after)) {
    return Object.keys({ ...before, ...after }).flatMap((name) =>
      changesOf(before[name], after[name], [...path, name]),
    );
  }
  const isList = (value) => isAbsent(value) || (Array.isArray(value) && value.every(hasFields));
  return isList(before) && isList(after) ? listChanges(before ?? [], after ?? [], path) : [{ path, before, after }];
}
