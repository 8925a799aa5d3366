// The recommended rules of ESLint. `make lint` installs no package in the project, so NODE_PATH names the folder of these modules.
const load = require("node:module").createRequire(__filename);
const javascript = load("@eslint/js");
const typescript = load("typescript-eslint");
const globals = load("globals");

module.exports = [
  javascript.configs.recommended,
  ...typescript.config({ files: ["**/*.{ts,mts,cts}"], extends: typescript.configs.recommended }),
  { ignores: ["launcher/page/**"], languageOptions: { globals: globals.node } },
  { files: ["launcher/page/**/*.js", "tests/drivers/page/*.cjs"], languageOptions: { globals: globals.browser } },
  { files: ["tests/fixtures/**/*.{js,mjs,cjs}"], languageOptions: { globals: { ...globals.mocha, ...globals.jest } } },
];
