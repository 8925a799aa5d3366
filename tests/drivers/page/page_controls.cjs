// Scenes for page.cjs: what the buttons, the keys and the command bar do, and what the page says about it.
const { execFileSync } = require("node:child_process");

const runner = ([command, ...rest]) => (line) => execFileSync(command, [...rest, ...line.split(" ")], { encoding: "utf8" });

/** Returns the text of the clipboard after a click on the button "Copy" of the command bar. */
async function copyCommand(page) {
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.locator("#copy-command").click();
  await page.locator("#copy-command", { hasText: "Copied" }).waitFor();
  return page.evaluate(() => navigator.clipboard.readText());
}

module.exports = {
  /** Opens the lessons, copies the command of the button that kills zoo2, and replays a lesson that ends without a quorum. */
  async lessonCommands(page) {
    const [tab] = await Promise.all([page.context().waitForEvent("page"), page.locator("#learn").click()]);
    await tab.locator('[data-server="2"]').press("Enter");
    await tab.locator('[data-words="kill 2"]').focus();
    const copied = await copyCommand(tab);
    await tab.keyboard.press("Escape");

    await tab.locator("#lesson .menu button").first().click();
    await tab.locator(".answer").first().click();
    // The list of incidents is updated later than the result of the lesson.
    await tab.locator("#lesson button", { hasText: "Replay what happened" }).press("Enter");
    await tab.locator("#replay-at").fill("1000");
    await tab.locator("#caption", { hasText: / why/ }).waitFor();
    const texts = await tab.locator("#lesson pre, #caption, #ran").allTextContents();
    await tab.close();
    return { copied, commands: texts.flatMap((text) => text.match(/pseudo-cluster [^\n]*/g) ?? []) };
  },

  /** Pauses the services a and b, and clicks "Heal". Returns the active faults before and after the click, and the button's commands. */
  async healService(page, ...launcher) {
    runner(launcher)("pause service:a,service:b");
    await page.locator("#causes", { hasText: "service b" }).waitFor();
    const before = await page.locator("#causes li").allInnerTexts();
    await page.locator("#heal.primary").focus();
    const commands = await page.locator("#command").inputValue();
    await page.locator("#heal").click();
    await page.locator("#outcome", { hasText: "Heal: done" }).waitFor();
    await page.locator("#causes .none").waitFor();
    return { before, commands };
  },

  /** Selects zoo1 and then zoo2, and kills each with one click on the button, which is at the same place. Returns both results. */
  async killTwo(page) {
    const outcomes = [];
    for (const id of [1, 2]) {
      await page.locator(`[data-server="${id}"] .body`).click({ force: true });
      await page.locator("#story p").first().waitFor();
      const button = page.locator(`#chosen [data-words="kill ${id}"]`);
      await button.evaluate(async () => (await import(new URL("clicks.js", location.href))).watchPlaces());
      await button.and(page.locator(":not([data-moved])")).click();
      outcomes.push(await page.locator("#outcome", { hasText: new RegExp(`kill ${id}(:| was)`) }).innerText());
    }
    return { outcomes };
  },

  /** Moves the replay of the last election to its end in steps. Returns the servers that have had the badge of a vote, and the card's result and
   * step "Vote". */
  async ballots(page) {
    await page.locator("#incidents .replay").first().click();
    const ids = await page.locator("#replay-at").evaluate((slider) => Array.from({ length: 40 }, (_, i) => {
      slider.value = String(25 * i);
      slider.dispatchEvent(new Event("input"));
      return [...document.querySelectorAll(".server:has(.ballot.shown)")].map((server) => Number(server.getAttribute("data-server")));
    }).flat());
    return { voters: [...new Set(ids)].sort(), card: await page.locator("#election :is(.reason, li:nth-child(2) p)").allInnerTexts() };
  },

  /** Starts traffic, and kills the leader. Returns the entries of the strip, and the newest number in the list of incidents. */
  async numbers(page, ...launcher) {
    await page.locator("#traffic-switch").click();
    await page.locator("#strip button", { hasText: "traffic started" }).waitFor();
    runner(launcher)("kill leader");
    await page.locator("#strip button", { hasText: "kill leader" }).waitFor();
    return { strip: await page.locator("#strip button").allInnerTexts(), listed: await page.locator("#incidents .line > a").first().innerText() };
  },

  /** Expires the session of the service a while each reading of the znodes is stuck, as under load. Waits until its znode is gone. */
  async dropsZnode(page, ...launcher) {
    await page.locator('#znodes [data-path="/a"]').waitFor();
    await page.route(/of=tree/, () => {});
    runner(launcher)("expire service:a");
    await page.locator('#znodes [data-path="/a"]').waitFor({ state: "detached" });
    return { paths: await page.locator("#znodes [data-path]").evaluateAll((rows) => rows.map((row) => row.getAttribute("data-path"))) };
  },

  /** Kills the service a while traffic runs. Returns the paths in Data when its znode is gone. */
  async dropsZnodeUnderLoad(page, ...launcher) {
    await page.getByRole("button", { name: "Start traffic", exact: true }).click();
    await page.getByRole("button", { name: "Stop traffic" }).waitFor();
    await page.locator("#znodes").scrollIntoViewIfNeeded();
    await page.locator('#znodes [data-path="/a"]').waitFor();
    runner(launcher)("kill service:a");
    runner(launcher)("wait znode /a = absent");
    await page.locator('#znodes [data-path="/a"]').waitFor({ state: "detached", timeout: 30e3 });
    return { paths: await page.locator("#znodes [data-path]").evaluateAll((rows) => rows.map((row) => row.getAttribute("data-path"))) };
  },

  /** Presses P. Returns whether the table of results is visible, and its text. */
  async pressP(page) {
    await page.keyboard.press("p");
    return { isVisible: await page.locator(".results").isVisible(), text: await page.locator(".results").textContent(), commands: await page.locator(".results code").count() };
  },

  /** Runs lines in the command bar, each after the focus was on a button. steps: JSON, pairs of its name and a line. Returns the results. */
  async typed(page, steps) {
    const outcomes = [];
    for (const [button, line, shown = line] of JSON.parse(steps)) {
      if (button) await page.getByRole("button", { name: button, exact: true }).focus();
      await page.locator("#command").fill(line);
      await page.locator("#command").press("Enter");
      outcomes.push(await page.locator("#outcome", { hasText: `${shown}: ` }).innerText());
    }
    return { outcomes };
  },

  /** Kills all servers, and clicks "Write a znode". Returns the result. */
  async writeWithoutQuorum(page, ...launcher) {
    runner(launcher)("kill all");
    await page.getByRole("button", { name: "Write a znode" }).click();
    return { outcome: await page.locator("#outcome .bad").innerText() };
  },

  /** Opens "All events" of each incident. Returns their lines, the number of commands in them, and the sentences of the incidents. */
  async allEvents(page) {
    await page.locator("#incidents .more").first().waitFor();
    await page.locator("#incidents .more").evaluateAll((all) => all.forEach((details) => details.setAttribute("open", "")));
    await page.locator("#incidents .more details").first().waitFor({ state: "attached" });
    await page.locator("#incidents .more details").evaluateAll((all) => all.forEach((details) => details.setAttribute("open", "")));
    await page.locator("#incidents .log").first().waitFor({ state: "attached" });
    const [lines, sentences] = await Promise.all([".log li", ".told li"].map((part) => page.locator(`#incidents ${part}`).allTextContents()));
    return { lines, sentences, commands: await page.locator("#incidents .log code").count(), remedies: await page.locator(".remedy").allTextContents() };
  },
};
