#!/usr/bin/env bash
# The drivers' cross-language test data against a local cluster: tests/acceptance/conformance.sh RUNNER [BIN]
#
# RUNNER: the folder with run.mjs and data/. BIN: the daemons. Failures that are listed in conformance-known.txt beside this
# script have their reasons there; any other failure, and a listed test that passes, fails the run.
set -euo pipefail
cd "$(dirname "$0")/../.."
BIN=${2:-${BIN:-build}} exec "$(tests/node.sh)" tests/acceptance/conformance.mjs "$1"
