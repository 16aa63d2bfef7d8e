// The fields with which a person chooses a PIN or a passkey, and the screens of a key that is not accepted yet.

import { GatewayError } from "../core/gateway.js";
import { t } from "../core/i18n.js";
import { thumbprint } from "../core/signing.js";
import { errorText } from "../core/terms.js";
import { MIN_PIN_LENGTH, newPasskeyLock, newPinLock, supportsPasskeys, UnlockError } from "../core/vault.js";
import { FormError, html, RadioField, TextField } from "../ui/index.js";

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

/** The digits that the registrar compares before enrolling a key. */
export const KeyDigits = ({ kid, participant }) => html`
  <div class="key-digits"><p class="digits">${thumbprint(kid)}</p><p class="muted">${participant}</p></div>
`;
