// Shows a truck's position fixes as a drawing and as a table.

import { make } from "./dom.js";
import { get } from "./gateway.js";
import { DRIVING, entryLink, table, when } from "./parts.js";
import { distance, pair, postName, t } from "./speech.js";

const MAX_WIDTH = 800;
const HEIGHT = 160;
const MARGIN = 24;
const NAME_WIDTH = 100;
const DEGREE = 1_000_000;
const SHOWN = 20;

const degrees = (udeg) => (udeg / DEGREE).toFixed(4);

// A post's name may include coordinates: `KZ/BAKHTY@46672000,82735000`. Otherwise its UN/LOCODE is
// looked up at the gateway.
const listed = new Map();
const postsOf = ({ route, exit_post, entry_post }) => [...new Set([exit_post, ...route, entry_post])];

export async function findPosts(record) {
  const asked = postsOf(record).filter((place) => !place.includes("@") && !listed.has(place));
  await Promise.all(asked.map(async (place) => {
    // Retry if the gateway was unavailable, but cache an unknown code.
    const found = await get(`v1/reference/unlocode/${encodeURIComponent(place)}`, { open: true }).catch((error) => (error.isForLater ? null : {}));
    if (found === null) return;
    const { latitude_udeg: latitude, longitude_udeg: longitude } = found;
    listed.set(place, Number.isInteger(latitude) ? { name: place, latitude, longitude } : null);
  }));
}

function postAt(place) {
  const found = place.match(/^([^@]+)@(-?\d+),(-?\d+)$/);
  return found ? { name: found[1], latitude: Number(found[2]), longitude: Number(found[3]) } : listed.get(place);
}

const EARTH_M = 6_371_000;
const radians = (udeg) => (udeg / DEGREE) * (Math.PI / 180);

// Return the straight-line distance.
function metresBetween(one, other) {
  const [north, east] = [radians(other.latitude - one.latitude), radians(other.longitude - one.longitude)];
  const half = Math.sin(north / 2) ** 2 + Math.cos(radians(one.latitude)) * Math.cos(radians(other.latitude)) * Math.sin(east / 2) ** 2;
  return 2 * EARTH_M * Math.asin(Math.sqrt(half));
}

// Describe a moving truck's last known distance from the post ahead, and the time. Use the other
// post if that one's location is unknown.
export function whereabouts({ position, state, exit_post, entry_post }) {
  const next = state === "handed_over" ? [entry_post, exit_post] : [exit_post, entry_post];
  const place = next.find(postAt);
  if (!position || !place || !DRIVING.includes(state)) return "";
  const here = { latitude: position.latitude_udeg, longitude: position.longitude_udeg };
  return t("movement.away", { far: distance(metresBetween(here, postAt(place))), post: postName(place), time: when(position.at_ms, { date: false }) });
}

// Describe a position by the nearest post. The table shows the coordinates.
function nearest(fix, record) {
  const [post] = postsOf(record).map(postAt).filter(Boolean).toSorted((one, other) => metresBetween(fix, one) - metresBetween(fix, other));
  return post && t("movement.away", { far: distance(metresBetween(fix, post)), post: postName(post.name), time: when(fix.at_ms) });
}

export function trackOf(record, events) {
  const fixes = events
    .filter(({ payload }) => payload.get("fix") instanceof Map)
    .map(({ payload, id, block_time_ms }) => ({ id, at_ms: payload.get("fix").get("at_ms") ?? block_time_ms, latitude: payload.get("fix").get("latitude_udeg"), longitude: payload.get("fix").get("longitude_udeg"), speed: payload.get("fix").get("speed_mm_s") }));
  if (!fixes.length) return make("p", { class: "faint" }, t("movement.nowhere"));
  const last = fixes.at(-1);
  const rows = fixes.slice(-SHOWN).reverse().map(({ id, at_ms, latitude, longitude, speed }) => [entryLink(id, when(at_ms)), `${degrees(latitude)}, ${degrees(longitude)}`, t("unit.km_h", { n: Math.round((speed ?? 0) * 0.0036) })]);
  return [
    make("p", {}, pair(t("movement.position"), nearest(last, record) ?? `${when(last.at_ms)}, ${degrees(last.latitude)}, ${degrees(last.longitude)}`)),
    drawing(fixes, record),
    make("details", {}, make("summary", {}, t("table")), table([t("entry.time"), t("movement.place"), ""], rows)),
  ];
}

function drawing(fixes, record) {
  const width = Math.min(MAX_WIDTH, innerWidth - 2 * MARGIN); // redraw instead of scaling, so labels stay legible
  const posts = postsOf(record).map(postAt).filter(Boolean);
  const points = [...fixes, ...posts];
  const [west, east] = [Math.min(...points.map(({ longitude }) => longitude)), Math.max(...points.map(({ longitude }) => longitude))];
  const [south, north] = [Math.min(...points.map(({ latitude }) => latitude)), Math.max(...points.map(({ latitude }) => latitude))];
  const narrower = Math.cos((((south + north) / 2 / DEGREE) * Math.PI) / 180);
  const scale = Math.min((width - 2 * NAME_WIDTH) / Math.max(1, (east - west) * narrower), (HEIGHT - 2 * MARGIN) / Math.max(1, north - south));
  const x = (longitude) => (width / 2 + (longitude - (west + east) / 2) * narrower * scale).toFixed(1);
  const y = (latitude) => (HEIGHT / 2 - (latitude - (south + north) / 2) * scale).toFixed(1);
  const line = fixes.map(({ longitude, latitude }) => `${x(longitude)},${y(latitude)}`).join(" ");
  const last = fixes.at(-1);
  // Label a post of unknown location at the edge that the truck is heading to or coming from.
  const goesEast = last.longitude >= (posts.find(({ name }) => record.exit_post.startsWith(name)) ?? fixes[0]).longitude;
  const beyond = (place, isEast) => !postAt(place) && make("svg:text", { x: isEast ? width - 8 : 8, y: HEIGHT / 2, "text-anchor": isEast ? "end" : "start" }, isEast ? `${postName(place)} →` : `← ${postName(place)}`);
  return make("svg", { viewBox: `0 0 ${width} ${HEIGHT}`, class: "track", role: "img", "aria-label": t("movement.track") },
    make("svg:polyline", { points: line }),
    posts.map(({ name, longitude, latitude }) => [make("svg:circle", { cx: x(longitude), cy: y(latitude), r: 4, class: "post" }), make("svg:text", { x: x(longitude), y: Number(y(latitude)) - 9, "text-anchor": "middle" }, postName(name))]),
    beyond(record.exit_post, !goesEast), beyond(record.entry_post, goesEast),
    make("svg:circle", { cx: x(last.longitude), cy: y(last.latitude), r: 7, class: "now" }));
}
