// Scenes for page.cjs: the rows of the logs, the steps of a recovery, and the first screen of a small laptop.
const { execFileSync } = require("node:child_process");
const { watchAgreement } = require("./agreement.cjs");
const { unreadable } = require("./unreadable.cjs");

const LAPTOP = { width: 1366, height: 650 };

/** Runs in the page. Returns for each server its writes and its snapshot, such as "/a received" and "S", and its note. */
function readRows() {
  const marks = ["received", "uncommitted", "discarded", "lost"];
  const describe = (cell) => [cell.textContent, ...marks.filter((mark) => cell.classList.contains(mark))].join(" ");
  return [...document.querySelectorAll("#logs tbody tr")].map((row) => ({
    cells: [...row.querySelectorAll(".cell:not(:empty)")].map(describe),
    note: row.querySelector(".note, .unknown")?.textContent ?? "",
  }));
}

module.exports = {
  /** Waits for the selector `before`, runs command lines that semicolons separate, and waits for `after`. Returns the page at both times. */
  async logRows(page, before, lines, after, command, ...rest) {
    await page.emulateMedia({ reducedMotion: "reduce" });
    await page.locator(before).first().waitFor();
    const seen = { before: await page.evaluate(readRows) };
    for (const line of lines.split("; ")) execFileSync(command, [...rest, ...line.split(" ")]);
    await page.locator(after).first().waitFor();
    return { ...seen, after: await page.evaluate(readRows), steps: await page.locator("#election li").allTextContents(),
      alarms: await page.locator("#lost:not(:empty), .with-loss h2").allInnerTexts(), redOutages: await page.locator(".badge.bad").count(),
      markup: await page.locator("main :is(i, img)").count() };
  },

  /** Returns what a laptop does not show well after a killed leader. */
  async laptop(page) {
    await page.emulateMedia({ reducedMotion: "reduce" });
    await page.setViewportSize(LAPTOP);
    const parts = ["#logs tbody th", ".server .name", ".server .what", ".write text", "#election.compact li", "#causes button", "#connect-string", "#traffic-switch"];
    for (const part of parts) await page.locator(part).first().waitFor();
    await page.waitForFunction(() => Math.abs(document.getElementById("picture").viewBox.baseVal.width - document.getElementById("view").clientWidth) < 1);
    return { rows: await page.locator(parts[0]).count(), unreadable: await page.evaluate(unreadable, parts.join()),
      isConnectStringCut: await page.locator("#connect-string").evaluate((node) => node.scrollHeight > node.clientHeight) };
  },

  /** Presses the button "Write a snapshot", and waits for the snapshots of zoo1 and zoo2. Returns the command line of the button. */
  async snapshotButton(page) {
    const button = page.getByRole("button", { name: "Write a snapshot" });
    await button.press("Enter");
    for (const id of [1, 2]) await page.locator(`[data-log="${id}"] .snapshot:not([title$=" 0x0"])`).waitFor();
    return { words: await button.getAttribute("data-words") };
  },

  /** Returns the command that the active faults offer for copying. */
  async advice(page) {
    return { command: await page.locator("#causes .command code").getAttribute("title"), buttons: await page.locator("#causes [data-words]").count() };
  },

  /** Returns the label of the znodes with a quorum, and after a write and the loss of the quorum while they were out of view. */
  async dataWithoutQuorum(page, command, ...rest) {
    await page.locator("#election li").first().waitFor();
    await page.locator("#data").scrollIntoViewIfNeeded();
    const before = await page.locator("#step-at", { hasText: "now" }).innerText();
    await page.evaluate(() => scrollTo(0, 0));
    for (const words of [["cli", "create", "/paid"], ["kill", "2,3"]]) execFileSync(command, [...rest, ...words]);
    await page.locator("#latest", { hasText: "no quorum" }).waitFor();
    await page.locator("#data").scrollIntoViewIfNeeded();
    await page.locator('[data-path="/paid"]').waitFor();
    return { before, after: await page.locator("#step-at", { hasText: "zoo" }).innerText() };
  },

  /** Takes pictures of a recovery with a DIFF, in both themes. */
  async logsPicture(page, folder, command, ...rest) {
    await page.emulateMedia({ reducedMotion: "reduce" });
    const lines = ["cli create /app 1", "snapshot", "cli set /app 2", "kill leader", "cli create /orders", "cli create /orders/paid", "restart down"];
    for (const line of lines) execFileSync(command, [...rest, ...line.split(" ")]);
    await page.reload(); // ends the animation of the messages
    for (const part of ["#log-rows .received", "#causes .none"]) await page.locator(part).first().waitFor();
    const agree = await watchAgreement(page, [command, ...rest]);
    await agree(/^zoo3 restarted/);
    for (const [colorScheme, name] of [["light", "logs.png"], ["dark", "logs-dark.png"]]) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${folder}/${name}`, animations: "disabled" });
    }
    return {};
  },
};
// These scenes do not wait for a leader.
module.exports.advice.ready = ".server";
module.exports.logRows.ready = ".server";
