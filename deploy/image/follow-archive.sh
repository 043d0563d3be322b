#!/usr/bin/env bash
# Updates apt's package lists in a stage of deploy/Dockerfile. If Debian has removed a suite of the base image from its
# mirrors, the stage uses Debian's archive instead. Any other failure, such as a network error, leaves the sources unchanged.
#
#   follow-archive.sh [FOLDER]   FOLDER has apt's settings, and is /etc/apt by default
set -euo pipefail
settings=${1:-/etc/apt}
sources=$settings/sources.list.d/debian.sources

update() { output=$(LC_ALL=C apt-get update -q 2>&1); }

if update; then exit 0; fi
# The security suite and the main suite move at different times.
while read -r repository suite; do
  if [[ $suite == *-updates ]]; then
    sed -i "/^Suites:/s/ $suite//" "$sources" # the last point release includes these updates
  else
    echo "Debian's mirrors no longer have $suite. Using its archive, which gets no security updates."
    sed -i "s|//deb.debian.org/$repository\$|//archive.debian.org/$repository|" "$sources"
    echo 'Acquire::Check-Valid-Until "false";' >"$settings/apt.conf.d/archived-release"
  fi
done < <(sed -nE "s|^E: The repository 'http://deb.debian.org/([a-z-]+) ([a-z-]+) Release' .* a Release file.*|\1 \2|p" <<<"$output")
update || { echo "$output" >&2; exit 1; }
