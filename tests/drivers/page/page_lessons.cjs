// Scenes for page.cjs: the place in the lessons, the controls during a question, and the replay and the saved file of a lesson.
const { readFileSync } = require("node:fs");

const buttonOf = (page, name) => page.getByRole("button", { name, exact: true });
const choose = (page, number) => page.locator("#lesson .menu button").nth(number - 1).click();

async function answer(page, number) {
  await page.locator("#lesson .answer").nth(number - 1).click();
  await buttonOf(page, "Live view").press("Enter"); // the result begins with its replay, which needs much processor time
}

/** Returns the number, the title, the errors and the marks of the lesson that is shown. */
const cardOf = async (page) => ({
  place: await page.locator("#lesson .place p").innerText(), title: await page.locator("#lesson h2").innerText(),
  alerts: await page.locator("#lesson [role=alert]").allInnerTexts(),
  marks: await page.locator(".progress li").evaluateAll((all) => all.map((mark) => mark.className)),
});

module.exports = {
  /** Returns the actions on the page during the question of lesson 6, also with a selected server, and after its result. */
  async lessonActions(page) {
    const actions = () => page.locator("button[data-words], #command").filter({ visible: true }).evaluateAll((all) => all.map((node) => node.dataset.words ?? node.id));
    await choose(page, 6);
    await page.locator("#lesson .question").waitFor();
    await page.locator("#causes li", { hasText: "zoo3" }).waitFor();
    await page.locator('[data-server="1"]').press("Enter");
    await page.locator("#chosen h2", { hasText: "zoo1" }).waitFor();
    const during = await actions();
    await page.keyboard.press("Escape");

    await answer(page, 2);
    await buttonOf(page, "Start zoo2").waitFor();
    return { during, after: await actions(), card: await cardOf(page) };
  },

  /** Reloads the page at a result, at a question, while the commands of a lesson run, and at the menu. Returns the cards after that. */
  async lessonReloads(page) {
    const reloadTo = async (selector) => {
      await page.reload();
      await page.locator(selector).first().waitFor();
    };
    await choose(page, 2);
    await answer(page, 1);
    await reloadTo("#lesson table");
    const result = await cardOf(page);
    await buttonOf(page, "Replay what happened").click();
    await buttonOf(page, "Live view").click();

    await buttonOf(page, "All lessons").click();
    await choose(page, 4);
    await page.locator("#lesson .question").waitFor();
    await reloadTo("#lesson .question");
    const question = await cardOf(page);

    await page.locator("#lesson .answer").first().click();
    await page.locator("#writes.bad").waitFor();
    await reloadTo("#lesson .question");
    await answer(page, 3);
    const interrupted = await cardOf(page);

    await buttonOf(page, "All lessons").click();
    await reloadTo("#lesson .menu");
    return { result, question, interrupted, menu: await page.locator("#lesson .menu button").evaluateAll((all) => all.map((button) => button.className)) };
  },

  /** Steps through the replay of lesson 4. Returns its captions, and the number of cut links at its end. */
  async lessonReplay(page) {
    await choose(page, 4);
    await answer(page, 3);
    await buttonOf(page, "Replay what happened").click();
    // The slider can skip an event that is shown briefly. The button for the next event stops at each one.
    const captions = await page.locator("#replay-at").evaluate((slider) => {
      slider.value = "0";
      slider.dispatchEvent(new Event("input"));
      const caption = document.getElementById("caption");
      const shown = [];
      while (!caption.matches(".result") && shown.length < 500) {
        document.getElementById("replay-next").click();
        shown.push(caption.textContent);
      }
      return shown;
    });
    return { captions, cut: await page.locator(".link.cut").count() };
  },

  /** Runs lesson 1, which ends without a quorum, and saves the incidents. Returns the output on the card, and the data of the file. */
  async savedLesson(page) {
    await choose(page, 1);
    await answer(page, 2);
    const [download] = await Promise.all([page.waitForEvent("download"), buttonOf(page, "Save as a file").click()]);
    const [, data] = readFileSync(await download.path(), "utf8").match(/id="recorded">([^<]*)/);
    return { output: await page.locator("#lesson pre").textContent(), incidents: JSON.stringify(JSON.parse(data).incidents) };
  },
};
