// Fills in the numbered boxes of a certificate, as its printed page has them
// (api/documents/certificates/boxes.py). Tests compare the two.

import { balanceOf } from "./account.js";
import { importLine, mass, onwardLines, time, word } from "./assessment_text.js";
import { decode, equal } from "./cbor.js";
import { known, say } from "./languages.js";
import { itemName } from "./overview.js";
import { withExcerpts } from "./standings.js";
import { documentIds, documentOf, readMovement } from "./timeline.js";
import { equipmentAt, observationsOf, witnessedFacts } from "./witnesses.js";

const MAX_RECORD_BYTES = 1024 * 1024;
const NOTHING = "–";
// Positions in the records of a declaration and of a participant.
const [NUMBER, CONTENT, ROLES, DESCRIPTION] = [15, 16, 4, 8];
// The fields of an amendment after which a scale no longer weighs the same load.
const LOAD_FIELDS = ["declarations", "goods_g", "removed_g"];
// On paper, this box says how to verify the page.
const PROOF_BOX = 17;
const COLUMNS = {
  goods: ["declaration", "box.description", "box.declared", "box.carried"],
  checks: ["box.step", "box.when", "box.by", "box.weighed"],
};

// Return what the boxes of a verified certificate are filled from, or null if it lacks the movement's record.
export function formOf(certificate, assessment) {
  if (certificate.record === null) return null;
  const [, departure, destination, carrier, receiver, , containers] = decode(
    certificate.record[0],
    MAX_RECORD_BYTES,
  )[1];
  const movement = readMovement(certificate.record[0]);
  const states = withExcerpts(certificate.mrn, movement.declarations, certificate.states);
  return {
    ...{ departure, destination, carrier, receiver, containers },
    movement,
    crossing: assessment.crossings[0],
    disclosed: new Map(), // by UCR and name
    remarks: assessment.remarks,
    documents: documentIds(certificate.mrn, states)
      .map((id) => states.get(`document/${id}`))
      .filter(Boolean)
      .map(documentOf),
    countries: new Map(certificate.genesis.authorities.map(({ name, country }) => [name, country])),
    record: (key) => (states.get(key) ? decode(states.get(key), MAX_RECORD_BYTES) : null),
  };
}

// Return the parties, commitments and goods of a declaration's present content, or null if the file lacks its record.
export function contentOf(form, ucr) {
  const fields = form.record(`declaration/${ucr}`)?.[CONTENT];
  if (!fields) return null;
  if (fields.length === 1) return Object.fromEntries(decode(fields[0], MAX_RECORD_BYTES));
  // A content that uses nothing of version 3 is stored by position.
  const [consignor, consignee, , , , goods, , , , commitments, , listed] = fields;
  const asMap = (members) => new Map(Object.entries(members));
  return {
    consignor,
    consignee,
    goods: goods.map(([hs]) => asMap({ hs })),
    commitments: commitments.map(([name, sha256]) => asMap({ name, sha256 })),
    goods_list: listed && asMap({ sha256: listed[0] }),
  };
}

// Say how far the truck has come.
export function outcomeOf({ crossing }, language) {
  const key = crossing.crossed_ms === null ? "not_crossed" : crossing.is_closed ? "closed" : "crossed";
  return [say(language, `box.outcome.${key}`), ...onwardLines(crossing, language)].join(" ");
}

// A box with headings is a table. In the others, a row is a value and a note on it.
export function boxesOf(form, language) {
  const filler = new Filler(form, language);
  const boxes = Object.entries(filler.rows()).map(([key, rows], at) => ({
    number: at + 1,
    key,
    label: say(language, `box.${key}`),
    headings: (COLUMNS[key] ?? []).map((each) => say(language, each)),
    rows,
  }));
  const rows = filler.documents();
  const label = say(language, "box.documents");
  return rows.length ? [...boxes, { number: PROOF_BOX + 1, key: "documents", label, headings: [], rows }] : boxes;
}

// A line break separates the parts of a cell, so a signer's text must have none.
const oneLine = (text) => text.replaceAll("\n", " ");
const orElse = (rows, row) => (rows.length ? rows : [row]);
const amendmentTimes = ({ amendments }, fields) =>
  amendments
    .filter(({ changes }) => changes.some(([name]) => fields.includes(name)))
    .map(({ recorded_ms }) => recorded_ms);

function stepOf({ event, mass_g, tare_g }) {
  if (event !== "read") return event;
  return tare_g ? "tare" : mass_g ? "weighing" : "read";
}

// Return the signers whom the certificate shows to be officers and nothing else.
function provenOfficers({ movement, record }) {
  const signers = (movement.timeline?.readings ?? []).map(({ by }) => by);
  return signers.filter((by) => record(`registry/${by}`)?.[ROLES].join() === "customs.officer");
}

