// Scenes for page.cjs: the way of a write, and the menu of lessons. They find elements by what a user sees.
const { execFileSync } = require("node:child_process");
const { watchAgreement } = require("./agreement.cjs");

const buttonOf = (page, name) => page.getByRole("button", { name, exact: true });
const wayOf = (page) => page.getByRole("region", { name: "The way of a request" });
const sentenceOf = (page) => wayOf(page).locator("[aria-live]").innerText();

/** Returns whether an element is completely inside of the window. */
const isInWindow = (locator) =>
  locator.evaluate((node) => {
    const { top, bottom, left, right } = node.getBoundingClientRect();
    return top >= 0 && left >= 0 && bottom <= innerHeight && right <= innerWidth;
  });

const copiesOf = (page) => page.getByRole("region", { name: "Follow one write" }).getByRole("table");
const killsOf = (page) => page.getByRole("region", { name: "Follow one write" }).getByRole("button", { name: /^Kill / });

/** Kills the leader at one of the four moments, and waits for the result. Returns the fate on the button. */
async function killAt(page, index) {
  await killsOf(page).nth(index).click();
  return killsOf(page).nth(index).locator(".badge").innerText();
}

/** Presses a key until the sentence stays the same. Returns the sentences. */
async function sentencesBy(page, key) {
  const sentences = [await sentenceOf(page)];
  for (;;) {
    await page.keyboard.press(key);
    const sentence = await sentenceOf(page);
    if (sentence === sentences.at(-1)) return sentences;
    sentences.push(sentence);
  }
}

