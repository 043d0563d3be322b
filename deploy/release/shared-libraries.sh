#!/usr/bin/env bash
# Copies the shared libraries of a native program and their loader into a folder.
#
#   shared-libraries.sh PROGRAM FOLDER COMPILER
#
# Each copy has the name under which the program requests it. libstdc++ and libgcc come from the compiler, because the
# system's own can be too old for the program.
set -euo pipefail
program=$1 folder=$2
read -ra compiler <<<"$3"
runtime=$(dirname "$("${compiler[@]}" -print-file-name=libstdc++.so)")
libraries=$(LD_LIBRARY_PATH=$runtime ldd "$program" | awk '$2 == "=>" { print $1, $3 }')
rm -rf "$folder"
while read -r name path; do install -D --strip "$path" "$folder/${name##*/}"; done <<<"$libraries"
