#!/usr/bin/env bash
# Checks the shell scripts with ShellCheck.
set -euo pipefail
cd "$(dirname "$0")/../.."
shellcheck --external-sources packaging/bin/ostraka packaging/*.sh packaging/docker/*.sh packaging/docker/mongo/bin/* packaging/helm/ostraka/files/*.sh tests/deployment/*.sh .ci/run
shellcheck --severity=warning ostraka build-support/*.sh build-support/lint/*.sh
