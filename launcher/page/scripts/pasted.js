// Reads a command line that was pasted from a terminal. It has the name of the program, and can select a cluster.
import { ask } from "./show.js";

/** @typedef {{option: string, value: string}} Selection The option -C or --name. */

const PROGRAM = /(^|\/)pseudo-cluster$/;
const unquoted = (/** @type {string} */ word) => word.replace(/^(["'])(.*)\1$/, "$2");

/** Returns a line without a prompt, the program and the options that select a cluster, and these options.
 * @param {string} line */
export function splitLine(line) {
  const words = [...(line.match(/"[^"]*"|'[^']*'|\S+/g) ?? [])];
  if (words[0] === "$") words.shift();
  if (PROGRAM.test(unquoted(words[0] ?? ""))) words.shift();

  const kept = [];
  /** @type {Selection[]} */
  const selections = [];
  while (words.length > 0 && words[0] !== "--") {
    const word = String(words.shift());
    const [, option, attached] = /^(-C|--name\b(?!-))=?(.*)/.exec(word) ?? [];
    if (option) selections.push({ option, value: unquoted(attached || (words.shift() ?? "")) });
    else kept.push(word);
  }
  return { words: [...kept, ...words].join(" "), selections };
}

/** Rejects with a message unless each selection names the cluster of the page.
 * @param {Selection[]} selections
 * @param {string} call The command line prefix. Its folder can be a relative one. */
export async function checkSelections(selections, call) {
  const [own] = splitLine(call).selections;
  for (const { option, value } of selections) {
    if (option === own?.option && value === own.value) continue;
    const answer = await ask(`selects?${new URLSearchParams({ [option === "-C" ? "dir" : "name"]: value })}`);
    if (await answer.json()) continue;

    const isRelative = option === "-C" && !value.startsWith("/");
    throw new Error(isRelative ? `the page cannot resolve the folder in \`-C ${value}\`; use an absolute path, or remove the option`
      : `\`${option} ${value}\` does not select the cluster of this page; run the command in a terminal, or remove the option`);
  }
}
