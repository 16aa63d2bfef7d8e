// The fields with which a person chooses a PIN or a passkey, and the screens of a key that is not accepted yet.

import { hex } from "../core/bytes.js";
import { GatewayError } from "../core/gateway.js";
import { t } from "../core/i18n.js";
import { useObservable } from "../core/observable.js";
import { declinedKey, requestEnrolment } from "../core/session.js";
import { thumbprint } from "../core/signing.js";
import { errorText } from "../core/terms.js";
import { MIN_PIN_LENGTH, newPasskeyLock, newPinLock, supportsPasskeys, UnlockError } from "../core/vault.js";
import { ActionButton, FormError, html, Notice, RadioField, TextField } from "../ui/index.js";

/** A PIN that repeats a short group, or counts up or down, is among the first that anybody tries. */
const isGuessable = (pin) => /^(.{1,3})\1+$/.test(pin) || "01234567890 9876543210".includes(pin);

function checkPin(pin) {
  if (pin.length < MIN_PIN_LENGTH) return t("pin.too_short", { n: MIN_PIN_LENGTH });
  return isGuessable(pin) && t("pin.guessable");
}

export function ProtectionFields({ form }) {
  const options = ["pin", "passkey"].map((value) => ({ value, label: t(value), hint: t(`${value}.about`) }));
  return html`
    ${supportsPasskeys() && html`<${RadioField} form=${form} name="method" label=${t("enter.protection")} options=${options} />`}
    ${
      form.values.method === "pin" &&
      html`
        <${TextField} form=${form} name="pin" type="password" label=${t("pin.new")} hint=${t("pin.hint", { n: MIN_PIN_LENGTH })} check=${checkPin} />
        <${TextField} form=${form} name="again" type="password" label=${t("pin.again")}
          check=${(again) => again !== form.values.pin && t("pin.differs")} />
      `
    }
  `;
}

/** Make the lock that `ProtectionFields` describe. */
export const newLock = ({ method, pin }, owner) => (method === "pin" ? newPinLock(pin) : newPasskeyLock(owner));

/** Wrap a form's handler, so that a wrong PIN or the gateway's refusal appears among the form's errors. */
export function reportingErrors(handler, pinField = "") {
  return async (values) => {
    try {
      await handler(values);
    } catch (error) {
      if (error instanceof UnlockError) throw new FormError(t(error.reason, error.values), pinField);
      throw error instanceof GatewayError ? new FormError(errorText(error)) : error;
    }
  };
}

export function useIsDeclined(person) {
  const declined = useObservable(declinedKey);
  return Boolean(person) && declined === hex((person.next ?? person.key).kid);
}

/** The digits that the registrar compares before enrolling a person's newest key, and whether that was declined. */
export function KeyDigits({ person }) {
  const key = person.next ?? person.key;
  const again = html`<${ActionButton} small id="ask-again" action=${() => requestEnrolment(person, key)}>${t("enter.ask_again")}<//>`;
  return html`
    ${useIsDeclined(person) && html`<${Notice} tone="danger" role="alert" action=${again}>${t("enter.declined.advice")}<//>`}
    <div class="key-digits"><p class="digits">${thumbprint(key.kid)}</p><p class="muted">${person.participant}</p></div>
  `;
}
