// Puts the gateway's prediction of a decision on imports into words: the import's state, and the trucks' verdicts.

import { pair, t } from "../../core/i18n.js";
import { vehicleName } from "../../ui/map.js";
import { reasonsOf, verdictName } from "../movement/verdict.js";
import { importName } from "./import-fields.js";
import { truckLabel } from "./trucks.js";

const MAX_PLATES_NAMED = 5;

function platesText(trucks) {
  const plates = trucks
    .slice(0, MAX_PLATES_NAMED)
    .map(({ vehicle, mrn }) => vehicleName(vehicle) || mrn)
    .join(", ");
  const others = trucks.length - MAX_PLATES_NAMED;
  return others > 0 ? t("verdicts.and_others", { plates, n: others }) : plates;
}

/** Trucks with the same verdict and reason share a line. The gateway lists those of the decision first. */
function verdictLines(trucks) {
  const wording = ({ verdict }) => [verdictName(verdict), ...reasonsOf(verdict).slice(0, 1)].join(" · ");
  const line = (text) => pair(platesText(trucks.filter((truck) => wording(truck) === text)), text);
  return [...new Set(trucks.map(wording))].map(line);
}

/** `numbers` are those of the imports that the decision is about. */
export function importOutlook(
  record,
  {
    verdicts = /** @type {any[]} */ ([]),
    more_verdicts = false,
    freed_trucks = /** @type {string[]} */ ([]),
    lost_releases = /** @type {string[]} */ ([]),
  },
  numbers,
) {
  const states = record.imports
    .filter(({ number }) => numbers.includes(number))
    .map((declared) => pair(`${t("declaration.import")} ${declared.number}`, importName(declared)));
  const lines = verdictLines(verdicts);
  const unsaid = states.filter((state) => !lines.some((line) => line.includes(state)));
  const [freed, unreleased] = [freed_trucks, lost_releases].map((mrns) =>
    mrns.map((mrn) => truckLabel(record.ucr, mrn)).join("; "),
  );
  const steps = {
    record: t("declaration.do.declare_import"),
    menu: t("actions.other"),
    release: t("imports.release_import"),
  };
  return {
    title: t("verdicts.after_signing"),
    isTrouble: lost_releases.length > 0 || verdicts.some(({ verdict }) => verdict.needs_attention),
    lines: [
      freed && t("refusal.ends", { trucks: freed }),
      unreleased && t("refusal.lost_releases", { trucks: unreleased, ...steps }),
      ...lines,
      more_verdicts && t("verdicts.more"),
      ...unsaid,
    ],
  };
}
