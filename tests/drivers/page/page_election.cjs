// Scenes for page.cjs: the first screen before, during and after an election.
const { execFileSync } = require("node:child_process");

const buttonOf = (page, name) => page.getByRole("button", { name, exact: true });
const electionOf = (page) => page.getByRole("region", { name: "Election" });

/** Runs in the page. Returns the parts of an election that the first screen does not show completely. */
function cutParts() {
  const limit = document.getElementById("bar").getBoundingClientRect().top;
  const parts = document.querySelectorAll("#picture, #replay, #election .reason, #election li");
  const isCut = (node) => !node.checkVisibility() || node.getBoundingClientRect().bottom > Math.min(limit, node.closest("section").getBoundingClientRect().bottom);
  return [...parts].filter(isCut).map((node) => node.id || node.textContent);
}

/** Runs in the page. Returns the texts of the diagram through which a link passes. */
function crossedTexts() {
  const points = [...document.querySelectorAll(".link .line")].flatMap((line) =>
    Array.from({ length: 200 }, (_, i) => line.getPointAtLength((line.getTotalLength() * i) / 200).matrixTransform(line.getScreenCTM())));
  return [...document.querySelectorAll(".server :is(.name, .what, .write text), .centre text")].filter((text) => {
    const { left, right, top, bottom } = text.getBoundingClientRect();
    return points.some(({ x, y }) => x > left && x < right && y > top && y < bottom);
  }).map((text) => text.textContent);
}

