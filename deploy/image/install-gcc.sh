#!/usr/bin/env bash
# Installs conda-forge's GCC and binutils, because no stable release of Debian has GCC 16. It needs micromamba, and it does
# nothing if FOLDER already has the compiler.
#
#   install-gcc.sh FOLDER [ARCHITECTURE]
#
# FOLDER/bin gets the programs under Debian's names: gcc for this machine's architecture, and for example aarch64-linux-gnu-gcc
# for the other one. The compiler uses Debian's headers and libraries, except for its own libstdc++ and libgcc.
set -euo pipefail
native=$(dpkg --print-architecture)
folder=$(realpath -m "$1") architecture=${2:-$native}
case $architecture in
  amd64) processor=x86_64 platform=linux-64 ;;
  arm64) processor=aarch64 platform=linux-aarch64 ;;
  *) echo "The architecture must be amd64 or arm64, not $architecture." >&2; exit 2 ;;
esac
root=$folder/$architecture triplet=$processor-linux-gnu conda_triplet=$processor-conda-linux-gnu
if [[ $architecture == "$native" ]]; then
  version='16.2.*' prefix=''
else
  # Some mirrors lack the newest cross compilers, and GCC 15 has all the features that the code uses.
  version='16.2.*|15.2.*' prefix=$triplet-
fi
[[ ! -e $folder/bin/${prefix}gcc ]] || exit 0

echo "Downloading GCC for $architecture"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rm -rf "$root"
# The dependencies are left out, because they include another C library. An assembler as old as Debian 12's would not
# understand the compiler's output.
micromamba create --quiet --yes --root-prefix "$work" --prefix "$root" --override-channels --channel conda-forge --no-deps \
  --ssl-verify "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" \
  {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}"_$platform $version" {binutils,ld}"_impl_$platform" || {
  echo "Could not get GCC from conda-forge. If a proxy re-signs TLS connections, copy its certificate to deploy/image/extra-ca.pem." >&2
  exit 1
}
# Docker would spend time on storing the compilers for other languages in a layer.
rm -f "$root"/libexec/gcc/*/*/{cc1obj,cc1objplus,lto1}

# conda-forge's specs add an RPATH to each program, which would crash a static PIE. The new specs instead add Debian's
# folders for this architecture, such as /usr/include/x86_64-linux-gnu.
library=$(echo "$root/lib/gcc/$conda_triplet"/*)
rm "$library/specs"
{ cat "$library/builtin.specs" && printf '*multilib:\n.:../lib:%s ;\n\n' "$triplet"; } >"$library/specs"

mkdir -p "$folder/bin"
for name in ar ld nm objcopy objdump strip; do ln -sf "$root/bin/$conda_triplet-$name" "$folder/bin/$prefix$name"; done
# A cross build passes its own --sysroot, and the last one applies.
printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' "$root/bin/$conda_triplet-gcc" | install /dev/stdin "$folder/bin/${prefix}gcc"
