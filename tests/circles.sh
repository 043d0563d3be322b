#!/usr/bin/env bash
# Checks the calls between files, using the objects of a build (default: build). Two files of one folder must not call
# each other, and the longer cycles of each daemon are limited. To break a cycle, move the shared code into a lower file,
# or pass the upward call in as a hook.
set -euo pipefail
cd "$(dirname "$0")/.."
sources=$(find common proto mongos configsvr shardd deploy/cli deploy/mongod -name '*.c')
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

# Fails and lists the files if more than LIMIT files of a daemon can all reach each other. References to data count as calls.
check_cycles() { # DAEMON LIMIT
  local files
  files=$(grep "^$1/" <<<"$sources")
  # shellcheck disable=SC2086
  nm --portability --print-file-name ${files//.c/.o} | awk -v limit="$2" '
    function visit(start, file,    callees, i) {
      if ((start, file) in reaches) return
      reaches[start, file] = 1
      for (i = split(calls[file], callees); i > 0; i--) visit(start, callees[i])
    }
    { file = $1; sub(/\.o:$/, ".c", file); files[file] = 1 }
    $3 ~ /^[TDRB]$/ { home[$2] = file }
    $3 == "U" { user[++n] = file; name[n] = $2 }
    END {
      for (i = 1; i <= n; i++) if (name[i] in home) calls[user[i]] = calls[user[i]] " " home[name[i]]
      for (file in files) visit(file, file)
      for (file in files) {
        size = 0; cycle = ""
        for (other in files) if ((file, other) in reaches && (other, file) in reaches) { size++; cycle = cycle "\n  " other }
        if (size > limit) { print "These " size " files form a call cycle, but the limit is " limit ":" cycle; exit 1 }
      }
    }'
}
check_cycles shardd 1
check_cycles configsvr 3
check_cycles mongos 15
