// Projects an export's record onto what it holds against its trucks (contracts/standing/exports.py and returns.py).
// Tests compare the two.

import { decode } from "./cbor.js";
import { importFacts, isLot, possiblyRefuses } from "./imports.js";
import { contentOf, sum } from "./legs.js";
import { itemQuantities, KILOGRAM } from "./quantities.js";
import { droppedNoteFacts, isFarBeyond, noteFacts } from "./remarks.js";
import { fact, unlessOrdinary } from "./standing_rows.js";
import {
  DECLARATION,
  EXCESS_NOTE,
  IMPORT,
  PROCEDURE_MARKS,
  RECOGNITION,
  STORED_REFUSAL,
  TIMELINE_ENTRIES,
} from "./tables.js";
import { named } from "./timeline.js";

const MAX_RECORD_BYTES = 1024 * 1024;

export function* exportFacts(record, isForOneTruck = true) {
  const { status, recognition, notes } = record;
  yield* unlessOrdinary(fact("declaration", status), fact("recognition", recognition.state));
  if (record.invalidation_reason && !["invalidated", "cleared"].includes(status)) yield fact("request", "invalidation");
  if (record.amendment) yield fact("request", "amendment");
  yield* importFacts(record, isForOneTruck);
  for (const note of notes) yield* noteFacts(note, isOutdated(record, note));
  yield* droppedNoteFacts(notes);
}

const refusalsOf = ({ imports }) => imports.filter((each) => each.movements?.length && possiblyRefuses(each));
export const refusedTrucks = (record) => new Set(refusalsOf(record).flatMap(({ movements }) => movements));

// An export lists only its latest exits, so it cannot show this of an earlier one.
export const haveEndedAbroad = ({ exitedTrucks }, mrns) => mrns.every((mrn) => exitedTrucks.includes(mrn));

// No truck has more than all of them together, unless their masses were never tracked.
export const mayHaveExcess = ({ shipped_g, content, untrackedTrucks }) =>
  isFarBeyond(shipped_g, content.gross_mass_g) || untrackedTrucks > 0;

// Return the standing without its salt and its facts. No file is judged by other trips, so none has gone home.
export function projectExport(record) {
  const { version, recognition, content, unrecognised } = record;
  // Until the refused truck has ended abroad, any other may have taken its goods.
  const doubts_ms = refusalsOf(record).map((each) => (haveEndedAbroad(record, each.movements) ? each.since_ms : 0));
  return {
    ...{ version, unrecognised },
    suspended_ms: recognition.state === "suspended" && isLot(record) ? recognition.since_ms : null,
    refusal_ms: doubts_ms.length ? Math.min(...doubts_ms) : null,
    returns: [],
    gross_mass_g: content.gross_mass_g,
  };
}

// Return whether a note is the contract's own, on an excess that has ended.
function isOutdated({ version, shipped_g, content }, { text, status }) {
  const found = new RegExp(`^${EXCESS_NOTE}$`).exec(text);
  return found !== null && !status && (Number(found[1]) < version || shipped_g <= content.gross_mass_g);
}

export function readDeclaration(value) {
  const record = named(DECLARATION, decode(value, MAX_RECORD_BYTES).slice(1));
  const [consignment = null, , , , additions = []] = record.extension ?? [];
  const [imports = [], , , , unrecognised = [], notes = [], hasEveryImport = false] = additions;
  const content = contentOf(record.content);
  return {
    ...record,
    ...shipmentsOf(record, consignment, content),
    content,
    storedContent: record.content,
    hasEveryImport,
    unrecognised,
    recognition: named(RECOGNITION, record.recognition),
    imports: imports.map(readImport),
    notes: notes.map((each) => named(TIMELINE_ENTRIES.notes, each)),
  };
}

// Return how many trucks have loaded the goods, and their mass. Before masses were tracked, a truck had them all.
function shipmentsOf({ exits, movements_open }, consignment, { gross_mass_g }) {
  if (consignment === null) {
    const trucks = exits + movements_open;
    return { trucks, untrackedTrucks: trucks, exitedTrucks: [], shipped_g: trucks ? gross_mass_g : 0 };
  }
  const [underWay, gone, ...totals] = consignment;
  const trucks = underWay.length + gone.length + sum(totals.map(([count]) => count));
  return {
    trucks,
    untrackedTrucks: 0,
    exitedTrucks: gone.map(([mrn]) => mrn),
    shipped_g: sum([...underWay, ...gone, ...totals].map(([, mass_g]) => mass_g)),
  };
}

function readImport(values) {
  const { state, figures, movements = null, ...fields } = named(IMPORT, values);
  const goods = figures ? decode(figures, MAX_RECORD_BYTES).get("goods") : [];
  const items = goods.map(Object.fromEntries).map((item) => ({
    hs: item.hs,
    mass_g: Number((itemQuantities(item).get(KILOGRAM) ?? 0n) / 1000n),
  }));
  const procedure = PROCEDURE_MARKS[goods[0]?.get("extension")] ?? "release";
  return { ...fields, state: state === STORED_REFUSAL ? "cancelled" : state, movements, items, procedure };
}
