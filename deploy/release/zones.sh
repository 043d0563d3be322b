#!/usr/bin/env bash
# Prints an assembler file that embeds a time zone database as the table release_zones (see struct builtin_zone).
#
#   zones.sh FOLDER
set -euo pipefail
cd "$1"
[[ -e US/Pacific ]] || { echo "$1 lacks the older zone names. Install tzdata and tzdata-legacy." >&2; exit 1; }
# Zone names begin with a capital letter. A link shares the data of its target.
names=$(mktemp)
trap 'rm -f "$names"' EXIT
find -L [[:upper:]]* -type f | LC_ALL=C sort >"$names"
xargs realpath <"$names" | paste "$names" - | awk -F '\t' '
  BEGIN { print ".section .data.rel.ro, \"aw\"\n.balign 8\n.globl release_zones\nrelease_zones:" }
  !($2 in data) {
    data[$2] = NR
    printf ".pushsection .rodata\n.Ldata%d: .incbin \"%s\"\n.Lend%d:\n.popsection\n", NR, $2, NR
  }
  {
    printf ".pushsection .rodata\n.Lname%d: .asciz \"%s\"\n.popsection\n", NR, $1
    printf ".quad .Lname%d, .Ldata%d, .Lend%d - .Ldata%d\n", NR, data[$2], data[$2], data[$2]
  }
  END { print ".quad 0, 0, 0\n.section .note.GNU-stack, \"\", %progbits" }'
