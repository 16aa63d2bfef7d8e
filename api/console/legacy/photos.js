// Shows photos as thumbnails that enlarge on click. Each is fetched once from the user's own
// gateway. The other side's photos are replicated there and may lag briefly.

import { hex } from "../../verify/cbor.js";
import { make } from "./dom.js";
import { ask, Trouble, whole } from "./gateway.js";
import { pair, t } from "./speech.js";

const LOOK_AGAIN_MS = 5_000;
const KEPT = 40;

// The gateway's limits. A seal is still legible at tablet width.
const [JPEG, JPEG_BEGINS, MOST_BYTES] = ["image/jpeg", "ffd8ff", 4 * 1024 * 1024];
const [LONGEST_PX, QUALITY] = [2560, 0.85];

// Return a photo that the gateway accepts, converting it if it is too large or not a JPEG. Return
// null if the file is not an image.
export async function asPhoto(file) {
  const begins = new Uint8Array(await file.slice(0, 3).arrayBuffer());
  if (hex(begins) === JPEG_BEGINS && file.size <= MOST_BYTES) return new Blob([file], { type: JPEG });
  const picture = await createImageBitmap(file).catch(() => null);
  if (!picture) return null;
  const scale = Math.min(1, LONGEST_PX / Math.max(picture.width, picture.height));
  const canvas = new OffscreenCanvas(Math.ceil(picture.width * scale), Math.ceil(picture.height * scale));
  canvas.getContext("2d").drawImage(picture, 0, 0, canvas.width, canvas.height);
  return canvas.convertToBlob({ type: JPEG, quality: QUALITY });
}

const fetched = new Map(); // by hash: { url, looked_ms }

async function look(hash, statement) {
  const place = { url: "", looked_ms: Date.now() };
  fetched.set(hash, place);
  try {
    place.url = URL.createObjectURL(await whole((await ask(`v1/attachments/${hash}?statement=${statement}`)).blob()));
  } catch (error) {
    if (!(error instanceof Trouble)) throw error;
    return;
  }
  for (const [name, { url }] of fetched) {
    if (fetched.size <= KEPT) break;
    URL.revokeObjectURL(url);
    fetched.delete(name);
  }
  for (const each of document.querySelectorAll(`[data-photo="${hash}"]`)) each.replaceWith(shown(hash, each.title));
}

const shown = (hash, title) => make("button", { type: "button", class: "photo", "data-photo": hash, title }, make("img", { src: fetched.get(hash).url, alt: title }));

export function photo(hash, statement, title) {
  const place = fetched.get(hash);
  if (place?.url) return shown(hash, title);
  if (!place || Date.now() - place.looked_ms > LOOK_AGAIN_MS) void look(hash, statement);
  return make("span", { class: "faint", "data-photo": hash, title }, pair(title, t("movement.photo.elsewhere")));
}

// One delegated listener, so that thumbnails need not be replaced on each re-render.
addEventListener("click", ({ target }) => {
  const pressed = target.closest("button[data-photo]");
  if (!pressed) return;
  const dialog = make("dialog", { "aria-label": pressed.title }, make("p", {}, pressed.title), make("img", { src: fetched.get(pressed.dataset.photo).url, alt: pressed.title }), make("button", { type: "button", autofocus: true, onclick: () => dialog.close() }, t("back")));
  dialog.addEventListener("close", () => { dialog.remove(); pressed.focus(); });
  document.body.append(dialog);
  dialog.showModal();
});
