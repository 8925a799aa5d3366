// A scene for page.cjs: the report of `postmortem`.

module.exports = {
  /** Opens the lines of the first claim, and those of the mark with this label. */
  async outage(page, label) {
    const claim = page.locator("#verdict .claim").first();
    const hiddenAtFirst = !(await claim.locator("pre").first().isVisible());
    await claim.locator("summary").click();
    await page.locator(".log-mark", { hasText: label }).click();
    return {
      hiddenAtFirst,
      headline: await page.locator("#verdict h2").innerText(),
      claimed: await claim.locator("pre").allInnerTexts(),
      marked: await page.locator(".log-chosen pre").allInnerTexts(),
      timelines: await page.locator(".log-timelines > b").allInnerTexts(),
      meanings: await page.locator("section", { hasText: "Messages that are routine" }).last().locator("p.hint").allInnerTexts(),
    };
  },

  /** Returns the lines of the verdict of a report. */
  async verdictText(page) {
    return { lines: (await page.locator("#verdict").innerText()).split("\n") };
  },

  /** Opens the report in another time zone. Returns its headline, the times and phases of its incidents, and the servers at the beginning of
   * the replay. */
  async outageElsewhere(page) {
    const session = await page.context().newCDPSession(page);
    await session.send("Emulation.setTimezoneOverride", { timezoneId: "Asia/Kathmandu" });
    await page.reload();
    await page.locator("#replay-at").fill("0");
    await page.locator(".server.leader").waitFor();
    const incidents = await page.locator("#incidents > li").evaluateAll((all) => all.map((one) =>
      ({ time: one.querySelector("time").textContent, length: one.querySelector(".length").textContent, phases: one.querySelector(".phases")?.ariaLabel ?? "" })));
    const servers = await page.locator(".server").evaluateAll((all) => all.map((server) => server.ariaLabel));
    return { headline: await page.locator("#verdict h2").innerText(), incidents, servers };
  },

  /** Reads how the outage is drawn, and the times on the axis. */
  async outageMark(page) {
    const mark = page.locator(".log-mark", { hasText: "outage" });
    return {
      label: await mark.textContent(),
      border: await mark.evaluate((element) => getComputedStyle(element).borderStyle),
      axis: await page.locator(".log-axis > span").allTextContents(),
    };
  },
};
