/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rules for the JavaScript of the web console; cts/lint applies them. */

const MARKUP = ["innerHTML", "outerHTML", "insertAdjacentHTML"];

module.exports = [
  require("@eslint/js").configs.recommended,
  {
    languageOptions: {globals: require("globals").browser},
    rules: {
      "eqeqeq": "error",
      "max-len": ["error", 130],
      "max-lines-per-function": ["error", 70],
      "no-eval": "error",
      "no-restricted-properties": ["error", ...MARKUP.map(property => ({property, message: "Use el()."}))],
      "no-var": "error",
      "prefer-const": "error",
    },
  },
];
