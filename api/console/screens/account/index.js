// The user's own screens: key and settings, what was signed here, and help.

import { Observable } from "../../core/observable.js";
import { isUnsettled, outbox } from "../../core/outbox.js";
import { session } from "../../core/session.js";
import { Account, Renewal } from "./account.js";
import { Help } from "./help.js";
import { Signed } from "./signed.js";

const unsent = new Observable(0);
const countUnsent = () =>
  unsent.set(outbox.value.filter((entry) => isUnsettled(entry) && entry.by === session.value.caller?.id).length);
outbox.subscribe(countUnsent);
session.subscribe(countUnsent);

export const screens = { account: Account, renewal: Renewal, signed: Signed, help: Help };

export const navigation = [
  { screen: "signed", label: "signed.title", icon: "pen-line", group: "personal", order: 900, count: unsent },
  { screen: "help", label: "nav.help", icon: "circle-help", group: "personal", order: 910 },
];
