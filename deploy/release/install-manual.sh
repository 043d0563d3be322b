#!/usr/bin/env bash
# Installs the manual in PREFIX/share/doc/shardlet/docs, where the programs' help looks for it. The files to which its pages
# link keep their relative places.
#
#   install-manual.sh PREFIX
set -euo pipefail
install -d "$1/share/doc/shardlet"
target=$(cd "$1/share/doc/shardlet" && pwd)
cd "$(dirname "$0")/.."
rm -rf "$target/docs" # An earlier release had other pages.
find docs examples compose.yaml helm/shardlet/values.yaml image/read-rollback.js libraries/*.txt npm/README.md npm/*.d.ts \
  -name node_modules -prune -o -type f -print0 | while IFS= read -r -d '' file; do
  install -D -m "$([[ $file == *.sh ]] && echo 755 || echo 644)" "$file" "$target/$file"
done
