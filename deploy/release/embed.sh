#!/usr/bin/env bash
# Prints C code that embeds a list of files, because a macro cannot produce an #embed directive.
#
#   embed.sh DECLARATION <LIST
#
# Each line of LIST has a name, a tab and a file's path. The code defines the array DECLARATION, whose elements have the
# name, the bytes and their number. A NULL name ends the array. Names with the same path share their bytes.
set -euo pipefail
awk -F '\t' -v declaration="$1" '
  !($2 in arrays) {
    arrays[$2] = "file_" NR
    printf "static const unsigned char %s[] = {\n#embed \"%s\"\n};\n", arrays[$2], $2
  }
  { rows = rows sprintf("  {\"%s\", %s, sizeof %s},\n", $1, arrays[$2], arrays[$2]) }
  END { printf "%s = {\n%s  {},\n};\n", declaration, rows }'
