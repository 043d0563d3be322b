#!/usr/bin/env bash
# `npm pack` runs this before packing, and again with --restore afterwards. It puts the static program into dist/.
# A package is for one processor: the machine's own, or the one that ARCHITECTURES names (amd64 or arm64).
set -euo pipefail
cd "$(dirname "$0")"

# Sets the manifest's cpu field. The file keeps its time, because the build depends on it for the version.
set_cpu() {
  local time
  time=$(date -r ../package.json +@%s.%N)
  sed -i "s/^  \"cpu\": \[.*\]/  \"cpu\": [\"$1\"]/" ../package.json
  touch -d "$time" ../package.json
}

if [[ ${1:-} == --restore ]]; then
  set_cpu x64
  exit
fi

../check-system.sh --static
build=${BUILD:-build}
native=$(dpkg --print-architecture)
architecture=${ARCHITECTURES:-$native}
[[ $architecture == amd64 || $architecture == arm64 ]] || { echo "ARCHITECTURES must be either amd64 or arm64." >&2; exit 1; }
make --no-print-directory -s -C ../.. static BUILD="$build" ARCHITECTURES="$architecture" >&2
[[ $architecture == "$native" ]] || build+=/$architecture
static=$(cd ../.. && realpath "$build/static")

rm -rf dist
install -D "$static/shardlet" dist/bin/shardlet
cp -R "$static/licenses" ../../LICENSE dist/
# An npm package cannot contain links, so tools that start a daemon by its path get a script.
mkdir -p dist/lib/shardlet/bin
for name in mongod mongos shardd configsvr; do
  # shellcheck disable=SC2016 # the script expands them
  printf '#!/bin/sh\nexec "$(dirname "$(readlink -f "$0")")/../../../bin/shardlet" %s "$@"\n' $name >dist/lib/shardlet/bin/$name
  chmod 755 dist/lib/shardlet/bin/$name
done
set_cpu "${architecture/amd64/x64}"