class Filler {
  constructor(form, language) {
    this.form = form;
    this.language = language;
    this.timeline = form.movement.timeline;
    // That remark rests on the movement's record alone, and no box may contradict it.
    const isUnweighed = form.remarks.some(({ value }) => value === "trade_only");
    this.observations = observationsOf(this.timeline, isUnweighed ? [] : provenOfficers(form));
    this.facts = witnessedFacts(form.movement);
  }

  rows() {
    const { movement, crossing, departure, destination, carrier, receiver, containers } = this.form;
    const none = [this.t("box.none"), ""];
    const seals = movement.seals.map(([id, , , , state]) =>
      this.number("seal", id, this.word(state === "removed" ? "box.seal" : "seal.state", state)),
    );
    return {
      consignor: orElse(this.parties("consignor", "seller"), none),
      consignee: orElse(this.parties("consignee", "buyer"), none),
      carrier: [this.firm(carrier), ...(crossing.request ? [[crossing.request, this.t("box.request")]] : [])],
      receiver: [this.firm(receiver)],
      exit: [this.post(crossing.exit_post, departure)],
      entry: [this.post(crossing.entry_post, destination)],
      crossed: [this.crossed()],
      vehicle: this.vehicles(),
      containers: orElse(
        containers.map((number) => this.number("container", number)),
        none,
      ),
      seals: orElse(seals, none),
      goods: orElse(
        crossing.goods.map((each) => this.goods(each)),
        [NOTHING, this.t("answer.empty"), "", ""],
      ),
      ...this.masses(),
      checks: orElse(this.checks(), [this.t(movement.timeline ? "box.none" : "box.not_shown"), "", "", ""]),
      signers: [departure, destination].map((each) => [this.service(each), each]),
    };
  }

  t = (key, values = {}) => say(this.language, key, values);
  word = (prefix, name) => word(this.language, prefix, name);
  mass = (mass_g) => (mass_g === null ? NOTHING : mass(mass_g, this.language));
  disclosed = (ucr, name) => this.form.disclosed.get(`${ucr} ${name}`);
  nameOf = (id) => oneLine(this.form.record(`registry/${id}`)?.[DESCRIPTION] ?? "");

  localTime(at_ms, authority) {
    const { crossing, departure } = this.form;
    return time(at_ms, (authority === departure ? crossing.exit_post : crossing.entry_post).utc_offset_min ?? 0);
  }

  // Name each party once, with its declarations unless it has them all.
  parties(role, tradeRole) {
    const { goods } = this.form.crossing;
    const found = new Map();
    for (const { ucr } of goods)
      for (const party of new Set(this.partiesOf(ucr, role, tradeRole).map((each) => JSON.stringify(each))))
        found.set(party, [...(found.get(party) ?? []), ucr]);
    return [...found].map(([party, own]) => {
      const [name, note] = JSON.parse(party);
      const notes = [name && note && this.t(note), own.length < goods.length && own.join(", ")];
      return [oneLine(name) || this.t(note), notes.filter(Boolean).join("; ")];
    });
  }

  partiesOf(ucr, role, tradeRole) {
    const content = contentOf(this.form, ucr);
    if (!content) return [["", "box.not_shown"]];
    const own = this.disclosed(ucr, role);
    const name = String(own?.isInForce ? own.value : (content[role] ?? ""));
    // No contract has checked the shape of a disclosed value.
    const parties = this.disclosed(ucr, "parties")?.value ?? content.parties;
    const traders = (Array.isArray(parties) ? parties : [])
      .filter(
        (party) => party instanceof Map && party.get("role") === tradeRole && (party.get("name") ?? name) !== name,
      )
      .map((party) => [String(party.get("name")), `value.${tradeRole}`]);
    if (own?.isInForce) return [[name, "box.disclosed"], ...traders];
    const ownRole = traders.length ? `box.${role}` : "";
    const former = own?.value ? [[String(own.value), "box.superseded"]] : [];
    return [[name, name ? ownRole : "box.sealed"], ...traders, ...former];
  }

  firm(id) {
    return this.nameOf(id) ? [this.nameOf(id), id] : [id, this.t("box.no_name")];
  }

  service(authority) {
    const country = this.form.countries.get(authority) ?? authority;
    return this.t(known(`box.customs.${country}`) ? `box.customs.${country}` : "box.customs", { country });
  }

  post({ code, names }, authority) {
    return [names[this.language] ?? names.en ?? Object.values(names)[0] ?? code, this.service(authority)];
  }

