#!/usr/bin/env bash
# Runs the parts of check.sh that `make test` leaves to `make test-slow`.
exec "$(dirname "$0")/check.sh" more
