#!/usr/bin/env bash
# Runs make, and prints its progress in a few lines instead of one line for each file. Warnings and errors pass through.
#
#   progress.sh MAKE [ARGUMENT...]
set -euo pipefail
STEPS=5 FEW=50 compiled=0
# The lines come from `announce` in rules.mk. If the dry run fails, the real run reports the error.
total=$("$@" --dry-run 2>/dev/null | grep -c 'echo "  CC ' || true)
"$@" | while IFS= read -r line; do
  case $line in
    '  CC '*)
      if ((++compiled == 1)); then
        echo "Compiling $total file$( ((total == 1)) || echo s) ..."
      elif ((total > FEW && compiled == total)); then
        echo "Linking ..."
      elif ((total > FEW && compiled < total && compiled * STEPS % total < STEPS)); then
        echo "  $((compiled * 100 / total))% after $SECONDS s"
      fi
      ;;
    '  LD '* | '  NM '*) ;;
    *) printf '%s\n' "$line" ;;
  esac
done
if ((total > FEW)); then echo "Built in $SECONDS s."; fi
