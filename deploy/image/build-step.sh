#!/usr/bin/env bash
# Runs one step of deploy/Dockerfile.
#
#   build-step.sh TITLE TARGET [VARIABLE=VALUE...]
#
# TARGETARCH and MAKE_ARGUMENTS are the Dockerfile's arguments. A TARGET libraries-NAME needs only deploy/libraries.
set -euo pipefail
echo "$1"
find deploy -name '*.sh' -exec chmod +x {} +
makefile=Makefile
[[ $2 != libraries-* ]] || makefile=deploy/libraries/alone.mk
# The static program is stripped, so debugging information would only cost time.
# shellcheck disable=SC2016,SC2086 # make expands HARDENING, and MAKE_ARGUMENTS has several words
make -f $makefile "${@:2}" ARCHITECTURES="${TARGETARCH:-$(dpkg --print-architecture)}" 'CFLAGS=-O2 $(HARDENING)' ${MAKE_ARGUMENTS:-}
