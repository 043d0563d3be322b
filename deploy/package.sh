#!/usr/bin/env bash
# `make package`: builds a Debian package of the static program in BUILD (build), and prints its path. The package has no
# dependencies, so it installs on any Debian or Ubuntu release. ARCHITECTURES=arm64 selects another architecture.
set -euo pipefail
cd "$(dirname "$0")/.."
deploy/check-system.sh --static
build=${BUILD:-build}
native=$(dpkg --print-architecture)
architectures=${ARCHITECTURES:-$native}
folder=$build/package
umask 022

# The manual page is made by running the native program.
make --no-print-directory -s static BUILD="$build" ARCHITECTURES="$native ${architectures/$native/}" >&2
version=$("$build/static/shardlet" --version | sed 's/^shardlet \([^,]*\),.*/\1/')

for architecture in $architectures; do
  static=$build/static
  [[ $architecture == "$native" ]] || static=$build/$architecture/static
  rm -rf "$folder"
  install -D "$static/shardlet" "$folder/usr/bin/shardlet"
  # The daemons stay out of PATH, where they would conflict with MongoDB's packages.
  mkdir -p "$folder/usr/lib/shardlet/bin" "$folder/DEBIAN"
  for name in mongod mongos shardd configsvr; do ln -s ../../../bin/shardlet "$folder/usr/lib/shardlet/bin/$name"; done
  deploy/release/install-help.sh "$build/static/shardlet" "$folder/usr"
  install -D -m 644 LICENSE "$folder/usr/share/doc/shardlet/copyright"
  cp -R "$static/licenses" "$folder/usr/share/doc/shardlet/"
  cat >"$folder/DEBIAN/control" <<END
Package: shardlet
Version: $version
Architecture: $architecture
Maintainer: The shardlet developers <shardlet@localhost>
Installed-Size: $(du -sk "$folder/usr" | cut -f1)
Section: database
Priority: optional
Description: MongoDB-compatible sharded cluster for one machine
 shardlet runs a router, config servers and shards as separate processes. Use
 it to test applications against a sharded cluster and to watch sharding work.
 "shardlet up" starts a cluster, and "shardlet help" lists the other commands.
END
  # xz would take half a minute for this program.
  dpkg-deb --root-owner-group -Zgzip -z6 --build "$folder" "$build/shardlet_${version}_$architecture.deb" >/dev/null
  rm -r "$folder"
  echo "$build/shardlet_${version}_$architecture.deb"
done
