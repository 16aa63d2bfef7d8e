// Runs the screens that do not use the design system yet.

import { useData } from "../core/data.js";
import { language } from "../core/i18n.js";
import { Card, ErrorNotice, html, Page } from "../ui/index.js";
import { useEffect, useRef } from "../vendor/hooks.js";
import { decide } from "./deciding.js";
import { decision } from "./decision.js";
import { declaration, declarations } from "./declarations.js";
import { show } from "./dom.js";
import { entry } from "./entry.js";
import { erasure, erasures } from "./erasures.js";
import { search, trucks } from "./finding.js";
import { keys, participant } from "./keys.js";
import { counted, mirror } from "./mirror.js";
import { movement } from "./movement.js";
import { network, post } from "./network.js";
import { passages } from "./passages.js";

const adapt = (screen) => ({ params, caller }) => {
  const body = useRef(null);
  const open = () => screen.open(body.current, params, session);
  const session = { parameters: params, anew: open, caller: { ...caller, sees_all: caller.seesAll, decides: caller.isOfficer, registrar: caller.isRegistrar } };
  const { data, error } = useData(screen.open ? null : location.hash || "#", { load: () => screen.load(params, session), every_ms: screen.every_ms });
  useEffect(() => { if (screen.open) open(); else if (data !== undefined) show(body.current, screen.draw(data, session)); }, [data, language.value]);
  return html`<${Page} title=${screen.title(params, session)}><${ErrorNotice} error=${data === undefined && error} /><${Card}><div class="legacy" ref=${body}></div><//><//>`;
};

const all = { decide, movement, declaration, declarations, sign: decision, keys, participant, network, post, passages, mirror, counted, entry, erasures, erasure, search, trucks };
export const screens = Object.fromEntries(Object.entries(all).map(([name, screen]) => [name, adapt(screen)]));
export const WORDS = {};
const seesAll = (caller) => caller.seesAll;
export const navigation = [
  { screen: "decide", label: "nav.decide", icon: "inbox", group: "work", order: 100, shown: (caller) => caller.isOfficer },
  { screen: "trucks", label: "nav.movements", icon: "truck", group: "work", order: 200 },
  { screen: "declarations", label: "nav.declarations", icon: "file-text", group: "work", order: 210 },
  { screen: "post", label: "nav.post", icon: "clock", group: "reports", order: 400, shown: seesAll },
  { screen: "mirror", label: "nav.mirror", icon: "scale", group: "reports", order: 410, shown: seesAll },
  { screen: "erasures", label: "nav.erasures", icon: "trash-2", group: "administration", order: 650, shown: (caller) => caller.isOfficer || caller.isRegistrar },
  { screen: "keys", label: "nav.keys", icon: "key-round", group: "administration", order: 600, shown: (caller) => caller.isRegistrar },
  { screen: "network", label: "nav.network", icon: "network", group: "administration", order: 690 },
];
