// Texts for what a gateway found when it compared a declaration with its previous leg.

import { dateTime, mass } from "../../core/format.js";
import { t } from "../../core/i18n.js";

export const TONES = {
  agrees: "success",
  agrees_so_far: "info",
  differs: "danger",
  invalid: "danger",
  not_checked: "warning",
};

export const resultText = ({ result }) => t(`citation.result.${result}`);
export const reasonText = ({ reason }) => t(`citation.reason.${reason}`);

export function differenceText({ kind, subject, expected, seen }) {
  const spelled = (value) => {
    if (typeof value === "string") return value || t("check.none");
    return kind === "time" ? dateTime(value) : mass(value);
  };
  return t(`journey.${kind}`, { subject, expected: spelled(expected), seen: spelled(seen) });
}

/** Why the result is not an agreement, one line each. */
export const findingsOf = ({ cited, differences }) => [
  ...cited.filter(({ reason }) => reason).map(reasonText),
  ...differences.map(differenceText),
];
