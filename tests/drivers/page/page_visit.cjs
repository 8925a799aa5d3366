// A scene for page.cjs: one long visit on a small laptop, without a reload and without scrolling.
const { execFileSync } = require("node:child_process");
const { unreadable } = require("./unreadable.cjs");

const LAPTOP = { width: 1366, height: 680 };
const ROWS = ["#logs tbody th", "#logs button"];
const STEPS = ["#election .reason", "#election li"];

module.exports = {
  /** Returns for each step its explanation, the rows, and the parts of both that are hidden. folder: for a screenshot of each step, or "". */
  async longVisit(page, folder, command, ...rest) {
    const run = (line) => execFileSync(command, [...rest, ...line.split(" ")]);
    // The page can draw a button again between the two halves of a real click.
    const press = (name, root = "body") => page.locator(root).getByRole("button", { name, exact: true }).evaluate((button) => button.click());
    const steps = {};
    const look = async (name, awaited, explanation) => {
      for (const part of [...awaited, ...explanation, ...ROWS]) await page.locator(part).first().waitFor({ state: "attached" });
      await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
      steps[name] = {
        replays: await page.locator("#replay").isVisible(),
        hidden: await page.evaluate(unreadable, [...ROWS, ...explanation].join()),
        scrolled: await page.evaluate(() => scrollY),
        text: (await page.locator(explanation.join()).allInnerTexts()).join("\n"),
        rows: await page.locator("#logs tbody tr").allTextContents(),
      };
      if (folder) await page.screenshot({ path: `${folder}/${Object.keys(steps).length}-${name}.png` });
    };
    const served = (names) => [`#election .reason:has-text("${names} started to serve")`, "#causes .none", "#log-rows:not(:has(.bad, .warn, .unknown))"];
    await page.setViewportSize(LAPTOP);

    await press("Write a znode");
    await look("write", [1, 2, 3].map((id) => `[data-log="${id}"] .change`), ["#way h2", "#way svg", "#way .sentence"]);
    await press("Live view");

    await press("Start traffic");
    await look("traffic", ['#log-rows .change:has-text("set")'], ["#chart"]);
    await press("Kill the leader");
    await look("kill", [".replaying", '[data-log="3"] .bad'], ["#latest .headline", ...STEPS]);
    await press("Start zoo3");
    await look("start", served("zoo3"), STEPS);
    await press("Stop traffic");
    await page.getByRole("button", { name: "Start traffic" }).waitFor();

    run("kill all --power-loss");
    await look("power-failure", ['#latest:has-text("0 of 3")', '[data-log="1"] .bad'], ["#latest .headline", "#latest .effect", "#causes button"]);
    await press("Start zoo1, zoo2, zoo3");
    await look("start-all", served("zoo1, zoo2 and zoo3"), [...STEPS, "#election button"]);

    await page.locator('[data-server="1"]').press("Enter");
    await page.getByRole("searchbox", { name: "Search more actions" }).fill("damage");
    await press("Damage log");
    await press("Damage log", "#question");
    await press("Close", "#chosen");
    await look("damage", ["#election", "#causes", '[data-log="1"]'].map((part) => `${part}:has-text("damaged")`), [...STEPS, "#causes li", "#causes button"]);
    await press("Heal", "#causes");
    await look("heal", served("zoo1"), STEPS);

    await press("Replay the recovery");
    await look("replay", [".replaying"], STEPS);
    return { steps, keepsChart: await page.locator("#chart svg").isVisible() };
  },
};
