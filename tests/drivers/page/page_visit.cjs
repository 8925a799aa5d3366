// Scenes for page.cjs: one long visit on a small laptop, without a reload and without scrolling, and the top card after other commands.
const { execFileSync } = require("node:child_process");
const { watchAgreement } = require("./agreement.cjs");
const { unreadable } = require("./unreadable.cjs");

const LAPTOP = { width: 1366, height: 680 };
const ROWS = ["#logs tbody th", "#logs button"];
const STRIP = ['#strip [aria-current="true"]', "#strip a"];
const STEADY_READINGS = 5; // of the logs under traffic, in which no transaction may be missing
const STEPS = ["#election .reason", "#election li"];

/** Runs in the page. Pauses the next replay as soon as it starts. An automatic replay ends after a few seconds, and a busy machine needs
 * more time to inspect it. */
function pauseNextReplay() {
  new MutationObserver((_, observer) => {
    if (!document.body.matches(".replaying")) return;
    observer.disconnect();
    document.getElementById("replay-play").click();
  }).observe(document.body, { attributeFilter: ["class"] });
}

module.exports = {
  /** Returns for each step its explanation, the rows, and the parts of both that are hidden. Fails if a zxid differs from `status`, or
   * if the top card does not name the step. folder: for a screenshot of each step, or "". */
  async longVisit(page, folder, command, ...rest) {
    const run = (line) => execFileSync(command, [...rest, ...line.split(" ")]);
    // The page can draw a button again between the two halves of a real click.
    const press = (name, root = "body") => page.locator(root).getByRole("button", { name, exact: true }).evaluate((button) => button.click());
    const steps = {};
    const agree = await watchAgreement(page, [command, ...rest]);
    let hasTraffic = false;
    const look = async (name, headline, awaited, explanation) => {
      for (const part of [...awaited, ...explanation, ...ROWS]) await page.locator(part).first().waitFor({ state: "attached" });
      const zxids = await agree(headline, { hasTraffic });
      await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
      steps[name] = {
        replays: await page.locator("#replay").isVisible(),
        hidden: await page.evaluate(unreadable, [...ROWS, ...explanation, ...(name === "write" ? [] : STRIP)].join()),
        parts: [...new Set(zxids.map(({ part }) => part))],
        remedies: await page.locator("#latest .remedy").count(),
        scrolled: await page.evaluate(() => scrollY),
        text: (await page.locator(explanation.join()).allInnerTexts()).join("\n"),
        rows: await page.locator("#logs tbody tr").allTextContents(),
      };
      if (folder) await page.screenshot({ path: `${folder}/${Object.keys(steps).length}-${name}.png` });
    };
    const served = (names) => [`#election .reason:has-text("${names} started to serve")`, "#causes .none", "#log-rows:not(:has(.bad, .warn, .unknown))"];
    await page.setViewportSize(LAPTOP);

    await press("Write a znode");
    await look("write", /create/, [1, 2, 3].map((id) => `[data-log="${id}"] .change`), ["#way h2", "#way svg", "#way .sentence"]);
    await press("Live view");

    await press("Start traffic");
    hasTraffic = true;
    await look("traffic", /^traffic started/, ['#log-rows .change:has-text("set")'], ["#chart"]);
    await page.evaluate(() => (globalThis.isSteady = true));
    for (let i = 0; i < STEADY_READINGS; i++) await page.waitForResponse(/of=log&/);
    await page.evaluate(() => (globalThis.isSteady = false));

    await page.evaluate(pauseNextReplay);
    await press("Kill the leader");
    await look("kill", /^zoo3 \(leader\) killed/, [".replaying", '[data-log="3"] .bad'], ["#latest .headline", ...STEPS]);
    await page.keyboard.press("Escape");
    await look("killed", /^zoo3 \(leader\) killed/, [ "body:not(.replaying)" ],
               [ "#latest :is(.effect, .clients):not(:empty)", "#chart" ]);
    await press("Start zoo3");
    await look("start", /^zoo3 .*started/, served("zoo3"), STEPS);
    await press("Stop traffic");
    await page.getByRole("button", { name: "Start traffic" }).waitFor();
    hasTraffic = false;
    await look("quiet", /^traffic stopped/, [], ["#latest .headline"]);

    run("kill all --power-loss");
    await look("power-failure", /loss of power/, ['#latest:has-text("0 of 3")', '[data-log="1"] .bad'], ["#latest .headline", "#latest .effect", "#causes button"]);
    await press("Start zoo1, zoo2, zoo3");
    await look("start-all", /^zoo1, zoo2 and zoo3 started/, served("zoo1, zoo2 and zoo3"), [...STEPS, "#election button"]);

    await page.locator('[data-server="1"]').press("Enter");
    await page.getByRole("searchbox", { name: "Search more actions" }).fill("damage");
    const obstacle = await page.locator('[data-words="damage 1 snapshot"][aria-disabled]').getAttribute("title");
    if (folder) await page.screenshot({ path: `${folder}/disabled.png` });
    await press("Damage log");
    await press("Damage log", "#question");
    await press("Close", "#chosen");
    await look("damage", /^zoo1 .*damaged/, ["#election", "#causes", '[data-log="1"]'].map((part) => `${part}:has-text("damaged")`), [...STEPS, "#causes li", "#causes button"]);
    await press("Heal", "#causes");
    await look("heal", /^heal.*zoo1/, served("zoo1"), STEPS);

    await press("Replay the recovery");
    await look("replay", /^heal.*zoo1/, [".replaying"], STEPS);

    await page.locator("#strip button", { hasText: "kill leader" }).press("Enter");
    await look("earlier", /^zoo3 \(leader\) killed/, ['#latest h2:has-text("Earlier")'], ["#latest h2", ...STEPS]);
    await press("Isolate the leader");
    await page.locator("#latest", { hasText: "syncLimit" }).waitFor();
    await look("isolate", /\(leader\) isolated/, [], ["#latest .effect"]);
    return { steps, obstacle, keepsChart: await page.locator("#chart svg").isVisible() };
  },

  /** Runs command lines in a terminal, and checks the page after each one. steps: JSON, a list of a line and a pattern for the top card.
   * Returns the entries of the strip, and the last text of the card. */
  async topCards(page, steps, command, ...rest) {
    await page.emulateMedia({ reducedMotion: "reduce" });
    const agree = await watchAgreement(page, [command, ...rest]);
    for (const [line, headline] of JSON.parse(steps)) {
      execFileSync(command, [...rest, ...line.split(" ")]);
      await agree(new RegExp(headline));
    }
    return { strip: await page.locator("#strip button").allInnerTexts(), card: await page.locator("#latest").innerText() };
  },

  /** Clicks "Rolling restart". Returns the strip, the result, and the parts of the page that the result makes unreadable. */
  async rollingRestart(page) {
    await page.setViewportSize(LAPTOP);
    await page.getByText("boot of").first().waitFor();
    await page.getByRole("button", { name: "Rolling restart" }).press("Enter");
    await page.locator("#outcome", { hasText: "(leader)" }).waitFor();
    await page.locator("#latest .headline", { hasText: "servers restarted one by one" }).waitFor();
    await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
    const isInBar = await page.locator("#outcome").evaluate((text) => {
      const [own, bar] = [text.firstElementChild, text.parentElement].map((node) => node.getBoundingClientRect());
      return own.top >= bar.top && own.bottom <= innerHeight;
    });
    return { isInBar, strip: await page.locator("#strip button").allInnerTexts(), result: await page.locator("#outcome").innerText(),
      hidden: await page.evaluate(unreadable, [...ROWS, "#traffic-switch"].join()), titles: await page.locator("#incidents strong").allTextContents() };
  },

  /** Returns the titles for announcements whose events prove nothing. */
  async unproven(page, texts) {
    return { titles: await page.evaluate(async (all) => {
      const { inPastTense } = await import(new URL("commands.js", location.href));
      return all.map((text) => inPastTense(text, [{ fact: "fault", text }, { fact: "started", sid: 9 }, { fact: "serving", sid: 9 }]));
    }, JSON.parse(texts)) };
  },

  /** Expires a session of `traffic`, and then this one. Returns the number of remedies in the top card for each. */
  async remedies(page, session, command, ...rest) {
    const run = (...words) => execFileSync(command, [...rest, ...words], { encoding: "utf8" });
    await page.locator(`[data-session="${session}"][aria-label*=" of "]`).waitFor();
    await page.locator("#traffic-switch").click();
    await page.locator("#chart path.rate").waitFor({ state: "attached" });
    const ofTraffic = await page.locator(`[data-session]:not([data-session="${session}"])`).first().getAttribute("data-session");
    const remedies = [];
    for (const expired of [ofTraffic, session]) {
      run("expire", expired);
      await page.locator("#latest .effect", { hasText: expired }).waitFor();
      remedies.push(await page.locator("#latest .remedy").count());
    }
    return { remedies };
  },
};
