#!/usr/bin/env bash
# Installs the missing items of libraries/requirements.txt on Debian, Ubuntu and their derivatives, as root or through sudo.
# On other systems, it lists them and fails. It does nothing if none is missing, and it never changes apt's sources or pins.
#
#   (no option)       the packages for the build
#   --c-tests         also those for the C test programs and the simulator
#   --tests           also those for `make test`
#   --browser         also Chromium, for `make test-slow`
#   --lint            also those for `make lint`
#   --fuzz            also clang and its runtime
#   --release         all of the above, and also the Go, PHP and Python drivers, QEMU and zsh for `make test-release`
#   --cross TRIPLET   also the cross compiler for that target, for example aarch64-linux-gnu
#   --node            only Node.js and npm
set -euo pipefail
here=$(dirname "$0")
# shellcheck source=deploy/libraries/requirements.sh
. "$here/libraries/requirements.sh"

case $#:${1:-} in
  0:) group=build ;;
  1:--c-tests | 1:--tests | 1:--browser | 1:--lint | 1:--fuzz | 1:--release | 1:--node | 2:--cross) group=${1#--} ;;
  *) sed -n '2,13s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
if [[ $group == cross ]] && { is_ubuntu || ! has_debian_packages; }; then
  echo "A cross build needs Debian. Set ARCHITECTURES to this machine's architecture, amd64 or arm64." >&2
  exit 1
fi
has_debian_packages || exec "$here/check-system.sh" "$group"

suite=${UBUNTU_CODENAME:-${DEBIAN_CODENAME:-${VERSION_CODENAME:-}}}
absent=$(missing_requirements "$group" | cut -d' ' -f1 | sort -u)
wanted=$absent
# These releases have the required version of S2, which saves compiling it.
[[ $group == node || ($suite != bookworm && $suite != noble) ]] || wanted+=" libs2-dev"
if [[ $group == cross ]]; then
  wanted+=" debian-archive-keyring"
  has_cross_compiler "$2" || wanted+=" gcc-${2//_/-} g++-${2//_/-}"
fi
# A mirror can redirect curl to HTTPS.
[[ $absent != *curl* ]] || wanted+=" ca-certificates"

missing=()
for package in $wanted; do
  case $package:$suite in
    tzdata-legacy:bookworm) continue ;;            # tzdata has these zones
    chromium:*) if is_ubuntu; then continue; fi ;; # Ubuntu has only a snap
  esac
  # shellcheck disable=SC2016 # dpkg expands the field
  [[ $(dpkg-query --show --showformat=' ${db:Status-Status}' "$package" 2>/dev/null) == *" installed"* ]] || missing+=("$package")
done

# Runs apt-get and prints its output only if it fails. Use-Pty=0 avoids a complaint in containers without /dev/pts.
apt() {
  local output
  output=$("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o Dpkg::Use-Pty=0 -o DPkg::Lock::Timeout=600 "$@" 2>&1) && return
  printf '%s\n' "$output" "apt-get $1 failed (see above)." >&2
  return 1
}

install_missing() {
  local as_root=()
  if [[ $EUID -ne 0 ]]; then
    has_program sudo || { echo "Packages are missing. Run this as root: apt-get install ${missing[*]}" >&2; return 1; }
    as_root=(sudo)
  fi
  echo "Installing packages: ${missing[*]} ..."
  # The update fails if Debian has removed one of the machine's suites, but the others may have the packages.
  apt update || true
  apt install --no-install-recommends "${missing[@]}"
}

# After a failure, the checks below decide whether the build can continue.
[[ ${#missing[@]} -eq 0 ]] || install_missing || true
if [[ $group == cross ]] && ! has_cross_compiler "$2"; then
  echo "A cross build needs $2-gcc 15 or newer, with C++. Set ARCHITECTURES to this machine's architecture," >&2
  echo "or build with Docker and --platform. See deploy/docs/install.md." >&2
  exit 1
fi
[[ -z $absent ]] || "$here/check-system.sh" "$group"
