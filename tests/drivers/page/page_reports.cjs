// Scenes for page.cjs: presenting, sharing a moment, and the reports. They find elements by what a user sees.

/** Returns the place of an element in the window. */
const placeOf = (locator) => locator.evaluate((node) => node.getBoundingClientRect().toJSON());

/** Waits until the page has drawn its next frame. */
const nextFrame = (page) => page.evaluate(() => new Promise((drawn) => requestAnimationFrame(drawn)));

/** Runs in the page. Returns the texts of the servers and controls that are outside of the window or below another element. */
function hiddenParts() {
  const parts = [...document.querySelectorAll(".server .body, .server .name, #caption button, #replay button, #caption")].filter((node) => node.checkVisibility());
  return parts.filter((node) => {
    const { left, top, right, bottom } = node.getBoundingClientRect();
    const onTop = document.elementFromPoint((left + right) / 2, (top + bottom) / 2);
    return top < 0 || left < 0 || bottom > innerHeight || right > innerWidth || !onTop?.closest("#stage");
  }).map((node) => node.closest(".server")?.ariaLabel ?? node.textContent);
}

/** Runs in the page. Returns the texts of requests that leave their cell or the window. */
function cutTexts() {
  return [...document.querySelectorAll(".message > span")].filter((node) => {
    const text = document.createRange();
    text.selectNodeContents(node);
    const [inner, outer] = [text.getBoundingClientRect(), node.getBoundingClientRect()];
    return inner.right > Math.min(outer.right, innerWidth) + 1 || inner.bottom > outer.bottom + 1;
  }).map((node) => node.textContent);
}

/** Presses a key until the replay has ended. Returns the captions, and the texts in the middle of the diagram. */
async function stepToEnd(page, key) {
  const [captions, states] = [[], []];
  const shown = () => page.evaluate(() => ({ ended: document.getElementById("replay-at").value === "1000", caption: document.getElementById("caption").innerText,
    state: [...document.querySelectorAll(".centre .state, #replay-writes")].map((node) => node.textContent).join(" ") }));
  for (let now = await shown(); !now.ended;) {
    await page.keyboard.press(key);
    await nextFrame(page);
    now = await shown();
    captions.push(now.caption);
    states.push(now.state);
  }
  return { captions, states };
}

const pauseButton = (page) => page.getByRole("button", { name: "Pause", exact: true });
const playButton = (page) => page.getByRole("button", { name: "Play", exact: true });

