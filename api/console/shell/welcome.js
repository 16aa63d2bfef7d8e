// Everything before the workspace: choosing a person, unlocking, making a key, and waiting for the registrar.

import { zonedDateTime } from "../core/format.js";
import { countryOf, health } from "../core/gateway.js";
import { pair, t, word } from "../core/i18n.js";
import { newPerson, openLockOf, people, removePerson, wrappedKeyOf } from "../core/keyring.js";
import { useObservable } from "../core/observable.js";
import { PARTICIPANT_ID } from "../core/parse.js";
import { href, navigate, route } from "../core/router.js";
import { keyOutcome, recheck, register, renewKey, session, signIn, signOut } from "../core/session.js";
import { authorityName } from "../core/terms.js";
import {
  ActionButton,
  alertCount,
  Badge,
  Button,
  Dialog,
  ErrorNotice,
  Facts,
  Form,
  html,
  Icon,
  Notice,
  SelectField,
  TextField,
  useForm,
  useTitle,
} from "../ui/index.js";
import { useEffect, useLayoutEffect, useState } from "../vendor/hooks.js";
import { Avatar, Brand, LanguageSelect } from "./parts.js";
import { KeyDigits, newLock, ProtectionFields, reportingErrors, useIsDeclined } from "./protection.js";

const ROLES = ["customs.officer", "customs.registrar", "carrier", "declarant", "agency", "auditor"];

/** The link that `comity up` prints, if the page was opened by one: `#try=role`, with optional `as`, `name`, `to`. */
export function demoLink() {
  const link = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
  return link.try ? link : null;
}

function participantId(role, name) {
  const authority = health.value.status?.authority;
  if (!authority) return name;
  return role.startsWith("customs.") ? `${authority}/${name}` : `${countryOf(authority).toLowerCase()}/${role}/${name}`;
}

function Panel({ title, children }) {
  useTitle(title);
  return html`<h1>${title}</h1>${children}`;
}

/** One click makes a key without a PIN, which the demonstration's registrar enrols. */
function Demo({ link: { try: role, as: id, name = "", to = "" }, everybody }) {
  const start = async () => {
    const isMatch = (person) =>
      person.isDemo && person.role === role && (id ? person.participant === id : person.name === name);
    const known = everybody.find((person) => isMatch(person) && person.ledger === health.value.status?.genesis_sha256);
    const participant = id ?? participantId(role, `visitor-${crypto.randomUUID().slice(0, 8)}`);
    if (known) await signIn(known, null);
    else await register(await newPerson({ participant, role, name, isDemo: true }, null), null);
    navigate(`#/${to}`, { replace: true });
  };
  return html`
    <${Panel} title=${t("demo.title")}>
      <p class="muted">${t("demo.about")}</p>
      <${ActionButton} id="try" variant="primary" action=${start}>${pair(t("demo.start"), name || word("role", role))}<//>
    <//>
  `;
}

