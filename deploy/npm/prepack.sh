#!/usr/bin/env bash
# Puts the programs into dist/, with the libraries that they load: `npm pack` calls this. The C library stays the user's.
set -euo pipefail
cd "$(dirname "$0")"
rm -rf dist
make --no-print-directory -s -C ../.. install DESTDIR= PREFIX="$PWD/dist" >&2
programs=(dist/bin/shardlet dist/lib/shardlet/bin/{mongos,configsvr,shardd})
strip "${programs[@]}"

mkdir -p dist/lib/shardlet/lib
../libraries.sh "${programs[@]}" | while read -r library package; do
  [[ $package != libc6 ]] || continue
  cp -L "$library" dist/lib/shardlet/lib/
  cp "/usr/share/doc/$package/copyright" "dist/lib/shardlet/lib/$package.copyright"
done
for linked_in in libraft libbson libsqlite3; do
  cp "/usr/share/doc/$linked_in-dev/copyright" "dist/lib/shardlet/lib/$linked_in.copyright"
done
cp ../../LICENSE dist/
