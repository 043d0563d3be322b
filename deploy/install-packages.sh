#!/usr/bin/env bash
# Installs the Debian packages that building (and, with --tests, testing) needs. Does nothing when all are there.
# Works as root, or through sudo. Two libraries come from another suite of the machine's own Debian mirror: on Debian 12
# libraft from the backports, on Debian 13, which has none, S2 (with its Abseil) from Debian 12.
set -euo pipefail

build=(gcc g++ make pkg-config libbson-dev libuv1-dev libsqlite3-dev libraft-dev libpcre2-dev libssl-dev zlib1g-dev
  libsnappy-dev libzstd-dev libyaml-dev libgmp-dev libmpfr-dev uthash-dev tzdata libicu-dev libs2-dev libstemmer-dev
  libmicrohttpd-dev duktape-dev)
tests=(libcmocka-dev libmongoc-dev clang clang-format clang-tidy shellcheck libclang-rt-dev sqlite3 nodejs chromium openssl
  python3-pymongo)

. /etc/os-release
wanted=("${build[@]}")
[[ ${VERSION_CODENAME:-} == trixie ]] && wanted+=(tzdata-legacy) # zones such as US/Pacific and CET
[[ "${1:-}" == --tests ]] && wanted+=("${tests[@]}")

missing=()
for package in "${wanted[@]}"; do
  [[ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" == installed ]] || missing+=("$package")
done
raft_version=$(dpkg-query -W -f '${Version}' libraft-dev 2>/dev/null || true)
raft_ok=no
[[ -n "$raft_version" ]] && dpkg --compare-versions "$raft_version" ge 0.22 && raft_ok=yes
if [[ ${#missing[@]} -eq 0 && $raft_ok == yes ]]; then exit 0; fi

as_root=()
if [[ $EUID -ne 0 ]]; then
  command -v sudo >/dev/null || { echo "These packages are missing: ${missing[*]}. Run this as root, or install sudo." >&2; exit 1; }
  as_root=(sudo)
fi

# Says nothing unless it fails. (Use-Pty: a container without /dev/pts is no reason to complain.)
log=$(mktemp)
trap 'rm -f "$log"' EXIT
apt() {
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o Dpkg::Use-Pty=0 -o DPkg::Lock::Timeout=600 "$@" >"$log" 2>&1 && return
  cat "$log" >&2
  echo "apt-get $1 failed (see above): the packages that are needed could not be installed." >&2
  exit 1
}

# source_line SUITE: that suite on the mirror that serves this machine's Debian, in either of the two forms of sources.
source_line() {
  local line uri
  for file in /etc/apt/sources.list.d/*.sources; do
    [[ -e "$file" ]] || continue
    uri=$(awk -v suite="$VERSION_CODENAME" 'BEGIN { RS = ""; FS = "\n" }
      { uri = ""; ours = 0
        for (i = 1; i <= NF; i++) {
          if ($i ~ /^URIs:/) { split($i, w, /[ \t]+/); uri = w[2] }
          if ($i ~ "^Suites:.*[ \t]" suite "([ \t]|$)") ours = 1 }
        if (ours && uri != "") { print uri; exit } }' "$file")
    [[ -n "$uri" ]] && { echo "deb $uri $1 main"; return; }
  done
  line=$(grep -hsE "^deb .* $VERSION_CODENAME (.* )?main" /etc/apt/sources.list /etc/apt/sources.list.d/*.list | head -n 1 || true)
  [[ -n "$line" ]] && sed -E "s/ $VERSION_CODENAME .*/ $1 main/" <<<"$line"
}

# add_source SUITE NAME WHY: pinned, so that nothing comes from it that the machine's own Debian has, unless it is asked for.
add_source() {
  local line
  line=$(source_line "$1" || true)
  [[ -n "$line" ]] || { echo "$3, and no Debian source was found to take it from $1." >&2; exit 1; }
  echo "$3: adding $1 as /etc/apt/sources.list.d/shardlet-$2.list"
  printf 'Package: *\nPin: release n=%s\nPin-Priority: 100\n' "$1" | "${as_root[@]}" tee "/etc/apt/preferences.d/shardlet-$2" >/dev/null
  echo "$line" | "${as_root[@]}" tee "/etc/apt/sources.list.d/shardlet-$2.list" >/dev/null
  apt update
}

# candidate PACKAGE: the version that would be installed; 0 = there is none.
candidate() {
  LC_ALL=C apt-cache policy "$1" | awk '/Candidate:/ && $2 != "(none)" { v = $2 } END { print v ? v : 0 }'
}

echo "Installing Debian packages: ${missing[*]:-libraft-dev} ..."
apt update
if [[ $raft_ok == no ]] && dpkg --compare-versions "$(candidate libraft-dev)" lt 0.22; then
  add_source "$VERSION_CODENAME-backports" backports "libraft 0.22 is needed"
  apt install -t "$VERSION_CODENAME-backports" libraft-dev
fi
if [[ " ${missing[*]} " == *" libs2-dev "* && $VERSION_CODENAME == trixie ]]; then
  add_source bookworm s2 "The S2 library is needed"
  # S2's headers need those of the Abseil that it was built with, also after an upgrade.
  printf '\nPackage: libabsl-dev\nPin: release n=bookworm\nPin-Priority: 990\n' | "${as_root[@]}" tee -a /etc/apt/preferences.d/shardlet-s2 >/dev/null
  apt install --no-install-recommends libs2-dev libabsl-dev/bookworm
fi
apt install --no-install-recommends "${wanted[@]}"
