// Finds who has lifted a refusal of a truck's goods (contracts/verdict/lifted_refusals.py). Tests compare the two.

import { hex } from "./cbor.js";
import { haveEndedAbroad } from "./export_facts.js";
import { isLot } from "./imports.js";
import { classified } from "./remarks.js";
import { PROCEDURE_MARKS, REFUSING, REFUSING_REASON_CODES } from "./tables.js";

// Yield a notice for each statement that ends a refusal which may have stood against this truck.
export function* ofLiftedRefusals({ mrn }, record, statements) {
  for (const [{ payload, issuer }, before, after] of changedRefusals(record, statements)) {
    const dropped = before.filter((each) => !after.includes(each));
    const mayHaveConcerned = before.includes(mrn) || !haveEndedAbroad(record, dropped);
    const isLiftedForAll = !(before.length || after.length);
    if (isLiftedForAll || (mayHaveConcerned && !after.includes(mrn)))
      yield* classified("lifted_refusal", "lifted", payload.get("number"), { seen: issuer });
  }
}

// Yield each statement that gives a refusal a new list, with its trucks before and after.
function* changedRefusals(record, statements) {
  const imports = [];
  for (const statement of statements) {
    const event = /^declaration\.(\w+_import|correct_number)$/.exec(statement.kind)?.[1];
    if (!event || statement.subject !== record.ucr) continue;
    const { payload } = statement;
    if (event === "correct_number") {
      for (const each of imports)
        if (each.number === payload.get("wrong") && !each.cancellation) each.number = payload.get("number") ?? "";
      continue;
    }
    let target = event === "declare_import" ? undefined : targetOf(imports, event, payload);
    if (!target) {
      target = { number: payload.get("number"), procedure: "", trucks: [], cancellation: "", refuses: false };
      imports.push(target);
    }
    if (event === "assign_import" || payload.get("refused") === false) {
      const trucks = payload.get("movements") ?? [];
      if (target.refuses) yield [statement, target.trucks, trucks];
      target.trucks = trucks;
    }
    const hasTrucks = target.trucks.length > 0;
    if (event === "declare_import" || event === "amend_import") target.procedure = statedProcedure(payload);
    else if (event === "release_import") target.refuses = REFUSING.includes(target.procedure);
    else if (event === "cancel_import") {
      target.cancellation = hex(statement.id);
      const reasonCode = payload.get("reason_code");
      const standsAgainstOnlyTruck = reasonCode !== "data_error" && !isLot(record);
      const isRefused = target.refuses || REFUSING_REASON_CODES.includes(reasonCode) || standsAgainstOnlyTruck;
      target.refuses = (payload.get("refused") ?? isRefused) || hasTrucks;
    } else if (event === "assign_import" && target.cancellation) target.refuses = hasTrucks;
  }
}

const statedProcedure = (payload) =>
  payload.get("procedure") ?? PROCEDURE_MARKS[payload.get("figures")?.get("goods")[0]?.get("extension")];

// Return the import that a statement is about, as the contract does.
function targetOf(imports, event, payload) {
  const candidates = imports.filter(({ number }) => number === payload.get("number"));
  if (payload.has("cancellation"))
    return candidates.findLast(({ cancellation }) => cancellation === hex(payload.get("cancellation")));
  const needsCancellation = event === "assign_import" && !payload.get("movements").length;
  return candidates.findLast(({ cancellation }) => cancellation || !needsCancellation);
}
