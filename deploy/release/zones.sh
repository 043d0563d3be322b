#!/usr/bin/env bash
# Prints a C file that embeds a time zone database as the table release_zones (see struct builtin_zone).
#
#   zones.sh FOLDER
set -euo pipefail
embed=$(realpath "$(dirname "$0")/embed.sh")
cd "$1"
[[ -e US/Pacific ]] || { echo "$1 lacks the older zone names. Install tzdata and tzdata-legacy." >&2; exit 1; }
# Zone names begin with a capital letter. Links are resolved, so that they share the data of their targets.
names=$(find -L [[:upper:]]* -type f | LC_ALL=C sort)
echo '#include "common/query/zones.h"'
xargs realpath <<<"$names" | paste <(echo "$names") - | "$embed" 'const struct builtin_zone release_zones[]'
