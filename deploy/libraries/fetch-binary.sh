#!/usr/bin/env bash
# Downloads Debian packages and unpacks them into a folder. It needs no root and changes nothing outside LIBRARY_CACHE.
#
#   fetch-binary.sh SUITE ARCHITECTURE FOLDER PACKAGE...
#
# Only cross builds and the container image use it, and only for the Debian release that they run on. It ignores dependencies.
# apt runs with private sources and lists. It checks the suite's signature against Debian's keyring and each file against
# the signed checksums. FOLDER appears only when it is complete. FOLDER/packages.txt has a line for each package: its name,
# its source package, the source version and the path of its copyright file in FOLDER.
#
# DEBIAN_MIRROR and DEBIAN_SECURITY_MIRROR name the mirrors. The default is the machine's own, or else Debian's.
# DEBIAN_SECURITY_MIRROR=none omits the security updates, for a release that no longer has such a suite.
set -euo pipefail
[[ $# -ge 4 ]] || { sed -n '2,12s/^# \{0,1\}//p' "$0" >&2; exit 2; }
suite=$1 architecture=$2 folder=$(realpath -m "$3")
shift 3

keyring=/usr/share/keyrings/debian-archive-keyring.gpg
[[ -r $keyring ]] || { echo "Debian's keyring is missing. Install the package debian-archive-keyring." >&2; exit 1; }
state=$(realpath -m "${LIBRARY_CACHE:-build/libraries}/apt/$suite-$architecture")
mkdir -p "$state"/{lists/partial,cache,empty} "$(dirname "$folder")"
exec {lock}<"$state"
flock "$lock"
[[ ! -e $folder/packages.txt ]] || exit 0 # a parallel build was faster

# mirror LABEL DEFAULT: prints the address from which this machine gets the archive with that label.
mirror() {
  local own
  # shellcheck disable=SC2016 # apt expands the field
  own=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Label: $1" 2>/dev/null | sed -n 1p) || true
  echo "${own:-$2}"
}

write_sources() {
  local line="deb [signed-by=$keyring]"
  echo "$line ${DEBIAN_MIRROR:-$(mirror Debian http://deb.debian.org/debian)} $suite main"
  [[ ${DEBIAN_SECURITY_MIRROR:-} == none ]] ||
    echo "$line ${DEBIAN_SECURITY_MIRROR:-$(mirror Debian-Security http://deb.debian.org/debian-security)} $suite-security main"
}

# The machine's settings apply, because they may name a proxy. Its hooks do not, because they work on the machine's state.
cat >"$state/apt.conf" <<END
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
#clear APT::Architectures;
#clear APT::Default-Release;
APT::Architecture "$architecture";
APT::Architectures { "$architecture"; };
APT::Sandbox::User "$(id -un 2>/dev/null || echo root)";
Acquire::Languages "none";
Acquire::Retries "3";
Dir::Etc::SourceList "$state/sources.list";
Dir::Etc::SourceParts "$state/empty";
Dir::Etc::Preferences "/dev/null";
Dir::Etc::PreferencesParts "$state/empty";
Dir::State::Lists "$state/lists";
Dir::State::Status "/dev/null";
Dir::Cache "$state/cache";
END
write_sources >"$state/sources.list"

# quietly COMMAND...: prints the command's output only if it fails.
quietly() {
  "$@" >"$state/log" 2>&1 && return
  cat "$state/log" >&2
  echo "Could not get $wanted from Debian $suite. DEBIAN_MIRROR and DEBIAN_SECURITY_MIRROR select other mirrors." >&2
  exit 1
}

unpack_binaries() {
  local file package
  quietly apt-get -c "$state/apt.conf" -q download "$@"
  mkdir unpacked
  for file in *.deb; do
    dpkg-deb --extract "$file" unpacked
    package=${file%%_*}
    # shellcheck disable=SC2016 # dpkg expands the fields
    dpkg-deb --show --showformat='${Package} ${source:Package} ${source:Version}' "$file" >>unpacked/packages.txt
    echo " usr/share/doc/$package/copyright" >>unpacked/packages.txt
  done
}

wanted=$*
echo "  GET $wanted (Debian $suite)"
quietly apt-get -c "$state/apt.conf" -q update --error-on=any
rm -rf "$state/download" "$folder"
mkdir "$state/download"
cd "$state/download"
unpack_binaries "$@"
mv unpacked "$folder"
rm -rf "$state/download"
