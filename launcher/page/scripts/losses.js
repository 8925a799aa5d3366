// Lost writes, which are the most serious result that the page and the reports can show.
import { html } from "./show.js";

/** @typedef {{count: number, exact: boolean}} LossCount */

/** Returns the events of an incident that report lost writes.
 * @template {{fact: string}} Event
 * @param {{facts: Event[]}} incident */
export const lossesIn = ({ facts }) => facts.filter(({ fact }) => fact === "writes-lost");

/** Returns true if an incident has lost writes.
 * @param {{facts: {fact: string}[]}} incident */
export const hasLoss = (incident) => lossesIn(incident).length > 0;

/** Returns for example "2 acknowledged writes lost"; "" without a loss.
 * @param {LossCount[]} losses */
export function describeLosses(losses) {
  const count = losses.reduce((sum, loss) => sum + loss.count, 0);
  const bound = losses.every(({ exact }) => exact) ? "" : "At least ";
  return count > 0 ? `${bound}${count.toLocaleString("en")} acknowledged write${count === 1 ? "" : "s"} lost` : "";
}

/** @param {LossCount[]} losses */
export const drawLossBadge = (losses) => (losses.length > 0 ? html("span", { class: "badge alarm" }, describeLosses(losses)) : null);
