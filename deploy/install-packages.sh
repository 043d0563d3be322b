#!/usr/bin/env bash
# Installs the distribution's packages that the build needs, as root or through sudo. It does nothing if all are installed.
# It never changes apt's sources or pins: the build fetches a library that the distribution lacks (libraries/libraries.mk).
#
#   --check           also the packages for `make check`
#   --lint            also the packages for `make lint`
#   --tests           also the packages for `make lint` and `make test`
#   --cross TRIPLET   also the cross compiler for that target, for example aarch64-linux-gnu
set -euo pipefail
here=$(dirname "$0")
"$here/check-system.sh"
# shellcheck source=/dev/null
. "${OS_RELEASE:-/etc/os-release}"
suite=${UBUNTU_CODENAME:-${DEBIAN_CODENAME:-$VERSION_CODENAME}}

mapfile -t wanted < <(grep -v '^#' "$here/libraries/packages.txt")
wanted+=(gcc g++ make pkg-config tzdata dpkg-dev debian-archive-keyring)
case $suite in # tzdata-legacy has zones such as US/Pacific and CET
  bookworm) wanted+=(libs2-dev) ;;
  trixie) wanted+=(libraft-dev tzdata-legacy) ;;
  noble) wanted+=(libs2-dev tzdata-legacy) ;;
esac
lint=(git clang-format clang-tidy shellcheck nodejs libcmocka-dev libmongoc-dev)
case ${1:-} in
  '') ;;
  --check) wanted+=(nodejs libcmocka-dev libmongoc-dev xz-utils) ;;
  --lint) wanted+=("${lint[@]}") ;;
  --tests) wanted+=("${lint[@]}" clang libclang-rt-dev sqlite3 chromium openssl python3-pymongo xz-utils) ;;
  --cross)
    [[ $suite != noble ]] || { echo "A cross build needs Debian. Use ARCHITECTURES=$(dpkg --print-architecture)." >&2; exit 1; }
    wanted+=("gcc-${2//_/-}" "g++-${2//_/-}")
    ;;
  *) sed -n '2,8s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac

missing=()
# shellcheck disable=SC2016 # dpkg expands the fields
installed=$(dpkg-query --show --showformat='${db:Status-Status} ${Package}\n' "${wanted[@]}" 2>/dev/null || true)
for package in "${wanted[@]}"; do
  [[ $'\n'$installed$'\n' == *$'\n'"installed $package"$'\n'* ]] || missing+=("$package")
done
[[ ${#missing[@]} -gt 0 ]] || exit 0

as_root=()
if [[ $EUID -ne 0 ]]; then
  command -v sudo >/dev/null || { echo "Packages are missing. Run this as root: apt-get install ${missing[*]}" >&2; exit 1; }
  as_root=(sudo)
fi

# Runs apt-get and prints its output only if it fails. Use-Pty=0 avoids a complaint in containers without /dev/pts.
log=$(mktemp)
trap 'rm -f "$log"' EXIT
apt() {
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o Dpkg::Use-Pty=0 -o DPkg::Lock::Timeout=600 "$@" >"$log" 2>&1 && return
  cat "$log" >&2
  echo "apt-get $1 failed (see above), so the required packages could not be installed." >&2
  exit 1
}

echo "Installing packages: ${missing[*]} ..."
apt update
apt install --no-install-recommends "${missing[@]}"
