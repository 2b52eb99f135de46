#!/bin/sh
# Installs a released Whitewater binary. It needs curl or wget, and neither Rust nor root.
set -eu

# release/build fills these in for the copy that it ships.
default_releases=
default_version=

usage="usage: install.sh [--to DIR] [--version VERSION] [--releases URL]

  --to DIR           where to put the program [default: ~/.local/bin]
  --version VERSION  the release to install [default: \$WHITEWATER_VERSION, or that of this script]
  --releases URL     the address of the releases; the files of one are in URL/vVERSION/
                     [default: \$WHITEWATER_RELEASES, or where this script was published]"

fail() {
  printf 'install.sh: %s\n' "$2" >&2
  exit "$1"
}

download() {
  url=${releases%/}/v$version/$1
  if command -v curl >/dev/null; then
    curl --fail --silent --show-error --location --retry 3 --output "$scratch/$1" --url "$url"
  elif command -v wget >/dev/null; then
    wget -q -O "$scratch/$1" "$url"
  else
    fail 1 "found neither curl nor wget; install one of them"
  fi || fail 1 "failed to download $url; check the version and the address"
}

# Everything happens in a function, so that `curl | sh` does nothing if the download is cut short.
main() {
  releases=${WHITEWATER_RELEASES:-$default_releases}
  version=${WHITEWATER_VERSION:-$default_version}
  directory=${HOME:+$HOME/.local/bin}
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) echo "$usage" && exit ;;
      --to) directory=${2-} ;;
      --version) version=${2-} ;;
      --releases) releases=${2-} ;;
      *) fail 2 "unexpected argument '$1'; see --help" ;;
    esac
    [ $# -gt 1 ] || fail 2 "$1 needs a value"
    shift 2
  done
  version=${version#v}
  [ -n "$releases" ] || fail 2 "the address of the releases is not set; pass --releases URL"
  [ -n "$version" ] || fail 2 "no version is set; pass --version VERSION"
  [ -n "$directory" ] || fail 2 "there is no home directory; pass --to DIR"

  platform=$(uname -sm)
  case $platform in
    "Linux x86_64") name=whitewater-$version-x86_64-unknown-linux-gnu ;;
    "Linux aarch64" | "Linux arm64") name=whitewater-$version-aarch64-unknown-linux-gnu ;;
    *) fail 1 "there are binaries for Linux on x86-64 and arm64, but not for $platform; use a Linux virtual machine, or build from source" ;;
  esac

  # Beside the destination: /tmp may forbid running programs, and a rename also replaces a program that is running.
  { mkdir -p "$directory" && scratch=$(mktemp -d "$directory/.whitewater.XXXXXX"); } ||
    fail 1 "cannot write to $directory; pass another directory as --to"
  trap 'rm -rf "$scratch"' EXIT
  trap 'exit 1' HUP INT TERM

  download SHA256SUMS
  download "$name.tar.gz"
  checksum=$(cd "$scratch" && sha256sum "$name.tar.gz")
  grep -qxF "$checksum" "$scratch/SHA256SUMS" ||
    fail 1 "$name.tar.gz does not match the release's SHA256SUMS, so nothing was installed; try again"
  (cd "$scratch" && tar -xzof "$name.tar.gz")
  installed=$("$scratch/$name/whitewater" --version) ||
    fail 1 "the binary does not run here, so nothing was installed; without a recent glibc, build from source"
  mv -f "$scratch/$name/whitewater" "$directory/"

  printf 'Installed %s as %s\n' "$installed" "$directory/whitewater"
  case :$PATH: in
    *:"$directory":*) ;;
    *) printf 'Add %s to your PATH to run it by name.\n' "$directory" ;;
  esac
}

main "$@"
