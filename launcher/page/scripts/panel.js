// The panel of actions: for the selected server, service, link or session, or for the whole ensemble.
import { carryOut, newAction, obstacleOf, ofEnsemble, ofLink, ofServer, ofService, ofSession, searchActions } from "./actions.js";
import { refuseClick } from "./clicks.js";
import { showOutcome, withCommands } from "./command_bar.js";
import { isId, linkOf } from "./model.js";
import { describeServiceState, drawServiceOutput } from "./services.js";
import { clientOf } from "./sessions.js";
import { at, duration, html, prose, read, rememberOpen } from "./show.js";

const [OUTPUT_LINES, OUTPUT_COLUMNS] = [12, 300]; // of a service; `logs` prints the rest

const labelled = (name, value) => (value === null || value === undefined || value === "" ? [] : [html("dt", {}, name), html("dd", {}, String(value))]);

/** Asks whether to run an action that deletes data. */
function askFirst(action) {
  const run = html("button", { class: "break bad", value: "run", onclick: (event) => refuseClick(event, action) !== null && event.preventDefault() }, action.label);
  const dialog = html("dialog", { id: "question" }, html("form", { method: "dialog" }, html("p", {}, action.asks), html("code", {}, action.words), html("div", {}, html("button", { value: "" }, "Cancel"), run)));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((answered) => dialog.addEventListener("close", () => (dialog.remove(), answered(dialog.returnValue === "run"))));
}

export class Panel {
  /** model: the present. onDone(words, date) is called when a command that began at that date has succeeded. */
  constructor(model, stage, onDone) {
    // opened: the titles of the groups that the user has opened. listed: the texts of the active faults. output: that of the selected service.
    Object.assign(this, { model, stage, onDone, chosen: null, story: [], output: "", isReading: false, drawn: "", state: "", opened: new Set(), listed: [] });
    this.search = html("input", { id: "search", type: "search", placeholder: "Search more actions", "aria-label": "Search more actions", oninput: () => this.showGroups(this.describe()) });
    this.groups = html("div");
  }

  /** Selects { server }, { service }, { link: [a, b] } or { session }, or nothing. */
  choose(what) {
    Object.assign(this, { chosen: what, story: [], output: "" });
    this.stage.picture.chosen = what?.server ?? null;
    if (this.stage.replay) this.stage.picture.redraw();
    this.search.value = "";
    this.show(true);
    this.tellStory();
    document.body.classList.toggle("choosing", Boolean(what));
  }

  /** Returns the title, the facts and the actions for the selection; null if it does not exist any more. */
  describe() {
    const { server, service, link, session } = this.chosen ?? {};
    if (isId(server)) return this.describeServer(this.model.servers.get(server));
    if (service) return this.describeService(this.model.cluster.services?.find(({ name }) => name === service));
    if (link) return this.describeLink(...link.map((id) => this.model.servers.get(id)));
    if (session) return this.describeSession(session);
    return { title: "Inject a fault", facts: [], ...ofEnsemble(this.model) };
  }

  describeServer(server) {
    if (!server) return null;
    const facts = [...labelled("zxid", this.stage.replay ? null : server.zxid), ...labelled("clients", server.connections), ...labelled("client port", server.client), ...labelled("process", server.pid)];
    return { title: server.name, state: [server.state, server.role], facts, ...ofServer(server, this.model), links: [...this.model.servers.values()].filter(({ id }) => id !== server.id).map(({ id }) => [server.id, id]) };
  }

  describeService(service) {
    if (!service) return null;
    const facts = [...labelled("state", describeServiceState(service)), ...labelled("process", service.pid), ...labelled("restarts after a crash", service.restarts || null)];
    return { title: `Service ${service.name}`, state: service.state, facts, ...ofService(service, this.model) };
  }

  /** Reads the end of the output of the selected service, unless a reading is in progress. */
  async readOutput() {
    const { chosen } = this;
    if (!chosen?.service || this.isReading) return;
    this.isReading = true;
    const rows = await read("logs", { target: `service:${chosen.service}`, lines: OUTPUT_LINES }).catch(({ message }) => [{ line: message }]);
    this.isReading = false;

    const output = rows.map(({ line }) => (line.length > OUTPUT_COLUMNS ? `${line.slice(0, OUTPUT_COLUMNS)}…` : line)).join("\n");
    if (this.chosen !== chosen || output === this.output) return;
    this.output = output;
    this.showStory();
  }

  describeLink(a, b) {
    if (!a || !b) return null;
    const link = linkOf(a, b);
    const state = link.cut ? `partitioned ${link.cut}` : link.delay ? `latency +${duration(link.delay)}` : "connected";
    return { title: `${a.name} – ${b.name}`, state, facts: labelled("state", state), ...ofLink(a, b, link, this.model) };
  }

  describeSession(session) {
    const holder = this.model.sessions.get(session);
    const client = clientOf(session);
    const facts = [...labelled("connected to", isId(holder) ? `zoo${holder}` : "no server"), ...labelled("program", this.model.programs.get(session)), ...labelled("from", client?.remote_socket_address), ...labelled("timeout", client && duration(client.session_timeout * 1000)), ...labelled("last request", client?.last_operation)];
    return { title: `Session ${session}`, state: holder, facts, ...(holder === undefined ? { usual: [], groups: [] } : ofSession(session, this.model)) };
  }

