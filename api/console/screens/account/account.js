// The user's key and this browser's settings.

import { duration } from "../../core/format.js";
import { t, word } from "../../core/i18n.js";
import { changeLock, openLockOf, wrappedKeyOf } from "../../core/keyring.js";
import { useObservable } from "../../core/observable.js";
import { theme } from "../../core/preferences.js";
import { href } from "../../core/router.js";
import { IDLE_LOCK_MS, session, signIn } from "../../core/session.js";
import { thumbprint } from "../../core/signing.js";
import { KeyDigits, newLock, ProtectionFields, reportingErrors, useIsDeclined } from "../../shell/protection.js";
import { Renew } from "../../shell/welcome.js";
import { Button, Card, Facts, Form, html, Notice, Page, TextField, useForm } from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";

function ChangeLock({ person }) {
  const form = useForm({ method: "pin" });
  const [isChanged, setChanged] = useState(false);
  const hasPin = wrappedKeyOf(person)?.method === "pin";
  const change = async (values) => {
    // Asked again, so that somebody who finds the desk unlocked cannot make the key theirs.
    const old = await openLockOf(person, values.current);
    const lock = await newLock(values, person);
    const changed = old && (await changeLock(person, old, lock));
    if (changed) await signIn(changed, lock);
    form.replace({ method: "pin" });
    setChanged(true);
  };
  return html`
    <${Form} form=${form} onSubmit=${reportingErrors(change, hasPin ? "current" : "")}>
      ${isChanged && html`<${Notice} tone="success" role="status">${t("account.changed")}<//>`}
      ${hasPin && html`<${TextField} form=${form} name="current" type="password" label=${t("account.current_pin")} />`}
      <${ProtectionFields} form=${form} />
      <div><${Button} type="submit">${t("account.change")}<//></div>
    <//>
  `;
}

function Appearance() {
  const current = useObservable(theme);
  const option = (value) => html`
    <label class="choice">
      <input type="radio" name="theme" value=${value} checked=${value === current} onChange=${() => theme.set(value)} />
      <span>${t(`theme.${value}`)}</span>
    </label>
  `;
  return html`<div class="choices inline" role="radiogroup" aria-label=${t("theme")}>${["system", "light", "dark"].map(option)}</div>`;
}

export function Account({ caller }) {
  const { person } = useObservable(session);
  if (!person) return null;
  const method = wrappedKeyOf(person)?.method;
  const facts = [
    [t("enter.name"), person.name],
    [t("enter.id"), caller.id],
    [t("field.role"), caller.roles.map((role) => word("role", role)).join(", ")],
    [t("keys.thumbprint"), html`<span class="mono">${thumbprint(person.key.kid)}</span>`],
    [t("enter.protection"), t(method ?? "pin.none")],
    [t("account.idle"), method && duration(IDLE_LOCK_MS)],
  ];
  return html`
    <${Page} title=${t("account.title")}>
      <div class="grid">
        <div class="stack">
          <${Card} title=${t("account.key")} actions=${html`<${Button} small href=${href("renewal")}>${t("enter.renew")}<//>`}>
            <${Facts} items=${facts} />
          <//>
          <${Card} title=${t("theme")}><${Appearance} /><//>
        </div>
        ${method && html`<${Card} title=${t("account.change")}><${ChangeLock} person=${person} /><//>`}
      </div>
    <//>
  `;
}

/** Replaces a key that expires soon or has no lock. The old key keeps signing until the new one is enrolled. */
export function Renewal() {
  const { person, lock } = useObservable(session);
  const isDeclined = useIsDeclined(person);
  const [first] = useState(person?.key.kid.join());
  if (!person) return null;
  let content = html`<${Renew} person=${person} lock=${lock} />`;
  if (person.next) {
    content = html`<h2>${t(isDeclined ? "enter.declined" : "enter.wait")}</h2><${KeyDigits} person=${person} />`;
  }
  const isRenewed = person.key.kid.join() !== first;
  return html`
    <${Page} title=${t("enter.renew")} back=${{ href: href("account"), label: t("account.title") }}>
      <${Card} class="narrow">
        ${
          isRenewed
            ? html`<${Notice} tone="success" role="status">${t("account.renewed")}<//>`
            : html`<div class="stack">${content}<p class="muted">${t("enter.meanwhile")}</p></div>`
        }
      <//>
    <//>
  `;
}
