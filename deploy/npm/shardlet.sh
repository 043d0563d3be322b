#!/bin/sh
# The package's command. On another system than Linux, the program itself would fail with an obscure message.
if [ "$(uname)" != Linux ]; then
  exec node -e 'require(require("path").resolve(require("fs").realpathSync(process.argv[1]), "../platform.cjs")).reportPlatform()' "$0"
fi
exec "$(dirname "$(readlink -f "$0")")/dist/bin/shardlet" "$@"
