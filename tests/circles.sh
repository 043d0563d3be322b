#!/usr/bin/env bash
# No two files of a folder call each other: what both need belongs to one of them, or to a third. Reads the objects of a
# build (default: build).
set -euo pipefail
cd "$(dirname "$0")/.."
sources=$(find common proto mongos configsvr shardd deploy/launcher -name '*.c')
cd "${1:-build}/obj"
# shellcheck disable=SC2086
nm --portability --print-file-name ${sources//.c/.o} | awk '
  { file = $1; sub(/\.o:$/, ".c", file); folder = file; sub(/[^\/]*$/, "", folder) }
  $3 == "T" { home[folder $2] = file }
  $3 == "U" { user[++n] = file; name[n] = $2; wanted[n] = folder $2 }
  END {
    for (i = 1; i <= n; i++) if (wanted[i] in home) calls[user[i], home[wanted[i]]] = calls[user[i], home[wanted[i]]] " " name[i]
    for (pair in calls) {
      split(pair, f, SUBSEP)
      if (f[1] > f[2] || !((f[2], f[1]) in calls)) continue
      print f[1] " calls" calls[pair] "\n  and " f[2] " calls" calls[f[2], f[1]]
      wrong = 1
    }
    exit wrong
  }'
