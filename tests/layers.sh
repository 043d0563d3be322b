#!/usr/bin/env bash
# Includes go downwards only: a layer may include itself and those before it in the Makefile's LAYERS, a daemon all layers
# and itself, never another daemon.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck disable=SC2046
set -- $(sed -n 's/^LAYERS := //p' Makefile)
[[ $# -gt 0 ]]
wrong=0 allowed=""
check() { # folder
  local found
  found=$(grep -rnE '^#include "' --include='*.[ch]' "$1" | grep -vE "#include \"(${allowed#|})/" || true)
  [[ -z "$found" ]] || { echo "$1 includes what is above or beside it:"; echo "$found"; wrong=1; }
}
for layer in "$@"; do
  allowed+="|$layer"
  check "$layer"
done
layers=$allowed
for daemon in $(sed -n 's/^DAEMONS := //p' Makefile); do
  allowed="$layers|$daemon"
  check "$daemon"
done
# main.c creates the router's tools and lists their commands. The other files call them through mongos/router_hooks.h.
found=$(grep -rnE '^#include "(mongos|common)/tools/' --include='*.[ch]' --exclude-dir=tools mongos | grep -v '^mongos/main.c:' || true)
[[ -z "$found" ]] || { echo "The router includes a tool instead of using struct router_hooks:"; echo "$found"; wrong=1; }
exit $wrong
