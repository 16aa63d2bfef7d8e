// The quantities of declared goods, as BigInts of millionths (contracts/declaration/quantities.py).

export const KILOGRAM = "KGM";
export const HS_DIGITS = 6;
const SCALE = 1_000_000n;
const MILLIGRAMS = { KGM: 10n ** 6n, TNE: 10n ** 9n, DTN: 10n ** 8n, GRM: 10n ** 3n };

function toMillionths(text) {
  const [whole, fraction = ""] = text.split(".");
  return BigInt(whole) * SCALE + BigInt(fraction.padEnd(6, "0"));
}

export const fromMillionths = (millionths) =>
  `${millionths / SCALE}.${String(millionths % SCALE).padStart(6, "0")}`.replace(/\.?0*$/, "");

// The first quantity of each unit counts, and masses become kilograms.
export function itemQuantities({ mass_g, quantities = [] }) {
  const found = new Map(mass_g ? [[KILOGRAM, BigInt(mass_g) * MILLIGRAMS.GRM]] : []);
  for (const { unit, amount } of quantities.map((each) => Object.fromEntries(each))) {
    const isMass = Object.hasOwn(MILLIGRAMS, unit);
    const [name, factor] = isMass ? [KILOGRAM, MILLIGRAMS[unit]] : [unit, SCALE];
    if (!found.has(name)) found.set(name, (toMillionths(amount) * factor) / SCALE);
  }
  return found;
}

// Add up pairs of a code and its quantities. A code has a total in a unit only if all of its lines have that unit.
export function addUp(lines) {
  const totals = new Map();
  for (const [code, quantities] of lines) {
    const shared = [...(totals.get(code) ?? [])].filter(([unit]) => quantities.has(unit));
    const added = new Map(shared.map(([unit, amount]) => [unit, amount + quantities.get(unit)]));
    totals.set(code, totals.has(code) ? added : quantities);
  }
  return totals;
}

// Return each six-digit code of some items with its quantities. `listed` has those of a goods list's summary.
export function declaredTotals(items, listed = []) {
  const totals = addUp(items.map((item) => [item.hs.slice(0, HS_DIGITS), itemQuantities(item)]));
  for (const entry of listed)
    for (const [code, amount] of entry.get("totals").map((total) => total.split(" ")))
      totals.get(code)?.set(entry.get("unit"), toMillionths(amount));
  return totals;
}
