// The rules for JavaScript: those that ESLint recommends, and the width of lines.
import js from "@eslint/js";
import globals from "globals";

export default [
    js.configs.recommended,
    { languageOptions: { globals: globals.browser }, rules: { "max-len": ["error", { code: 140 }] } },
    { files: ["tests/**", "load/**"], languageOptions: { globals: globals.node } },
];
