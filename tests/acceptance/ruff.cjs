// Lints the Python files in the arguments with Ruff's default rules. Its WebAssembly build needs no Python.
const { readFileSync } = require("node:fs");
const { PositionEncoding, Workspace } = require("@astral-sh/ruff-wasm-nodejs");

const ruff = new Workspace({ "line-length": 120, "target-version": "py315" }, PositionEncoding.Utf16);
for (const file of process.argv.slice(2)) {
  for (const finding of ruff.check(readFileSync(file, "utf8"))) {
    console.error(`${file}:${finding.start_location.row}: ${finding.code} ${finding.message}`);
    process.exitCode = 1;
  }
}
