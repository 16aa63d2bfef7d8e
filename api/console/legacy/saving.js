// Downloads documents and proofs as files, because a browser sends no token when it follows a link.

import { element, make } from "./dom.js";
import { ask, Trouble, whole } from "./gateway.js";
import { troubleWords } from "./parts.js";
import { t } from "./speech.js";

const KEPT_MS = 10_000;
// A certificate is assembled, rendered and signed on request, which takes time.
const PATIENCE_MS = 120_000;
const PDF = "application/pdf";
const SHOWN_MS = 10_000;
const LOOK_MS = 100;

// The result of the last download, shown while the page is open because browsers' own notices are
// easy to miss.
let last = { address: "", words: "", failed: false };

export function saved() {
  const here = last.address === location.hash;
  return make("p", { id: "saved", role: "status", class: here && last.failed ? "bad" : "" }, here && last.words);
}

export const save = (button, path, name, accept, said = "paper.saved") => fetched(button, path, accept, (file) => {
  make("a", { href: file, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(file), KEPT_MS);
  return t(said, { name });
});

// Print a PDF from a new tab, where it can also be saved. A browser without a PDF viewer downloads
// it instead.
export async function printOut(button, path, name) {
  // Open the tab during the click; later, the browser would block it as a pop-up.
  const tab = navigator.pdfViewerEnabled ? open("", "_blank") : null;
  if (!tab) return save(button, path, name, PDF);
  tab.document.title = name;
  tab.document.body.textContent = t("loading");
  const done = await fetched(button, path, PDF, async (file) => {
    tab.location = file;
    for (let left = SHOWN_MS; left > 0 && !tab.closed && !isShown(tab); left -= LOOK_MS) await new Promise((next) => setTimeout(next, LOOK_MS));
    if (!tab.closed) tab.print();
    return t("paper.opened", { name });
  });
  if (!done) tab.close();
  return done;
}

const isShown = ({ document: { contentType, readyState } }) => contentType === PDF && readyState === "complete";

// Fetch a file and return whether that succeeded. `deliver` receives its URL and returns a status
// message.
async function fetched(button, path, accept, deliver) {
  const address = location.hash;
  const tell = (words, failed = false) => {
    last = { address, words, failed };
    element("saved")?.replaceWith(saved());
  };
  button.disabled = true;
  tell(t("loading"));
  try {
    tell(await deliver(URL.createObjectURL(await whole((await ask(path, { accept, patience_ms: PATIENCE_MS })).blob()))));
    return true;
  } catch (error) {
    if (!(error instanceof Trouble)) throw error;
    tell(troubleWords(error), true);
    return false;
  } finally {
    button.disabled = false;
  }
}
