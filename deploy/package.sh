#!/usr/bin/env bash
# `make package`: a Debian package of the programs, in BUILD (build). It installs on the release that it was built on.
set -euo pipefail
cd "$(dirname "$0")/.."
build=${BUILD:-build}
folder=$(realpath -m "$build/package")
version=$(sed -n 's/^const char shardlet_own_version\[\] = "\(.*\)";$/\1/p' common/base/version.c)
architecture=$(dpkg --print-architecture)

rm -rf "$folder"
make --no-print-directory -s install BUILD="$build" DESTDIR="$folder" PREFIX=/usr >/dev/null
programs=("$folder"/usr/bin/shardlet "$folder"/usr/lib/shardlet/bin/{mongos,configsvr,shardd})
strip "${programs[@]}"
install -D -m 644 LICENSE "$folder/usr/share/doc/shardlet/copyright"
for linked_in in libraft libbson libsqlite3; do
  install -m 644 "/usr/share/doc/$linked_in-dev/copyright" "$folder/usr/share/doc/shardlet/$linked_in.copyright"
done

depends=$(deploy/libraries.sh "${programs[@]}" | cut -d' ' -f2 | sort -u | paste -sd, | sed 's/,/, /g')

mkdir "$folder/DEBIAN"
cat >"$folder/DEBIAN/control" <<END
Package: shardlet
Version: $version
Architecture: $architecture
Maintainer: The shardlet developers <shardlet@localhost>
Installed-Size: $(du -sk "$folder/usr" | cut -f1)
Depends: $depends, tzdata
Recommends: tzdata-legacy
Section: database
Priority: optional
Description: MongoDB-compatible sharded cluster for one machine
 A router, config servers and shards as real processes, up in half a second:
 to test applications against a sharded topology, and to watch sharding work.
 "shardlet up" starts a cluster, "shardlet help" lists what else there is.
END
dpkg-deb --root-owner-group --build "$folder" "$build/shardlet_${version}_$architecture.deb" >/dev/null
echo "$build/shardlet_${version}_$architecture.deb"
