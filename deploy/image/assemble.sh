#!/usr/bin/env bash
# Assembles the files of the container image from the result of `make image-files`. deploy/Dockerfile runs it.
#
#   assemble.sh ARCHITECTURE FOLDER
#
# FOLDER/common gets the files of both variants, and FOLDER/slim those that take the place of a base image.
set -euo pipefail
here=$(dirname "$0") architecture=$1 common=$2/common slim=$2/slim shells=$2/shells built=build/image
[[ $architecture == "$(dpkg --print-architecture)" ]] || built=build/$architecture/image
umask 022

mkdir -p "$common"/usr/{lib/shardlet/bin,local/bin} "$common/docker-entrypoint-initdb.d"
cp -R "$built"/* LICENSE "$common/usr/lib/shardlet/"
chmod -R a+rX "$common"
install -D -t "$common/usr/lib/shardlet/image" "$here"/{entrypoint,common,initialize,health,mongosh,setup}.sh
install "$here/shardlet.sh" "$common/usr/local/bin/shardlet"
install "$here/runner.sh" "$common/usr/local/bin/runner"
ln -s /usr/lib/shardlet/image/entrypoint.sh "$common/usr/local/bin/docker-entrypoint.sh"
for name in mongod mongos shardd configsvr; do
  ln -s shardlet "$common/usr/lib/shardlet/bin/$name"
  ln -s "/usr/lib/shardlet/bin/$name" "$common/usr/local/bin/"
done

"$here/../libraries/fetch-binary.sh" bookworm "$architecture" "$shells" busybox-static bash-static
install "$shells/bin/busybox" "$common/usr/local/bin/"
install -D -m 644 "$shells/packages.txt" "$common/usr/lib/shardlet/image/packages.txt"
for name in busybox-static bash-static; do
  install -m 644 "$shells/usr/share/doc/$name/copyright" "$common/usr/lib/shardlet/image/$name.copyright"
done

install -D "$shells/bin/bash-static" "$slim/bin/bash"
mkdir -p "$slim/etc" "$slim/root" "$slim/usr/bin"
printf '%s\n' 'root:x:0:0::/root:/bin/bash' >"$slim/etc/passwd"
printf '%s\n' 'root:x:0:' >"$slim/etc/group"
