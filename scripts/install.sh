#!/bin/sh
# Installs cell for this machine:
#
#   sh install.sh [--prefix FOLDER] [FROM]
#
# FROM is the folder or the URL of a release: its archives and SHA256SUMS. By default it is the folder of this script.
# The binary becomes FOLDER/bin/cell. By default FOLDER is /usr/local for root, and ~/.local for others.
set -eu

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

prefix=
from=
while [ $# -gt 0 ]; do
  case $1 in
    --prefix) [ $# -gt 1 ] || fail "--prefix: expected a folder"; prefix=$2; shift ;;
    --prefix=*) prefix=${1#--prefix=} ;;
    -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    -*) fail "there is no option $1. Known: --prefix FOLDER" ;;
    *) [ -z "$from" ] || fail "expected one place to install from, found $from and $1"; from=$1 ;;
  esac
  shift
done
case $prefix in
  "") if [ "$(id -u)" = 0 ]; then prefix=/usr/local; else prefix=$HOME/.local; fi ;;
  /*) ;;
  # Shells leave the ~ of --prefix=~/.local as it is.
  "~" | "~/"*) prefix=$HOME${prefix#"~"} ;;
  *) prefix=$PWD/$prefix ;;
esac
if [ -z "$from" ]; then
  [ -f "$0" ] || fail "expected the folder or the URL of a release, as in: ... | sh -s -- URL"
  from=$(dirname "$0")
fi

system=$(uname -s)
machine=$(uname -m)
case $system in
  Linux) platform=linux ;;
  Darwin) platform=darwin ;;
  *) fail "there is no cell for $system" ;;
esac
case $machine in
  x86_64 | amd64) platform=$platform-x64 ;;
  aarch64 | arm64) platform=$platform-arm64 ;;
  *) fail "there is no cell for $machine processors: it needs 64 bits, x86 or ARM" ;;
esac
# A Raspberry Pi may have a 64-bit kernel below a 32-bit system.
[ "$(getconf LONG_BIT 2>/dev/null || echo 64)" = 64 ] || fail "this system has 32 bits, and cell needs 64: install a 64-bit one"
if [ "$system" = Linux ] && ls /lib/ld-musl-* >/dev/null 2>&1 && ! ls /lib*/ld-linux-* /lib*/*/ld-linux-* >/dev/null 2>&1; then
  platform=$platform-musl
fi
# Without it the runtime aborts before any code of cell runs.
[ "$system" != Linux ] || [ -d /proc/self ] || fail "cell needs /proc, which is not mounted here: mount -t proc proc /proc"
# The runtime ends with "Illegal instruction" on such a processor. An emulator may show the flags of another kind, or none.
if [ "${platform#linux-x64}" != "$platform" ] && grep -qs '^flags.* sse2' /proc/cpuinfo && ! grep -qw sse4_2 /proc/cpuinfo; then
  fail "this processor has no SSE4.2, which cell needs. In a virtual machine, choose the processor type host or x86-64-v2"
fi
archive=cell-$platform.tar.xz

work=$(mktemp -d)
new=
trap 'rm -rf "$work" ${new:+"$new"}' EXIT
trap 'exit 1' HUP INT TERM

# Puts a file of the release into $work.
get() {
  case $from in
    file://*) cp "${from#file://}/$1" "$work/$1" 2>/dev/null || fail "there is no ${from#file://}/$1" ;;
    *://*)
      if command -v curl >/dev/null; then curl -fsSL "$from/$1" -o "$work/$1"
      elif command -v wget >/dev/null; then wget -q "$from/$1" -O "$work/$1"
      else fail "curl or wget is needed to fetch $from/$1"
      fi || fail "fetching $from/$1 failed"
      ;;
    *) cp "$from/$1" "$work/$1" 2>/dev/null || fail "there is no $from/$1" ;;
  esac
}

get SHA256SUMS
expected=$(sed -n "s/^\([0-9a-f]\{64\}\)  $archive\$/\1/p" "$work/SHA256SUMS")
[ -n "$expected" ] || fail "this release has no $archive"
get "$archive"
if command -v sha256sum >/dev/null; then found=$(sha256sum "$work/$archive")
else found=$(shasum -a 256 "$work/$archive")
fi
[ "${found%% *}" = "$expected" ] || fail "$archive is damaged: its SHA-256 is ${found%% *}, and SHA256SUMS says $expected"

mkdir -p "$prefix/bin" && [ -w "$prefix/bin" ] || fail "cannot write to $prefix/bin. Use sudo, or another --prefix"
# Beside the old binary, then renamed: a worker that starts meanwhile finds a whole file. Programs may not run in $work.
new=$prefix/bin/.cell.$$
tar -xJOf "$work/$archive" cell >"$new" || fail "unpacking $archive failed. It takes tar and xz (Debian: xz-utils)"
chmod 755 "$new"
"$new" --version >/dev/null || fail "cell does not run here, see above. On Alpine: apk add libstdc++"
mv -f "$new" "$prefix/bin/cell"
echo "$("$prefix/bin/cell" --version) is in $prefix/bin"
case :$PATH: in
  *":$prefix/bin:"*) ;;
  *) echo "To find it as cell: export PATH=\"$prefix/bin:\$PATH\"" ;;
esac
