// Puts an assessment into words, as the command line and the PDF do (api/documents/assessment_text.py).
// Tests compare the two.

import { alarmSource, alarmState } from "./alarms.js";
import { known, say } from "./languages.js";
import { TOPICS } from "./tables.js";

export const word = (language, prefix, name) =>
  known(`${prefix}.${name}`) ? say(language, `${prefix}.${name}`) : name.replaceAll("_", " ");

// `fraction` has the decimal digits, if there are any.
export function number(whole, fraction, language) {
  const separator = { en: ",", zh: "" }[language] ?? "\u00a0";
  const grouped = String(whole).replace(/\B(?=(\d{3})+$)/g, separator);
  return fraction ? `${grouped}${["ru", "kk"].includes(language) ? "," : "."}${fraction}` : grouped;
}

export function mass(mass_g, language) {
  if (mass_g < 0) return `-${mass(-mass_g, language)}`;
  const fraction = String(mass_g - 1000 * Math.floor(mass_g / 1000))
    .padStart(3, "0")
    .replace(/0+$/, "");
  const n = number(Math.floor(mass_g / 1000), fraction, language);
  return say(language, "unit.kg", { n }).replaceAll(" ", "\u00a0");
}

export function time(at_ms, offset_min = 0) {
  const [hours, minutes] = [Math.floor(Math.abs(offset_min) / 60), Math.abs(offset_min) % 60];
  const zone = `${offset_min < 0 ? "-" : "+"}${hours}${minutes ? `:${String(minutes).padStart(2, "0")}` : ""}`;
  const local = new Date(at_ms + offset_min * 60_000).toISOString().slice(0, 16).replace("T", " ");
  return `${local} UTC${offset_min ? zone : ""}`;
}

// Return the sentences that come before the answers: each truck, its goods and its way, and who signed.
export function lead({ crossings, signers }, language) {
  const lines = crossings.flatMap((each) => crossingLines(each, language));
  return signers.length ? [...lines, say(language, "answer.signers", { names: signers })] : lines;
}

function crossingLines(crossing, language) {
  const { mrn, vehicle, carrier, goods, exit_post, entry_post, crossed_ms, is_closed, masses_g } = crossing;
  const linesOf = (each) => [goodsLine(each, language), importLine(each.imported, language)];
  const way = { exit: placeText(exit_post, language), entry: placeText(entry_post, language) };
  return [
    say(language, "answer.truck", { vehicle, carrier, mrn }),
    ...(crossing.request ? [say(language, "answer.request", { request: crossing.request })] : []),
    ...(goods.length ? goods.flatMap(linesOf) : [say(language, "answer.empty")]),
    ...(isUnusual(masses_g) ? [say(language, "answer.whereabouts", { places: whereabouts(masses_g, language) })] : []),
    crossed_ms === null
      ? say(language, "answer.not_crossed", way)
      : say(language, "answer.crossed", { ...way, time: time(crossed_ms, entry_post.utc_offset_min ?? 0) }),
    ...(crossed_ms !== null && is_closed ? [say(language, "answer.closed")] : []),
    ...onwardLines(crossing, language),
  ];
}

// Say where the goods were sent on to, if they were.
export function onwardLines({ onward_country: country, entry_post }, language) {
  if (!country) return [];
  return [say(language, country === entry_post.code.slice(0, 2) ? "answer.inland" : "answer.onward", { country })];
}

export const isUnusual = (masses_g) => Object.keys(masses_g).some((place) => TOPICS.goods.values[place] !== null);

// Say how much of a load is where.
export function whereabouts(masses_g, language) {
  const place = ([name, mass_g]) => `${word(language, "timeline.account", name)} ${mass(mass_g, language)}`;
  return say(language, "timeline.one", { each: Object.entries(masses_g).map(place) });
}

// Say what became of an export's import, so that nobody takes silence for a release.
export function importLine(imported, language) {
  if (!imported) return say(language, "answer.import", { status: say(language, "answer.import.not_shown") });
  let status = importStatusText(imported, language);
  const refusal = imported.is_for_disposal ? "answer.import.disposal" : "answer.import.refused";
  if (imported.is_refused) status = say(language, refusal, { status });
  for (const difference of imported.differences)
    status = say(language, `answer.import.differs.${difference}`, { status });
  return say(language, imported.is_lot ? "answer.import.lot" : "answer.import", { status });
}

function importStatusText({ state, is_lot, is_for_disposal, released_g, has_every_mass, exported_g }, language) {
  // The other trucks' imports may not be recorded yet.
  if (state === "cancelled" && is_lot) return say(language, "answer.import.none_released");
  if (state !== "released" && is_for_disposal) return say(language, "answer.import.not_released");
  if (state !== "released") return say(language, `answer.import.${state}`);
  if (!released_g) return say(language, "answer.import.no_mass");
  let released = mass(released_g, language);
  if (!has_every_mass) released = say(language, "answer.import.at_least", { mass: released });
  if (exported_g === null) return say(language, "answer.import.released", { mass: released });
  return say(language, "answer.import.released_of", { mass: released, exported: mass(exported_g, language) });
}

function massText({ mass_g, declared_g }, language) {
  if (declared_g === null || declared_g === mass_g) return mass(mass_g, language);
  return say(language, "answer.of_declared", { mass: mass(mass_g, language), declared: mass(declared_g, language) });
}

function goodsLine(goods, language) {
  const { ucr, mass_g, items, more_items } = goods;
  const each = [
    ...(mass_g === null ? [] : [massText(goods, language)]),
    ...(items.length ? items : [say(language, "answer.goods_not_shown")]),
    ...(more_items ? [say(language, "answer.more_items", { n: more_items })] : []),
  ];
  return say(language, "answer.goods", { ucr, each });
}

