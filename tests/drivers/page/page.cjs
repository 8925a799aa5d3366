// Controls the page in a browser. Each line of standard input is an address, a scene and its arguments, separated by
// tabs. Each line of standard output is the result of a scene as JSON.
const readline = require("node:readline");
const { chromium } = require("playwright-core");
const { watchAgreement } = require("./agreement.cjs");

/** Returns a process and all its descendants. */
function familyOf(pid) {
  const fs = require("node:fs");
  const parents = new Map();
  for (const name of fs.readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    try {
      parents.set(Number(name), Number(fs.readFileSync(`/proc/${name}/stat`, "utf8").split(") ").at(-1).split(" ")[1]));
    } catch {} // it has exited
  }
  const family = [pid];
  for (const member of family) family.push(...[...parents].filter(([, parent]) => parent === member).map(([child]) => child));
  return family;
}

/** Sends a signal to each of the processes that still runs. The browser ends its spare processes at any time. */
function signalAll(pids, signal) {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
  }
}

/** Takes a picture of the page from its top to the end of an element. */
async function pictureTo(last, path) {
  const page = last.page();
  const bottom = await last.evaluate((node) => Math.ceil(node.getBoundingClientRect().bottom + scrollY));
  await page.locator("#bar").evaluate((bar) => (bar.hidden = true)); // it would be in the middle of the picture
  await page.screenshot({ path, fullPage: true, clip: { x: 0, y: 0, width: SCREEN.width, height: bottom + 12 } });
}

/** Compares what the page shows with what the commands report. Returns the differences as texts.
 * shown: see shownOutage(). reported: { status, why, incidents }, the objects of `--json`. */
function differencesOf(shown, { status, why, incidents }) {
  const wrong = [];
  const expect = (what, seen, expected) => seen === expected || wrong.push(`${what} is "${seen}" instead of "${expected}"`);
  const outages = incidents.flatMap((incident) => incident.outages);
  const cause = status.stopped_text ?? "";
  if (cause) {
    expect("the cause in the header", shown.header.split(": ")[1], cause);
    expect("the cause in the chart", shown.cause, cause);
    expect("the cause in `timeline`", outages.at(-1)?.text, cause);
    if (!why.summary.includes(cause)) expect("the cause in `why`", why.summary, cause);
    expect("the length in the chart", shown.outages.at(-1), `${shown.header.match(/for (.*?):/)?.[1]} …`);
  } else {
    expect("the header", shown.header, "Writes available");
    expect("the state in `why`", why.well, true);
    expect("the outages in the chart", shown.outages.join(), outages.slice(outages.length - shown.outages.length).map(({ lasted_us: us }) => shown.lengths[us]).join());
  }
  // On a busy machine, clients also wait at other times.
  if (shown.waits.length < shown.outages.length) expect("the number of outages of clients", shown.waits.length, shown.outages.length);
  return wrong;
}

/** Runs in the page. Returns the present outage in its header and chart, and the texts for some durations. The lengths and the cause in the
 * chart are those of the tooltips ("no writes: 2.7 s …, there is no leader"), because the chart does not print each of them. */
async function shownOutage(durations) {
  const { duration } = await import(new URL("show.js", location.href));
  const texts = (selector) => [...document.querySelectorAll(selector)].map((node) => node.textContent);
  const lengths = (kind) => texts(`#chart rect.${kind} title`).map((text) => text.split(": ")[1].split(",")[0]);
  return {
    header: texts("#writes")[0], cause: texts("#chart rect.outage title").at(-1)?.split(", ")[1],
    outages: lengths("outage"), waits: lengths("wait"), lengths: Object.fromEntries(durations.map((us) => [us, duration(us)])),
  };
}

const SCREEN = { width: 1280, height: 720 };

const leader = (page) => page.locator(".server.leader").getAttribute("data-server").then(Number);

/** Moves the replay from its beginning to its end. Returns the first and the last leader, and whether there was none in between. */
async function leadersOf(page) {
  const moveTo = (at) => page.locator("#replay-at").fill(String(at));
  await moveTo(0);
  const first = await leader(page);
  let leaderless = false;
  for (let at = 20; at < 1000 && !leaderless; at += 20) {
    await moveTo(at);
    leaderless = (await page.locator(".centre.leaderless").count()) > 0;
  }
  await moveTo(1000);
  return { first, leaderless, last: await leader(page) };
}

