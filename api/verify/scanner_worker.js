// Finds QR codes with ZXing. It runs in a worker, so that the library has no access to the page or its verdict, and
// the page's own security policy need not allow WebAssembly.

import { prepareZXingModule, readBarcodes, WASM_BASE64 } from "./vendor/zxing.js";

const wasmBinary = Uint8Array.from(atob(WASM_BASE64), (each) => each.charCodeAt(0)).buffer;
prepareZXingModule({ overrides: { wasmBinary } });

addEventListener("message", async ({ data: pixels, ports: [port] }) => {
  try {
    const found = await readBarcodes(pixels, { formats: ["QRCode"], textMode: "Plain" });
    port.postMessage({ texts: found.map(({ text }) => text) });
  } catch (error) {
    port.postMessage({ error: String(error) });
  }
});
