#!/usr/bin/env bash
# Builds the static program for arm64, and runs failover-and-migration.mjs on it under QEMU. With the argument `build`, it only builds.
set -euo pipefail
cd "$(dirname "$0")/../../.."
build=${BUILD:-build}

# Debian's stable releases have no cross compiler that is new enough, so use the one of the images if possible.
if [[ $(dpkg --print-architecture) != arm64 ]] && command -v micromamba >/dev/null; then
  deploy/image/install-gcc.sh "$build/gcc" arm64
  PATH=$(realpath "$build/gcc/bin"):$PATH
fi
make --no-print-directory -s static BUILD="$build" ARCHITECTURES=arm64
[[ ${1:-} != build ]] || exit 0
[[ $(dpkg --print-architecture) == arm64 ]] || build+=/arm64

# The kernel starts a foreign program only if root has registered an emulator, so each program gets a wrapper.
wrappers=$(mktemp -d)
trap 'rm -r "$wrappers"' EXIT
for program in shardlet mongos shardd configsvr; do
  printf '#!/usr/bin/env bash\nexec qemu-aarch64 %q "$@"\n' "$(realpath "$build")/static/$program" >"$wrappers/$program"
  chmod +x "$wrappers/$program"
done
BIN=$wrappers "$(tests/node.sh)" tests/acceptance/scenarios/failover-and-migration.mjs