/** Runs in the page. */
async function drawMany([count, presenting, cut]) {
  const { Picture } = await import(new URL("picture.js", location.href));
  const { breakLinks, newModel, newServer } = await import(new URL("model.js", location.href));
  document.body.classList.toggle("presenting", presenting);
  const place = document.createElement("div");
  const root = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  place.append(root);
  document.getElementById("stage").prepend(place);
  const model = { ...newModel(), leader: cut ? null : 1, epoch: 12, stopped: 1 };
  for (let id = 1; id <= count; id++)
    model.servers.set(id, { ...newServer(id), state: "synchronising", vote: id, writes: [1, 2, 3].map((n) => ({ zxid: `0x1${"0".repeat(7)}${n}`, type: "set", path: "/a", committed: n < 3 })), brief: ["crash at quorum-acked", ...(id % 2 ? ["latency +100 ms"] : [])] });
  const ids = [...model.servers.keys()];
  for (const id of ids) for (let n = 0; n < 9; n++) model.sessions.set(`0x${id}${n}`, id);
  if (cut) breakLinks(model, ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => [from, to])));
  new Picture(root, () => {}).draw(model);
  const frame = root.getBoundingClientRect();
  const nodes = [...root.querySelectorAll("tspan, text:not(:has(tspan)), .body")].filter((node) => !node.closest(".ballot"));
  const boxes = nodes.map((node) => ({ text: node.textContent, of: node.closest(".server"), box: node.getBoundingClientRect() })).filter(({ box }) => box.width > 0);
  // The boxes of text are higher than its letters.
  const touch = (a, b) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 4 && b.top < a.bottom - 4;
  const overlapping = boxes.flatMap((one, i) => boxes.slice(i + 1).filter((other) => (!one.of || one.of !== other.of) && touch(one.box, other.box)).map((other) => `${one.text} / ${other.text}`));
  const outside = boxes.filter(({ box }) => box.left < frame.left - 1 || box.right > frame.right + 1 || box.top < frame.top - 1 || box.bottom > frame.bottom + 1).map(({ text }) => text);
  const marks = [...root.querySelectorAll(".cut .mark circle")].map((mark) => mark.getBoundingClientRect());
  const covered = boxes.filter(({ box }) => marks.some((mark) => touch(mark, box))).map(({ text }) => text);
  const circles = (selector) => [...root.querySelectorAll(selector)].map((node) => ({ at: new DOMPoint(node.cx.baseVal.value, node.cy.baseVal.value).matrixTransform(node.getScreenCTM()), r: node.r.baseVal.value * node.getScreenCTM().a, name: node.getAttribute("aria-label") ?? "mark" }));
  const cover = (a, b) => Math.hypot(a.at.x - b.at.x, a.at.y - b.at.y) < a.r + b.r;
  covered.push(...circles(".session").filter((session) => circles(".ballot.shown circle").some((ballot) => cover(session, ballot))).map(({ name }) => name));
  covered.push(...circles(".cut .mark circle").filter((mark, i, all) => all.slice(i + 1).some((other) => cover(mark, other))).map(({ name }) => name));
  const crashes = [...root.querySelectorAll(".ills")].filter((node) => node.textContent.includes("quorum-acked")).length;
  place.remove();
  // In rows, the line of a link would cross other servers.
  const crossing = root.classList.contains("many") ? root.querySelectorAll(".link:not(.cut)").length : 0;
  return { overlapping, outside, crashes, covered, crossing };
}

/** Returns the button of an action, and opens its group if that is closed. root: selector of its panel. */
async function reveal(page, words, root = "#chosen") {
  const button = page.locator(`${root} [data-words="${words}"]`);
  await button.waitFor({ state: "attached" });
  const group = page.locator(`${root} details:not([open]):has([data-words="${words}"]) > summary`);
  while ((await group.count()) > 0) await group.click(); // a redraw during the click would swallow it
  return button;
}

/** Clicks the button of an action, when it has been at its place for long enough. times: number of clicks. */
async function press(page, words, root = "#chosen", times = 1) {
  const button = (await reveal(page, words, root)).and(page.locator(":not([data-moved])"));
  do await button.click({ clickCount: times });
  while ((await page.locator("#outcome").textContent()).startsWith(`${words} was not run`));
}

/** Clicks "Heal" in the header, and waits for its result. */
async function heal(page) {
  await page.locator("#heal").click();
  await page.locator("#outcome", { hasText: "Heal: done" }).waitFor();
}

