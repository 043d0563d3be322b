#!/usr/bin/env bash
# Runs transactions.mjs. Its packages are installed here, because no other test needs them.
set -euo pipefail
cd "$(dirname "$0")/../../.."
node=$(tests/node.sh)
# npm writes this list last.
[[ tests/acceptance/applications/node_modules/.package-lock.json -nt tests/acceptance/applications/package-lock.json ]] ||
  npm ci --prefix tests/acceptance/applications --omit=optional --ignore-scripts --no-audit --no-fund --loglevel=error
"$node" --test-reporter=spec tests/acceptance/applications/transactions.mjs
