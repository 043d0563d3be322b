#!/usr/bin/env bash
# The release tarball for this machine's processor. Its program must run the demo and give MongoDB's recorded answers.
# If this script runs as root and may mount, the program runs as an unprivileged user in a root that has only /proc, /dev/null
# and /tmp.
#
#   tests/release/packages/release.sh [SUBJECT...]   the default subjects need the linked libraries and the time zones; all: every subject
#
# PREBUILT=1 tests the tarball that is already in build/release.
set -euo pipefail
cd "$(dirname "$0")/../../.."
if [[ $EUID -eq 0 && -z ${OWN_MOUNTS:-} ]] && unshare --mount true 2>/dev/null; then OWN_MOUNTS=1 exec unshare --mount "$0" "$@"; fi
[[ $# -gt 0 ]] || set -- geo zones collations text javascript
[[ $1 != all ]] || set --
build=${BUILD:-build}
fail() { echo "FAILED  $*" >&2 && exit 1; }

if [[ -z ${PREBUILT:-} ]]; then
  make --no-print-directory -s release BUILD="$build" ARCHITECTURES="$(dpkg --print-architecture)"
fi
(cd "$build/release" && sha256sum --check --quiet SHA256SUMS)
name=shardlet-$(make --no-print-directory -s version)-linux-$(uname -m | sed s/aarch64/arm64/)
[[ $(stat -c %s "$build/release/$name.tar.gz") -le 25000000 ]] || fail "the tarball is larger than 25 MB"

work=$(mktemp -d)
root=$work/root
clean_up() {
  local status=$?
  [[ -z ${demo:-} ]] || { kill "$demo" && wait "$demo"; } || true
  [[ -z ${OWN_MOUNTS:-} ]] || umount --lazy "$root/proc" "$root/dev/null" || return
  if ((status)); then echo "The logs and data are kept in $work" >&2; else rm -rf "$work"; fi
}
trap clean_up EXIT
mkdir -p "$root"/{proc,dev,tmp} "$work/bin"
tar -xzf "$build/release/$name.tar.gz" -C "$root" --strip-components=1
for library in glibc raft s2geometry quickjs-ng icu tzdata; do
  grep -q "^$library [0-9]" "$root/licenses/SOURCES.txt" && [[ -s $root/licenses/$library.copyright ]] || fail "no licence of $library"
done
[[ $("$root/bin/shardlet" help) == *"/share/doc/shardlet/docs/README"* ]] || fail "no manual"

run=(env) bin=$root/bin
if [[ -n ${OWN_MOUNTS:-} ]]; then
  chmod 1777 "$root/tmp"
  touch "$root/dev/null"
  mount --bind /dev/null "$root/dev/null"
  mount --rbind /proc "$root/proc"
  run=(env -u TMPDIR chroot --userspec=65534:65534 "$root") bin=/bin
fi
run=(env SHARDLET_DIAGNOSTICS="${bin%/bin}/tmp" "${run[@]}")
for program in mongod mongos shardd configsvr; do
  [[ $("${run[@]}" "$bin/$program" --version) == *"$(make --no-print-directory -s version)"* ]] || fail "$program --version"
done

# The demo runs from a renamed copy without links, as after a download of the executable alone. It keeps its cluster running.
mkdir "$root/alone"
ln "$root/bin/shardlet" "$root/alone/renamed"
touch "$work/demo.txt"
"${run[@]}" "${bin%/bin}/alone/renamed" demo >"$work/demo.txt" 2>&1 &
demo=$!
for _ in {1..240}; do
  if grep -q 'were acknowledged' "$work/demo.txt" || ! kill -0 "$demo" 2>/dev/null; then break; fi
  sleep 0.5
done
grep -qE '^([0-9]+) inserts were acknowledged, \1 are there' "$work/demo.txt" || fail "the demo: $(cat "$work/demo.txt")"
kill "$demo"
wait "$demo"
demo=
echo "ok      the demo, from the executable alone${OWN_MOUNTS:+, in an empty root}"

# The replay starts BIN/shardlet with paths outside the root. This script replaces them.
cat >"$work/bin/shardlet" <<END
#!/usr/bin/env bash
words=()
while [[ \$# -gt 0 ]]; do
  case \$1 in
    --data=*) words+=(--data "${bin%/bin}/tmp/replay") ;;
    *) words+=("\$1") ;;
  esac
  shift
done
exec ${run[*]@Q} "$bin/shardlet" "\${words[@]}"
END
chmod +x "$work/bin/shardlet"
ln -s "$root/bin/shardd" "$work/bin/shardd" # the replay's plain replica set runs outside the root
BIN=$work/bin "$(tests/node.sh)" tests/oracle/run.mjs replay "$@"
if grep -s . "$root/tmp/unexpected-exits"; then fail "a daemon has exited unexpectedly"; fi
