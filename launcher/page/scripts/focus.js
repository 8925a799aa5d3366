// Keeps the keyboard focus when the page redraws, hides or disables the control that has it. A browser would move it to <body>.
//
// The focus goes to the new copy of the control, or else to a neighbour in its section, or else to that section. A control that is
// unavailable only for a moment has `aria-disabled` instead of `disabled`, and keeps the focus itself.

const CONTROLS = "button, summary, a[href], input, select, [tabindex]";
// Another Enter must not inject a fault that the user has not chosen, and a text field would take the keys of the page.
const NEUTRAL = "button:not(.break, .kill, .answer), summary, a[href]";

/**
 * @typedef {{node: HTMLElement, name: string, rank: number, section: HTMLElement, place: Range}} Held
 *   rank: its index among the controls with this name. place: its position, which the browser moves to the parent if the node is removed.
 */

/** @type {?Held} */
let held = null;
let usesKeyboard = true;

/** @param {Element} node */
const canTakeFocus = (node) => node.checkVisibility({ visibilityProperty: true }) && !node.matches(":disabled");

/** Returns a text that is the same for a control and for its copy after a redraw.
 * @param {HTMLElement} node */
function nameOf(node) {
  const { words, episode, service, server, session } = node.dataset;
  const owner = node.closest("[id], [data-path]");
  const label = words ?? episode ?? service ?? server ?? session ?? node.ariaLabel ?? node.firstChild?.textContent;
  return JSON.stringify([owner?.id, owner?.getAttribute("data-path"), node.tagName, label]);
}

/** @param {HTMLElement} area
 * @param {string} selector */
const controlsIn = (area, selector) => /** @type {HTMLElement[]} */ ([...area.querySelectorAll(selector)]);

/** @param {HTMLElement} area
 * @param {string} name */
const controlsNamed = (area, name) => controlsIn(area, CONTROLS).filter((node) => nameOf(node) === name);

/** @param {HTMLElement} node
 * @returns {Held} */
function describe(node) {
  const section = /** @type {?HTMLElement} */ (node.closest("section, nav, header, footer")) ?? document.body;
  const name = nameOf(node);
  const place = new Range();
  place.setStartBefore(node);
  return { node, name, rank: controlsNamed(section, name).indexOf(node), section, place };
}

/** Returns the first neutral control after the place of a lost one, or else the last one before it, or else the section itself. If the
 * section is hidden, the whole page is searched.
 * @param {Held} lost */
function findNeighbour({ section, place }) {
  const area = canTakeFocus(section) ? section : document.body;
  const controls = controlsIn(area, NEUTRAL).filter(canTakeFocus);
  const neighbour = controls.find((node) => place.comparePoint(node, 0) >= 0) ?? controls.at(-1);
  if (!neighbour) area.tabIndex = -1;
  return neighbour ?? area;
}

function restoreFocus() {
  const active = document.activeElement ?? document.body;
  const hasFocus = active !== document.body && canTakeFocus(active);
  if (!held || hasFocus || document.querySelector("dialog[open]")) return;

  // After a click, Space must scroll the page, and not press a neighbour.
  const copy = controlsNamed(held.section, held.name).filter(canTakeFocus)[Math.max(held.rank, 0)];
  const next = copy ?? (usesKeyboard ? findNeighbour(held) : null);
  held = null;
  next?.focus({ preventScroll: true });
}

/** Forgets a control that the user has left for no other one, such as by a click on a text. The check waits for the end of a redraw,
 * because a browser can also send this event just before it removes the control.
 * @param {FocusEvent} event */
function releaseFocus({ target, relatedTarget }) {
  queueMicrotask(() => {
    const isLeft = held?.node === target && !relatedTarget && document.activeElement !== target;
    if (held && isLeft && canTakeFocus(held.node)) held = null;
  });
}

/** Keeps the focus from now on. */
export function keepFocus() {
  // A dialog returns the focus to the control that has opened it.
  addEventListener("focusin", ({ target }) => {
    const node = /** @type {HTMLElement} */ (target);
    if (!node.closest("dialog")) held = describe(node);
  });
  addEventListener("focusout", releaseFocus);
  addEventListener("keydown", () => (usesKeyboard = true), { capture: true });
  addEventListener("pointerdown", () => (usesKeyboard = false), { capture: true });
  new MutationObserver(restoreFocus).observe(document.body, { subtree: true, childList: true, attributeFilter: ["hidden", "class", "disabled", "open"] });
}
