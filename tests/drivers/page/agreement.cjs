// Checks that the page shows one present: its zxids agree with each other and with `status`, and its top card names the last step.
const { execFileSync } = require("node:child_process");

const DEADLINE_MS = 60e3;
const POLL_MS = 250;

/** Runs in the page. Returns each visible zxid outside of the sentences about the past, as { part, id, zxid }. The header and the znodes
 * describe the leader. */
function readZxids() {
  const leader = document.querySelector(".server.leader")?.dataset.server;
  const parts = { header: "header p", diagram: "#picture .write text", row: "#log-rows .zxid", panel: "#facts dd", znodes: "#step-at" };
  return Object.entries(parts).flatMap(([part, selector]) => [...document.querySelectorAll(selector)].flatMap((node) => {
    const [zxid] = node.textContent.match(/0x[0-9a-f]+/) ?? [];
    const owner = node.closest("[data-server], [data-log]") ?? (part === "panel" ? document.querySelector(".server.chosen") : null);
    const id = Number(owner?.dataset.server ?? owner?.dataset.log ?? leader);
    return zxid && node.checkVisibility({ visibilityProperty: true }) ? [{ part, id, zxid }] : [];
  }));
}

/** Runs in the page. After each change of the page, records two different zxids of one server, and a healthy server with a missing
 * transaction. The latter counts only while `isSteady` is set. */
function recordContradictions() {
  globalThis.contradictions = new Set();
  new MutationObserver(() => {
    const all = globalThis.readZxids();
    for (const one of all) {
      const other = all.find(({ id, zxid }) => id === one.id && zxid !== one.zxid);
      if (other) globalThis.contradictions.add(`zoo${one.id}: ${one.zxid} in the ${one.part}, ${other.zxid} in the ${other.part}`);
    }
    const missing = globalThis.isSteady && document.querySelector("#log-rows .missing");
    if (missing) globalThis.contradictions.add(missing.parentElement.title);
  }).observe(document.body, { subtree: true, childList: true, characterData: true });
}

/** Returns the differences between the page and two answers of `status`, one before it was read and one after. logs: the ends of the logs
 * during an outage, in which a server can log more than `status` reports as applied. */
function differencesOf(shown, before, after, logs, hasTraffic) {
  const zxidIn = (status, id) => status.servers.find((server) => server.id === id)?.zxid ?? "0x0";
  const isInStatus = ({ id, zxid }) => BigInt(zxid) >= BigInt(zxidIn(hasTraffic ? before : after, id)) && BigInt(zxid) <= BigInt(zxidIn(after, id));
  const isUncommitted = ({ id, zxid }) => BigInt(zxid) > BigInt(zxidIn(after, id)) && logs.some((log) => log.id === id && log.last === zxid);
  const isRight = (one) => isInStatus(one) || isUncommitted(one);
  const wrong = shown.filter((one) => !isRight(one)).map(({ part, id, zxid }) => `the ${part} has ${zxid} for zoo${id}, and status has ${zxidIn(after, id)}`);
  return shown.length > 0 ? wrong : ["the page shows no zxid"];
}

/** Starts to watch a page, which must not be loaded again afterwards. Returns a function that checks the page after a step.
 * @param {string[]} call The program and the options that select the cluster. */
async function watchAgreement(page, [command, ...options]) {
  const ask = (line) => JSON.parse(execFileSync(command, [...options, "--json", ...line.split(" ")], { encoding: "utf8" }));
  const compare = (shown, before, hasTraffic) => {
    const after = ask("status");
    return differencesOf(shown, before, after, after.stopped_us ? ask("log --server all --ends 1").logs : [], hasTraffic);
  };
  await page.evaluate(`globalThis.readZxids = ${readZxids}; (${recordContradictions})()`);

  /** Waits for the agreement, and throws if it does not come or if the page has ever contradicted itself. A replay shows the past, so
   * only its diagram may have zxids. name: a RegExp for the headline of the top card. */
  return async (name, { hasTraffic = false } = {}) => {
    const before = ask("status");
    for (const deadline = Date.now() + DEADLINE_MS; ; await page.waitForTimeout(POLL_MS)) {
      const { shown, isReplay, headline, contradictions } = await page.evaluate(() => ({
        shown: globalThis.readZxids(), isReplay: document.body.matches(".replaying"), contradictions: [...globalThis.contradictions],
        headline: [...document.querySelectorAll("#latest .headline, #way h2")].find((node) => node.checkVisibility())?.textContent ?? "",
      }));
      const ofPresent = shown.filter(({ part }) => part !== "diagram").map(({ part }) => `the ${part} has a zxid during a replay`);
      const wrong = [...contradictions, ...(isReplay ? ofPresent : compare(shown, before, hasTraffic))];
      if (!name.test(headline)) wrong.push(`the top card says "${headline}" instead of ${name}`);
      if (wrong.length === 0) return shown;
      if (contradictions.length > 0 || Date.now() > deadline) throw new Error(wrong.join("; "));
    }
  };
}

module.exports = { watchAgreement };
