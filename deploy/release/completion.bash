# Bash completion for shardlet. It reads the commands and options from the program's help, and the targets from its status.
# shellcheck shell=bash

_shardlet() {
  local program=$1 word=$2 choices
  if ((COMP_CWORD == 1)); then
    choices="help --version $("$program" help 2>/dev/null | awk '/^  +shardlet [a-z]/ { print $2 }')"
  elif [[ $word == -* ]]; then
    choices=$("$program" help "${COMP_WORDS[1]}" 2>/dev/null | grep -oE '^  --[A-Za-z]+(, --[A-Za-z]+)*' | tr -d ,)
  elif [[ $3 != -* ]] && "$program" help "${COMP_WORDS[1]}" 2>/dev/null | grep -q TARGET; then
    choices=$("$program" status --json 2>/dev/null | grep -oE '"name" ?: ?"[a-z0-9-]+"' | cut -d'"' -f4 |
      sed -E 'p; s/-[0-9]+$//; /^mongos/d; p; s/.*/&-primary &-secondary/')
  fi
  mapfile -t COMPREPLY < <(compgen -W "${choices:-}" -- "$word" | sort -u)
}
complete -o default -F _shardlet shardlet
