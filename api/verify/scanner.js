// Reads QR codes in a photo or a video frame: with the system's reader where there is one, and else with a library.

import { decodeQR } from "./vendor/qr.js";

// A phone's photo has many more pixels than the densest pass needs, and each costs time.
const MAX_SIDE_PX = 2400;
export const PHOTO_TIME_LIMIT_MS = 3000;
export const FRAME_TIME_LIMIT_MS = 100;

async function readWithSystem(picture) {
  try {
    // feature-detected: BarcodeDetector
    const detector = new globalThis.BarcodeDetector({ formats: ["qr_code"] });
    return (await detector.detect(picture)).map(({ rawValue }) => rawValue);
  } catch {
    return []; // most browsers have no reader, or have the class without the service behind it
  }
}

function pixelsOf(picture) {
  const scale = Math.min(1, MAX_SIDE_PX / Math.max(picture.width, picture.height));
  const canvas = document.createElement("canvas");
  canvas.width = Math.ceil(picture.width * scale);
  canvas.height = Math.ceil(picture.height * scale);
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d", { willReadFrequently: true }));
  // A transparent background would read as black.
  context.fillStyle = "white";
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.drawImage(picture, 0, 0, canvas.width, canvas.height);
  return context.getImageData(0, 0, canvas.width, canvas.height);
}

function readWithLibrary(picture, timeLimit) {
  const pixels = pixelsOf(picture);
  try {
    return [decodeQR(pixels, { effort: Infinity, timeLimit })];
  } catch {
    return []; // the library throws if it finds no code
  }
}

// Return the texts of the codes in an image file or in the current frame of a video.
export async function codesIn(source, timeLimit_ms) {
  const picture = await createImageBitmap(source);
  try {
    const found = await readWithSystem(picture);
    return found.length ? found : readWithLibrary(picture, timeLimit_ms);
  } finally {
    picture.close();
  }
}