module.exports = {
  /** Clicks "Kill the leader", and nothing else. Returns what the page shows until it is live again. */
  async election(page) {
    await page.getByText("boot of").first().waitFor();
    const seen = { chart: await page.locator("#traffic").isVisible(), replaysBoot: await page.locator("#replay").isVisible() };
    await page.evaluate(() => {
      globalThis.marked = new Set();
      const note = () => marked.add(document.querySelector("#election .current b")?.textContent);
      new MutationObserver(note).observe(document.getElementById("election"), { subtree: true, attributes: true });
      globalThis.headers = new Set();
      const read = () => document.body.matches(".replaying") && headers.add(document.getElementById("writes").textContent);
      new MutationObserver(read).observe(document.body, { subtree: true, childList: true });
    });
    await buttonOf(page, "Kill the leader").press("Enter");
    await page.locator(".replaying #election .current").waitFor();
    await page.locator(".replaying #stage #replay-writes.bad").waitFor();
    seen.cut = await page.evaluate(cutParts);
    await page.locator("#replay").waitFor({ state: "hidden" });
    const steps = await electionOf(page).locator("li b").allTextContents();
    const leader = Number(await page.locator(".server.leader").getAttribute("data-server"));
    return { ...seen, steps, leader, headers: await page.evaluate(() => [...headers]), marked: await page.evaluate(() => [...marked].filter(Boolean)), reason: await electionOf(page).locator(".reason").innerText() };
  },

  /** Plays the last election as the page does by itself, on a second stage with a simulated clock. Returns its length at each speed, in
   * milliseconds. */
  async automaticLength(page) {
    return { lengths: await page.evaluate(async () => {
      const { Stage } = await import(new URL("stage.js", location.href));
      const { readIncidents } = await import(new URL("incidents.js", location.href));
      const [incident] = await readIncidents();
      const stage = new Stage(() => {});
      return ["0.25", "1"].map((speed) => {
        document.getElementById("replay-speed").value = speed;
        let ms = 0;
        for (stage.playOnce(incident, []); stage.replay && ms < 60e3; ms += 100) stage.advance(100);
        return ms;
      });
    }) };
  },

  /** Opens the large view and a replay in it. Returns the views after each Esc. */
  async leavesLargeView(page) {
    await buttonOf(page, "Replay in slow motion").waitFor();
    await buttonOf(page, "Large view").click();
    await page.keyboard.press("r");
    const views = () => page.evaluate(() => ["presenting", "replaying"].filter((name) => document.body.classList.contains(name)));
    const seen = [await views()];
    while (seen.length < 3) {
      await page.keyboard.press("Escape");
      seen.push(await views());
    }
    return { views: seen };
  },

  /** Returns the page while zoo0 leads, and the panel after a click on that server. */
  async zoo0(page) {
    await page.locator('.server.leader[data-server="0"]').waitFor();
    await page.locator("#writes", { hasText: "Writes available" }).waitFor();
    await page.locator(".server.leader").press("Enter");
    await page.locator("#story", { hasText: "zoo0" }).waitFor();
    return { title: await page.locator("#chosen h2").first().innerText(), leaderless: await page.locator(".leaderless").count(),
      reason: await electionOf(page).locator(".reason").innerText() };
  },

  /** Kills the leader in a terminal, and the next one during the replay of its election. Returns the page without a quorum. */
  async noQuorum(page, command, ...rest) {
    await page.getByText("boot of").first().waitFor();
    execFileSync(command, [...rest, "kill", "leader"]);
    await page.locator("#replay").waitFor();
    execFileSync(command, [...rest, "kill", "leader"]);
    await page.locator("#latest", { hasText: "no quorum" }).waitFor();
    await page.locator(".server.dead").nth(1).waitFor();
    return { verdict: await page.locator("#latest .effect").innerText(), replays: await page.locator("#replay").isVisible(), election: await electionOf(page).isVisible() };
  },

  /** Waits until all servers have this zxid as their label, and kills the leader. Returns the labels at the last vote of the replay. */
  async zxids(page, zxid) {
    await page.emulateMedia({ reducedMotion: "reduce" });
    await page.locator(".write text", { hasText: new RegExp(`^zxid ${zxid}$`) }).nth(2).waitFor();
    await page.getByText("boot of").first().waitFor();
    await buttonOf(page, "Kill the leader").press("Enter");
    await buttonOf(page, "Replay in slow motion").waitFor();
    const started = await page.locator("#replay").isVisible();
    await buttonOf(page, "Replay in slow motion").click();
    for (let at = 0; at < 1000 && (await page.locator(".ballot.shown").count()) < 2; at += 10) await page.locator("#replay-at").fill(String(at));
    return { started, labels: await page.locator(".write text").allTextContents() };
  },

  /** Returns the active faults when two servers have lost their leader, and the texts that links cross in two windows. */
  async partitioned(page) {
    await page.locator(".server.looking").nth(1).waitFor();
    await page.locator("#causes li").first().waitFor();
    const crossed = [];
    for (const [width, height] of [[1280, 720], [1920, 1080]]) {
      await page.setViewportSize({ width, height });
      await page.waitForFunction(() => Math.abs(document.getElementById("picture").viewBox.baseVal.width - document.getElementById("view").clientWidth) < 1);
      crossed.push(...(await page.evaluate(crossedTexts)));
    }
    return { crossed, faults: await page.locator("#causes li").allInnerTexts() };
  },

  /** Copies the connect string, and clicks "Write a znode". Returns the clipboard, and whether that button stays under the pointer. */
  async firstClicks(page) {
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await buttonOf(page, "Copy the connect string").click();
    await page.locator("#copy-connect", { hasText: "Copied" }).waitFor();
    const copied = await page.evaluate(() => navigator.clipboard.readText());
    const write = buttonOf(page, "Write a znode");
    const { x, y, width, height } = await write.boundingBox();
    await page.mouse.click(x + width / 2, y + height / 2);
    await buttonOf(page, "Kill after the quorum").waitFor();
    return { copied, stays: await write.evaluate((button, place) => button === document.elementFromPoint(...place), [x + width / 2, y + height / 2]) };
  },

  /** Returns the tooltip of the replay with which a report opens. It names the incident. */
  async replayed(page) {
    return { incident: await page.locator("#stage-title").getAttribute("title") };
  },
};
