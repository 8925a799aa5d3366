// Scenes for page.cjs: the services of `spawn` on the live page and in a report.
const { execFileSync } = require("node:child_process");
const { unreadable } = require("./unreadable.cjs");

const rowOf = (page, name) => page.getByRole("region", { name: "Services" }).locator(`[data-service="${name}"]`);

/** Returns the number of elements that the output of a service would have created as markup. */
const countMarkup = (page) => page.locator("main img, main marquee").count();

module.exports = {
  /** Returns whether the page shows a section for services. */
  async hasServices(page) {
    await page.getByText("boot of").first().waitFor();
    return { isShown: await page.getByRole("region", { name: "Services" }).isVisible() };
  },

  /** Returns the visible note about what the page cannot tell about services. */
  async serviceLimit(page) {
    await page.locator("#service-limit").waitFor();
    return { text: await page.locator("#service-limit").innerText() };
  },

  /** Presses the buttons of the service `worker` on a small laptop. Returns its output, its buttons in each state, and the strip. */
  async serviceButtons(page) {
    await page.setViewportSize({ width: 1366, height: 680 });
    const row = rowOf(page, "worker");
    await row.filter({ hasText: "running" }).waitFor();
    const seen = { row: await row.innerText(), buttons: [] };
    seen.hidden = await page.evaluate(unreadable, "#service-list button, #chosen button, #traffic-switch");
    await row.press("Enter");
    seen.output = await page.locator("#story pre", { hasText: "marquee" }).innerText();

    for (const [label, state] of [["Pause", "paused"], ["Resume", "running"], ["Kill", "down"], ["Start", "running"]]) {
      await page.locator("#chosen").getByRole("button", { name: label, exact: true }).press("Enter");
      await page.locator("#facts", { hasText: state }).waitFor();
      await row.filter({ hasText: state }).waitFor();
      seen.buttons.push(await page.locator("#chosen [data-words]").allInnerTexts());
    }
    await page.locator("#strip button", { hasText: "#6" }).waitFor();
    return { ...seen, markup: await countMarkup(page), strip: await page.locator("#strip button").allInnerTexts() };
  },

  /** Lets the service `worker` crash. Returns the top card, and the row of the service. */
  async serviceCrash(page, pid) {
    process.kill(Number(pid), "SIGUSR1");
    await page.locator("#latest pre").waitFor();
    await rowOf(page, "worker").filter({ hasText: "crashed" }).waitFor();
    const [card, row] = [await page.locator("#latest").innerText(), await rowOf(page, "worker").innerText()];
    const count = await page.locator("#service-count").innerText();
    return { card, row, count, markup: await countMarkup(page), header: await page.locator("#writes").innerText() };
  },

  /** Resets the connections of all clients, and then expires their sessions. Returns the top card after each fault. */
  async serviceSession(page, ...launcher) {
    const run = (...words) => execFileSync(launcher[0], [...launcher.slice(1), ...words]);
    await page.locator("[data-session][aria-label*='service a']").waitFor();
    const cards = [];
    for (const [fault, line] of [["drop-clients all", "a reconnected"], ["expire --all", "a opened a new session"]]) {
      run(...fault.split(" "));
      const card = page.locator("#latest", { hasText: fault.split(" ")[0] }).filter({ hasText: line });
      cards.push({ text: await card.innerText(), remedies: await card.locator(".remedy").count() });
    }
    return { cards };
  },

  /** Runs a command with `--for` on a service, and waits for the end of that time. Returns the last entry of the strip. */
  async serviceFor(page, command, ...rest) {
    execFileSync(command, rest);
    await page.locator("#latest .headline", { hasText: "resumed" }).waitFor();
    return { last: await page.locator("#strip button").last().innerText() };
  },

  /** Returns the visible text of a report about its test. */
  async recordedTest(page) {
    return { text: await page.locator("#test").innerText(), markup: await countMarkup(page) };
  },

  /** Returns the part of a report about the service `worker`. */
  async recordedService(page) {
    return { text: await rowOf(page, "worker").innerText(), markup: await countMarkup(page) };
  },
};
