// Reads QR codes in a photo or a video frame: with the system's reader where there is one, and with ZXing.

// A phone's photo has many more pixels than the densest pass needs, and each costs time.
const MAX_SIDE_PX = 2400;

// It starts with the page, which must work without a network once it is loaded.
const worker = new Worker(new URL("./scanner_worker.js", import.meta.url), { type: "module" });
const failure = new Promise((resolve) => worker.addEventListener("error", resolve));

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

function readWithLibrary(picture) {
  return new Promise((resolve, reject) => {
    const fail = (why) => reject(new Error(`the reader of QR codes could not run: ${why}`));
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = ({ data: { texts, error } }) => {
      port1.close();
      return error ? fail(error) : resolve(texts);
    };
    failure.then(() => fail("reload the page"));
    const pixels = pixelsOf(picture);
    worker.postMessage(pixels, [port2, pixels.data.buffer]);
  });
}

// Return the texts of the codes in an image file or in the current frame of a video. The search goes on until one of
// them is wanted, because a paper may also bear somebody else's code.
export async function codesIn(source, isWanted) {
  const picture = await createImageBitmap(source);
  try {
    const found = await readWithSystem(picture);
    return [...new Set(found.some(isWanted) ? found : [...found, ...(await readWithLibrary(picture))])];
  } finally {
    picture.close();
  }
}
