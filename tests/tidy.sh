#!/usr/bin/env bash
# Runs clang-tidy on every C and C++ file that tidy-exempt.txt does not list. CHECKS selects other checks, such as the slow analyzer:
#   CHECKS='-*,clang-analyzer-*' tests/tidy.sh
set -euo pipefail
cd "$(dirname "$0")/.."
# clang's own warnings count too. They include a missing #include, which the precompiled header hides from the build.
TOOL_FLAGS=$(make --no-print-directory -s print-tool-flags CC=clang-22 WERROR=1 CFLAGS=)
export TOOL_FLAGS
# Each line is one call, with files of one language. C++ takes longest, so it starts first.
# C has no using declarations, and the search for them would take a tenth of the time.
{ git ls-files '*.cc'; git ls-files '*.c' | grep -vxFf tests/tidy-exempt.txt | xargs -n 4; } | xargs -P "$(nproc)" -L 1 sh -c '
  case $1 in *.cc) language="-std=gnu++23 -DNDEBUG -Wno-cpp" ;; *) language=-std=gnu23 CHECKS=${CHECKS:--misc-unused-using-decls} ;; esac
  clang-tidy-22 --experimental-custom-checks --quiet ${CHECKS:+--checks="$CHECKS"} "$@" -- $language $TOOL_FLAGS 2>/dev/null' tidy