function NewKey({ onBack }) {
  const form = useForm({ method: "pin" });
  const create = async (values) => {
    const details = { participant: values.id.trim().toLowerCase(), role: values.role, name: values.name?.trim() ?? "" };
    const lock = await newLock(values, details);
    await register(await newPerson(details, lock), lock);
  };
  const role = form.values.role ?? ROLES[0];
  const example = participantId(role, role.startsWith("customs.") ? "officer-17" : "astyk");
  return html`
    <${Panel} title=${t("enter.title")}>
      <p class="muted">${t("enter.about")}</p>
      <${Form} form=${form} onSubmit=${reportingErrors(create)}>
        <${TextField} form=${form} name="name" label=${t("enter.name")} maxLength=${200} optional />
        <${SelectField} form=${form} name="role" label=${t("field.role")}
          options=${ROLES.map((value) => ({ value, label: word("role", value) }))} />
        <${TextField} form=${form} name="id" label=${t("enter.id")} hint=${t("enter.id.hint", { text: example })} pattern=${PARTICIPANT_ID} />
        <${ProtectionFields} form=${form} />
        <div class="actions">
          <${Button} type="submit" variant="primary">${t("enter.make")}<//>
          ${onBack && html`<${Button} variant="quiet" onClick=${onBack}>${t("back")}<//>`}
        </div>
      <//>
    <//>
  `;
}

function PersonLine({ person }) {
  return html`
    <${Avatar} person=${person} />
    <span class="user-text">
      <strong>${person.name || person.participant}</strong>
      <span>${[word("role", person.record?.roles[0] ?? person.role), person.name && person.participant].filter(Boolean).join(" · ")}</span>
    </span>
    ${!wrappedKeyOf(person) && html`<${Badge} tone="warning">${t(person.isDemo ? "demo.title" : "pin.none")}<//>`}
  `;
}

function RemoveKey({ person, label, onRemoved }) {
  const [isAsking, setAsking] = useState(false);
  const remove = async () => {
    await removePerson(person);
    onRemoved();
  };
  return html`
    <${Button} variant="quiet" id="forget" onClick=${() => setAsking(true)}>${label}<//>
    ${
      isAsking &&
      html`<${Dialog} title=${t("enter.forget")} onClose=${() => setAsking(false)}>
        <div class="stack">
          <p>${t("unlock.remove.about", { name: person.participant })}</p>
          <div><${ActionButton} variant="danger" action=${remove}>${t("enter.forget")}<//></div>
        </div>
      <//>`
    }
  `;
}

function Unlock({ person, isLocked, onLeave }) {
  const form = useForm();
  const waiting = useObservable(alertCount);
  const method = wrappedKeyOf(person)?.method;
  useLayoutEffect(() => document.getElementById(form.idOf("pin"))?.focus(), []);
  const unlock = async ({ pin }) => signIn(person, await openLockOf(person, pin));
  return html`
    <${Panel} title=${t(isLocked ? "session.locked" : "session.sign_in")}>
      <div class="person"><${PersonLine} person=${person} /></div>
      ${isLocked && waiting > 0 && html`<${Notice} tone="warning" icon="bell" role="status">${t("session.waiting", { n: waiting })}<//>`}
      <${Form} form=${form} onSubmit=${reportingErrors(unlock, method === "pin" ? "pin" : "")}>
        ${method === "pin" && html`<${TextField} form=${form} name="pin" type="password" label=${t("pin")} />`}
        <${Button} type="submit" id="unlock" variant="primary" icon=${method === "passkey" ? "fingerprint" : undefined}>
          ${t(method === "passkey" ? "unlock.with_passkey" : "unlock")}
        <//>
      <//>
      <div class="actions spread">
        <${Button} variant="quiet" id="change-user" icon="users" onClick=${onLeave}>${t("session.change_user")}<//>
        <${RemoveKey} person=${person} label=${t(method ? "unlock.forgotten" : "enter.forget")} onRemoved=${onLeave} />
      </div>
    <//>
  `;
}

function People({ everybody, onChoose, onNew }) {
  const line = (person) => html`
    <button type="button" class="person" data-participant=${person.participant} onClick=${() => onChoose(person)}>
      <${PersonLine} person=${person} /><${Icon} name="chevron-right" />
    </button>
  `;
  return html`
    <${Panel} title=${t("session.who")}>
      <div class="people">${everybody.map(line)}</div>
      <${Button} id="new-person" icon="user-plus" onClick=${onNew}>${t("session.new_person")}<//>
    <//>
  `;
}

export function Renew({ person, lock }) {
  const form = useForm({ method: "pin" });
  const needsLock = !lock && !person.isDemo;
  const renew = async (values) => renewKey(needsLock ? await newLock(values, person) : lock);
  return html`
    <${Form} form=${form} onSubmit=${reportingErrors(renew)}>
      <p>${t("enter.anew")}</p>
      ${needsLock && html`<${ProtectionFields} form=${form} />`}
      <div><${Button} type="submit" id="renew" variant="primary">${t("enter.make")}<//></div>
    <//>
  `;
}

/** A token error that concerns this computer, such as its clock. */
function ComputerFault({ refusal }) {
  const clocks = refusal.code === "token_expired" &&
    refusal.time_ms > 0 && [
      [t("clock.own"), zonedDateTime(Date.now())],
      [t("clock.gateway"), zonedDateTime(refusal.time_ms)],
    ];
  return html`
    <${ErrorNotice} error=${refusal} />
    ${clocks && html`<${Facts} items=${clocks} /><p class="muted">${t("clock.advice")}</p>`}
    <div><${ActionButton} id="try-again" variant="primary" action=${recheck}>${t("clock.try_again")}<//></div>
  `;
}

/** Explains why the gateway does not accept the key: it is not enrolled yet, is suspended, or has ended. */
function Pending({ person, lock, refusal }) {
  const outcome = keyOutcome(refusal);
  const hasEnded = outcome === "key_expired" || outcome === "key_revoked";
  const isPaused = outcome === "key_suspended" || outcome === "key_not_yet_valid";
  const isDeclined = useIsDeclined(person);
  let title = t(isDeclined ? "enter.declined" : "enter.wait");
  let content = html`
    <${KeyDigits} person=${person} />
    ${!isDeclined && html`<p class="muted">${t("enter.waiting")}</p>`}
  `;
  if (refusal.code !== "token_untrusted" && !refusal.isTemporary) {
    [title, content] = [t("session.sign_in"), html`<${ComputerFault} refusal=${refusal} />`];
  } else if (hasEnded && !person.next) {
    [title, content] = [word("outcome", outcome), html`<${Renew} person=${person} lock=${lock} />`];
  } else if (isPaused) {
    [title, content] = [word("outcome", outcome), html`<p class="muted">${t("enter.resumes")}</p>`];
  }
  return html`
    <${Panel} title=${title}>
      ${content}
      <div class="actions spread">
        <${Button} variant="quiet" id="change-user" icon="users" onClick=${signOut}>${t("session.change_user")}<//>
        <${RemoveKey} person=${person} label=${t("enter.forget")} onRemoved=${signOut} />
      </div>
    <//>
  `;
}

function Step() {
  const { phase, person, lock, refusal } = session.value;
  const [everybody, setEverybody] = useState(/** @type {import("../core/keyring.js").Person[] | null} */ (null));
  const [chosen, choose] = useState(/** @type {any} */ (null));
  useEffect(() => {
    people().then(setEverybody);
  }, [phase, chosen, route.value]);
  useLayoutEffect(() => choose(null), [phase]);
  const link = demoLink();
  if (!globalThis.crypto?.subtle)
    return html`<${Panel} title=${t("session.sign_in")}><${Notice} tone="danger">${t("enter.insecure")}<//><//>`;
  if (!everybody) return null;
  if (link) return html`<${Demo} link=${link} everybody=${everybody} />`;
  if (phase === "pending") return html`<${Pending} person=${person} lock=${lock} refusal=${refusal} />`;
  if (phase === "locked") return html`<${Unlock} person=${person} isLocked onLeave=${signOut} />`;
  if (!everybody.length) return html`<${NewKey} />`;
  if (chosen === "new") return html`<${NewKey} onBack=${() => choose(null)} />`;
  if (chosen) return html`<${Unlock} person=${chosen} onLeave=${() => choose(null)} />`;
  return html`<${People} everybody=${everybody} onChoose=${choose} onNew=${() => choose("new")} />`;
}

const Introduction = () => html`
  <section class="introduction stack">
    <p class="introduction-lead">${t("welcome.what")}</p>
    <p class="muted">${t("welcome.visitor")}</p>
    <div><${Button} id="to-verifier" icon="shield-check" href="../verify/">${t("nav.verify")}<//></div>
  </section>
`;

export function Welcome() {
  const { phase, lost } = session.value;
  const { status } = useObservable(health);
  return html`
    <div class="welcome">
      <header><${Brand} note=${authorityName(status?.authority ?? "")} /><${LanguageSelect} /></header>
      <main id="page" class="welcome-main">
        ${phase === "signed_out" && html`<${Introduction} />`}
        <div class="welcome-card stack">
          ${lost && html`<${Notice} tone="danger" role="alert" title=${t("session.key_lost")}>${t("session.key_lost.about", { name: lost })}<//>`}
          <${Step} />
        </div>
      </main>
      <footer>
        <a href=${href("network")}>${t("nav.network")}</a>
        ${phase !== "signed_out" && html`<a href="../verify/">${t("nav.verify")}</a>`}
      </footer>
    </div>
  `;
}
