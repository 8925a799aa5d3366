// Decides whether a click on an action counts. After a click, the page changes, and another button can be where the
// pointer is. Such a click must not inject a fault that nobody has chosen.

const SETTLE_MS = 300; // a button that has moved needs this time until it can be clicked
const DOUBLE_MS = 600; // a second click at the same place within this time belongs to the first
const NEAR = 12; // pixels; a pointer at rest moves less

const places = new Map(); // by panel and command: { x, y, since }
let last = null; // the last click on an action, until the user does something else: { x, y, at, words, ran }

const keyOf = (button) => `${button.closest("section")?.id} ${button.dataset.words}`;

/** Stores where each action is, and since when. Marks those that have just moved. Call this several times a second. */
export function watchPlaces(now = performance.now()) {
  const seen = new Set();
  for (const button of document.querySelectorAll("button[data-words]")) {
    const { x, y } = button.getBoundingClientRect();
    const known = places.get(keyOf(button));
    const since = known && Math.hypot(known.x - x, known.y - y) <= NEAR ? known.since : now;
    seen.add(keyOf(button));
    places.set(keyOf(button), { x, y, since });
    button.toggleAttribute("data-moved", now - since < SETTLE_MS);
  }
  for (const key of places.keys()) if (!seen.has(key)) places.delete(key);
}

/** Returns null if a click runs its action; else the reason for the user, or "" if the click belongs to a double click. */
export function refuseClick(event, { words, kind }) {
  if (event.detail === 0) return null; // by keyboard, so the pointer does not matter
  const now = performance.now();
  const click = { x: event.clientX, y: event.clientY, at: now, words, ran: true };
  watchPlaces(now);
  const isSamePlace = last && Math.hypot(last.x - click.x, last.y - click.y) <= NEAR;
  if (isSamePlace && last.ran && now - last.at < DOUBLE_MS) {
    last.at = now;
    return "";
  }
  const isAnother = isSamePlace && last.words !== words && kind === "break";
  const hasMoved = event.currentTarget.hasAttribute("data-moved");
  last = click;
  if (!isAnother && !hasMoved) return null;
  click.ran = false;
  const place = places.get(keyOf(event.currentTarget));
  if (place) place.since = now;
  watchPlaces(now);
  return `${words} was not run, because its button has just moved here. Click it again to run it.`;
}

// A user who has moved the pointer away, or has pressed a key, aims the next click anew.
for (const type of ["pointermove", "pointerdown"])
  addEventListener(type, ({ clientX: x, clientY: y }) => last && Math.hypot(last.x - x, last.y - y) > NEAR && (last = null), { capture: true });
addEventListener("keydown", () => (last = null), { capture: true });

// A key that is held down repeats the click.
addEventListener("keydown", (event) => event.repeat && event.key === "Enter" && event.target.closest?.("button[data-words]") && event.preventDefault(), { capture: true });