const scenes = {
  /** A newcomer asks what happens to a write if the leader dies. Returns the texts that were read, and those outside of the window. */
  async leaderDies(page) {
    const read = [];
    const hidden = [];
    const look = async (locator) => {
      read.push(await locator.innerText());
      if (!(await isInWindow(locator))) hidden.push(read.at(-1));
      return locator;
    };
    await (await look(buttonOf(page, "Write a znode"))).click();
    await look(page.getByRole("heading", { name: /if the leader dies in the middle/ }));
    await (await look(buttonOf(page, "Kill after the quorum"))).click();
    const result = page.getByRole("region", { name: "Follow one write" });
    await look(wayOf(page).getByText(/survived, but its client got ConnectionLoss/));
    await look(result.getByText(/must read the znode/));
    await look(copiesOf(page));
    return { read, hidden };
  },

  /** Steps through a write in both directions, kills the leader at each step, and follows an interrupted write from its incident. */
  async writeSteps(page) {
    await buttonOf(page, "Write a znode").click();
    await wayOf(page).waitFor();
    const forwards = await sentencesBy(page, "ArrowRight");
    const backwards = await sentencesBy(page, "ArrowLeft");
    const kills = [];
    for (const index of [0, 1, 2, 3]) {
      const fate = await killAt(page, index);
      const [title, opened, table] = [await wayOf(page).getByRole("heading").innerText(), await sentenceOf(page), await copiesOf(page).innerText()];
      kills.push({ fate, title, opened, table, crash: (await sentencesBy(page, "ArrowLeft")).find((sentence) => sentence.includes("dies")) });
    }
    await buttonOf(page, "Show the write without a crash").click();
    const healthy = { first: await sentenceOf(page), tables: await copiesOf(page).count() };
    await page.keyboard.press("Escape");
    const live = await page.locator("#picture").isVisible();
    await buttonOf(page, "Follow").first().dispatchEvent("click"); // the list may be drawn again during a click
    await wayOf(page).waitFor();
    await sentencesBy(page, "ArrowLeft");
    return { forwards, backwards, kills, healthy, live, past: await sentencesBy(page, "ArrowRight") };
  },

  /** Opens the way of a write before a fault from a terminal, and again before the recovery. Returns whether the diagram is back. */
  async faultAfterWrite(page, command, ...rest) {
    for (const verb of ["kill", "restart"]) {
      await buttonOf(page, "Write a znode").click();
      await wayOf(page).waitFor();
      execFileSync(command, [...rest, verb, "1"]);
      await wayOf(page).waitFor({ state: "hidden" });
    }
    await page.getByText("Recovery of zoo1").waitFor();
    return { live: await page.locator("#picture").isVisible() };
  },

  /** Follows a write with this path on a phone. Returns the title, the servers in the diagram, and what does not fit. */
  async writeOnPhone(page, path) {
    await page.setViewportSize({ width: 360, height: 740 });
    await buttonOf(page, "Write a znode").focus();
    await page.getByRole("textbox", { name: "Command" }).fill(`follow create "${path}"`);
    await page.keyboard.press("Enter");
    await wayOf(page).waitFor();
    const title = await wayOf(page).getByRole("heading").innerText();
    const lanes = await wayOf(page).getByText(/^zoo\d+$/).and(page.locator("text")).count();
    await killAt(page, 2);
    const rows = await copiesOf(page).getByRole("row").count();
    return { title, lanes, rows, overflow: await page.evaluate(() => document.documentElement.scrollWidth - innerWidth) };
  },

  /** Chooses two lessons from the menu. Returns the menu, and whether each result begins with its replay. */
  async lessonMenu(page) {
    const menu = await page.getByRole("region", { name: "Lessons" }).getByRole("button").allInnerTexts();
    await page.getByRole("button", { name: /who wins\?/ }).click();
    await buttonOf(page, "zoo2").click();
    await buttonOf(page, "Live view").waitFor();
    const election = await page.locator("#stage-title").getAttribute("title");
    await buttonOf(page, "All lessons").click();
    await page.getByRole("button", { name: /The leader dies during a write/ }).click();
    await page.getByRole("button", { name: /It is there, but/ }).click();
    await buttonOf(wayOf(page), "Pause").waitFor();
    await sentencesBy(page, "ArrowLeft");
    return { menu, election, sentences: await sentencesBy(page, "ArrowRight") };
  },

  /** Reloads the lessons, whose scripts arrive only after this time. Then runs the lessons 4 and 6. Returns the explanation of the first one, and
   * whether the second one begins its replay. */
  async lateLessons(page, delayMs) {
    const address = page.url();
    await page.route("**/page.js", (route) => setTimeout(() => route.continue(), Number(delayMs)));
    await page.goto("about:blank");
    await page.goto(address, { waitUntil: "commit" });
    const loading = await page.locator("#latest p").innerText();

    await page.getByRole("button", { name: /isolated leader/ }).click();
    await buttonOf(page, "Nowhere").click();
    await page.locator("#lesson table").waitFor();
    const isolated = await page.locator("#lesson").textContent();
    await buttonOf(page, "All lessons").click();
    await page.getByRole("button", { name: /dies during recovery/ }).click();
    await page.getByRole("button", { name: /higher zxid/ }).click();
    await page.locator("#lesson table").waitFor();
    return { loading, isolated, replays: await buttonOf(page, "Replay what happened").count(), isReplaying: await page.locator("#replay").isVisible() };
  },

  /** Takes a picture of a write in which the leader dies, with its result beside it. */
  async followPicture(page, folder, ...call) {
    const agree = await watchAgreement(page, call);
    await page.setViewportSize({ width: 1280, height: 720 });
    await page.emulateMedia({ reducedMotion: "reduce" });
    await buttonOf(page, "Write a znode").click();
    for (const index of [0, 2]) await killAt(page, index);
    await agree(/create/);
    await page.screenshot({ path: `${folder}/follow.png` });
    return {};
  },
};

// A click can wait for an election and a restart, which take long on a busy machine.
const patiently = (scene) => (page, ...rest) => (page.setDefaultTimeout(90e3), scene(page, ...rest));
module.exports = Object.fromEntries(Object.entries(scenes).map(([name, scene]) => [name, patiently(scene)]));
