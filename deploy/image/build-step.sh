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
# The compiler allocates many small blocks, and these settings of malloc make it a few percent faster.
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=1000
# The program is stripped, and CI checks the warnings, so debugging information and warnings would only cost time.
# -Og compiles the folders that are not critical for speed a seventh faster than -O1.
# shellcheck disable=SC2016,SC2086 # make expands HARDENING, and MAKE_ARGUMENTS has several words
make -f $makefile "${@:2}" ARCHITECTURES="${TARGETARCH:-$(dpkg --print-architecture)}" 'CFLAGS=-O2 $(HARDENING)' \
  WARNINGS=-w COLD_FLAGS=-Og ${MAKE_ARGUMENTS:-}
