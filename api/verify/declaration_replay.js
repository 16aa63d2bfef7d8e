// Replays the statements about the declarations of a movement of `escort` 1 to 3, as
// contracts/proofs/crossing_history.py does. It keeps only what decides whether the next one can follow.

import { DECLARATION_REPLAY } from "./tables.js";
import { Untrue } from "./trees.js";

const { statuses: STATUSES, recognitions: RECOGNITIONS, ended: ENDED, imports: IMPORTS } = DECLARATION_REPLAY;

class Declaration {
  status = "-";
  endedFrom = "";
  number = "";
  version = 0;
  hasPendingAmendment = false;
  recognition = "none";
  recognisedVersion = 0;

  // Whether goods may move under it: it is released, and recognised in its current version.
  stands() {
    const isRecognised = this.recognition === "recognised" && this.recognisedVersion === this.version;
    return isRecognised && ["released", "cleared"].includes(this.status);
  }

  // Apply the next statement. Return false if it cannot follow.
  take(event, payload) {
    if (IMPORTS.includes(event)) return true; // the partner's import procedure does not affect the crossing
    const recognitions = RECOGNITIONS[`${this.recognition} ${event}`];
    if (recognitions) {
      if (!recognitions.includes(this.recognition)) this.recognition = recognitions[0];
      this.recognisedVersion = Number(payload.get("version"));
      return true;
    }
    const statuses = STATUSES[`${this.status} ${event}`];
    if (!statuses || (event === "accept_amendment" && !this.hasPendingAmendment)) return false;
    const preferred = event === "reopen" ? this.#reopenedTo() : this.status;
    const after = statuses.includes(preferred) ? preferred : statuses[0];
    if (after !== this.status) this.endedFrom = ENDED.includes(after) ? this.status : "";
    this.status = after;
    if (event !== "correct_number") this.number = payload.get("number") ?? this.number;
    else if (payload.get("wrong") === this.number) this.number = payload.get("number") ?? "";
    this.#takeContent(event, payload);
    return true;
  }

  #reopenedTo() {
    const status = this.endedFrom || "accepted";
    return this.number || status === "lodged" ? status : "registered";
  }

  #takeContent(event, payload) {
    if (event === "request_amendment") this.hasPendingAmendment = true;
    if (event === "accept_amendment" || event === "refuse_amendment") this.hasPendingAmendment = false;
    const isCorrected = ["control_result", "correct"].includes(event) && payload.has("content");
    if (event === "lodge" || event === "accept_amendment" || isCorrected) {
      this.version += 1;
      this.recognition = "none";
    }
  }
}

const doesNotFollow = (index, kind, ucr) =>
  new Untrue(`entry ${index}, ${kind}, does not follow from the statements before it about declaration ${ucr}`);

// Its methods throw Untrue if a statement cannot follow.
export class DeclarationReplay {
  /** @type {Map<string, Declaration>} */
  #byUcr = new Map();
  #isPlanned = false;

  take(index, { kind, subject, payload }) {
    if (!this.#isPlanned && !this.#byUcr.has(subject)) this.#byUcr.set(subject, new Declaration());
    if (!this.#byUcr.get(subject)?.take(kind.split(".")[1], payload)) throw doesNotFollow(index, kind, subject);
  }

  // A certificate may leave out a declaration altogether.
  plan(index, ucrs) {
    this.#isPlanned = true;
    for (const [ucr, declaration] of this.#byUcr)
      if (ucrs.includes(ucr) && !declaration.stands()) throw doesNotFollow(index, "escort.plan", ucr);
  }

  takeBack(ucrs) {
    for (const [ucr, declaration] of this.#byUcr) {
      if (!ucrs.includes(ucr) || declaration.status !== "cleared") continue;
      declaration.status = "released";
      declaration.endedFrom = "";
    }
  }
}