function placeText({ code, names }, language) {
  const name = names[language] ?? names.en;
  return name ? `${name} (${code.slice(0, 2)})` : code;
}

// Return the post of entry, if a single crossing waits only for a doubt about other loads to end.
function postToAsk({ in_order, remarks, crossings }, language) {
  const awaited = remarks.filter(({ severity, resolved }) => severity === "pending" && !resolved);
  const isOnlyDoubt =
    in_order === "not_yet" && awaited.length > 0 && awaited.every(({ topic }) => topic === "objection");
  return isOnlyDoubt && crossings.length === 1 ? placeText(crossings[0].entry_post, language) : "";
}

// Return whether a file is authentic, in order and current. `is_good` is null if an answer is neither good nor bad.
export function answers(assessment, language, isKnownKind = true) {
  const { authentic, in_order, current, remarks, comparisons, as_of_ms, pdf } = assessment;
  /** @type {(question: string, key: string, is_good: boolean | null, details?: string[], values?: any) => any} */
  const answer = (question, key, is_good, details = [], values = {}) => ({
    question: say(language, `answer.${question}`),
    text: say(language, `answer.${key}`, values),
    is_good,
    details,
  });
  if (!authentic)
    return [
      !isKnownKind || ["no_proof", "unreadable"].includes(pdf)
        ? answer("authentic", `authentic.${isKnownKind ? pdf : "unknown_kind"}`, null)
        : answer("authentic", assessment.later_format ? "authentic.later" : "authentic.no", false),
      answer("in_order", "unknown", null),
      answer("current", "unknown", null),
    ];
  const hasResolved = in_order === "yes" && remarks.some(({ resolved }) => resolved);
  const isAsked = current !== "not_asked";
  const changed = comparisons.flatMap((each) => each.changed);
  const wording = current === "no" && changed.some((key) => key.startsWith("document/")) ? "no_document" : current;
  // A later change can be adverse, so a file that is out of date shows only what was in order.
  const wasInOrder = in_order === "yes" && current === "no";
  const post = postToAsk(assessment, language);
  return [
    pdf ? answer("authentic", "authentic.attached", null) : answer("authentic", "authentic.yes", true),
    answer(
      "in_order",
      `in_order.${post ? "other_load" : wasInOrder ? "outdated" : hasResolved ? "resolved" : in_order}`,
      wasInOrder ? null : ({ yes: true, no: false }[in_order] ?? null),
      remarks.map((each) => remarkText(each, language)),
      { post },
    ),
    answer(
      "current",
      `current.${!isAsked && as_of_ms === null ? "undated" : wording}`,
      isAsked && current !== "not_shown" ? current === "yes" : null,
      [...new Set(changed.map((key) => changeText(key, language)))],
      {
        time: time(as_of_ms ?? 0),
        source: [...new Set(comparisons.map(({ source }) => source))].join(", "),
        compared: time(comparisons.length ? Math.min(...comparisons.map((each) => each.as_of_ms)) : 0),
      },
    ),
  ];
}

// Name the record with this key, which has changed.
function changeText(key, language) {
  const [contract, ...rest] = key.split("/");
  if (key === "document/") return say(language, "answer.changed.unnamed_document");
  if (contract === "document") {
    const [kind, ...number] = rest;
    return say(language, "answer.changed.document", {
      kind: word(language, "box.document", kind),
      number: number.join("/"),
    });
  }
  if (contract === "documents") return say(language, "answer.changed.documents");
  if (["escort", "declaration"].includes(contract))
    return say(language, `answer.changed.${contract}`, { subject: rest.join("/") });
  return say(language, "answer.changed", { record: key });
}

function labelledValue(remark, language) {
  const subject = remark.value === "tare" ? "" : remark.subject; // that of a tare is only the name of a field
  const label = [say(language, `remark.${remark.topic}`), subject].filter(Boolean).join(" ");
  const isRefusal = remark.topic === "import" && remark.value === "cancelled" && !remark.resolved;
  const each = [
    isRefusal ? say(language, "remark.import.refused") : word(language, TOPICS[remark.topic].words, remark.value),
  ];
  const [expected, seen] = [remark.expected, remark.seen].map((value) =>
    typeof value === "number" ? mass(value, language) : value,
  );
  const code = remark.value === "undeclared" ? "timeline.found_goods" : "timeline.compared";
  if (expected !== null) each.push(say(language, code, { expected, seen: seen ?? "–" }));
  else if (seen !== null) each.push(seen);
  if (remark.answer) each.push(word(language, "verdict", remark.answer));
  const source = alarmSource(remark.value, remark.seen);
  const parts = source ? [word(language, "alarm.state", alarmState(remark.answer)), source] : each;
  return `${label}${language === "zh" ? "：" : ": "}${say(language, "timeline.one", { each: parts })}`;
}

// Word a gap of a journey, or a difference between its legs.
function sentence({ value: kind, subject, expected, seen }, language) {
  const spelled = (value) => {
    if (typeof value === "number") return kind === "time" ? time(value) : mass(value, language);
    return value || say(language, "check.none");
  };
  return say(language, `journey.${kind}`, { subject, expected: spelled(expected), seen: spelled(seen) });
}

export function remarkText(remark, language) {
  let text = (remark.topic === "journey" ? sentence : labelledValue)(remark, language);
  if (remark.leg !== null) text = say(language, "journey.at_leg", { leg: remark.leg, text });
  if (remark.resolved) return say(language, "remark.resolved", { text });
  return ["pending", "notice"].includes(remark.severity) ? say(language, `remark.${remark.severity}`, { text }) : text;
}
