#!/usr/bin/env bash
# Writes the licences of the libraries in a released program into a folder, with the list SOURCES.txt of their source versions.
#
#   licenses.sh FOLDER COMPILER ITEM...
#
# An ITEM is the name of an installed Debian package, or a packages.txt that a script of deploy/libraries has written.
set -euo pipefail
folder=$1
read -ra compiler <<<"$2"
shift 2

# Prints a line for each package: its source package, the source version and its copyright file.
list_packages() {
  local item package source version copyright
  for item; do
    if [[ $item != */packages.txt ]]; then
      # shellcheck disable=SC2016 # dpkg expands the fields
      dpkg-query --show --showformat='${source:Package} ${source:Version} /usr/share/doc/${Package}/copyright\n' "$item" | sed -n 1p
      continue
    fi
    while read -r package source version copyright; do
      copyright=${item%/*}/$copyright
      # The documentation of a -dev package can be a link into a package that was not fetched.
      [[ -e $copyright ]] || copyright=/usr/share/doc/$package/copyright
      echo "$source $version $copyright"
    done <"$item"
  done
}

# Prints the line for libstdc++. If the compiler is not Debian's, Debian's text of the same licence stands in.
list_runtime() {
  local owner
  if owner=$(dpkg-query --search "$(realpath "$("${compiler[@]}" -print-file-name=libstdc++.a)")" 2>/dev/null); then
    list_packages "${owner%%[:,]*}"
  else
    echo "gcc $("${compiler[@]}" -dumpfullversion) /usr/share/doc/libstdc++6/copyright"
  fi
}

rm -rf "$folder"
mkdir -p "$folder/common-licenses"
packages=$({ list_runtime && list_packages "$@"; } | sort -u -k1,2)
while read -r source _ copyright; do cp "$copyright" "$folder/$source.copyright"; done <<<"$packages"
for license in /usr/share/common-licenses/*; do
  if grep -q "common-licenses/${license##*/}" "$folder"/*.copyright; then cp "$license" "$folder/common-licenses/"; fi
done
{
  cat <<END
The shardlet executable contains code or data from the Debian source packages below. Each package's licence is in the file
NAME.copyright, and the licence texts that those files refer to are in common-licenses/.

"apt-get source NAME=VERSION" downloads a package's source code, and snapshot.debian.org keeps older versions. glibc, GMP,
MPFR, Nettle, libmicrohttpd and libseccomp are under the LGPL. To link shardlet with a modified version of one of them, install
that version and run "make static" in shardlet's source tree. raft is under the LGPL with an exception for static linking.

A version without a Debian revision means the package's upstream archive, without Debian's patches. The file
deploy/libraries/sources.txt in shardlet's source tree has the checksums of these archives. The exception is gcc, which stands
for the compiler's runtime libraries. Its source code is at gcc.gnu.org.
shardlet applies its own corrections to QuickJS-NG, which are in deploy/libraries/quickjs-ng.patch.

END
  cut -d' ' -f1,2 <<<"$packages"
} >"$folder/SOURCES.txt"
