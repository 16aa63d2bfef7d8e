// The application's frame: navigation by role, search, the network's health, and the current screen.

import { corridor } from "../core/corridor.js";
import { STALE_AFTER_MS, staleSince } from "../core/data.js";
import { dateTime, time } from "../core/format.js";
import { authorities, health, isImpaired, setAside } from "../core/gateway.js";
import { language, t, word } from "../core/i18n.js";
import { wrappedKeyOf } from "../core/keyring.js";
import { namesLoaded } from "../core/names.js";
import { useObservable } from "../core/observable.js";
import { href, navigate, restoreScroll, route } from "../core/router.js";
import { callerOf, lockDesk, session, signOut } from "../core/session.js";
import { authorityName } from "../core/terms.js";
import { FOLDERS } from "../screens/index.js";
import { Button, classes, Empty, html, Icon, Menu, Notice, Page, Tabs } from "../ui/index.js";
import { useErrorBoundary, useLayoutEffect, useRef, useState } from "../vendor/hooks.js";
import { Avatar, Brand, LanguageSelect } from "./parts.js";
import { usePreloading } from "./preloading.js";
import { demoLink, Welcome } from "./welcome.js";

/**
 * @typedef {import("../core/session.js").Caller} Caller
 *
 * @typedef {object} NavigationItem
 * @property {string} screen
 * @property {string} label the key of a translation
 * @property {string} icon
 * @property {"work" | "movements" | "reports" | "administration" | "personal"} group see `SECTIONS`
 * @property {number} order a user's first item is their home screen
 * @property {(caller: Caller) => boolean} [shown]
 * @property {boolean} [isRestricted] those to whom it is not shown get their home screen instead
 * @property {string[]} [also] other screens on which the item is marked as current
 * @property {import("../core/observable.js").Observable<number>} [count]
 */

// The screens of each of these groups have one entry in the menu, and are the tabs of one page.
const SECTIONS = {
  movements: { label: "nav.movements", icon: "truck" },
  reports: { label: "nav.group.reports", icon: "chart-column" },
  administration: { label: "nav.group.administration", icon: "settings" },
};
// Operators need no key to see the network's status.
const PUBLIC_SCREEN = "network";
const NOBODY = callerOf({ id: "", authority: "", roles: [] });
const LIST_SCREENS = new Map(
  Object.entries({
    escort: "trucks",
    movement: "trucks",
    declaration: "declarations",
    document: "certificates",
    registry: "keys",
  }),
);

const SCREENS = new Map(FOLDERS.flatMap(({ screens }) => Object.entries(screens)));
/** @type {NavigationItem[]} */
const NAVIGATION = FOLDERS.flatMap(({ navigation }) => navigation).sort((one, other) => one.order - other.order);

function listScreenOf(screen, params) {
  const contract = screen === "record" || screen === "sign" ? params[0]?.split(".")[0] : "";
  return LIST_SCREENS.get(contract || screen) ?? screen;
}

function healthState({ status, away }) {
  if (away || !status) return { tone: "danger", text: t("health.away") };
  if (status.ready && !isImpaired(status)) return { tone: "success", text: t("health.ready") };
  if (status.ready) return { tone: "warning", text: t("health.faulty") };
  const key = { waiting_for_authority: "health.waiting_for_authority", no_validator: "health.own" }[status.state_code];
  return { tone: "danger", text: t(key ?? "health.waiting") };
}

function Count({ observable }) {
  const count = useObservable(observable);
  return count > 0 && html`<span class="count tone-info">${count}</span>`;
}

/** The items that share a page with this one, itself included. */
const tabsOf = (item, items) => (item.group in SECTIONS ? items.filter(({ group }) => group === item.group) : [item]);

