// The button "Heal", which restores a healthy ensemble. While a fault is active, the command `heal` only removes that fault, so the
// button adds `resume` and `restart` for the servers that need them, and `resume` for paused services.
import { carryOut } from "./actions.js";
import { showOutcome, withCommands } from "./command_bar.js";
import { isId, runs } from "./model.js";
import { pausedServices } from "./services.js";
import { at } from "./show.js";

// A command can wait for the servers that the next command repairs, so the next one starts after this time at the latest.
const TURN_MS = 1500;
const HEALTHY_WITHIN_MS = 60e3;
const POLL_MS = 100;

const sleep = (ms) => new Promise((over) => setTimeout(over, ms));

/** Returns a command for the servers that match a condition; null if there are none. */
function commandFor(verb, model, matches) {
  const ids = [...model.servers.values()].filter(matches).map(({ id }) => id);
  return ids.length > 0 ? `${verb} ${ids.join(",")}` : null;
}

/** The steps in their order. Each returns its command for the present state, or null. */
const STEPS = [
  () => "heal",
  (model) => commandFor("resume", model, ({ state }) => state === "paused"),
  // With a damaged disk, only `heal` starts the servers without a loss.
  (model) => ([...model.servers.values()].some(({ damage }) => damage) ? null : commandFor("restart", model, (server) => !runs(server))),
  ({ cluster }) => (pausedServices(cluster).length > 0 ? `resume ${pausedServices(cluster).map((name) => `service:${name}`).join(",")}` : null),
];

/** Returns true if all servers serve, writes are available, and no fault is active. */
export const isHealthy = ({ servers, leader, stopped, cluster }) =>
  isId(leader) && !stopped && cluster.broken.length === 0 && pausedServices(cluster).length === 0 &&
  [...servers.values()].every(({ serving, state }) => serving && state !== "paused");

/** Runs the steps, and waits until the ensemble is healthy. Rejects with the error of a command if it does not become healthy. */
async function heal(model) {
  const ends = [];
  for (const step of STEPS) {
    const words = step(model);
    if (!words) continue;
    ends.push(carryOut(words).then(({ error }) => error, (error) => error.message).then((error) => error && `${words}: ${error}`));
    await Promise.race([ends.at(-1), sleep(TURN_MS)]);
  }
  const error = (await Promise.all(ends)).findLast(Boolean);
  const deadline = performance.now() + (error ? TURN_MS : HEALTHY_WITHIN_MS);
  while (!isHealthy(model) && performance.now() < deadline) await sleep(POLL_MS);
  if (!isHealthy(model)) throw new Error(error ?? "The ensemble is not healthy yet. See its active faults.");
}

/** Connects the button. before() is called for each click. */
export function beginHeal(model, before) {
  let isHealing = false;
  withCommands(at("heal"), { lines: () => STEPS.map((step) => step(model)).filter(Boolean) }).addEventListener("click", async () => {
    if (isHealing) return;
    isHealing = true;
    before();
    showOutcome("Heal …");
    await heal(model).then(() => showOutcome("Heal: done"), (error) => showOutcome(error.message, "bad"));
    isHealing = false;
  });
}
