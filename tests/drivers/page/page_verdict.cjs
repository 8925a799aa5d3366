// Scenes for page.cjs: the lines about services in the verdict.
const { execFileSync } = require("node:child_process");
const { unreadable } = require("./unreadable.cjs");

const LINE_WITHIN_MS = 60e3; // shorter than the limit of the scene, so that the error can show the card

/** Returns the lines, the remedies and the unreadable parts of the top card. */
async function cardOf(page) {
  await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
  return {
    effect: await page.locator("#latest .effect").innerText(),
    marked: await page.locator("#service-list button:has(.bad)").allTextContents(),
    lines: await page.locator("#latest .clients li").allInnerTexts(),
    remedy: (await page.locator("#latest .remedy").allInnerTexts()).join(),
    hidden: await page.evaluate(unreadable, "#latest .headline, #latest .clients li, #latest .remedy"),
  };
}

module.exports = {
  /** Runs steps, and returns the top card after each one. steps: JSON, a list of a command line and the patterns of the lines that the card
   * must get. The line "reload" reloads the page, "click NAME" presses "Expire session" for a service, "press LABEL" presses a button,
   * "server ID" selects a server, "open TITLE" opens a group of actions, "select TEXT" selects an entry of the history, and "look" does
   * nothing. picture: a file for a screenshot of the last card, or "". */
  async verdicts(page, steps, picture, command, ...rest) {
    await page.emulateMedia({ reducedMotion: "reduce" });
    const cards = [];
    for (const [line, ...patterns] of JSON.parse(steps)) {
      const [verb, ...operands] = line.split(" ");
      if (verb === "reload") {
        await page.reload();
      } else if (verb === "click") {
        await page.locator(`#service-list [data-service="${operands[0]}"]`).press("Enter");
        await page.getByRole("button", { name: "Expire session", exact: true }).press("Enter");
        await page.locator("#outcome", { hasText: `1 session of service ${operands[0]} expired` }).waitFor({ timeout: LINE_WITHIN_MS });
        await page.locator("#latest .headline", { hasText: "1 session expired" }).waitFor();
      } else if (verb === "press") {
        await page.getByRole("button", { name: operands.join(" "), exact: true }).first().press("Enter");
      } else if (verb === "server") {
        await page.locator(`.server[data-server="${operands[0]}"]`).press("Enter");
      } else if (verb === "open") {
        await page.locator("summary", { hasText: operands.join(" ") }).press("Enter");
      } else if (verb === "select") {
        await page.locator("#strip button", { hasText: operands[0] }).first().press("Enter");
      } else if (verb !== "look") {
        execFileSync(command, [...rest, verb, ...operands]);
      }

      for (const pattern of patterns) {
        await page.locator("#latest :is(.headline, .effect, .clients li, .remedy), #traffic-now, #service-count, #service-list button, #causes li", { hasText: new RegExp(pattern) }).first().waitFor({ timeout: LINE_WITHIN_MS }).catch(async () => {
          throw new Error(`after ${line}, no line matches ${pattern}: ${await page.locator("#latest").innerText()}`);
        });
      }
      cards.push(await cardOf(page));
    }
    if (picture) await page.screenshot({ path: picture });
    return { cards };
  },

  /** Reads the incidents before and after a fault, and delays the first response until the second reading has ended. Returns the number of
   * incidents in that response and in both results. */
  async overtaken(page, command, ...rest) {
    const { promise: held, resolve: hold } = Promise.withResolvers();
    // The page itself reads another number of incidents.
    await page.route(/of=timeline&last=7$/, async (route) => hold({ route, response: await route.fetch() }), { times: 1 });
    const count = () => page.evaluate(async () => (await (await import(new URL("show.js", location.href))).read("timeline", { last: 7 })).length);

    const first = count();
    const { route, response } = await held;
    execFileSync(command, [...rest, "kill", "1"]);
    const second = await count();
    await route.fulfill({ response });
    return { delayed: (await response.text()).trim().split("\n").length, first: await first, second };
  },
};
