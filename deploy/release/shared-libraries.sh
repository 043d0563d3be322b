#!/usr/bin/env bash
# Copies the shared libraries of a native program and their loader into a folder.
#
#   shared-libraries.sh PROGRAM FOLDER
#
# Each copy has the name under which the program requests it.
set -euo pipefail
program=$1 folder=$2
libraries=$(ldd "$program" | awk '$2 == "=>" { print $1, $3 }')
rm -rf "$folder"
while read -r name path; do install -D "$path" "$folder/${name##*/}"; done <<<"$libraries"
