// Scenes for page.cjs: the keyboard focus of the live page, and the column beside the diagram on a small screen.
const { execFileSync } = require("node:child_process");
const { unreadable } = require("./unreadable.cjs");

const runner = ([command, ...rest]) => (line) => execFileSync(command, [...rest, ...line.split(" ")]);
const buttonOf = (page, name) => page.getByRole("button", { name, exact: true });

/** Runs in the page. From now on, it adds the name of the last pressed button to `window.lost` whenever no visible element has the focus. */
function watchFocus() {
  window.lost = new Set();
  window.checkFocus = () => {
    const node = document.activeElement;
    if (node === document.body || !node.checkVisibility({ visibilityProperty: true }) || node.disabled) window.lost.add(window.last);
  };
  setInterval(window.checkFocus, 100);
}

/** Runs in the page. Gives the focus to the next button in an area that has not been pressed, and returns its name and its command. Buttons
 * that differ only in numbers count as one. */
function focusNext(area) {
  window.pressed ??= new Set();
  for (const node of document.querySelectorAll(`:is(${area}) :is(button, summary, [role=button])`)) {
    const label = node.dataset.words ?? node.dataset.episode?.[0] ?? node.ariaLabel ?? node.firstChild.textContent;
    const name = `${node.closest("section, nav, header, footer")?.id}: ${node.id || label}`.replace(/0x\w+|\d+/g, "N").replace(/^(stage: [\w-]+).*/, "$1");
    if (window.pressed.has(name) || node.disabled || !node.checkVisibility({ visibilityProperty: true })) continue;
    window.pressed.add(name);
    window.last = name;
    node.focus();
    return { name, words: node.dataset.words };
  }
  return null;
}

/** Waits until no command of the page runs. */
const waitForResult = (page) =>
  page.waitForFunction(() => !/…$/.test(document.getElementById("outcome").textContent) && !document.querySelector("#follow .result .hint, #traffic-switch[aria-disabled]"));

async function heal(page) {
  await page.locator("#heal").press("Enter");
  await page.locator("#outcome", { hasText: "Heal: done" }).waitFor();
}

/** Presses each button of an area. enter() shows that area again before each one. A dialog is closed with its first button. */
async function pressAll(page, area, enter = async () => {}) {
  for (;;) {
    await enter();
    const button = await page.evaluate(focusNext, area);
    if (!button) return;

    await page.keyboard.press("Enter");
    const isAsked = (await page.locator("dialog[open]").count()) > 0;
    if (isAsked) await page.locator("dialog[open] button").first().press("Enter");
    await waitForResult(page);
    await page.evaluate(() => window.checkFocus());
    if (button.words && !isAsked) await heal(page);
  }
}

/** Closes the replay, the way of a request, the selection and the large view. */
async function leaveViews(page) {
  while (await page.locator("body:is(.replaying, .following, .choosing, .presenting)").count()) await page.keyboard.press("Escape");
}

/** Presses a control unless an element is already visible, and waits for that element. */
async function reach(page, wanted, control) {
  if (await page.locator(wanted).first().isVisible()) return;
  await leaveViews(page);
  await control.press("Enter");
  await page.locator(wanted).first().waitFor();
}

/** Returns the label of the element with the focus, or the id of a section. */
const focused = (page) => page.evaluate(() => {
  const node = document.activeElement;
  return node.matches("body, section") ? `#${node.id}` : (node.ariaLabel ?? node.firstChild.textContent);
});

