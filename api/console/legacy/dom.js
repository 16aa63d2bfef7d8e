// DOM helpers. Content is always inserted as text, never as markup, because participants write it.

// Escape control, invisible and bidirectional characters: names in a record are untrusted.
export const plain = (text) =>
  String(text).replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, (each) => (each === "\n" ? each : `\\u{${each.codePointAt(0).toString(16)}}`));

// Elements that have an event listener, or contain an element that has one.
const listening = new WeakSet();

// Create an element: `make("a", { href, class, onclick }, child, ...)`. A child is a string, an
// element, a list of these, or empty.
export function make(tag, attributes = {}, ...children) {
  const made = tag === "svg" || tag.startsWith("svg:") ? document.createElementNS("http://www.w3.org/2000/svg", tag.replace("svg:", "")) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith("on")) {
      made.addEventListener(name.slice(2), value);
      listening.add(made);
    } else if (name === "value" || name === "checked" || name === "selected") made[name] = value;
    else made.setAttribute(name, value === true ? "" : plain(value));
  }
  add(made, children);
  return made;
}

export function add(parent, children) {
  for (const child of [children].flat(Infinity)) {
    if (child === undefined || child === null || child === false || child === "") continue;
    if (listening.has(child)) listening.add(parent);
    parent.append(child instanceof Node ? child : document.createTextNode(plain(child)));
  }
  return parent;
}

export const element = (id) => document.getElementById(id);

// Replace only the children that differ, and preserve the focus. Unchanged rows are not rendered
// again, so they do not disappear during a tap.
export function show(parent, ...children) {
  const probe = parent.cloneNode(false);
  add(probe, children);
  const summaryOf = (details) => details.firstChild?.textContent;
  for (const opened of parent.querySelectorAll("details[open]")) {
    const again = [...probe.querySelectorAll("details")].find((each) => summaryOf(each) === summaryOf(opened));
    if (again) again.open = true;
  }
  if (probe.isEqualNode(parent)) return false;
  const focused = document.activeElement?.dataset?.keep;
  settle(parent, probe);
  if (focused && document.activeElement?.dataset?.keep !== focused) parent.querySelector(`[data-keep="${CSS.escape(focused)}"]`)?.focus({ preventScroll: true });
  return true;
}

// Always replace elements with listeners: a listener may capture data that the text does not show.
function settle(old, next) {
  const [before, after] = [[...old.childNodes], [...next.childNodes]];
  let first = 0;
  while (first < before.length && first < after.length && isSame(before[first], after[first])) first += 1;
  let last = 0;
  while (last < before.length - first && last < after.length - first && isSame(before.at(-1 - last), after.at(-1 - last))) last += 1;
  const [gone, come] = [before.slice(first, before.length - last), after.slice(first, after.length - last)];
  const end = before[before.length - last] ?? null;
  come.forEach((each, at) => {
    const there = gone[at];
    if (there === undefined) old.insertBefore(each, end);
    else if (isSame(there, each)) return;
    else if (isAlike(there, each)) settle(there, each);
    else there.replaceWith(each);
  });
  gone.slice(come.length).forEach((each) => each.remove());
}

const isSame = (old, next) => !listening.has(old) && !listening.has(next) && old.isEqualNode(next);
const isAlike = (old, next) => old instanceof Element && next instanceof Element && !listening.has(old) && !listening.has(next) && old.cloneNode(false).isEqualNode(next.cloneNode(false));
