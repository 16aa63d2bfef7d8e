// What a lane has read of a stopped truck, beside its photos, the record, and the last reading of another gate.

import { mass, percent } from "../../core/format.js";
import { t, word } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { classes, html, Notice } from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { editDistance, MarkedText } from "../movement/characters.js";
import { MASS_KINDS, openFindings } from "../movement/describe.js";
import { photoIn } from "../movement/evidence.js";
import { deviceName } from "../queue/gates.js";
import { Photo } from "../records/files.js";

const PHOTO_RETRY_MS = 400;
const sealText = ({ id, state }) => (state === "intact" ? id : `${id} (${word("seal.state", state).toLowerCase()})`);
/** For each part of a reading: its label, the findings that are about it, and its values as texts. */
const PARTS = [
  { name: "vehicle", label: "lanes.plate", kinds: ["vehicle"], texts: ({ vehicle }) => [vehicleName(vehicle)] },
  {
    name: "others",
    label: "lanes.other_plates",
    kinds: [],
    texts: ({ other_plates }) => (other_plates ?? []).map(vehicleName),
  },
  { name: "reported", label: "lanes.reported", kinds: [], texts: differingTexts },
  { name: "trailer", label: "field.trailer", kinds: ["trailer"], texts: ({ trailer }) => [vehicleName(trailer)] },
  {
    name: "containers",
    label: "movement.containers",
    kinds: ["container_missing", "container_unknown"],
    texts: ({ containers }) => containers ?? [],
  },
  {
    name: "seals",
    label: "field.seals",
    kinds: ["seal_broken", "seal_missing", "seal_unknown", "seal_count"],
    texts: ({ seals }) => (seals ?? []).map(sealText),
  },
  {
    name: "mass",
    label: "lanes.gross",
    kinds: MASS_KINDS,
    texts: ({ mass_g }) => [mass(mass_g && Math.round(mass_g / 1000) * 1000)],
  },
];

const expectedOf = ({ record, expected_gross_g }) => ({
  ...record,
  seals: record.seals.filter(({ state }) => state === "intact"),
  mass_g: expected_gross_g,
});

/** The cameras' own texts, where the lane has made something else of them. */
function differingTexts({ reported_plates = [], other_plates = [], vehicle, trailer }) {
  const bare = (plate) => plate?.split("/").pop();
  const shown = [vehicle, trailer, ...other_plates].map(bare);
  return reported_plates.filter((text) => !shown.includes(bare(text)));
}

/** Mark each wrong value against the nearest of those that were expected and not read. The rest of those are missing. */
function marked(name, read, expected) {
  const whole = (text) => html`<span class="marked-text"><mark>${text}</mark></span>`;
  if (name === "mass") return [whole(read[0] ?? t("lanes.unread"))];
  const unread = expected.filter((each) => !read.includes(each));
  const values = read.map((text) => {
    if (expected.includes(text)) return text;
    const nearest = unread.sort((one, other) => editDistance(text, one) - editDistance(text, other)).shift();
    return nearest && !text.includes("(") ? html`<${MarkedText} read=${text} expected=${nearest} />` : whole(text);
  });
  return [...values, ...unread.map(() => whole(t("lanes.unread")))];
}

const lines = (values) => (values.length ? values.map((each) => html`<div>${each}</div>`) : "—");

function LivePhoto({ photo: { device, part, reading, sha256 } }) {
  // The country of a reading may be only the one that its camera assumes.
  const caption = [deviceName(device), ["vehicle", "trailer"].includes(part) ? reading.split("/").pop() : reading]
    .filter(Boolean)
    .join(": ");
  return html`<${Photo} path=${`v1/lanes/photos/${sha256}`} retry_ms=${PHOTO_RETRY_MS} caption=${caption} />`;
}

function scaleNotice([lane, offset_ppm]) {
  const facts = { lane: participantName(lane), share: percent(Math.abs(offset_ppm) / 1e6, 2) };
  return html`<${Notice} key=${lane}>${offset_ppm > 0 ? t("scale.reads_high", facts) : t("scale.reads_low", facts)}<//>`;
}

/** `view` is absent if the truck has no known movement. */
export function Readings({ truck, view }) {
  const record = view?.record;
  const other = record?.readings.findLast((each) => each.by !== truck.lane.terminal && (each.vehicle || each.mass_g));
  const otherStatement = other && view.history.find((each) => each.id === other.statement && photoIn(each));
  // In an outage, only the lane knows the findings.
  const kinds = [
    ...(record ? openFindings(record).map(({ kind }) => kind) : []),
    ...(truck.why === "finding" && truck.action !== "return" ? truck.detail.split(", ") : []),
  ];
  const rows = PARTS.map((part) => {
    const [read, expected, before] = [truck.read, record && expectedOf(view), other].map((each) =>
      each ? part.texts(each).filter(Boolean) : [],
    );
    return {
      ...part,
      read,
      expected,
      before,
      isCause: Boolean(record) && part.kinds.some((each) => kinds.includes(each)),
    };
  }).filter(({ name, read, expected }) => name === "vehicle" || read.length || expected.length);
  const row = ({ name, label, read, expected, before, isCause }) => html`
    <tr key=${name} data-part=${name} class=${classes(isCause && "cause")}>
      <th scope="row">${t(label)}</th>
      <td>${lines(isCause ? marked(name, read, expected) : read)}</td><td>${lines(expected)}</td><td>${lines(before)}</td>
    </tr>
  `;
  const rank = ({ part }) => Number(!rows.some(({ name, isCause }) => isCause && name === part));
  return html`
    <div class="lane-evidence">
      <div class="photos">
        ${truck.photos.toSorted((one, next) => rank(one) - rank(next)).map((photo) => html`<${LivePhoto} key=${photo.sha256} photo=${photo} />`)}
        ${otherStatement && html`<${Photo} key="other" sha256=${photoIn(otherStatement)} statement=${other.statement} caption=${t("lanes.other_gate")} />`}
      </div>
      <div class="table-scroll" tabindex="0" role="group" aria-label=${t("lanes.read_here")}>
        <table class="lane-readings">
          <thead><tr>
            <td></td><th scope="col">${t("lanes.read_here")}</th><th scope="col">${t("finding.expected")}</th>
            <th scope="col">${t("lanes.other_gate")}${other && html`<div>${participantName(other.by)}</div>`}</th>
          </tr></thead>
          <tbody>${rows.map(row)}</tbody>
        </table>
      </div>
    </div>
    ${Object.entries(view?.listed_scales ?? {}).map(scaleNotice)}
  `;
}
