#!/usr/bin/env bash
# Looks up the libraries of the release archive in the OSV database, and fails if one has a known vulnerability.
# Needs micromamba. Its arguments go to osv-scanner.
set -euo pipefail
cd "$(dirname "$0")/.."
bash tests/deployment/components.sh scanner
./ostraka package
exec target/components/scanner/bin/osv-scanner scan source --lockfile packaging/target/stage/sbom.cdx.json "$@"
