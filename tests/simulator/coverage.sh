#!/usr/bin/env bash
# Prints the share of the lines in each folder that the runs of a coverage build have executed. Writes the functions
# that no run has called to unexecuted.txt.
#
#   tests/simulator/coverage.sh BUILD FOLDER...
set -euo pipefail
build=$1
shift
: >"$build/unexecuted.txt"
for folder; do
  find "$build/obj/$folder" -name '*.gcno' | sort | xargs gcov --stdout --branch-probabilities 2>/dev/null |
    awk -F: -v folder="$folder" -v list="$build/unexecuted.txt" '
      $3 == "Source" { file = $4; counts = file ~ /\.c$/ }
      !counts { next }
      /^function .* called 0 / { split($0, words, " "); print file, words[2] >>list }
      $1 ~ /^ *([0-9]+\*?|#####)$/ { lines++; executed += $1 !~ /#/ }
      END { printf "%-28s %5.1f %% of %d lines\n", folder, 100 * executed / lines, lines }'
done
echo "The functions that no run has called are in $build/unexecuted.txt."
