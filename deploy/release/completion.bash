# Bash completion for shardlet. It reads the commands and options from the program's help, and the targets from its status.
# shellcheck shell=bash

# A tag can have any text, which compgen would expand.
_shardlet_regions() { grep -oE '"region" ?: ?"[A-Za-z0-9_-]+"' <<<"$1" | cut -d'"' -f4; }

_shardlet() {
  local program=$1 word=$2 choices status
  if ((COMP_CWORD == 1)); then
    choices="help --version $("$program" help 2>/dev/null | awk '/^  +shardlet [a-z]/ { print $2 }')"
  elif [[ $word == -* ]]; then
    choices=$("$program" help "${COMP_WORDS[1]}" 2>/dev/null | grep -oE '^  --[A-Za-z]+(, --[A-Za-z]+)*' | tr -d ,)
  elif [[ ${COMP_WORDS[*]:0:COMP_CWORD+1} =~ \ region\ :(\ [^\ ]*)?$ ]]; then # Bash splits words at a colon.
    word=${word#:}
    choices=$(_shardlet_regions "$("$program" status --json 2>/dev/null)")
  elif [[ $3 != -* ]] && "$program" help "${COMP_WORDS[1]}" 2>/dev/null | grep -q TARGET; then
    status=$("$program" status --json 2>/dev/null)
    choices=$(_shardlet_regions "$status" | sed 's/^/region:/'
      grep -oE '"name" ?: ?"[a-z0-9-]+"' <<<"$status" | cut -d'"' -f4 |
      sed -E 'p; s/-[0-9]+$//; /^mongos/d; p; s/.*/&-primary &-secondary/')
  fi
  mapfile -t COMPREPLY < <(compgen -W "${choices:-}" -- "$word" | sort -u)
}
complete -o default -F _shardlet shardlet
