#!/usr/bin/env bash
# The Debian package: it has no dependencies, it runs wherever it is unpacked, and it brings its manual page and completion.
set -euo pipefail
cd "$(dirname "$0")/../../.."
package=$(realpath "$(deploy/package.sh)")
folder=$(mktemp -d)
trap 'if (($?)); then echo "The logs and data are kept in $folder" >&2; else rm -rf "$folder"; fi' EXIT
export SHARDLET_DIAGNOSTICS=$folder
dpkg-deb -x "$package" "$folder"
[[ -z $(dpkg-deb -f "$package" Depends) ]]
manual=$(zcat "$folder/usr/share/man/man1/shardlet.1.gz")
[[ $manual == *'.SS up'*'\-\-members'* ]]
"$folder/usr/lib/shardlet/bin/mongod" --version >/dev/null
[[ -s $("$folder/usr/bin/shardlet" help down | sed -n 's/^Manual: \([^#]*\).*/\1/p') ]]

# completes EXPECTED WORD...: checks that completing the last word offers EXPECTED.
completes() {
  (
    set +eu
    # shellcheck source=deploy/release/completion.bash
    . "$folder/usr/share/bash-completion/completions/shardlet"
    COMP_WORDS=("$shardlet" "${@:2}") COMP_CWORD=$(($# - 1))
    _shardlet "$shardlet" "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
    [[ " ${COMPREPLY[*]} " == *" $1 "* ]] || { echo "'${*:2}' completes to '${COMPREPLY[*]}', not to $1" >&2 && exit 1; }
  )
}

shardlet=$folder/usr/bin/shardlet
cd "$folder"
"$shardlet" up --shards 1 --port 0 --detach --with $$ >/dev/null
"$shardlet" status | grep -q ' router '
completes status st
completes --members up --me
completes sh1-primary kill sh
"$shardlet" kill sh1
"$shardlet" revive
"$shardlet" down
if grep -s . "$SHARDLET_DIAGNOSTICS/unexpected-exits"; then exit 1; fi
