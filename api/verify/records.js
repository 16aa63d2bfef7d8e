// Parsers for log entries (statements, block records, the genesis record) and for state records.

import { decode, hex, Malformed } from "./cbor.js";
import {
  BESIDE,
  DEADLINES,
  FOR_GOOD,
  INCIDENT_CONSEQUENCES,
  MOVEMENT_PROGRESS,
  ROWS,
  SEAL_BECOMES,
  VEHICLE_CHANGES,
} from "./tables.js";
import { leafHash, Untrue } from "./trees.js";

const MAX_STATEMENT_BYTES = 32 * 1024;
const KIND = /^application\/comity\.([a-z][a-z0-9_]*\.[a-z][a-z0-9_]*)\.v1\+cbor$/;

function fields(map, names, what) {
  if (!(map instanceof Map) || map.size !== names.length || names.some((name) => !map.has(name)))
    throw new Malformed(`${what} has not exactly the fields ${names.join(", ")}`);
  return Object.fromEntries(map);
}

export const isStatement = (raw) => raw[0] === 0xd2;

export async function parseStatement(raw) {
  if (raw.length > MAX_STATEMENT_BYTES)
    throw new Malformed(`statement is too large: at most ${MAX_STATEMENT_BYTES} bytes`);
  if (!isStatement(raw)) throw new Malformed("statement must start with tag 18 (cose_sign1)");
  const parts = decode(raw.subarray(1), MAX_STATEMENT_BYTES);
  if (!Array.isArray(parts) || parts.length !== 4) throw new Malformed("cose_sign1: expected an array of 4 items");
  const [protectedHeader, unprotected, payloadBytes, signature] = parts;
  if (!(unprotected instanceof Map) || unprotected.size)
    throw new Malformed("unprotected header must be empty, because it is not signed");
  if (![protectedHeader, payloadBytes, signature].every((part) => part instanceof Uint8Array))
    throw new Malformed("header, payload and signature must be byte strings");
  const header = fields(decode(protectedHeader, 1024), [1, 3, 4, 15], "protected header");
  const claims = fields(header[15], [1, 2, 6, 7], "claims");
  const kind = typeof header[3] === "string" && KIND.exec(header[3]);
  if (
    !kind ||
    ![-7, -8].includes(header[1]) ||
    header[4]?.length !== 32 ||
    claims[7]?.length !== 16 ||
    signature.length !== 64
  )
    throw new Malformed("header of the statement is none of ours");
  if (typeof claims[1] !== "string" || typeof claims[2] !== "string" || typeof claims[6] !== "number")
    throw new Malformed("claims of the statement are none of ours");
  const payload = decode(payloadBytes, MAX_STATEMENT_BYTES);
  if (!(payload instanceof Map)) throw new Malformed("payload must be a map");
  return {
    raw,
    kind: kind[1],
    issuer: claims[1],
    subject: claims[2],
    signedAt: claims[6],
    payload,
    id: await leafHash(raw),
  };
}

const BLOCK = ["count", "first", "height", "previous", "proposer", "state_root", "time_ms", "type"];

export function parseBlock(raw) {
  const block = fields(decode(raw, 512), BLOCK, "block record");
  if (block.type !== "comity.block.v1" || block.state_root?.length !== 32) throw new Malformed("not a block record");
  for (const name of ["count", "first", "height", "time_ms"])
    if (typeof block[name] !== "number" || block[name] < 0) throw new Malformed(`block record: ${name} is no number`);
  return block;
}

export function parseGenesis(raw) {
  const genesis = decode(raw, 1 << 20);
  if (
    !(genesis instanceof Map) ||
    genesis.get("type") !== "comity.genesis.v1" ||
    !Array.isArray(genesis.get("authorities"))
  )
    throw new Malformed("not a genesis record");
  const authorities = genesis.get("authorities").map((each) => {
    const [name, country, logKey] = ["name", "country", "log_key"].map((field) =>
      each instanceof Map ? each.get(field) : null,
    );
    if (typeof name !== "string" || typeof country !== "string" || !(logKey instanceof Uint8Array))
      throw new Malformed("genesis record names no authority where it has to");
    return { name, country, logKey };
  });
  const contracts = genesis.get("contracts");
  return {
    origin: genesis.get("origin"),
    authorities,
    parameters: genesis.get("parameters"),
    hasRows: contracts instanceof Map && contracts.has("standing"),
    escortVersion: (contracts instanceof Map && contracts.get("escort")) || 1,
  };
}