  crossed() {
    const { crossing, departure, destination } = this.form;
    if (crossing.crossed_ms === null) return [this.t("box.not_crossed"), ""];
    const [there, atHome] = [destination, departure].map((each) => this.localTime(crossing.crossed_ms, each));
    return [there, atHome === there ? "" : atHome];
  }

  source(witness) {
    const isOneSide = ["departure", "destination"].includes(witness);
    return isOneSide ? this.service(this.form[witness]) : this.t(`box.witness.${witness}`);
  }

  // Give the number of a part of the truck, and who has read it.
  number(part, number, note = "") {
    const witness = this.facts.find((fact) => fact.part === part && fact.subject === number)?.witness ?? "not_shown";
    const isMatch = ["vehicle", "trailer"].includes(part) && !["nobody", "not_shown"].includes(witness);
    const seen = this.t(isMatch ? "box.matched" : "box.read", { who: this.source(witness) });
    return [number, [note, seen].filter(Boolean).join("; ")];
  }

  vehicles() {
    const { crossing, movement } = this.form;
    const rows = [this.number("vehicle", crossing.vehicle)];
    if (movement.vehicle !== crossing.vehicle)
      rows.push(this.number("vehicle", movement.vehicle, this.t("box.later_vehicle")));
    const { trailer } = Object.fromEntries(equipmentAt(movement, crossing.crossed_ms));
    for (const { part, subject } of this.facts)
      if (part === "trailer")
        rows.push(this.number(part, subject, this.t(subject === trailer ? "field.trailer" : "box.later_trailer")));
    return rows;
  }

  // Name the truck's proven documents. The remarks say what stands against them.
  documents() {
    return this.form.documents.map(({ number, subject }) => [
      oneLine(number),
      this.word("box.document", subject.split("/")[0]),
    ]);
  }

  goods({ ucr, number, items, more_items, declared_g, mass_g, imported }) {
    const more = more_items ? [this.t("answer.more_items", { n: more_items })] : [];
    const names = [...this.described(ucr, items).map(oneLine), ...more].join("\n") || this.t("answer.goods_not_shown");
    return [
      [ucr, this.form.record(`declaration/${ucr}`)?.[NUMBER] ?? number].filter(Boolean).join("\n"),
      `${names}\n${importLine(imported, this.language)}`,
      this.mass(declared_g),
      this.carried(mass_g, declared_g),
    ];
  }

  described(ucr, names) {
    const items = [...names];
    for (const [number, item] of (contentOf(this.form, ucr)?.goods ?? []).entries()) {
      const description = this.disclosed(ucr, `goods/${number}/description`)?.value;
      const at = items.indexOf(itemName("", item.get("hs")));
      if (description && at >= 0) items[at] = itemName(String(description), item.get("hs"));
    }
    return items;
  }

  // Give the share too, so that nobody pays for a whole declaration of which this truck had a part.
  carried(mass_g, declared_g) {
    if (!mass_g || !declared_g) return this.mass(mass_g);
    const percent = Math.round((100 * mass_g) / declared_g);
    const share = percent === 100 ? [] : [this.t("box.share", { percent: percent || "<1" })];
    return [this.mass(mass_g), ...share].join("\n");
  }

  masses() {
    const { goods, crossed_ms } = this.form.crossing;
    const unknown = [[this.t("box.not_shown"), ""]];
    if (!this.timeline) return { loaded: unknown, arrived: unknown, difference: unknown };
    const arrivals = this.arrivals(crossed_ms);
    const arrived = arrivals.map((seen) => [
      goods.length ? this.mass(seen.goods_g) : this.t("box.none"),
      this.weighedBy(seen),
    ]);
    const booked = this.bookedDifferences();
    return {
      loaded: [this.loaded()],
      arrived: orElse(arrived, [this.t(crossed_ms === null ? "box.not_crossed" : "box.not_weighed"), ""]),
      difference: booked.length ? booked : this.weighedDifferences(arrivals),
    };
  }

  weighings = (side) => this.observations.filter((seen) => seen.goods_g !== null && seen.reading.authority === side);
  signedMass = (mass_g) => `${mass_g > 0 ? "+" : ""}${this.mass(mass_g)}`;

  // Credit a scale only with what it read. The tare may be a yard's, and may include allowances.
  weighedBy({ source, goods_g, reading: { mass_g } }) {
    const who = this.source(source);
    if (mass_g === null || mass_g === goods_g) return this.t("box.weighed_by", { who });
    return this.t("box.net_of", { who, gross: this.mass(mass_g), tare: this.mass(mass_g - goods_g) });
  }