  /** Shows the result of `why` for the selected server or session, or the output of the selected service. */
  async tellStory() {
    const { chosen } = this;
    if (chosen?.service) return this.readOutput();
    if (!isId(chosen?.server) && !chosen?.session) return;
    const about = chosen.session ?? `zoo${chosen.server}`;
    const nameOf = (server) => (isId(server) && `zoo${server}` !== about ? `zoo${server}: ` : "");
    const story = await read("why", { about }).then(([why]) => [{ text: why.summary }, ...why.causes], (error) => [{ text: error.message }]);
    if (this.chosen !== chosen) return;
    this.story = story.map(({ server, text }) => ({ text, sentence: nameOf(server) + text }));
    this.showStory();
  }

  /** Shows the sentences of `why` that the list of active faults does not have. listed: the texts of that list. */
  showStory(listed = this.listed) {
    this.listed = listed;
    if (this.chosen?.service) return this.showOutput();
    const sentences = new Set(this.story.filter(({ text }) => !listed.includes(text)).map(({ sentence }) => sentence));
    at("story")?.replaceChildren(...[...sentences].map((sentence) => html("p", {}, ...prose(sentence, true))));
  }

  showOutput() {
    const drawn = drawServiceOutput(this.chosen.service, this.output);
    if (!this.output || drawn.isEqualNode(at("story").firstChild)) return;
    at("story").replaceChildren(drawn);
    drawn.scrollTop = drawn.scrollHeight;
  }

  /** Shows the selection. Its facts change with each write, so its buttons stay as they are if possible: a click ends on
   * the element on which it began. */
  show(force = false) {
    let what = this.describe();
    if (!what) {
      this.chosen = null;
      this.stage.picture.chosen = null;
      document.body.classList.remove("choosing");
      what = this.describe();
    }
    this.showButtons(what, force);
    for (const button of document.querySelectorAll("button[data-words]")) this.showObstacle(button);
    const texts = what.facts.map((node) => node.textContent);
    if (texts.join() !== [...at("facts").children].map((node) => node.textContent).join()) at("facts").replaceChildren(...what.facts);
    const state = JSON.stringify([what.title, what.state]);
    if (state !== this.state && !force) this.tellStory();
    this.state = state;
  }

  /** Disables the button of an action that cannot work, and states the reason. */
  showObstacle(button) {
    const reason = obstacleOf(button.dataset.words, this.model) ?? "";
    if (button.title !== reason) Object.assign(button, { ariaDisabled: reason ? "true" : null, title: reason });
  }

  showButtons(what, force) {
    const watched = Boolean(this.model.cluster?.attached);
    const key = JSON.stringify([what.title, what.usual, what.groups, watched]);
    if (!force && key === this.drawn) return;
    this.drawn = key;
    const hint = watched ? "This ensemble is attached read-only." : "Click a server, a link or a client in the diagram for more faults.";
    const isSearching = document.activeElement === this.search;
    const close = this.chosen ? html("button", { type: "button", class: "close", "aria-label": "Close", onclick: () => this.choose(null) }, "✕") : null;
    this.showGroups(what);
    at("chosen").replaceChildren(
      html("div", { class: "title" }, html("h2", {}, what.title), close),
      watched ? "" : this.drawButtons(what.usual, !isId(this.chosen?.server) && !this.chosen?.service),
      watched || what.groups.length === 0 ? "" : html("div", {}, this.search, this.groups),
      html("dl", { id: "facts" }),
      html("div", { id: "story" }),
      watched || !this.chosen ? html("p", { class: "hint" }, hint) : "",
    );
    this.showStory();
    if (isSearching) this.search.focus();
  }

  /** Shows the other actions by group, or those that match the search. */
  showGroups({ groups, links = [] }) {
    const text = this.search.value.trim();
    const found = text && searchActions(groups, text);
    if (text) return this.groups.replaceChildren(found.length > 0 ? this.drawButtons(found, true) : html("p", { class: "hint" }, "No other action matches."));
    // The links of a server are hard to reach by keyboard in the diagram.
    const toLinks = links.map((link) => html("button", { type: "button", onclick: () => this.choose({ link }) }, `zoo${link[1]}`));
    this.groups.replaceChildren(...groups.map(([title, actions]) => this.drawGroup(title, this.drawButtons(actions, true))),
      links.length > 0 ? this.drawGroup("Links", html("div", { class: "links" }, ...toLinks)) : "");
  }

  drawGroup(title, buttons) {
    const summary = html("summary", {}, title, html("span", { class: "hint" }, String(buttons.childElementCount)));
    return rememberOpen(html("details", { class: "group", open: this.opened.has(title) }, summary, buttons), this.opened, title);
  }

  /** Draws the buttons of actions. wide: one button in each row. */
  drawButtons(actions, wide) {
    return html("div", { class: wide ? "buttons wide" : "buttons" }, ...actions.map((action) => {
      const button = html("button", { type: "button", class: action.kind, "data-words": action.words, onclick: (event) => this.click(event, action) }, action.label);
      this.showObstacle(button);
      return withCommands(button, { lines: () => [action.words], run: (words) => this.run(newAction(action.label, words)) });
    }));
  }

  /** Runs an action, unless the click was not meant for it. */
  click(event, action) {
    if (event.currentTarget.ariaDisabled) return;
    const refusal = refuseClick(event, action);
    if (refusal === null) this.run(action);
    else if (refusal) showOutcome(refusal);
  }

  /** Runs an action, and asks first if it deletes data. The verdict shows its effect, so the bar only reports its end. */
  async run(action) {
    const { words } = action;
    showOutcome("");
    if (action.asks && !(await askFirst(action))) return;
    this.stage.stop(); // a replay would hide the effect
    this.stage.caption(null);
    showOutcome(`${words} …`);
    const began = new Date();
    const { error, note } = await carryOut(words).catch(({ message }) => ({ error: message }));
    showOutcome(`${words}: ${error ?? note ?? "done"}`, error ? "bad" : "");
    if (!error) this.onDone(words, began);
  }
}