function Navigation({ items, current }) {
  const link = (item) => {
    const tabs = tabsOf(item, items);
    const { label, icon } = tabs.length > 1 ? SECTIONS[item.group] : item;
    const isCurrent = tabs.some(({ screen, also = [] }) => [screen, ...also].includes(current));
    return (
      tabs[0] === item &&
      html`
        <a href=${href(item.screen)} aria-current=${isCurrent ? "page" : undefined}>
          <${Icon} name=${icon} /><span>${t(label)}</span>${item.count && html`<${Count} observable=${item.count} />`}
        </a>
      `
    );
  };
  const links = (isPersonal) => items.filter(({ group }) => (group === "personal") === isPersonal).map(link);
  return html`<nav aria-label=${t("menu")}><div class="nav-group">${links(false)}</div><div class="nav-group personal">${links(true)}</div></nav>`;
}

function SectionTabs({ items, current }) {
  const item = items.find(({ screen }) => screen === current);
  const tabs = (item ? tabsOf(item, items) : []).map(({ screen, label }) => ({
    label: t(label),
    href: href(screen),
    current: screen === current,
  }));
  return (
    tabs.length > 1 &&
    html`<div class="section-tabs no-print"><${Tabs} label=${t(SECTIONS[item.group].label)} tabs=${tabs} /></div>`
  );
}

function UserMenu({ person, caller }) {
  const label = html`
    <${Avatar} person=${person} />
    <span class="user-text"><strong>${person.name || person.participant}</strong><span>${word("role", caller.roles[0])}</span></span>
  `;
  return html`
    <${Menu} class="user" label=${label}>
      <a href=${href("account")}><${Icon} name="settings" />${t("account.title")}</a>
      <button type="button" id="lock" onClick=${lockDesk}><${Icon} name="lock" />${t("session.lock")}</button>
      <button type="button" id="sign-out" onClick=${signOut}><${Icon} name="log-out" />${t("session.sign_out")}</button>
    <//>
  `;
}

function SearchBox() {
  const search = (event) => {
    event.preventDefault();
    const text = event.target.elements.q.value.trim();
    if (text) navigate(href("search", text));
  };
  return html`
    <form class="search" role="search" onSubmit=${search}>
      <${Icon} name="search" />
      <input name="q" type="search" autocomplete="off" aria-label=${t("search")} placeholder=${t("search.placeholder")} />
      <kbd aria-hidden="true">/</kbd>
    </form>
  `;
}

function NetworkState() {
  const { tone, text } = healthState(useObservable(health));
  const clock = ({ country }) => html`<span><span class="muted">${country}</span> ${time(Date.now(), country)}</span>`;
  return html`
    <span class="clocks">${authorities().map(clock)}</span>
    <span id="health" class="health tone-${tone}" role="status"><span>${text}</span></span>
  `;
}

// Filtering or sorting changes only the query, and leaves the same incomplete answer on screen.
let shownPath = route.value.path;
route.subscribe(() => {
  if (route.value.path !== shownPath && setAside.value.length) setAside.set([]);
  shownPath = route.value.path;
});

function Banners({ person, expires_ms }) {
  const { tone, text } = healthState(useObservable(health));
  const stale_ms = useObservable(staleSince);
  const isStale = stale_ms > 0 && (health.value.away || Date.now() - stale_ms > STALE_AFTER_MS);
  const renew = (label) => html`<${Button} small href=${href("renewal")}>${t(label)}<//>`;
  const missing = useObservable(setAside);
  const isUnprotected = !wrappedKeyOf(person) && !person.isDemo;
  return html`
    <div id="notice" class="banners" role="status">
      ${
        (tone === "danger" || isStale) &&
        html`<${Notice} tone="warning" icon="wifi-off" title=${tone === "danger" && text}>
          ${tone === "danger" && t("health.kept")} ${health.value.away && t("health.keep_open")}${" "}
          ${isStale && t("health.stale", { time: dateTime(stale_ms) })}
        <//>`
      }
      ${missing.length > 0 && html`<${Notice} tone="warning">${t("set_aside.page", { records: missing.join(", ") })}<//>`}
      ${isUnprotected && html`<${Notice} tone="warning" action=${renew("account.protect")}>${t("account.unprotected")}<//>`}
      ${expires_ms && html`<${Notice} tone="warning" action=${renew("enter.renew")}>${t("enter.ends", { time: dateTime(expires_ms) })}<//>`}
    </div>
  `;
}

function Screen({ component: Component, ...props }) {
  const [error] = useErrorBoundary((thrown) => reportError(thrown));
  if (!error) return html`<${Component} ...${props} />`;
  return html`<${Page} title=${t("screen.failed")}><${Empty} icon="triangle-alert" title=${t("screen.failed.advice")}>${String(error)}<//><//>`;
}