export function authorityOf(genesis, participant) {
  const namespace = participant.split("/", 1)[0];
  return (
    genesis.authorities.find(({ name, country }) => namespace === name || namespace === country.toLowerCase())?.name ??
    ""
  );
}

// --- state records: only the fields that a gate needs

export function readRecord(key, value) {
  const record = decode(value, 1024 * 1024);
  const [tag] = Array.isArray(record) ? record : [];
  if (tag === "movement.v1") {
    const [, plan, custody, sealed, , , , progress] = record;
    const state = progress[MOVEMENT_PROGRESS.indexOf("state")];
    const vehicle = progress[MOVEMENT_PROGRESS.indexOf("vehicle")];
    const incidents = progress[MOVEMENT_PROGRESS.indexOf("incident_count")];
    const [planned, handover, containers] = [plan.at(-1), custody.at(-1), plan[6]];
    const seals = new Map(sealed.map(([id, , , , sealState]) => [id, sealState]));
    return {
      sort: "movement",
      name: plan[0],
      state,
      custody: custody[0],
      liable: custody[1],
      vehicle,
      incidents,
      planned,
      handover,
      containers,
      seals,
    };
  }
  if (tag === "declaration.v1")
    return { sort: "declaration", name: record[1], state: record[2], version: record[3], recognition: record[23][0] };
  if (tag === "participant.v1") return { sort: "registry", name: record[1], state: "", keys: record[9] };
  return { sort: key.split("/", 1)[0], name: key.slice(key.indexOf("/") + 1), state: "" };
}

// Return whether any of a participant's keys is valid at the given time.
export const hasKey = (keys, time_ms) =>
  keys.some(
    ([, , , from, until, state]) => state === "active" && time_ms >= from && (until === null || time_ms < until),
  );

// --- replay of a movement's statements against its contract's transition table
// (contracts/proofs/crossing_history.py), for `escort` 1 to 3

export class Order {
  state = "-";
  vehicle = "";
  containers = [];
  seals = new Map();
  passes = false; // whether the last statement transferred custody
  #closes = new Map(); // maps each seal to its container
  #cameFrom = "";
  #opened = new Set();
  #truck = "";
  #atBorder = new Set();
  #decisions = new Map();
  #vehicleChanged = false;
  #incidentVehicle = "";
  #plan = new Map();
  onBoard = []; // declarations
  /** @type {[string, () => void] | null} */
  #before = null; // the last decision and the state before it

