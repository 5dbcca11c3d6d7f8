#!/usr/bin/env bash
# Lints the console and its browser scripts, and checks their format. --write reformats them.
set -euo pipefail
cd "$(dirname "$0")/../.."
sources=(console/src/main/resources/io/ostraka/console/web acceptance/browser acceptance/eslint.config.cjs bench/console packaging/docker/initialize.js)
acceptance/node_modules/.bin/prettier --log-level warn --print-width 120 "${1:---check}" "${sources[@]}"
acceptance/node_modules/.bin/eslint --max-warnings 0 --config acceptance/eslint.config.cjs "${sources[@]}"
