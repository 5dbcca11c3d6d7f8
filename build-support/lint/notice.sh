#!/usr/bin/env bash
# Says which checks this run of `mvn verify` skips. The root pom.xml sets the variables.
set -euo pipefail
if [ "$ALL_CHECKS" != true ]; then
  echo "[WARNING] -Dquick skips the linters and the checks of format, licences, dependencies and forbidden APIs."
elif [[ $PROJECTS != *:ostraka-acceptance:* ]]; then
  echo "[WARNING] The linters are skipped. They need all modules, and run in tests/acceptance."
fi