module.exports = {
  /** Presses each button in each view of the page. Returns their names, and those after which the focus was lost. */
  async pressEachButton(page, ...launcher) {
    const run = runner(launcher);
    await page.emulateMedia({ reducedMotion: "reduce" }); // no replay starts by itself
    page.on("popup", (tab) => tab.waitForURL(/^http/).then(() => tab.close(), () => {}));
    await page.locator("#heal").focus();
    await page.evaluate(watchFocus);

    await pressAll(page, "#chosen, #logs, header", () => leaveViews(page));
    await pressAll(page, "#chosen", () => reach(page, '#chosen [data-words="kill 1"]', page.locator('[data-server="1"]')));
    await pressAll(page, "#chosen", () => reach(page, '#chosen [data-words="partition 1 / 2"]', page.locator('[data-link="1-2"]')));
    await pressAll(page, "#chosen", async () => {
      run("start service:worker");
      await reach(page, '#chosen [data-words="kill service:worker"]', page.locator('#service-list [data-service="worker"]'));
    });

    await leaveViews(page);
    run("kill leader");
    await page.locator("#latest button").first().waitFor();
    await page.locator("#causes [data-words]").first().waitFor();
    await pressAll(page, "#latest, #why", () => leaveViews(page));
    await pressAll(page, "#stage, #election, #services, #strip, #happened, #data, footer", () => leaveViews(page));
    await pressAll(page, "#stage", () => reach(page, "#replay", page.locator("#incidents .replay").first()));

    await pressAll(page, "#way, #follow .kills, #follow .result", () => reach(page, "#way", buttonOf(page, "Write a znode")));

    // The other requests wait for a client, so the traffic runs.
    await pressAll(page, "#connect", () => leaveViews(page));
    await pressAll(page, "#follow", () => leaveViews(page));
    return page.evaluate(() => ({ pressed: [...window.pressed], lost: [...window.lost] }));
  },

  /** Presses the buttons that change or disappear, and lets lists change under the focus. Returns the focused element after each step. */
  async focusPlaces(page, ...launcher) {
    const seen = {};
    await page.emulateMedia({ reducedMotion: "reduce" });
    await buttonOf(page, "Kill the leader").press("Enter");
    await buttonOf(page, "Start zoo3").waitFor();
    seen.killLeader = await focused(page);
    await buttonOf(page, "Start zoo3").press("Enter");
    await page.locator("#causes .none").waitFor();
    seen.start = await focused(page);

    await buttonOf(page, "Replay incident 2").press("Enter");
    await buttonOf(page, "Live view").press("Enter");
    seen.live = await focused(page);

    await page.locator('[data-server="1"]').press("Enter");
    await buttonOf(page, "Kill").press("Enter");
    await buttonOf(page, "Start").waitFor();
    seen.kill = await focused(page);
    await buttonOf(page, "Start").press("Enter"); // "Restart" has the same command
    await buttonOf(page, "Kill").waitFor();
    seen.restart = await focused(page);
    await page.keyboard.press("Escape");

    // The strip scrolls to its newest entry. The first entry can leave the view, and would then pass on the focus.
    seen.lists = [];
    for (const [i, selector] of ["#incidents .replay", "#episodes li:nth-child(4) button", '#znodes [data-path="/zookeeper"] summary'].entries()) {
      const control = await page.locator(selector).first().elementHandle();
      await page.locator(selector).first().focus();
      const before = await focused(page);
      runner(launcher)(`cli create /new${i}`);
      runner(launcher)(`slow 1 --delay ${i + 1}ms`);
      await page.locator("#episodes", { hasText: `--delay ${i + 1}ms` }).waitFor();
      await page.waitForFunction((node) => !node.isConnected, control);
      seen.lists.push([before, await focused(page)]);
    }

    await page.locator("#incidents .replay").first().click();
    await buttonOf(page, "Live view").click();
    await page.waitForFunction(() => document.activeElement.id !== "replay-live");
    seen.click = await focused(page);

    await buttonOf(page, "Start traffic").press("Enter");
    await buttonOf(page, "Stop traffic").waitFor();
    seen.traffic = await focused(page);
    return seen;
  },

  /** Waits for a service that lacks a znode, and for a dead server. Returns the rows of Services, the remedy, and the parts of the column
   * that are covered or cut. picture: a file for a screenshot. */
  async sideColumn(page, picture) {
    await page.emulateMedia({ reducedMotion: "reduce" });
    await page.locator("#service-list .bad").waitFor();
    await page.locator("#causes", { hasText: "In each new session" }).getByRole("button", { name: /^Start zoo/ }).waitFor();
    if (picture) await page.screenshot({ path: picture });
    const cut = await page.locator("#service-list button, #service-list button > *").evaluateAll((all) =>
      all.filter((node) => node.scrollWidth > node.clientWidth).map((node) => node.textContent));
    const covered = await page.evaluate(unreadable, "#service-list button, #causes :is(button, li, p), #latest .remedy, #chosen button, #traffic-switch");
    return { rows: await page.locator("#service-list button").allTextContents(), hidden: [...cut, ...covered] };
  },
};
