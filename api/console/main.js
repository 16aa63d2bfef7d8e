// Starts the console.
//
// The page has no build step: the gateway joins its modules when it serves them (`routes/pages/bundler.py`). It uses
// only the public HTTP API. `core` has keys, requests and formats, `ui` the design system, and `vendor` the libraries
// with their licences. Each folder of `screens` brings its own screens and navigation. Texts are in the message
// catalogue (CONTRIBUTING.md).
//
// `python -m tests.browser.screens FOLDER ru,zh` saves a picture of every screen, dialog and hand-made form at both
// sizes. The tests fail on a route that it leaves out, on a missing translation and on clipped text.

import "./vendor/core-js.js";
import { corridor, refreshCorridor } from "./core/corridor.js";
import { health, refreshHealth } from "./core/gateway.js";
import { html } from "./core/html.js";
import { migrate } from "./core/keyring.js";
import { send } from "./core/outbox.js";
import { theme } from "./core/preferences.js";
import { session, startSession } from "./core/session.js";
import { App } from "./shell/app.js";
import { startShortcuts } from "./shell/shortcuts.js";
import { render } from "./vendor/preact.js";

const HEALTH_EVERY_MS = 2_000;
const CORRIDOR_EVERY_MS = 30_000;
const LIBRARIES_AFTER_MS = 3_000;

const isReady = () => Boolean(health.value.status?.ready) && !health.value.away;

async function watchHealth() {
  const wasReady = isReady();
  await refreshHealth();
  if (isReady() && !wasReady) send();
  setTimeout(watchHealth, HEALTH_EVERY_MS);
}

async function watchCorridor() {
  setTimeout(watchCorridor, (await refreshCorridor()) ? CORRIDOR_EVERY_MS : HEALTH_EVERY_MS);
}

function applyTheme() {
  document.documentElement.dataset.theme = theme.value;
}

// `requirements.js` has then replaced the page with its advice.
if ("unsupported" in document.documentElement.dataset) throw new Error("this browser cannot run the console");
applyTheme();
theme.subscribe(applyTheme);
const refreshed = Promise.all([watchHealth(), watchCorridor()]);
// A browser that has been here before starts with what it has stored.
await Promise.all([migrate(), (health.value.status && corridor.value.posts.length) || refreshed]);
await startSession();
startShortcuts();
render(html`<${App} />`, document.body.appendChild(document.createElement("div")));
document.documentElement.dataset.ready = "yes";
// Files wait for their signer, so every sign-in may have something to send.
session.subscribe(({ phase }) => phase === "active" && send());
send();
// After the first screen, but before the link fails or an upgrade withdraws this release's files.
setTimeout(() => Promise.allSettled([import("./vendor/leaflet.js"), import("./vendor/uplot.js")]), LIBRARIES_AFTER_MS);