const focus = (selector) => /** @type {HTMLElement | null} */ (document.querySelector(selector))?.focus();

function Workspace({ caller, person, expires_ms }) {
  const { name, params, query, path } = route.value;
  const [isMenuOpen, setMenuOpen] = useState(false);
  const main = useRef(/** @type {HTMLElement | null} */ (null));
  const items = NAVIGATION.filter(({ screen, shown }) =>
    person ? (shown?.(caller) ?? true) : screen === PUBLIC_SCREEN,
  );
  const isClosed = NAVIGATION.some((item) => item.screen === name && item.isRestricted && !items.includes(item));
  const current = SCREENS.has(name) && !isClosed ? name : items[0].screen;
  // A record's page belongs to the list of its contract.
  const section = listScreenOf(current, params);
  usePreloading(person ? items.map(({ screen }) => screen) : [], caller);
  useLayoutEffect(() => {
    setMenuOpen(false);
    main.current?.focus({ preventScroll: true });
    restoreScroll();
  }, [path]);
  useLayoutEffect(() => {
    if (isMenuOpen) focus(".menu-close");
  }, [isMenuOpen]);
  const closeMenu = () => {
    setMenuOpen(false);
    focus(".menu-button");
  };
  return html`
    <div class=${classes("app", isMenuOpen && "menu-open")}>
      ${isMenuOpen && html`<div class="menu-backdrop" onClick=${closeMenu}></div>`}
      <aside class="sidebar" aria-label="Comity" onClick=${({ target }) => target.closest("a") && setMenuOpen(false)}>
        ${isMenuOpen && html`<${Button} class="menu-close" variant="quiet" icon="x" aria-label=${t("close")} onClick=${closeMenu} />`}
        <${Brand} note=${authorityName(health.value.status?.authority ?? "")} />
        <${Navigation} items=${items} current=${section} />
        ${person ? html`<${UserMenu} person=${person} caller=${caller} />` : html`<${Button} href="#/">${t("session.sign_in")}<//>`}
      </aside>
      <div class="workspace">
        <header class="topbar">
          <${Button} class="menu-button" variant="quiet" icon="menu" aria-label=${t("menu")} aria-expanded=${isMenuOpen}
            onClick=${() => setMenuOpen(!isMenuOpen)} />
          ${person && html`<${SearchBox} />`}
          <span class="spacer"></span>
          <${NetworkState} />
          <${LanguageSelect} />
        </header>
        <main id="page" tabindex="-1" ref=${main} data-screen=${current}>
          ${person && html`<${Banners} person=${person} expires_ms=${expires_ms} />`}
          <${SectionTabs} items=${items} current=${current} />
          ${name && !SCREENS.has(name) && html`<div id="unknown-address"><${Notice} tone="warning">${t("page.unknown_address")}<//></div>`}
          <${Screen} key=${path} component=${SCREENS.get(current)} params=${current === name ? params : []} query=${query} caller=${caller} />
        </main>
      </div>
    </div>
  `;
}

export function App() {
  const { phase, person, caller, expires_ms } = useObservable(session);
  const { name } = useObservable(route);
  useObservable(namesLoaded);
  document.documentElement.lang = useObservable(language);
  useObservable(corridor);
  if (phase === "active" && !demoLink()) {
    return html`<${Workspace} key=${person?.id} caller=${caller} person=${person} expires_ms=${expires_ms} />`;
  }
  if (name === PUBLIC_SCREEN && phase === "signed_out") return html`<${Workspace} key="public" caller=${NOBODY} />`;
  return html`<${Welcome} />`;
}
