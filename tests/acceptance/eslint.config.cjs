const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  { files: ["**/*.cjs"], languageOptions: { globals: globals.node } },
  { files: ["layers/console/**/*.js"], languageOptions: { globals: { ...globals.browser, uPlot: "readonly" } } },
];
