#!/usr/bin/env bash
# Runs clang-tidy on every C and C++ file that tidy-exempt.txt does not list. CHECKS selects other checks, such as the slow analyzer:
#   CHECKS='-*,clang-analyzer-*' tests/tidy.sh
set -euo pipefail
cd "$(dirname "$0")/.."
# clang's own warnings count too. They include a missing #include, which the precompiled header hides from the build.
TOOL_FLAGS=$(make --no-print-directory -s print-tool-flags CC=clang WERROR=1 CFLAGS=)
FLAGS="-std=gnu17 $TOOL_FLAGS"
export FLAGS TOOL_FLAGS
git ls-files '*.c' | grep -vxFf tests/tidy-exempt.txt |
  xargs -P "$(nproc)" -n 4 sh -c 'clang-tidy --quiet ${CHECKS:+--checks="$CHECKS"} "$@" -- $FLAGS 2>/dev/null' tidy
# C++, which wraps a library: its own language, the same rules.
git ls-files '*.cc' | xargs -r sh -c 'clang-tidy --quiet ${CHECKS:+--checks="$CHECKS"} "$@" -- -std=gnu++17 -DNDEBUG $TOOL_FLAGS 2>/dev/null' tidy
