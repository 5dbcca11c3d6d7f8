#!/usr/bin/env bash
# Lints the console and the test scripts, and checks their format. --write reformats them.
set -euo pipefail
cd "$(dirname "$0")/../.."
sources=(layers/console/src/main/resources/io/ostraka/console/web tests/acceptance/browser tests/acceptance/{,load-balancer/}*.cjs tests/ecosystem/apps/*.cjs)
tests/acceptance/node_modules/.bin/prettier --log-level warn --print-width 120 "${1:---check}" "${sources[@]}"
tests/acceptance/node_modules/.bin/eslint --max-warnings 0 --config tests/acceptance/eslint.config.cjs "${sources[@]}"
node tests/acceptance/ruff.cjs tests/ecosystem/apps/*.py tests/bench/search/*.py tests/deployment/*.py tests/acceptance/{load-balancer,power}/*.py
