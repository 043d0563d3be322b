# shellcheck shell=bash
# Finds the items of requirements.txt that this system lacks. check-system.sh and install-packages.sh include this file.
# The probes ask the compiler and pkg-config instead of a package manager, so they work on any distribution.

requirements=$(dirname "${BASH_SOURCE[0]}")/requirements.txt
if [[ -r ${OS_RELEASE:=/etc/os-release} ]]; then
  # shellcheck source=/dev/null
  . "$OS_RELEASE"
fi
read -ra compiler <<<"${CC:-gcc}"
command -v "${compiler[0]}" >/dev/null || compiler=(gcc)

has_program() { command -v "$1" >/dev/null; }
has_compiler() {
  "${compiler[@]}" -x "${1%>=*}" -E - <<<"#if __GNUC__ < ${1#*>=} && __clang_major__ < 22"$'\n#error\n#endif'
}
# has_cross_compiler TRIPLET: accepts GCC 15, because it is the first version with #embed.
has_cross_compiler() {
  local compiler=("$1-gcc")
  has_compiler 'c++>=15' >/dev/null 2>&1
}
has_header() { "${compiler[@]}" -x c -E -include "$1" /dev/null; }
has_module() { pkg-config --exists "${1/>=/ >= }"; }
has_libc() {
  local version=${1#*>=}
  "${compiler[@]}" -x c -E -include features.h - <<<"#if !__GLIBC_PREREQ(${version/./,})"$'\n#error\n#endif'
}
has_archive() { [[ $("${compiler[@]}" "-print-file-name=$1") == /* ]]; }
has_zone() { [[ -e ${TZDIR:-/usr/share/zoneinfo}/$1 ]]; }
has_runtime() { has_program clang-22 && compgen -G "$(clang-22 -print-resource-dir)/lib/*/$1*"; }
has_browser() { has_program "${CHROMIUM:-/usr/bin/$1}"; }
has_go() { GO111MODULE=off GOPATH=/usr/share/gocode go list "$1"; }
has_php() { php --ri "$1"; }
has_python() { python3 -c "import $1" || /usr/bin/python3 -c "import $1"; }

is_ubuntu() { [[ " ${ID:-} ${ID_LIKE:-} " == *" ubuntu "* ]]; }
# Other distributions also offer apt-get, so its presence alone does not prove that the package names apply.
has_debian_packages() { { is_ubuntu || [[ " ${ID:-} ${ID_LIKE:-} " == *" debian "* ]]; } && has_program apt-get; }

# missing_requirements GROUP: prints "PACKAGE PROBE ARGUMENT..." for each missing item of the build and of GROUP.
# The group "release" includes all others. The group "node" does not include the build.
missing_requirements() {
  local groups package probe arguments argument
  while read -r groups package probe arguments; do
    case ,$groups, in
      ,, | ,\#*) continue ;;
      ,build, | ,library,) [[ $1 != node ]] || continue ;;
      *,"$1",*) ;;
      *) [[ $1 == release ]] || continue ;;
    esac
    for argument in $arguments; do
      if "has_$probe" "$argument" </dev/null >/dev/null 2>&1; then continue 2; fi
    done
    echo "$package $probe $arguments"
  done <"$requirements"
}