const scenes = {
  ...require("./page_controls.cjs"),
  ...require("./page_design.cjs"),
  ...require("./page_election.cjs"),
  ...require("./page_focus.cjs"),
  ...require("./page_follow.cjs"),
  ...require("./page_lessons.cjs"),
  ...require("./page_logs.cjs"),
  ...require("./page_outage.cjs"),
  ...require("./page_reports.cjs"),
  ...require("./page_services.cjs"),
  ...require("./page_verdict.cjs"),
  ...require("./page_visit.cjs"),

  async kill(page, old) {
    await page.emulateMedia({ reducedMotion: "reduce" }); // no replay starts, so the diagram shows the present leader
    await page.locator(`.server.leader[data-server="${old}"]`).click();
    await press(page, `kill ${old}`);
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await page.locator("#copy-command").click();
    await page.locator("#copy-command", { hasText: "Copied" }).waitFor();
    const command = await page.evaluate(() => navigator.clipboard.readText());
    await page.locator(`.server.leader:not([data-server="${old}"])`).waitFor();
    const incident = page.locator("#incidents > li:has(.replay)", { hasText: `zoo${old} (leader)` }).first();
    const outcome = page.locator("#outcome", { hasText: `kill ${old}:` });
    await outcome.waitFor();
    const below = await outcome.evaluate((text) => text.getBoundingClientRect().bottom - innerHeight);
    return { command, below, leader: await leader(page), incident: (await incident.innerText()).replace(/\s+/g, " ") };
  },

  /** Does what a newcomer tries in the first minute. session: a client's session. Returns what the page shows. */
  async minute(page, session) {
    const caption = () => page.locator("#caption").textContent(); // the last one is hidden, because the election has it
    const nextFrame = () => page.evaluate(() => new Promise((drawn) => requestAnimationFrame(drawn)));
    const seen = { actions: await page.locator("#chosen [data-words]").evaluateAll((all) => all.map((button) => button.dataset.words)) };
    for (seen.tabs = 0; !(await page.locator(".server:focus").count()) && seen.tabs < 40; seen.tabs++) await page.keyboard.press("Tab");
    await page.locator(`[data-session="${session}"][aria-label*=" of "]`).click();
    seen.session = await page.locator("#facts").innerText();
    await page.keyboard.press("Escape");
    await press(page, "kill leader");
    await page.getByRole("button", { name: "Replay in slow motion" }).click();
    seen.captions = [];
    do {
      await page.keyboard.press("ArrowRight");
      await nextFrame(); // it draws the caption and the slider
      seen.captions.push(await caption());
    } while (seen.captions.length < 60 && (await page.locator("#replay-at").inputValue()) !== "1000");
    await page.locator("#replay-back").click();
    await nextFrame();
    seen.back = await caption();
    const down = await page.locator(".server.dead").getAttribute("data-server");
    await press(page, `restart ${down}`, "#causes");
    await page.locator("#replay").waitFor({ state: "hidden" });
    await page.locator(`.server[data-server="${down}"][aria-label*="follower"]`).waitFor();
    await press(page, "isolate leader");
    await page.locator("#figures", { hasText: "the leader reaches" }).waitFor();
    Object.assign(seen, { figures: await page.locator("#figures").innerText(), title: await page.title() });
    await heal(page);
    await page.locator("#writes.good").waitFor();
    // A command can be edited before it runs.
    await page.locator('.server[data-server="2"]').click();
    await (await reveal(page, "slow 2 --delay 50ms")).press("e");
    await page.locator("#command:focus").fill("slow 2 --delay 70ms");
    await page.keyboard.press("Enter");
    await page.locator('.server[data-server="2"]', { hasText: "latency +70 ms" }).waitFor();
    await page.locator('.server[data-server="1"]').click();
    await press(page, "slow 1 --delay 50ms");
    await page.locator('[data-link="1-2"][aria-label*="latency +120 ms"]').waitFor({ state: "attached" });
    return seen;
  },

  /** Returns where parts of the page are on screens of several sizes. */
  async places(page) {
    const box = async (selector) => {
      const { x, y, width, height } = await page.locator(selector).first().boundingBox();
      return { left: x, top: y, right: x + width, bottom: y + height, width };
    };
    const seen = {};
    await page.setViewportSize({ width: 1920, height: 1080 });
    seen.wide = { header: await box(".brand"), title: await box("#stage-title") };
    await page.setViewportSize({ width: 1280, height: 720 });
    await page.locator("#traffic-switch").click();
    await page.locator("#present").click();
    await page.locator("#chart path.rate").waitFor();
    await page.locator(".server.leader").click();
    await page.locator("#chosen .break").first().press("Enter");
    await page.locator("#caption button").waitFor();
    seen.audience = { caption: await box("#caption"), command: await box("#ran"), panel: await box("#chosen") };
    await page.locator("#caption button").click();
    seen.replay = { caption: await box("#caption") };
    await page.locator("#present").click();
    await page.setViewportSize({ width: 390, height: 844 });
    seen.phone = { slider: await box("#replay-at") };
    await page.keyboard.press("Escape");
    await page.setViewportSize({ width: 844, height: 390 });
    await page.locator(".server.leader").click();
    seen.landscape = { button: await box("#chosen [data-words]") };
    return seen;
  },

  /** Selects a server while clients write. Returns whether its buttons are still the same elements when its zxid has changed. */
  async underLoad(page) {
    await page.locator("#traffic-switch").click();
    await page.locator('.server[data-server="1"]').click();
    const kept = await page.evaluate(async () => {
      const buttons = [...document.querySelectorAll("#chosen [data-words]")];
      const facts = () => document.getElementById("facts").textContent;
      for (let changes = 0, before = facts(); changes < 4; changes += Number(before !== (before = facts()))) await new Promise((next) => setTimeout(next, 20));
      return buttons.length > 0 && buttons.every((button) => button.isConnected);
    });
    const views = await Promise.all(["#chosen", "#why"].map((panel) => page.locator(panel).evaluate((node) => node.getBoundingClientRect().bottom <= innerHeight)));
    return { kept, views };
  },

  async replay(page) {
    await page.locator("#incidents > li", { hasText: "SIGKILL" }).locator(".replay").first().click();
    const { first, leaderless, last } = await leadersOf(page);
    await page.keyboard.press("Escape");
    await page.locator("#replay").waitFor({ state: "hidden" });
    return { first, leaderless, last };
  },

  /** Starts traffic, expires its sessions and kills the leader in a terminal, and stops the traffic when the chart shows the effects. */
  async traffic(page, command, ...rest) {
    const button = page.locator("#traffic-switch");
    const points = () => page.locator("#chart path.rate").evaluate((path) => path.getAttribute("d").split("L").length);
    await page.emulateMedia({ reducedMotion: "reduce" }); // no replay starts, so the chart has the same size before and after the reload
    await button.click();
    await button.filter({ hasText: "Stop" }).waitFor();
    while ((await points()) < 5) await page.waitForTimeout(50);
    const { execFileSync, spawn } = require("node:child_process");
    const run = (...words) => execFileSync(command, [...rest, ...words]);
    // The clients of the button are often idle. Clients that always wait for a response get errors.
    const load = spawn(command, [...rest, "traffic", "--quiet"], { stdio: "ignore" });
    while (!run("sessions", "--json").toString().trim().split("\n")[7]) await page.waitForTimeout(50);
    run("expire", "--all");
    await page.locator("#chart rect.error-1").first().waitFor();
    run("kill", "leader");
    await page.locator("#chart text.fault", { hasText: "SIGKILL" }).waitFor();
    await page.locator("#chart rect.outage", { hasNotText: "…" }).waitFor();
    await page.locator("#chart .length.wait:not(:text('…'))").first().waitFor();
    await button.click();
    await button.filter({ hasText: "Start" }).waitFor();
    if (load.exitCode === null) await new Promise((ended) => load.once("exit", ended));
    const shown = await scenes.chart(page);
    await page.reload();
    await page.locator("#chart text.fault", { hasText: "SIGKILL" }).waitFor();
    return { ...shown, reloaded: await scenes.chart(page) };
  },

  /** Stops the cluster and the browser for longer than all timeouts, as if the machine slept. Returns what the page shows afterwards. */
  async sleep(page, supervisor, ms) {
    const segments = () => page.locator("#chart path.rate").evaluate((path) => path.getAttribute("d").split("M").slice(1).map((part) => part.match(/[\d.]+/g).map(Number)));
    const count = async () => (await segments()).flat().length;
    await page.emulateMedia({ reducedMotion: "reduce" }); // no replay starts, so the diagram shows the present leader
    await page.locator("#traffic-switch").click();
    while ((await page.locator("#chart path.rate").count()) === 0 || (await count()) < 20) await page.waitForTimeout(50);
    const all = [...familyOf(Number(supervisor)), ...familyOf(process.pid).slice(1)];
    signalAll(all, "SIGSTOP");
    await new Promise((over) => setTimeout(over, Number(ms)));
    signalAll(all, "SIGCONT");
    await page.locator("#chart text.fault", { hasText: "slept" }).waitFor();
    await page.locator("#writes.good").waitFor();
    const before = await count();
    while ((await count()) < before + 20) await page.waitForTimeout(50);
    // The tab loses its connection, and gets events again.
    await page.evaluate(async () => {
      new BroadcastChannel(new URL("worker.js", location.href).pathname).postMessage(null);
      while (!document.getElementById("causes").querySelector(".command")) await new Promise((next) => setTimeout(next));
    });
    await page.locator("#causes .command").waitFor({ state: "detached" });
    const lines = await segments();
    // Each line is M x y H x L x y ...
    const gap = Math.max(...lines.slice(1).map((line, i) => line[0] - (lines[i].at(-2) || lines[i][2])));
    return { gap: gap / (await page.locator("#chart").evaluate((chart) => chart.clientWidth)), status: await page.locator("#causes").innerText(), leader: await leader(page), ...(await scenes.chart(page)) };
  },

  /** Returns what the chart shows. */
  async chart(page) {
    const texts = (selector) => page.locator(`#chart ${selector}`).allTextContents();
    return { faults: await texts("text.fault"), outages: (await texts("rect.outage title")).map((text) => text.split(/[:,] /)[1]), waits: await texts(".length.wait"), failed: await texts("li.error-1"), causes: await texts("li.cause"), bands: await page.locator("#chart .band").count() };
  },

  /** Returns how far the report of a test has scrolled when it is open, and its first heading. */
  async opened(page) {
    await page.waitForTimeout(600); // longer than smooth scrolling takes
    return { scrolled: await page.evaluate(() => scrollY), heading: await page.locator("#verdict h2").innerText() };
  },

  /** Reads the report of `timeline --html`, which is a file. */
  async report(page) {
    const newest = page.locator("#incidents > li").first();
    const lanes = await newest.locator(".lanes .end").allTextContents();
    const marks = await newest.locator(".lanes .dot title").allTextContents();
    await newest.locator(".more details summary").click();
    const log = await newest.locator(".log").innerText();
    const grounds = [];
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      grounds.push(await page.evaluate(() => getComputedStyle(document.body).backgroundColor));
    }
    await newest.locator(".replay").click();
    const { first, last } = await leadersOf(page);
    const requests = await page.evaluate(() => performance.getEntriesByType("resource").length);
    return { name: await page.locator("#name").innerText(), title: await page.title(), incidents: await page.locator("#incidents > li").count(), images: await page.locator("img").count(), requests, lanes, marks, log, grounds, first, last };
  },

  async tree(page) {
    const value = page.locator('[data-path="/a"] .value');
    await page.locator("#data").scrollIntoViewIfNeeded();
    await value.filter({ hasText: "second" }).waitFor();
    await page.locator('[data-path="/a"] .tag').waitFor();
    const [now, tags, text] = [await value.innerText(), await page.locator('[data-path="/a"] .tag').allInnerTexts(), await page.locator("#znodes").innerText()];
    await page.locator("#step").press("ArrowLeft");
    await value.filter({ hasText: "first" }).waitFor();
    return { now, tags, text, then: await value.innerText(), images: await page.locator("img").count(), title: await page.title() };
  },

  /** Scrolls until the last znode is loaded, then searches for one. */
  async search(page, last, text) {
    const rows = page.locator("#znodes [data-path]");
    await page.locator("#data").scrollIntoViewIfNeeded();
    await rows.nth(900).waitFor();
    const first = await rows.count();
    while ((await page.locator(`[data-path="${last}"]`).count()) === 0) {
      const before = await rows.count();
      await page.locator("#znodes > p").scrollIntoViewIfNeeded();
      await page.waitForFunction((count) => document.querySelectorAll("#znodes [data-path]").length > count, before);
    }
    await page.locator("#find").fill(text);
    await page.locator(`[data-path="${last}"]`).waitFor({ state: "detached" });
    const found = await rows.locator(".path").allInnerTexts();
    await page.locator("#find").fill("there is no such path");
    await rows.first().waitFor({ state: "detached" });
    return { first, found, none: await rows.count() };
  },

  /** Shows the view for an audience while a command is run in a terminal. */
  async present(page, command, ...rest) {
    const height = () => page.locator(".server .name").first().evaluate((name) => name.getBoundingClientRect().height);
    const before = await height();
    await page.keyboard.press("p");
    await page.locator("#chosen").waitFor({ state: "hidden" });
    const [larger, panels] = [(await height()) / before, await page.locator("section:visible:not(#stage)").count()];
    require("node:child_process").execFileSync(command, rest);
    await page.locator("#ran").waitFor();
    const below = await page.locator("#ran").evaluate((ran) => Math.round(innerHeight - ran.getBoundingClientRect().bottom));
    const ran = await page.locator("#ran").innerText();
    await page.keyboard.press("p");
    await page.locator("#chosen").waitFor();
    return { ran, larger, panels, below };
  },

  /** Returns the places of the servers and of the chart in the view for an audience. */
  async presentTraffic(page, width, height) {
    await page.setViewportSize({ width: Number(width), height: Number(height) });
    await page.locator("#traffic-switch").click();
    await page.keyboard.press("p");
    await page.locator("#chart path.rate").waitFor();
    return { places: await page.evaluate(() => ["#picture", "#chart svg"].map((name) => {
      const { left, right, bottom } = document.querySelector(name).getBoundingClientRect();
      return { left, right, bottom };
    })) };
  },

  /** Draws servers with faults on screens of these sizes, each also in the view for an audience. Returns the texts that overlap others or are
   * cut off, and the number of servers whose fault is readable. */
  async labels(page, sizes) {
    const seen = [];
    for (const [count, width, height, cut] of JSON.parse(sizes)) {
      await page.setViewportSize({ width, height });
      seen.push([await page.evaluate(drawMany, [count, false, cut]), await page.evaluate(drawMany, [count, true, cut])]);
    }
    return { seen };
  },

  /** Taps a server on a phone, and pauses it. */
  async phone(page, width, height) {
    await page.setViewportSize({ width: Number(width), height: Number(height) });
    const server = page.locator('.server[data-server="2"]');
    await server.click();
    const sheet = await page.locator("#chosen").boundingBox();
    const { y, height: size } = await server.boundingBox();
    await press(page, "pause 2");
    await page.locator('.server[data-server="2"][aria-label*="paused"]').waitFor();
    await page.locator(".close").click();
    await page.locator("body:not(.choosing)").waitFor();
    return { top: y, bottom: y + size, sheet: sheet.y };
  },

  async expire(page, session) {
    await page.locator(`[data-session="${session}"]`).click();
    const told = await page.locator("#chosen").innerText();
    await press(page, `expire ${session}`);
    await page.locator(`[data-session="${session}"]`).waitFor({ state: "detached" });
    return { told };
  },

  async slowClients(page, id) {
    const server = page.locator(`[data-server="${id}"]`);
    await server.click();
    for (const how of ["--delay 100ms", "--silent"]) {
      const before = await server.textContent();
      await press(page, `slow-clients ${id} ${how}`);
      await page.waitForFunction(([at, text]) => document.querySelector(at).textContent !== text, [`[data-server="${id}"]`, before]);
    }
    return {};
  },

  async revoke(page, id) {
    const server = page.locator(`[data-server="${id}"]`);
    await server.click();
    const before = await server.textContent();
    await press(page, `certificate ${id} revoked --reconnect`);
    await page.waitForFunction(([at, text]) => document.querySelector(at).textContent !== text, [`[data-server="${id}"]`, before]);
    return {};
  },

  /** Stops the KDC, and starts it again with "Heal". */
  async kerberos(page, id) {
    await page.locator(`[data-server="${id}"]`).click();
    await press(page, "kerberos down --reconnect");
    await page.locator("#heal.primary").waitFor();
    await heal(page);
    return {};
  },

  /** Looks at all parts of the page of an attached ensemble while another program writes, then reads its znodes. `command`: a client of that
   * ensemble, which gets the words of a write. */
  async attached(page, ...command) {
    const write = async (path) => {
      const before = await page.locator("#figures").innerText();
      require("node:child_process").execFileSync(command[0], [...command.slice(1), "create", path, path]);
      await page.waitForFunction((text) => document.getElementById("figures").innerText !== text, before);
    };
    await page.locator("#data").scrollIntoViewIfNeeded();
    await write("/one");
    await page.locator(".server.leader").click();
    await write("/two");
    await page.locator("#data").scrollIntoViewIfNeeded();
    await write("/three");
    const [told, before] = [await page.locator("#data").innerText(), await page.locator("#znodes").innerText()];
    await page.locator("#read-once").click();
    await page.locator('[data-path="/three"]').waitFor();
    await page.locator("#find").fill("TWO".toLowerCase());
    await page.locator('[data-path="/three"]').waitFor({ state: "detached" });
    await write("/four");
    return { told, before, after: await page.locator("#znodes").innerText(), traffic: await page.locator("#traffic-switch").isVisible() };
  },

  /** Clicks each of these actions twice, and once more at the same place when another fault is there. Returns what the page sent. */
  async twice(page, id, ...actions) {
    const sent = [];
    page.on("request", (request) => request.url().endsWith("/do") && sent.push(request.postDataJSON().words));
    await page.locator(`.server[data-server="${id}"]`).click();
    await page.evaluate(() => addEventListener("click", ({ clientX, clientY }) => (globalThis.lastClick = [clientX, clientY]), { capture: true }));
    const labels = () => page.locator("#chosen [data-words]").allTextContents();
    const under = ([x, y]) => document.elementFromPoint(x, y)?.dataset.words ?? "";
    const moved = [];
    for (const words of actions) {
      const before = await labels();
      await press(page, words, "#chosen", 2);
      const place = await page.evaluate(() => lastClick);
      while ((await labels()).join() === before.join()) await page.waitForTimeout(20);
      const other = await page.evaluate(under, place);
      if (other && other !== words) moved.push(other);
      // A button that reverts a fault accepts the click.
      if (other !== words && (await page.locator(`#chosen .break[data-words="${other}"]`).count()) > 0) await page.mouse.click(...place);
      const undo = await page.locator("#chosen > .buttons .mend").last().getAttribute("data-words");
      await page.locator(`#chosen [data-words="${undo}"]`).press("Enter");
      await page.locator(`#chosen [data-words="${words}"]:not([data-moved])`).waitFor();
    }
    return { sent, moved };
  },

  /** Replaces the disk of a server: first rejects the question, then accepts it. Returns what the page sent, and the question. */
  async deletes(page, id) {
    const sent = [];
    page.on("request", (request) => request.url().endsWith("/do") && sent.push(request.postDataJSON().words));
    await page.locator(`.server[data-server="${id}"]`).click();
    await press(page, `lose-data ${id}`);
    const question = await page.locator("#question").innerText();
    await page.keyboard.press("Escape");
    await page.locator("#question").waitFor({ state: "detached" });
    const before = [...sent];
    await (await reveal(page, `lose-data ${id}`)).press("Enter");
    await page.locator("dialog .break").press("Enter");
    await page.locator("#outcome", { hasText: /: / }).waitFor();
    return { question, before, sent };
  },

  async look(page) {
    await page.locator(".server.leader").click();
    await page.locator("#chosen > .hint").waitFor();
    return { buttons: await page.locator("[data-words]").count(), told: await page.locator("#chosen").innerText() };
  },

  /** Opens the lessons in a new tab, predicts wrongly once and rightly once, then closes it. */
  async learn(page) {
    const [tab] = await Promise.all([page.context().waitForEvent("page"), page.locator("#learn").click()]);
    const results = [];
    await tab.locator("#lesson .menu button").first().click();
    for (const predicted of [0, 1]) {
      await tab.locator(".answer").nth(predicted).click();
      await tab.locator("#lesson table").waitFor();
      const lengthOf = (selector) => tab.locator(selector).count();
      results.push({ alerts: await lengthOf("#lesson [role=alert]"), decides: await lengthOf(".decides"), right: await lengthOf(".progress .right") });
      await tab.locator(".next").click();
    }
    await tab.locator(".answer").first().waitFor();
    const [faults, titles] = [await tab.locator("#chosen").isVisible(), [await tab.title(), await tab.locator("h1").innerText()]];
    await tab.close();
    return { results, faults, titles };
  },

  /** Opens more tabs than the browser's limit of connections to a host. The first one is frozen like a hidden tab, and must be updated when
   * it is visible again. The others must continue when it is closed. */
  async tabs(page, count) {
    const context = page.context();
    const others = [];
    for (let i = 1; i < Number(count); i++) others.push(await context.newPage());
    await Promise.all(others.map((other) => other.goto(page.url()).then(() => other.locator(".server.leader").waitFor())));
    const click = async (tab, verb) => {
      await tab.locator('.server[data-server="1"]').click();
      await press(tab, `${verb} 1`);
    };
    const shows = (tabs, state) => Promise.all(tabs.map((tab) => tab.locator(`.server[data-server="1"][aria-label*="${state}"]`).waitFor()));
    const first = await context.newCDPSession(page);
    await first.send("Page.setWebLifecycleState", { state: "frozen" });
    await click(others.at(-1), "pause");
    await shows(others, "paused");
    await first.send("Page.setWebLifecycleState", { state: "active" });
    await shows([page], "paused");
    await page.close();
    await click(others[0], "resume");
    await shows(others, "serving");
    return { tabs: others.length };
  },

  /** Starts more waiting operations than the browser's limit of connections, and then another one. */
  async busy(page) {
    for (const server of [1, 2, 3]) {
      await page.locator(`.server[data-server="${server}"]`).click();
      for (const way of ["", " --one-way in", " --one-way out"]) await press(page, `isolate ${server}${way}`);
    }
    // By keyboard, because a click at the place of the last one could belong to a double click.
    await (await reveal(page, "disk 3 slow 50ms")).press("Enter");
    await page.locator('[data-server="3"][aria-label*="disk slow"]').waitFor();
    return {};
  },

  /** Returns the text of the page after the cluster was stopped. */
  async down(page, command, ...rest) {
    await page.locator("#incidents > li").first().waitFor();
    require("node:child_process").execFileSync(command, rest);
    await page.locator("#causes", { hasText: "The cluster is not running" }).waitFor();
    const servers = await page.locator(".server").evaluateAll((all) => all.map((server) => server.getAttribute("aria-label")));
    return { servers, figures: await page.locator("#figures").innerText(), incidents: await page.locator("#incidents").innerText() };
  },

  /** Stops the cluster, and starts it with the command that the page shows. */
  async again(page, command, ...rest) {
    const run = (verb) => require("node:child_process").execFileSync(command, [...rest, verb]);
    const before = page.url();
    run("down");
    await page.locator("#causes", { hasText: "The cluster is not running" }).waitFor();
    const told = await page.locator("#causes .command code").getAttribute("title");
    run("up");
    await page.waitForURL((url) => url.href !== before);
    await page.locator(".server.leader").waitFor();
    return { told, before, after: page.url(), writes: await page.locator("#writes").innerText() };
  },

  /** Adds and removes a server while the page is open. Returns the servers that it shows after each change. */
  async members(page, command, ...rest) {
    const shown = () => page.locator("#picture .server").evaluateAll((all) => all.map((node) => Number(node.dataset.server)));
    const seen = [];
    await page.emulateMedia({ reducedMotion: "reduce" }); // no replay starts, so the diagram shows the present servers
    for (const [verb, count] of [[["add"], 4], [["remove", "1"], 3]]) {
      require("node:child_process").execFileSync(command, [...rest, ...verb]);
      await page.locator("#picture .server").nth(count).waitFor({ state: "detached" });
      await page.locator("#figures", { hasText: `${count} of ${count} voters run` }).waitFor();
      seen.push(await shown());
    }
    return { seen };
  },

  /** Takes the pictures for the README, in the light and the dark theme: the moment of an election with most votes in transit. */
  async picture(page, folder, ...call) {
    const agree = await watchAgreement(page, call);
    await press(page, "kill leader");
    await page.locator("#election .current").waitFor();
    await page.locator("#causes li").waitFor();
    const best = await page.locator("#replay-at").evaluate((slider) => {
      const votesAt = (at) => {
        slider.value = at;
        slider.dispatchEvent(new Event("input"));
        return { at, count: document.querySelectorAll(".flight.vote").length + document.querySelectorAll(".ballot.shown").length };
      };
      return votesAt(Array.from({ length: 100 }, (_, i) => votesAt(10 * i)).reduce((a, b) => (b.count > a.count ? b : a)).at);
    });
    await page.evaluate(() => scrollTo(0, 0));
    await agree(/\(leader\) killed/);
    for (const [colorScheme, name] of [["light", "ui.png"], ["dark", "ui-dark.png"]]) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${folder}/${name}`, animations: "disabled" });
    }
    await page.keyboard.press("Escape");
    await agree(/\(leader\) killed/);
    return best;
  },

  /** Takes a picture of a write that only an isolated leader has: its replay, and what became of it. */
  async lostWrite(page, folder, zkcli, command, ...rest) {
    const { execFileSync, spawn } = require("node:child_process");
    const run = (...words) => execFileSync(command, [...rest, ...words], { encoding: "utf8" });
    const { servers, leader: old } = JSON.parse(run("status", "--json"));
    await page.emulateMedia({ reducedMotion: "reduce" }); // no replay starts, so the session does not expire while the scene waits
    const agree = await watchAgreement(page, [command, ...rest]);
    const client = spawn(zkcli, ["-server", servers.find(({ id }) => id === old).client], { stdio: ["pipe", "ignore", "ignore"] });
    try {
      client.stdin.write("create /orders 1\n");
      run("wait", "znode", "/orders", "=", "1");
      // The write must arrive before the leader steps down, so it does not wait for the browser.
      const script = `until "$@" status --json | grep -q cut_; do sleep 0.05; done; echo create /orders/lost 2`;
      const writer = spawn("sh", ["-c", script, "sh", command, ...rest], { stdio: ["ignore", client.stdin, "ignore"], timeout: 120e3 });
      writer.unref();
      await press(page, "isolate leader");
      await page.locator("#figures", { hasText: "the leader reaches 1" }).waitFor();
      await page.locator(`.server.leader:not([data-server="${old}"])`).waitFor();
      await heal(page);
      await page.locator("#incidents > li", { hasText: "/orders/lost" }).nth(1).waitFor(); // of the isolation, and of its end
    } finally {
      client.kill();
    }
    await agree(/^healed/);
    const incident = page.locator("#incidents > li", { hasText: "elected" }).first();
    await incident.locator(".replay").click();
    const open = page.locator(`.server[data-server="${old}"] .write.stuck`);
    for (let at = 1000; at > 0 && (await open.count()) === 0; at -= 10) await page.locator("#replay-at").fill(String(at));
    const seen = { boxes: await open.count(), text: await incident.innerText() };
    await page.evaluate(() => scrollTo(0, 0));
    await agree(/\(leader\) isolated/);
    await pictureTo(incident, `${folder}/lost-write.png`);
    return seen;
  },

  /** Takes a picture of the result of a lesson. */
  async lesson(page, folder) {
    await page.locator("#lesson .menu button").nth(1).click();
    await page.locator("#lesson .answer").nth(1).click();
    await page.locator("#lesson table").waitFor();
    await page.locator(".ballot.shown").nth(1).waitFor();
    await page.locator("#replay-play").click();
    await page.screenshot({ path: `${folder}/lesson.png` });
    return {};
  },

  /** Takes pictures of clients under faults, each `time` ms after its beginning. Returns what the page and the commands report in each picture, and
   * how many samples of the steady load show that other programs disturbed the clients. If these are more than `most`, it takes no other picture. */
  async clients(page, folder, time, most, command, ...rest) {
    const ms = Number(time);
    const { execFileSync, spawn } = require("node:child_process");
    const run = (...words) => execFileSync(command, [...rest, ...words], { encoding: "utf8", maxBuffer: Infinity }); // the timeline has no fixed size
    const lines = (...words) => run(...words, "--json").trim().split("\n").filter(Boolean).map((line) => JSON.parse(line));
    const leaderNow = () => lines("status")[0].leader;
    const told = {};
    const agree = await watchAgreement(page, [command, ...rest]);
    const headlines = { "steady-load": /^traffic started/, "leader-killed": /\(leader\) killed/, partition: /partition/, "full-disk": /disk/, recovery: /^faults removed/ };
    // chosen: a server whose actions and state are shown beside the picture.
    const take = async (name, after, chosen) => {
      await page.waitForTimeout(after);
      const [, cause] = (await page.locator("#writes").innerText()).split(": ");
      if (cause) await page.locator("#causes li").first().waitFor();
      await page.locator(`.server[data-server="${chosen}"]`).click();
      await agree(headlines[name], { hasTraffic: !cause });
      for (const [colorScheme, suffix] of [["dark", "-dark"], ["light", ""]]) {
        if (suffix && name !== "leader-killed") continue;
        await page.emulateMedia({ colorScheme });
        await page.screenshot({ path: `${folder}/${name}${suffix}.png` });
      }
      const [[status], [why], incidents] = [lines("status"), lines("why"), lines("timeline", "--last", "20")];
      const shown = await page.evaluate(shownOutage, incidents.flatMap((incident) => incident.outages.map((outage) => outage.lasted_us)));
      const causes = await page.locator("#causes").innerText();
      told[name] = { ...shown, status: causes, cause: status.stopped_text, differences: differencesOf(shown, { status, why, incidents }) };
    };
    const fail = async (name, chosen, ...words) => {
      const fault = spawn(command, [...rest, ...words], { stdio: "ignore" });
      const ended = new Promise((end) => fault.once("exit", end));
      await page.locator("#writes.bad").waitFor();
      await take(name, ms, chosen);
      run("heal");
      await ended;
      const dead = lines("status")[0].servers.filter(({ pid }) => !pid).map(({ id }) => id);
      if (dead.length > 0) run("restart", dead.join(","));
      await page.locator("#writes.good").waitFor();
      // A client that still waits would have one outage together with the next fault.
      await page.locator("#chart rect.wait", { hasText: "…" }).waitFor({ state: "detached" });
    };
    await page.emulateMedia({ reducedMotion: "reduce" });
    await page.locator("#traffic-switch").click();
    await page.locator("#traffic-switch", { hasText: "Stop" }).waitFor();
    await take("steady-load", 2 * ms, 1);
    const disturbed = lines("timeline", "--samples", `${2 * ms}ms`).slice(5).filter(({ operations, span_us, max_us }) => max_us > 60000 || Math.abs((operations * 1e6) / span_us - 200) > 60).length;
    if (disturbed > Number(most)) return { told, disturbed };
    await fail("leader-killed", leaderNow(), "kill", "leader", "--outage", "10m");
    await page.waitForTimeout(ms);
    // The leader is with the minority.
    const alone = leaderNow();
    const [beside, ...others] = [1, 2, 3, 4, 5].filter((id) => id !== alone);
    await fail("partition", alone, "partition", `${beside},${alone}`, "/", others.join());
    await page.waitForTimeout(ms);
    await fail("full-disk", 1, "disk", "1,2,3", "full");
    await page.setViewportSize({ ...SCREEN, height: 940 }); // the chart is below the steps of the recovery
    await take("recovery", 1.5 * ms, 1);
    return { told, disturbed };
  },

  /** Injects a fault again and again. Returns whether the status named it before the last time. */
  async often(page, command, ...rest) {
    const named = page.locator("#causes", { hasText: "disk" });
    for (let ms = 1; ms <= 12; ms++) {
      require("node:child_process").execFileSync(command, [...rest, "disk", "2", "slow", `${ms}ms`]);
      await page.waitForTimeout(300);
      if ((await named.count()) > 0) return { named: true };
    }
    return { named: false };
  },

  /** Returns the colours in the legend of a chart with all kinds of errors and an outage. */
  async colours(page) {
    return { colours: await page.evaluate(async () => {
      const { drawLegend } = await import(new URL("chart.js", location.href));
      const { newSeries } = await import(new URL("series.js", location.href));
      const errors = Object.fromEntries(["ConnectionLoss", "Session expired", "OperationTimeout", "Session moved", "another"].map((name) => [name, 1]));
      const legend = drawLegend({ ...newSeries(), points: [{ since: 1, at: 2, errors }], outages: [{ since: 1, until: 2, cause: "disk" }] }, { from: 0, to: 3 });
      document.getElementById("chart").replaceChildren(legend);
      return [...legend.children].map((line) => getComputedStyle(line, "::before").backgroundColor);
    }) };
  },

  async cut(page) {
    await page.locator('[data-link="1-2"]').focus();
    await page.keyboard.press("Enter");
    await page.locator("#chosen:focus").waitFor();
    for (const _ of ["Close", "Partition"]) await page.keyboard.press("Tab");
    await page.locator('[data-words="partition 1 / 2"]:focus').waitFor();
    await page.keyboard.press("Enter");
    await page.locator('.link.cut[data-link="1-2"]').waitFor();
    await page.locator('[data-words="heal 1,2"]').press("Enter");
    await page.locator('[data-link="1-2"]:not(.cut)').waitFor();
    await page.keyboard.press("Escape");
    await page.locator('[data-link="1-2"]:focus').waitFor();
    await page.locator('[data-server="3"]').press("Enter");
    await (await reveal(page, "disk 3 slow 50ms")).press("Enter");
    await page.locator('[data-server="3"][aria-label*="disk slow"]').waitFor();
    await page.locator('#chosen [data-words="heal 3"]').press("Enter");
    await page.locator('[data-server="3"]:not([aria-label*="disk"])').waitFor();
    return {};
  },

  /** Opens a group of zoo3 at the moment of a redraw. Then returns the buttons that zoo3 gets while another link is cut and healed. */
  async groups(page, command, ...rest) {
    const run = (...words) => require("node:child_process").execFileSync(command, [...rest, ...words]);
    await page.locator('[data-server="3"]').press("Enter");
    const isOpen = await page.evaluate(() => {
      document.querySelector("#chosen summary").click();
      document.getElementById("search").dispatchEvent(new Event("input"));
      const panel = document.getElementById("chosen");
      window.offered = new Set();
      const look = () => panel.querySelectorAll("[data-words]").forEach(({ dataset }) => window.offered.add(dataset.words));
      new MutationObserver(look).observe(panel, { childList: true });
      look();
      return panel.querySelector("details").open;
    });
    for (let i = 0; i < 3; i++) {
      run("partition", "1", "/", "2");
      await page.locator('.link.cut[data-link="1-2"]').waitFor();
      run("heal");
      await page.locator('[data-link="1-2"]:not(.cut)').waitFor();
    }
    return { isOpen, offered: await page.evaluate(() => [...window.offered]) };
  },
};

async function play(browser, address, scene, ...rest) {
  const errors = [];
  const context = await browser.newContext({ viewport: SCREEN, deviceScaleFactor: scene === "picture" ? 1.5 : 1 });
  context.setDefaultTimeout(120e3); // a busy machine draws slowly
  const page = await context.newPage();
  page.on("pageerror", (error) => errors.push(error.message));
  // Browsers report each request to a server that has exited.
  const isExpected = (text) => ["down", "again", "traffic", "clients"].includes(scene) && /ERR_(CONNECTION|EMPTY|INCOMPLETE|SOCKET)|404/.test(text);
  const isRefusal = (text) => scene === "typed" && text.includes("400");
  page.on("console", (message) => message.type() === "error" && !isExpected(message.text()) && !isRefusal(message.text()) && errors.push(message.text()));
  try {
    await page.goto(address);
    await page.locator(scenes[scene].ready ?? ".server.leader, .results, .verdict").first().waitFor();
    return { ...(await scenes[scene](page, ...rest)), errors };
  } catch (error) {
    const outcome = await page.locator("#outcome").allTextContents().catch(() => []);
    return { errors: [...errors, error.message, ...outcome.map((text) => `result of the last action: ${text}`)] };
  } finally {
    await context.close();
  }
}

(async () => {
  // Chromium's sandbox does not support root.
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: process.getuid() === 0 ? ["--no-sandbox"] : [] });
  for await (const line of readline.createInterface({ input: process.stdin }))
    console.log(JSON.stringify(await play(browser, ...line.split("\t")).catch((error) => ({ errors: [error.message] }))));
  await browser.close();
})().catch((error) => {
  console.error(error);
  process.exit(1);
});
