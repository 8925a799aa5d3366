// Scenes for page.cjs: the rules of launcher/page/styles/design.css, as a user sees them.

const buttonOf = (page, name) => page.getByRole("button", { name, exact: true });

/** Returns the texts of the elements that a user can see. */
const visibleTexts = (locator) => locator.evaluateAll((all) => all.filter((node) => node.checkVisibility()).map((node) => node.textContent));

/** Runs in the page. Returns for each server its colour, and the forms that can mark a leader. */
const looksOfServers = () =>
  [...document.querySelectorAll(".server")].map((server) => {
    const { stroke, fill } = getComputedStyle(server.querySelector(".body"));
    return { colour: stroke, filled: fill === stroke, crown: getComputedStyle(server.querySelector(".crown")).opacity === "1" };
  });

/** Runs in the page. Returns the parts that are not completely between the header and the command bar, and the unused width. */
function measureScreen() {
  const box = (selector) => document.querySelector(selector).getBoundingClientRect();
  const isCut = (selector) => box(selector).top < box("header").bottom || box(selector).bottom > box("#bar").top || box(selector).height === 0;
  const scrolls = (selector) => document.querySelector(selector).scrollHeight > document.querySelector(selector).clientHeight + 1;
  return { cut: [...["#picture", "#latest", "#chart svg", "#chart .legend"].filter(isCut), ...["#view", "#latest"].filter(scrolls)], unused: innerWidth - box(".side").right + box("#stage").left };
}

/** Runs in the page. Returns how often the first screen has a text. */
function countOnScreen(text) {
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  let count = 0;
  while (walker.nextNode()) {
    const { data, parentElement: parent } = walker.currentNode;
    if (data.includes(text) && parent.checkVisibility() && parent.getBoundingClientRect().top < document.getElementById("bar").getBoundingClientRect().top) count++;
  }
  return count;
}

module.exports = {
  /** Makes each server the leader. Returns the looks of the servers each time, and after zoo1 is killed. */
  async leaders(page, command, ...rest) {
    const run = (...words) => require("node:child_process").execFileSync(command, [...rest, ...words]);
    await page.emulateMedia({ reducedMotion: "reduce" });
    const healthy = [];
    for (const id of ["1", "2", "3"]) {
      if ((await page.locator(".server.leader").getAttribute("data-server")) !== id) run("stepdown", "--to", id);
      await page.locator(`.server.leader[data-server="${id}"]`).waitFor();
      await page.locator(".server.serving").nth(2).waitFor();
      healthy.push(await page.evaluate(looksOfServers));
    }
    run("cli", "create", "/a");
    const epoch = await page.locator(".centre .epoch").textContent();
    run("kill", "1");
    await page.locator(".server.dead").waitFor();
    return { healthy, epoch, killed: await page.evaluate(looksOfServers) };
  },

  /** Kills the leader while clients write. Returns for two windows what does not fit, and how often the result is stated. */
  async glance(page) {
    await page.emulateMedia({ reducedMotion: "reduce" });
    await buttonOf(page, "Start traffic").click();
    await page.locator("#chart path.rate").waitFor({ state: "attached" });
    await buttonOf(page, "Kill the leader").press("Enter");
    await buttonOf(page, "Replay in slow motion").waitFor();
    await page.locator("#outcome", { hasText: "kill leader: " }).waitFor();
    const screens = [];
    for (const [width, height] of [[1280, 720], [1920, 1080]]) {
      await page.setViewportSize({ width, height });
      await page.waitForFunction(() => ["chart", "view"].every((id) => Math.abs(document.querySelector(`#${id} svg`).viewBox.baseVal.width - document.getElementById(id).clientWidth) < 1));
      const length = (await page.locator("#latest .badge").textContent()).split(" for ")[1];
      const inChart = (await page.locator("#chart .length.outage").allTextContents()).filter((text) => text === length).length;
      screens.push({ ...(await page.evaluate(measureScreen)), panels: await page.locator("#chart .panel-title").allTextContents(), results: inChart + (await page.evaluate(countOnScreen, "unavailable for")) });
    }
    return { screens };
  },

  /** Returns for each half of a laptop's screen the topmost section, and whether the whole diagram is in view. */
  async halves(page) {
    const screens = [];
    for (const [width, height] of [[640, 680], [720, 780], [960, 940]]) {
      await page.setViewportSize({ width, height });
      await page.waitForFunction(() => Math.abs(document.getElementById("picture").viewBox.baseVal.width - document.getElementById("view").clientWidth) < 1);
      const [stage, latest] = await Promise.all(["#stage", "#latest"].map((id) => page.locator(id).boundingBox()));
      const [picture, bar] = await Promise.all(["#picture", "#bar"].map((id) => page.locator(id).boundingBox()));
      screens.push([stage.y < latest.y ? "stage" : "latest", picture.y + picture.height <= bar.y]);
    }
    return { screens };
  },

  /** Selects the leader. Returns its actions: those shown at once, those in groups, those that a search finds, and the commands in the bar. */
  async actions(page, text) {
    await page.locator(".server.leader").click();
    const buttons = page.locator("#chosen [data-words]");
    const seen = { first: await visibleTexts(buttons), all: await buttons.evaluateAll((all) => all.map((button) => button.dataset.words)), copies: await visibleTexts(page.getByText("Copy")) };
    seen.colours = await buttons.evaluateAll((all) => [...new Set([document.body, ...all.filter((button) => !button.ariaDisabled)].map((node) => getComputedStyle(node).color))]);
    await buttonOf(page, "Pause").focus();
    seen.focused = await page.locator("#command").inputValue();
    await page.getByRole("searchbox", { name: "Search more actions" }).fill(text);
    seen.found = (await visibleTexts(buttons)).slice(seen.first.length);
    await buttons.last().hover();
    await page.waitForFunction((before) => document.getElementById("command").value !== before, seen.focused);
    return { ...seen, pointed: await page.locator("#command").inputValue() };
  },

  /** Clicks "Heal" once. Returns the message, and the buttons that it covers. */
  async healOnce(page) {
    await buttonOf(page, "Heal").click();
    const outcome = page.locator("#outcome", { hasText: /^(?!Heal …)./ });
    const message = await outcome.innerText();
    const { y } = await outcome.boundingBox();
    return { message, covered: await page.locator(".side button").evaluateAll((all, top) => all.filter((button) => button.checkVisibility() && button.getBoundingClientRect().bottom > top).length, y) };
  },
};
// This scene does not wait for a leader.
module.exports.healOnce.ready = ".server";
