// Verifies a PDF on the page, with a limit on the time for reading it.

import { verifyAttached } from "./attached_proof.js";

const TIMEOUT_S = 10;

function startReader() {
  const worker = new Worker(new URL("./pdf_worker.js", import.meta.url), { type: "module" });
  const failure = new Promise((resolve) => worker.addEventListener("error", resolve));
  return { worker, failure };
}

// It starts with the page, which must work without a network once it is loaded.
let reader = startReader();

function readAttachments(pdf) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reader.worker.terminate();
      reader = startReader();
      resolve({ error: `the PDF was not read within ${TIMEOUT_S} s` });
    }, 1000 * TIMEOUT_S);
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = ({ data }) => {
      clearTimeout(timer);
      resolve(data);
    };
    // A reader that has not loaded says nothing about the file.
    reader.failure.then(() => reject(new Error("the PDF reader could not start: reload the page")));
    reader.worker.postMessage(pdf, [port2]);
  });
}

export const verifyPdf = async (pdf, verify) => verifyAttached(await readAttachments(pdf), verify);
