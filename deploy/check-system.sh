#!/usr/bin/env bash
# Succeeds if the build knows this system's packages: Debian 12, Debian 13, Ubuntu 24.04, or a derivative of one of them.
# Otherwise it explains the alternative and fails. It changes nothing.
set -euo pipefail
release=${OS_RELEASE:-/etc/os-release}
if [[ -r $release ]]; then
  # shellcheck source=/dev/null
  . "$release"
fi
case ${UBUNTU_CODENAME:-${DEBIAN_CODENAME:-${VERSION_CODENAME:-}}} in
  bookworm | trixie | noble) exit 0 ;;
esac
cat >&2 <<END
shardlet builds on Debian 12, Debian 13 and Ubuntu 24.04, but this system is ${PRETTY_NAME:-$(uname -s)}. Nothing was changed.
This command builds the static program, which runs on any Linux system, and writes its tarball to build/release:

    docker build -f deploy/Dockerfile --target tarball --output build/release .

On macOS and Windows, use the container image. See deploy/docs/install.md.
END
exit 1
