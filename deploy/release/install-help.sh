#!/usr/bin/env bash
# Installs the manual, the man page and the shell completion. The page is made from the program's own help, so the two always agree.
#
#   install-help.sh PROGRAM PREFIX
set -euo pipefail
program=$1 share=$2/share

# Prints standard input as preformatted text in roff.
verbatim() {
  echo .nf
  sed -e 's/\\/\\e/g' -e 's/-/\\-/g' -e "s/^[.']/\\\\\\&&/"
  echo .fi
}

manual_page() {
  local command
  cat <<END
.TH SHARDLET 1 "" "$("$program" --version | cut -d, -f1)" "User Commands"
.SH NAME
shardlet \\- run a MongoDB-compatible sharded cluster on one machine
.SH SYNOPSIS
.B shardlet
.I command
.RI [ options ]
.SH DESCRIPTION
END
  "$program" help | verbatim
  echo .SH COMMANDS
  for command in $("$program" help | awk '/^  +shardlet [a-z]/ && !seen[$2]++ { print $2 }'); do
    echo ".SS $command"
    "$program" help "$command" | verbatim
  done
  cat <<'END'
.SH FILES
.TP
.I shardlet\-data
The default folder for a cluster's data, logs and pid files.
.TP
.I lib/shardlet/bin
The daemons mongod, mongos, shardd and configsvr, below the installation prefix. Each lists its options with \-\-help.
.TP
.I share/doc/shardlet/docs
The manual, below the installation prefix.
END
}

"$(dirname "$0")/install-manual.sh" "$2"
install -d "$share/man/man1"
manual_page | gzip -9n >"$share/man/man1/shardlet.1.gz"
chmod 644 "$share/man/man1/shardlet.1.gz"
install -D -m 644 "$(dirname "$0")/completion.bash" "$share/bash-completion/completions/shardlet"
