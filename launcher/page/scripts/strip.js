// The strip of commands on the first screen. Its selection decides which episode all cards explain.
import { hasOutage } from "./episodes.js";
import { hasLoss } from "./losses.js";
import { at, html, plainText, timeOfDay } from "./show.js";

/** @typedef {import("./episodes.js").Episode} Episode */

const list = /** @type {HTMLElement} */ (at("episodes"));

/** Returns the class and the words for the effect of an episode.
 * @param {Episode} episode */
function effectOf({ incidents }) {
  if (incidents.some(hasLoss)) return ["with-loss", "writes were lost"];
  return incidents.some(hasOutage) ? ["with-outage", "with an outage"] : ["", ""];
}

/** Returns the numbers that the incidents of an episode have in `timeline`: "#3", "#3–5", or "" without an incident.
 * @param {Episode} episode */
function numbersOf({ incidents }) {
  const ends = new Set([...incidents.slice(0, 1), ...incidents.slice(-1)].map(({ incident }) => incident));
  return ends.size > 0 ? `#${[...ends].join("–")}` : "";
}

/** @param {Episode} episode
 * @param {boolean} isShown */
function drawEpisode(episode, isShown) {
  const { key, first, last } = episode;
  const [kind, effect] = effectOf(episode);
  const label = plainText(last.command ?? last.what);
  const story = [...new Set([first, last])].map(({ what }) => plainText(what)).join(", then ");
  const title = [`${timeOfDay(last.at)} ${story}`, effect].filter(Boolean).join("; ");
  const number = numbersOf(episode) ? html("b", {}, `${numbersOf(episode)} `) : null;
  return html("li", {}, html("button", { type: "button", class: kind, title, "data-episode": key, "aria-current": String(isShown) }, number, label));
}

/** @type {{episodes?: Episode[], key?: string}} */
let drawn = {};

/** Draws the strip, and scrolls it to the episode that the cards explain.
 * @param {Episode[]} episodes Oldest first.
 * @param {Episode} [shown] */
export function showStrip(episodes, shown) {
  if (episodes === drawn.episodes && shown?.key === drawn.key) return;
  drawn = { episodes, key: shown?.key };

  /** @type {HTMLElement[]} */
  const items = episodes.map((episode) => drawEpisode(episode, episode.key === shown?.key));
  if (items.length === list.children.length && items.every((item, i) => item.isEqualNode(list.children[i]))) return;

  const focusedKey = /** @type {?HTMLElement} */ (list.querySelector(":focus"))?.dataset.episode;
  list.replaceChildren(...items);
  const current = /** @type {?HTMLElement} */ (list.querySelector('[aria-current="true"]'));
  if (!current) return;
  list.scrollLeft = current.offsetLeft + (current.offsetWidth - list.clientWidth) / 2;

  // The focus stays on its entry, unless that entry has left the view.
  const focused = items[episodes.findIndex(({ key }) => key === focusedKey)]?.getBoundingClientRect();
  const view = list.getBoundingClientRect();
  if (focused && (focused.left < view.left - 1 || focused.right > view.right + 1)) current.focus({ preventScroll: true });
}

/** Connects the strip.
 * @param {(key: string) => void} select Is called with the key of the episode that the user has clicked. */
export function beginStrip(select) {
  list.addEventListener("click", ({ target }) => {
    const key = /** @type {Element} */ (target).closest("button")?.dataset.episode;
    if (key) select(key);
  });
}