module.exports = {
  /** A speaker kills the leader in a terminal, and shows the election twice without the mouse. */
  async speaker(page, command, ...rest) {
    await page.setViewportSize({ width: 1280, height: 720 });
    await page.emulateMedia({ reducedMotion: "reduce" }); // animations need much processor time without a graphics card
    await page.getByRole("button", { name: "Start traffic" }).press("Enter");
    await page.keyboard.press("p");
    await page.locator("#chart path.rate").waitFor({ state: "attached" });
    require("node:child_process").execFileSync(command, [...rest, "kill", "leader"]);
    await page.getByRole("button", { name: "Replay in slow motion" }).waitFor();
    await page.getByText("$ pseudo-cluster kill leader").waitFor();
    const seen = { hidden: await page.evaluate(hiddenParts), chart: (await placeOf(page.locator("#traffic"))).width, rounds: [] };
    for (let round = 0; round < 2; round++) {
      await page.keyboard.press("PageDown");
      await pauseButton(page).waitFor();
      await page.keyboard.press("Space");
      await playButton(page).waitFor();
      seen.hidden.push(...(await page.evaluate(hiddenParts)));
      seen.rounds.push(await stepToEnd(page, "ArrowRight"));
      seen.hidden.push(...(await page.evaluate(hiddenParts)));
      await page.keyboard.press("Escape");
      await page.getByRole("button", { name: "Replay in slow motion" }).waitFor();
    }
    return { ...seen, scrolled: await page.evaluate(() => scrollY) };
  },

  /** Takes a picture of the last election in the view for an audience, when the new leader does not accept writes yet. */
  async audience(page, folder) {
    await page.setViewportSize({ width: 1280, height: 720 });
    await page.getByRole("button", { name: "Replay in slow motion" }).waitFor();
    await page.keyboard.press("p");
    await page.keyboard.press("r");
    while (!(await page.locator("#replay-writes").innerText()).includes("leads")) {
      await page.keyboard.press("ArrowRight");
      await nextFrame(page);
    }
    await playButton(page).waitFor();
    await page.screenshot({ path: `${folder}/present.png` });
    return {};
  },

  /** Pauses a replay with Space while its button has the focus, changes its speed, and lists the keys. */
  async keys(page) {
    const position = () => page.getByRole("slider", { name: "Position in the replay" }).inputValue().then(Number);
    const start = page.getByRole("button", { name: "Replay incident 2" });
    await start.press("Enter");
    for (let i = 0; i < 3; i++) await page.keyboard.press("-");
    await page.getByRole("slider", { name: "Position in the replay" }).fill("200");
    await playButton(page).waitFor();
    await start.press("Space");
    await pauseButton(page).waitFor();
    const before = await position();
    await page.keyboard.press("Space");
    await playButton(page).waitFor();
    const speeds = [await page.getByLabel("Speed").inputValue()];
    for (let i = 0; i < 5; i++) await page.keyboard.press("+");
    speeds.push(await page.getByLabel("Speed").inputValue());
    const paused = await position();
    await page.keyboard.press("?");
    const list = await page.getByRole("dialog", { name: "Keys" }).innerText();
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "hidden" });
    return { before, paused, speeds, list, replays: await playButton(page).isVisible() };
  },

  /** Returns the length of the replay of an election with this many servers, in milliseconds. Each server votes three times. */
  async pace(page, count) {
    return page.evaluate(async (servers) => {
      const { Replay } = await import(new URL("replay.js", location.href));
      const kinds = ["lost-leader", "state", "vote", "vote", "vote", "elected", "epoch-acked", "sync-sent", "synced", "serving"];
      const facts = kinds.flatMap((fact, i) => Array.from({ length: servers }, (_, sid) => ({ fact, sid: sid + 1, t: 1000 * i + sid, says: fact })));
      const incident = { t: 0, facts, says: [], before: { servers: [], ensemble: {} } };
      return { length: new Replay(incident, [], { draw() {}, fly() {}, send() {} }, () => {}).length };
    }, Number(count));
  },

  /** Saves the incidents, copies a link to an event in this file, and opens the link. */
  async share(page, path) {
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Save as a file" }).click()]);
    await download.saveAs(path);
    await page.goto(`file://${path}#i2@0ms`);
    await page.getByRole("button", { name: "Copy link" }).waitFor();
    const first = await page.locator("#caption").innerText();
    for (let i = 0; i < 4; i++) await page.keyboard.press("ArrowRight");
    await page.getByRole("button", { name: "Copy link" }).click();
    await page.waitForURL((url) => url.hash !== "#i2@0ms");
    const [link, shown] = [page.url(), await page.locator("#caption").innerText()];
    await page.goto("about:blank");
    await page.goto(link);
    await playButton(page).waitFor();
    return { origin: download.url(), first, link, shown, opened: await page.locator("#caption").innerText() };
  },

  /** Returns the places of the buttons before and after the leader is isolated, for windows of several widths. */
  async steady(page) {
    const measure = async () => {
      const places = [];
      for (const width of [390, 1000, 1280]) {
        await page.setViewportSize({ width, height: 720 });
        await page.evaluate(() => scrollTo(0, 0));
        const names = width > 900 ? ["Large view", "Kill the leader", "Heal"] : ["Large view"];
        for (const name of names) places.push(await placeOf(page.getByRole("button", { name, exact: true }).first()));
        places.push((await placeOf(page.locator("#stage"))).top);
      }
      return places;
    };
    await page.getByRole("button", { name: "Lessons" }).waitFor();
    await page.getByText("boot of").first().waitFor();
    const before = await measure();
    await page.getByRole("button", { name: "Isolate the leader" }).press("Enter");
    await page.locator("#writes", { hasText: "no quorum" }).waitFor();
    await page.locator("#causes li").first().waitFor();
    return { before, after: await measure() };
  },

  /** Chooses a cell in the report of `torture --recovery`. Returns what the page then shows about it. */
  async recoveryCell(page, name) {
    const cells = await page.getByRole("region", { name: "Trials" }).getByRole("button").count();
    const columns = await page.getByRole("table").first().getByRole("columnheader").allInnerTexts();
    const opened = await page.getByRole("region", { name: "Chosen trial" }).innerText();
    await page.getByRole("button", { name }).click();
    const chosen = () => page.getByRole("region", { name: "Chosen trial" }).innerText();
    const seen = { cells, columns, opened, chosen: await chosen(), incidents: await page.locator("#incidents").innerText(), replays: await page.locator("#replay").isVisible() };

    await page.getByRole("button", { name: "Copy link" }).click();
    await page.waitForURL(/#/);
    const link = page.url();
    await page.goto("about:blank");
    await page.goto(link);
    const linked = await chosen();
    const keepsLink = page.url() === link;

    await page.getByRole("region", { name: "Trials" }).getByRole("button", { pressed: false }).click();
    await page.reload();
    return { ...seen, linked, keepsLink, reloaded: await chosen() };
  },

  /** Returns what a report of `explore` has not checked. */
  async unchecked(page) {
    return { text: await page.locator("#unchecked").innerText() };
  },

  /** Opens a large znode, and counts the presses of Tab to the first action. */
  async large(page, path) {
    const znode = page.locator(`[data-path="${path}"]`);
    await page.locator("#data").scrollIntoViewIfNeeded();
    await znode.waitFor();
    const kill = page.getByRole("button", { name: "Kill the leader", exact: true });
    await page.getByRole("button", { name: "Large view" }).focus();
    let tabs = 0;
    for (; tabs < 100 && !(await kill.evaluate((button) => button === document.activeElement)); tabs++) await page.keyboard.press("Tab");
    await znode.locator("summary").click();
    const length = () => znode.locator("dd").first().evaluate((field) => field.textContent.match(/x*$/)[0].length);
    const first = await length();
    await znode.getByRole("button", { name: "Show all" }).click();
    return { tabs, first, all: await length() };
  },

  /** Answers "what must I change?" with the texts that the first screen shows without scrolling, and reads the requests below them. */
  async change(page, folder, name) {
    await page.setViewportSize({ width: 1280, height: 720 });
    const remedy = page.locator("p", { hasText: "What to change" }).first();
    await remedy.waitFor();
    const card = page.locator("section", { has: remedy }).first();
    const seen = { bottom: (await placeOf(remedy)).bottom, remedy: await remedy.innerText(), card: await card.innerText(), marked: await page.locator("section i, img").count() };
    const rows = await card.getByRole("row").evaluateAll((all) => all.map((row) => [...row.cells].map((cell) => cell.innerText.replace(/\s+/g, " ").trim())));
    if (folder) {
      await page.setViewportSize({ width: 1280, height: Math.ceil((await placeOf(card)).bottom) + 12 });
      await page.screenshot({ path: `${folder}/${name}.png` });
    }
    const cut = [];
    for (const width of [1280, 390]) {
      await page.setViewportSize({ width, height: 720 });
      cut.push(...(await page.evaluate(cutTexts)));
    }
    return { ...seen, rows, cut };
  },

  /** The same on the live page, after a click that expires all sessions. */
  async changeLive(page) {
    await page.getByText("boot of").first().waitFor();
    await page.getByRole("button", { name: "Expire all sessions" }).press("Enter");
    await page.getByRole("region", { name: "Incidents" }).getByText("expired with").waitFor();
    return module.exports.change(page);
  },

  /** Returns the faults that link to a failure of `drill`, and the lines of the routines before and after it. */
  async drill(page) {
    const card = page.locator("section", { hasText: "Routine before the fault" });
    await card.waitFor();
    return { rows: await page.getByRole("row").getByRole("link").allInnerTexts(), marked: await page.locator("section i").count(),
      routines: await card.getByRole("list").evaluateAll((all) => all.map((list) => [...list.children].map((line) => line.innerText))) };
  },

  /** Returns the least height of the texts in the charts on a phone, the width of the page, and the terms of the glossary. */
  async onPhone(page) {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.waitForFunction(() => [...document.querySelectorAll(".lanes")].every((chart) => chart.viewBox.baseVal.width < 390));
    const heights = await page.locator(".lanes text").evaluateAll((all) => all.map((text) => text.getBoundingClientRect().height));
    await page.getByRole("button", { name: "Glossary" }).click();
    return { least: Math.min(...heights), width: await page.evaluate(() => document.documentElement.scrollWidth), terms: await page.locator("#words dt").allInnerTexts() };
  },
};