  loaded() {
    const { movement, crossing, departure } = this.form;
    const { masses_g } = crossing;
    if (!Object.keys(masses_g).length || masses_g.planned || movement.state === "refused") return [NOTHING, ""];
    const { loaded_g, basis } = balanceOf(this.timeline);
    const weighings = this.weighings(departure);
    if (!weighings.length && movement.loaded_mass_g === null) return [this.t("box.not_weighed"), ""];
    const weighing = weighings.find(({ goods_g }) => goods_g === loaded_g);
    const notes = [weighing ? this.weighedBy(weighing) : this.t("box.booked")];
    if (basis !== "weighed") notes.push(this.t(`timeline.balance.${basis}`));
    return [this.mass(loaded_g), notes.join("; ")];
  }

  // Return the destination's last weighing of the whole load, after that of its customs if the two differ.
  arrivals(crossed_ms) {
    if (crossed_ms === null) return [];
    const unloadings = this.timeline.readings.filter(({ event }) => event === "unload");
    const changes_ms = amendmentTimes(this.timeline, LOAD_FIELDS).filter((time_ms) => time_ms > crossed_ms);
    const end_ms = Math.min(...unloadings.map(({ recorded_ms }) => recorded_ms), Math.min(...changes_ms) - 1);
    const whole = this.weighings(this.form.destination).filter(({ reading }) => reading.recorded_ms <= end_ms);
    const official = whole.filter(({ source }) => source === "destination").slice(-1);
    return official[0]?.goods_g === whole.at(-1)?.goods_g ? official : [...official, whole.at(-1)];
  }

  bookedDifferences() {
    const { gained_g } = this.timeline.supplement;
    const { masses_g } = this.form.crossing;
    // A load that is still whole on its truck is no difference.
    const isWhole = Object.keys(masses_g).every((place) => ["planned", "under_way"].includes(place));
    const rows = Object.entries(masses_g)
      .filter(([place]) => place !== "crossed" && !isWhole)
      .map(([place, mass_g]) => [this.mass(mass_g), this.word("timeline.account", place)]);
    return gained_g ? [...rows, [this.mass(gained_g), this.t("timeline.balance.gained")]] : rows;
  }

  weighedDifferences(arrivals) {
    const { timeline, form } = this;
    const isDisputed = form.remarks.some(
      ({ resolved, severity, topic }) => !resolved && (severity === "critical" || topic === "dismissal"),
    );
    const rows = isDisputed ? [[this.t("box.see_remarks"), ""]] : [];
    if (!arrivals.length || (timeline.lots.length && !this.weighings(form.departure).length))
      return orElse(rows, [this.t("box.unknown"), ""]);
    // The file does not prove the tolerance. The contract applied it, and opened a finding for anything beyond it.
    const hasFinding = timeline.findings.some(({ kind, verdict }) => kind === "mass" && verdict !== "misread");
    const isRestated = timeline.rulings.length || amendmentTimes(timeline, LOAD_FIELDS).length;
    const note = this.t(hasFinding || isRestated ? "box.scale_differs" : "box.within_tolerance");
    const { loaded_g } = balanceOf(timeline);
    for (const { goods_g } of arrivals)
      if (goods_g !== loaded_g) rows.push([this.signedMass(goods_g - loaded_g), note]);
    const { reading } = arrivals.at(-1);
    const tare_g = reading.tare_g || timeline.tare_g;
    const isComparable = timeline.lots.length && !amendmentTimes(timeline, ["tare_g"]).length;
    const allowed_g = reading.mass_g - tare_g - reading.goods_g;
    if (tare_g && isComparable && allowed_g)
      rows.push([this.t("box.vehicle_differs", { mass: this.signedMass(allowed_g) }), this.t("box.of_vehicle")]);
    return orElse(rows, [this.t("box.none"), ""]);
  }

  scaleLines({ mass_g, tare_g }) {
    const lines = mass_g === null ? [] : [this.mass(mass_g)];
    if (tare_g) lines.push(this.t("box.tare", { mass: this.mass(tare_g) }));
    return orElse(lines, NOTHING);
  }

  checks() {
    return this.observations.map(({ reading, source }) => {
      const { happened_ms, authority, by, statement } = reading;
      const event = stepOf(reading);
      const finding = this.timeline.findings.findLast(
        (found) => found.kind === "mass" && found.statement && equal(found.statement, statement),
      );
      const isRepeated = source === "repeated";
      const role = isRepeated ? this.service(authority) : this.source(source);
      const weighed = isRepeated ? this.t("box.repeated") : this.scaleLines(reading).join("\n");
      return [
        this.word(known(`box.step.${event}`) ? "box.step" : "event.escort", event),
        this.localTime(happened_ms, authority),
        `${role}\n${[this.nameOf(by), by].filter(Boolean).join(", ")}`,
        [weighed, ...(finding ? [this.word("verdict", finding.verdict || "open")] : [])].join("\n"),
      ];
    });
  }
}
