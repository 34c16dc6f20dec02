// The packages are installed outside the tree. toolbox.py sets NODE_PATH, which only require() reads.
// @ts-expect-error: tsc does not search NODE_PATH.
const { configs } = require("@eslint/js");
// @ts-expect-error: tsc does not search NODE_PATH.
const globals = require("globals");

module.exports = [
  configs.recommended,
  { rules: { eqeqeq: ["error", "smart"], "no-var": "error", "prefer-const": "error" } },
  { files: ["apiserver/web/**"], languageOptions: { globals: globals.browser } },
  { files: ["docs/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["apiserver/web/**", "docs/**"], languageOptions: { globals: globals.node } },
];
