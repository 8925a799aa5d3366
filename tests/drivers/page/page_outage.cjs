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