  // Apply the next statement and return the new state. Throw Untrue if the transition is not
  // allowed.
  take(index, event, payload, issuer, authority, id) {
    if (!ROWS[`${this.state} ${event}`]) {
      const lapsed = DEADLINES[this.state];
      if (!lapsed || !ROWS[`${lapsed} ${event}`])
        throw new Untrue(
          `entry ${index}, escort.${event}, does not follow from the statements before it: the movement is ${this.state.replace("-", "not there yet")}`,
        );
      this.#cameFrom = this.state;
      this.state = lapsed;
    }
    if (event === "undo") return this.#undo(index, payload);
    const found = this.#asItStands();
    if (event === "plan") {
      [this.#truck, this.vehicle, this.containers] = [
        payload.get("truck") ?? "",
        payload.get("vehicle"),
        payload.get("containers"),
      ];
      [this.#plan, this.onBoard] = [payload, payload.get("declarations")];
    }
    if (event === "resume") this.#resume(payload);
    if (event === "send_back")
      [this.#truck, this.vehicle] = [payload.get("truck") ?? this.#truck, payload.get("vehicle") ?? this.vehicle];
    this.#seal(index, event, payload);
    const row = ROWS[`${this.state} ${event}`];
    const to = this.#after(row, event, payload, issuer, authority);
    if (!row.includes(to))
      throw new Untrue(`entry ${index}, escort.${event}, cannot bring the movement from ${this.state} to ${to}`);
    this.passes =
      event === "take_back" || (["accept", "resolve"].includes(event) && ["handed_over", "discharged"].includes(to));
    if (to !== this.state || !BESIDE.includes(event))
      this.#before = this.passes || FOR_GOOD.includes(event) ? null : [id, found];
    else if (event === "resolve" || INCIDENT_CONSEQUENCES[payload.get("code")] === "held") this.#before = null; // the decision can no longer be undone
    this.state = to;
    return to;
  }

  // Snapshot the fields that a decision can change and an undo restores.
  #asItStands() {
    /** @type {any[]} */
    const now = [
      this.state,
      this.vehicle,
      this.containers,
      new Map(this.seals),
      this.#cameFrom,
      this.#opened,
      this.#truck,
      new Set(this.#atBorder),
      new Map(this.#decisions),
      this.#vehicleChanged,
      this.#incidentVehicle,
      this.onBoard,
    ];
    return () => {
      [
        this.state,
        this.vehicle,
        this.containers,
        this.seals,
        this.#cameFrom,
        this.#opened,
        this.#truck,
        this.#atBorder,
        this.#decisions,
        this.#vehicleChanged,
        this.#incidentVehicle,
        this.onBoard,
      ] = now;
    };
  }

  #undo(index, payload) {
    if (this.#before === null || this.#before[0] !== hex(payload.get("statement")))
      throw new Untrue(`entry ${index}, escort.undo, takes back a decision that is not the last one`);
    const reported = this.#atBorder;
    this.#before[1]();
    this.#before = null;
    for (const party of reported) this.#atBorder.add(party); // an undo does not revert reports
    const onTheRoad = this.state === "started" || (this.state === "overdue" && this.#cameFrom === "started");
    if (onTheRoad && this.#isThere()) [this.state, this.#cameFrom] = ["at_border", ""];
    this.passes = false;
    return this.state;
  }

  // Return the possible current states: the one after the last statement, and those reached when a
  // deadline passes.
  statesNow() {
    return DEADLINES[this.state] ? [this.state, DEADLINES[this.state]] : [this.state];
  }

  #resume(payload) {
    this.#truck = payload.get("truck") ?? this.#truck;
    const vehicle = payload.get("vehicle") || this.#incidentVehicle || this.vehicle;
    this.#closedAnew();
    const changed = this.#vehicleChanged || vehicle !== this.vehicle;
    // A change of vehicle removes the old vehicle's seals and withdraws its handover offer.
    if (changed && (payload.has("seals") || payload.has("unsealed"))) this.#end("intact", "removed");
    const now = payload.get("containers");
    if (now) this.#end("intact", "removed", (id) => this.#closes.get(id) && !now.includes(this.#closes.get(id))); // container left behind
    const otherLoad = payload.has("mass_g") || payload.has("taken_off");
    if ((this.#cameFrom === "offered" && (changed || otherLoad)) || (this.#cameFrom === "disputed" && otherLoad)) {
      this.#cameFrom = "at_border";
      this.#decisions.clear();
    }
    const takenOff = payload.get("taken_off") ?? [];
    this.onBoard = this.onBoard.filter((ucr) => !takenOff.includes(ucr));
    this.vehicle = vehicle;
    this.containers = payload.get("containers") ?? this.containers;
    this.#vehicleChanged = false;
  }

  /** @param {(id: string) => boolean} [which] */
  #end(from, to, which = () => true) {
    for (const [id, state] of this.seals) if (state === from && which(id)) this.seals.set(id, to);
  }

  // The movement resumes: broken and opened seals were replaced, or the statement explains why not.
  #closedAnew() {
    this.#end("broken", "replaced");
    this.#end("opened", "replaced");
  }

  // Return the declarations that remain on board after an unloading.
  #notUnloaded(payload) {
    const unloaded = payload.get("declarations") ?? this.onBoard;
    return this.onBoard.filter((ucr) => !unloaded.includes(ucr));
  }

  // Update the seal states. A seal listed with a class is new; one without is a reading.
  #seal(index, event, payload) {
    const named = [...(payload.get("seals") ?? []), ...(payload.get("new_seals") ?? [])];
    if (event === "seal") this.#end("intact", "replaced"); // supersedes the earlier seals
    const read = new Map(named.filter((each) => !each.has("class")).map((each) => [each.get("id"), each.get("state")]));
    // A seal that was read twice counts as opened if either reading says so.
    if (event === "accept_with_differences")
      this.#opened = new Set(named.filter((each) => each.get("state") !== "intact").map((each) => each.get("id")));
    if (event === "resolve" && (named.length || payload.has("unsealed")))
      this.#end("intact", named.length ? "replaced" : "removed", (id) => this.#opened.has(id));
    if (event === "incident" && SEAL_BECOMES[payload.get("code")]) {
      if (!this.seals.has(payload.get("seal")))
        throw new Untrue(`entry ${index}: seal ${payload.get("seal")} was not put on`);
      this.seals.set(payload.get("seal"), SEAL_BECOMES[payload.get("code")]);
    }
    if (event === "unload" || event === "take_back") {
      for (const [id, state] of this.seals) {
        if (state !== "intact") continue;
        if (!read.has(id)) throw new Untrue(`entry ${index}: seal ${id} is in force and was not read`);
        this.seals.set(id, read.get(id) === "intact" && event === "unload" ? "removed" : read.get(id));
      }
    }
    if (event === "send_back" || (event === "unload" && this.#notUnloaded(payload).length)) this.#closedAnew();
    for (const each of named.filter((one) => one.has("class"))) {
      if (this.seals.has(each.get("id"))) throw new Untrue(`entry ${index}: seal ${each.get("id")} was put on before`);
      this.seals.set(each.get("id"), "intact");
      this.#closes.set(each.get("id"), each.get("container"));
    }
  }

  #after(row, event, payload, issuer, authority) {
    if (event === "reach_border") {
      this.#atBorder.add(payload.get("in_place_of") === "truck" || issuer === this.#truck);
      return ["started", "overdue"].includes(this.state) && this.#isThere() ? "at_border" : this.state;
    }
    if (event === "resolve") {
      this.#decisions.set(authority, payload.get("decision"));
      const others = [...this.#decisions].filter(([name]) => name !== authority).map(([, made]) => made);
      return others.includes(payload.get("decision")) ? this.#handedOver(payload.get("decision")) : this.state;
    }
    if (event === "accept") return this.#handedOver("handed_over");
    if (event === "arrive") return this.#plan.get("empty") ? "discharged" : "arrived";
    if (event === "unload") {
      const rest = this.#notUnloaded(payload);
      if (rest.length) {
        this.onBoard = rest;
        return "handed_over";
      }
      return payload.get("as_declared") ? "discharged" : "unloaded";
    }
    if (event === "incident") {
      const consequence = INCIDENT_CONSEQUENCES[payload.get("code")];
      this.#vehicleChanged ||= VEHICLE_CHANGES.includes(payload.get("code"));
      if (this.state !== "held" || payload.has("vehicle")) this.#incidentVehicle = payload.get("vehicle") ?? "";
      if (consequence === "held" && !["held", "overdue"].includes(this.state)) this.#cameFrom = this.state;
      return consequence === "same" ? this.state : consequence;
    }
    if (event === "resume") return this.#cameFrom === "started" && this.#isThere() ? "at_border" : this.#cameFrom;
    if (event === "resolve_overdue")
      return { continue: this.#cameFrom, abort: "aborted", recover: "recovery" }[payload.get("decision")];
    if (event === "start" && this.state !== "sealed" && !this.#plan.get("empty"))
      return "nowhere: it has goods, and no seals";
    if (event === "reroute" && !["planned", "loaded", "sealed"].includes(this.state)) this.#atBorder.clear();
    return row.includes(this.state) ? this.state : row[0];
  }
  // A movement is at the border once both truck and gate have reported it. For a vehicle without an
  // on-board computer, the gate's report is enough.
  #isThere() {
    return this.#atBorder.has(false) && (this.#atBorder.has(true) || !this.#truck);
  }

  #handedOver(decision) {
    return decision === "handed_over" && !this.#plan.get("limit_to_destination_s") ? "discharged" : decision;
  }
}
